package cli

// showCompletion unhides the library's completion command, and gives it the same help style and handlers as the others.
func showCompletion(c *Command) {
	c.Hidden = false
	c.Usage = "print a shell completion script"
	c.Description = "bash: install the package bash-completion, and add to ~/.bashrc: source <(allegro completion bash)\n" +
		"zsh:  add to ~/.zshrc: source <(allegro completion zsh)\n" +
		"fish: allegro completion fish > ~/.config/fish/completions/allegro.fish\n" +
		"pwsh: allegro completion pwsh > allegro.ps1, and add to $PROFILE: . PATH/TO/allegro.ps1"
	c.OnUsageError = usageError
	c.Action = requireSubcommand
	for _, shell := range c.Commands {
		shell.Usage = "print the script for " + shell.Name
		shell.HideHelpCommand = true
		shell.OnUsageError = usageError
	}
}
