package doctor

import (
	"io/fs"
	"os"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/private"
)

// Private describes a file or directory that only its owner may access.
type Private struct {
	Path   string
	Secret bool // certainly holds a key or password; other paths may
	Mode   fs.FileMode
	Owner  string // set if it differs from the home's owner
	Err    error  // error from stat; other checks report missing files
}

func measurePermissions(h *home.Home) []Private {
	var out []Private
	owner := ""
	if info, err := os.Stat(h.Dir()); err == nil {
		owner = home.Owner(info)
	}
	for _, p := range h.PrivatePaths() {
		info, err := os.Stat(p.Path)
		if os.IsNotExist(err) {
			continue
		}
		one := Private{Path: p.Path, Secret: p.Secret, Err: err}
		if err == nil {
			one.Mode = info.Mode()
			if is := home.Owner(info); is != owner {
				one.Owner = is
			}
		}
		out = append(out, one)
	}
	return out
}

// Permissions evaluates who can read the private files.
func Permissions(all []Private) []Finding {
	var out []Finding
	for _, p := range all {
		var exposure string
		if p.Err == nil {
			exposure, p.Err = private.Exposure(p.Path, p.Mode)
		}
		remedy := private.Remedy(p.Path, p.Mode.IsDir())
		switch {
		case p.Err != nil:
			out = append(out, bad(Red, "permissions", "make the user that runs the peer its owner", "%v", p.Err))
		case exposure == "" && p.Owner != "":
			out = append(out, bad(Yellow, "permissions", "chown it to the owner of the home directory", "%s belongs to %s, so the peer of the home directory's owner cannot open it", p.Path, p.Owner))
		case exposure == "":
		case p.Secret:
			out = append(out, bad(Red, "permissions", remedy+", and replace the key if it may have been read", "%s %s: others can read a secret", p.Path, exposure))
		default:
			out = append(out, bad(Yellow, "permissions", remedy, "%s %s: others can read it", p.Path, exposure))
		}
	}
	if len(out) == 0 {
		out = append(out, green("permissions", "%d private files and directories are accessible only to their owner", len(all)))
	}
	return out
}
