// Package committee implements the commands that manage a network's committees and a peer's keys: committee and key.
package committee

import "github.com/allegro-p2p/allegro/cmd/internal/cli"

// Command returns the command group committee.
func Command() *cli.Command {
	return &cli.Command{
		Name:     "committee",
		Usage:    "show and change a network's committee",
		Commands: []*cli.Command{showCommand(), proposeCommand(), approveCommand(), signCommand(), exportCommand(), newCommand(), recoverCommand()},
	}
}
