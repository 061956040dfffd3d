package main

import (
	"runtime/debug"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
)

func TestVersion(t *testing.T) {
	command(t, nil, "version").expect(t, cli.ExitOK, "allegro ", "built with go1.")
	command(t, nil, "version", "now").expect(t, cli.ExitUsage, "version takes no arguments")
	r := command(t, nil, "version", "-o", "json")
	r.expect(t, cli.ExitOK)
	var d cli.VersionDocument
	decodeOne(t, r.stdout, &d)
	if d.Schema != "allegro.version/v1" || d.Version == "" || d.Go == "" || d.OS == "" || d.Arch == "" {
		t.Errorf("document is %+v", d)
	}
}

func TestVersionOfBuild(t *testing.T) {
	info := &debug.BuildInfo{
		GoVersion: "go1.26.8",
		Main:      debug.Module{Path: "example.org/allegro", Version: "v1.2.3"},
		Settings: []debug.BuildSetting{
			{Key: "vcs", Value: "git"}, {Key: "vcs.revision", Value: "0f1e2d"},
			{Key: "vcs.time", Value: "2026-01-02T03:04:05Z"}, {Key: "vcs.modified", Value: "true"},
		},
	}
	v := cli.VersionOf(info)
	if v.Module != "example.org/allegro" || v.Version != "v1.2.3" || v.VCS == nil || *v.VCS != (cli.VCSDocument{System: "git", Revision: "0f1e2d", Time: "2026-01-02T03:04:05Z", Modified: true}) {
		t.Errorf("document is %+v with %+v", v, v.VCS)
	}
	if want := "  git revision 0f1e2d of 2026-01-02T03:04:05Z with local changes\n"; v.Text()[len(v.Text())-len(want):] != want {
		t.Errorf("text is %q", v.Text())
	}
	if v := cli.VersionOf(&debug.BuildInfo{}); v.Version != "(devel)" || v.VCS != nil {
		t.Errorf("a build that records nothing is %+v", v)
	}
}
