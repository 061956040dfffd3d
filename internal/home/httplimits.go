package home

import "net/netip"

// maxHTTPLimit keeps the bursts and shares that are derived from a limit from overflowing.
const maxHTTPLimit = 1_000_000

func (a Aggregator) checkLimits() error {
	for _, limit := range []struct {
		key   string
		value int
	}{{"reads_per_second", a.ReadsPerSecond}, {"writes_per_second", a.WritesPerSecond}, {"streams", a.Streams}} {
		if limit.value < 1 || limit.value > maxHTTPLimit {
			return keyErrorf("aggregator."+limit.key, " is %d: must be between 1 and %d", limit.value, maxHTTPLimit)
		}
	}
	for _, text := range a.TrustedProxies {
		if network := parseNetwork(text); !network.IsValid() {
			return keyErrorf("aggregator.trusted_proxies", ": %q is not an IP address or a network such as 10.0.0.0/8", text)
		} else if network.Bits() == 0 {
			return keyErrorf("aggregator.trusted_proxies", ": %s would let every client choose its own address: list only your proxies", text)
		}
	}
	return nil
}

// Proxies returns the networks of TrustedProxies, which must be valid.
func (a Aggregator) Proxies() (networks []netip.Prefix) {
	for _, text := range a.TrustedProxies {
		networks = append(networks, parseNetwork(text))
	}
	return networks
}

// parseNetwork parses an address or a network. It returns the zero prefix for other texts.
func parseNetwork(text string) netip.Prefix {
	if address, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(address.Unmap(), address.Unmap().BitLen())
	}
	if network, err := netip.ParsePrefix(text); err == nil {
		return network
	}
	return netip.Prefix{}
}
