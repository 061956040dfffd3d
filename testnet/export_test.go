package testnet

import "github.com/allegro-p2p/allegro/aggregator/httpapi"

// DemoAccounts returns the accounts whose keys a network's page publishes.
func DemoAccounts(n *Network) []httpapi.DemoAccount { return (&demo{network: n}).Accounts() }
