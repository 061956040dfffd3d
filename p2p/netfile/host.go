package netfile

import (
	"fmt"
	"net/url"
	"strings"
)

// CheckHost returns an error unless name is a bare host name, without a scheme, port or wildcard.
func CheckHost(name string) error {
	u, err := url.Parse("http://" + name)
	if err != nil || u.Host != name || u.Hostname() == "" || u.Port() != "" || strings.Contains(name, "*") {
		return fmt.Errorf("host %q: must be a name without scheme, port or wildcard", name)
	}
	return nil
}
