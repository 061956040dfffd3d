// Package committee implements the commands that manage a network's committees and a peer's keys: committee and key.
package committee

import "github.com/allegro-p2p/allegro/cmd/internal/cli"

// Command works on the committees of a network.
func Command() *cli.Command {
	return &cli.Command{
		Name:     "committee",
		Usage:    "work on the committees of a network",
		Commands: []*cli.Command{showCommitteeCommand(), proposeCommitteeCommand(), approveCommitteeCommand(), exportCommitteeCommand(), newCommitteeCommand()},
	}
}
