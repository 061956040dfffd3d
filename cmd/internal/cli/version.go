package cli

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
)

// VersionCommand returns the command version.
func VersionCommand() *Command {
	return &Command{
		Name:  "version",
		Usage: "print the version of this program",
		Flags: []Flag{OutputFlag()},
		Action: WithOutput(func(_ context.Context, cmd *Command, asJSON bool) error {
			v := currentVersion()
			if asJSON {
				return WriteJSON(cmd.Root().Writer, v)
			}
			_, err := fmt.Fprint(cmd.Root().Writer, v.Text())
			return err
		}),
	}
}

// VersionDocument is the JSON output of version.
type VersionDocument struct {
	Schema  string       `json:"schema"`
	Module  string       `json:"module"`
	Version string       `json:"version"` // of the module; "(devel)" for a build of a working copy
	Go      string       `json:"go"`
	OS      string       `json:"os"`
	Arch    string       `json:"arch"`
	VCS     *VCSDocument `json:"vcs,omitempty"` // absent if the build did not record it
}

// VCSDocument describes the revision that was built.
type VCSDocument struct {
	System   string `json:"system"`
	Revision string `json:"revision"`
	Time     string `json:"time"` // of the revision, RFC 3339
	Modified bool   `json:"modified"`
}

// VersionOf converts Go's build information.
func VersionOf(info *debug.BuildInfo) VersionDocument {
	v := VersionDocument{
		Schema:  "allegro.version/v1",
		Module:  info.Main.Path,
		Version: info.Main.Version,
		Go:      info.GoVersion,
		OS:      runtime.GOOS,
		Arch:    runtime.GOARCH,
	}
	if v.Version == "" {
		v.Version = "(devel)"
	}
	settings := make(map[string]string)
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	if revision := settings["vcs.revision"]; revision != "" {
		v.VCS = &VCSDocument{
			System:   settings["vcs"],
			Revision: revision,
			Time:     settings["vcs.time"],
			Modified: settings["vcs.modified"] == "true",
		}
	}
	return v
}

// Text returns the text output of version.
func (v VersionDocument) Text() string {
	s := fmt.Sprintf("allegro %s\n  built with %s for %s/%s\n", v.Version, v.Go, v.OS, v.Arch)
	if v.VCS == nil {
		return s
	}
	modified := ""
	if v.VCS.Modified {
		modified = " with local changes"
	}
	return s + fmt.Sprintf("  %s revision %s of %s%s\n", v.VCS.System, v.VCS.Revision, v.VCS.Time, modified)
}

func currentVersion() VersionDocument {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{GoVersion: runtime.Version()}
	}
	return VersionOf(info)
}

// BuildVersion returns the version that a peer reports to other peers.
func BuildVersion() string { return currentVersion().Version }
