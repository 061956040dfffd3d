package simulator

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// kind is a kind of event.
type kind struct {
	name     string
	percent  int                  // the share of plans that have it
	most     int                  // events in one plan
	targets  func(*plan) []string // nil if it has no target
	possible func(*plan) bool     // nil if it is possible in every network
	// run plays the event. When it returns, the fault is over.
	run func(*world, event, dice)
}

// Names of the kinds that the setup or a checker refers to.
const (
	kindPruning   = "pruning nodes"
	kindForeigner = "payer in another token"
	kindEmptied   = "empty sponsors"
	kindCorrupted = "dishonest validator"
)

var kinds = []kind{
	{"partition", 18, 3, nil, nil, partition},
	{"bad link", 15, 3, (*plan).peers, nil, badLink},

	{"crash", 25, 4, (*plan).peers, nil, crash},
	{"crash of all validators", 6, 1, nil, nil, crashAllValidators},
	{"absent payee", 8, 1, (*plan).walletNames, nil, absentPayee},
	{"long outage", 10, 1, (*plan).validators, (*plan).toleratesFaults, longOutage},
	{"clock skew", 10, 2, (*plan).peers, nil, clockSkew},
	{"slow disk", 10, 2, (*plan).peers, nil, slowDisk},
	{"hanging disk", 8, 2, (*plan).peers, nil, hangingDisk},
	{"full disk", 8, 2, (*plan).peers, nil, fullDisk},
	{"rolled-back disk", 12, 2, (*plan).peers, nil, rolledBackDisk},
	{"cloned validator", 4, 1, (*plan).validators, nil, clonedValidator},
	{"second wallet", 6, 1, (*plan).walletNames, nil, secondWallet},

	{"slow node", 8, 2, (*plan).peers, nil, nodeFault(slow)},
	{"lagging node", 12, 2, (*plan).peers, nil, nodeFault(lagging)},
	{"stuck node", 8, 2, (*plan).peers, nil, nodeFault(stuck)},
	{"rewound node", 5, 1, (*plan).validators, nil, rewoundNode},
	{"failing node", 10, 2, (*plan).peers, nil, nodeFault(failing)},
	{"hanging node", 6, 2, (*plan).peers, nil, nodeFault(hanging)},
	{"node that drops transactions", 10, 3, (*plan).validators, nil, nodeFault(dropping)},
	{"nodes that refuse transactions", 15, 1, nil, nil, validatorsCannotSubmit},
	{kindPruning, 5, 1, nil, nil, func(*world, event, dice) {}}, // it only configures the chain

	{"halted chain", 6, 1, nil, nil, haltedChain},
	{"contested blocks", 12, 2, nil, (*plan).hasPolicies, contestedBlocks},
	{kindEmptied, 12, 1, nil, nil, emptySponsors},
	{"nearly empty sponsors", 10, 1, nil, (*plan).inVault, nearlyEmptySponsors},
	{"underestimated gas", 8, 1, nil, (*plan).inVault, underestimatedGas},
	{"freeze", 15, 2, nil, (*plan).hasPolicies, freeze},
	{"receive policy", 8, 1, nil, (*plan).hasPolicies, receivePolicy},
	{"sponsors under a policy", 50, 1, nil, (*plan).transfersFees, sponsorPolicy},
	{"seizure", 6, 1, nil, (*plan).inVault, seizure},

	{"exit", 15, 1, (*plan).walletNames, (*plan).inVault, exit},
	{"committee change", 12, 1, nil, (*plan).mayChangeCommittee, func(w *world, _ event, d dice) { w.changeCommittee(d, d.chance(50)) }},
	{"key rotation", 5, 1, nil, (*plan).mayChangeCommittee, keyRotation},

	{"dishonest payer", 50, 2, nil, nil, dishonestPayer},
	{"payer outside the protocol", 20, 2, nil, nil, strayingPayer},
	{kindForeigner, 8, 1, nil, (*plan).inAccounts, foreignPayer},
	{"flood of payments", 25, 1, nil, (*plan).mayBuildBacklog, flood},
	{"forger", 20, 1, nil, nil, forger},
	{kindCorrupted, 55, 2, (*plan).validators, (*plan).toleratesFaults, dishonestValidator},
	{"dishonest former committee", 6, 1, nil, (*plan).mayChangeCommittee, formerCommittee},
	{"dishonest submitter", 18, 1, nil, nil, dishonestSubmitter},
	{"dishonest caller", 25, 1, nil, (*plan).inVault, dishonestCaller},
	{"dishonest deployer", 10, 1, nil, (*plan).inVault, dishonestDeployer},
	{"relay of credits", 12, 1, nil, (*plan).mayBuildDeepChains, relay},
}

// mayBuildBacklog reports whether payments can be certified much faster than a vault executes them.
func (p *plan) mayBuildBacklog() bool {
	return p.inVault() && p.blockTime >= 3*time.Second && p.wealthy() && p.perPayer == noPayerLimit
}

// mayBuildDeepChains reports whether more payments than the limit of depth can follow each other within a block time.
func (p *plan) mayBuildDeepChains() bool {
	return p.blockTime > 2*maxDepth*p.roundTrip && p.wealthy() && p.perPayer == noPayerLimit
}

// toleratesFaults reports whether a quorum remains without the lightest validator.
func (p *plan) toleratesFaults() bool {
	var total, lightest uint64 = 0, p.weights[0]
	for _, weight := range p.weights {
		total, lightest = total+weight, min(lightest, weight)
	}
	return total-lightest >= quorumOf(total)
}

// quorumOf is the spec's formula. [fastpay.QuorumOf] is among the code under test.
func quorumOf(total uint64) uint64 { return 2*total/3 + 1 }

// isQuorum reports whether some members of a committee form a quorum.
func isQuorum(c *fastpay.Committee, counts func(signer int) bool) bool {
	var weight, total uint64
	for i := range c.Len() {
		if total += c.Weight(i); counts(i) {
			weight += c.Weight(i)
		}
	}
	return weight >= quorumOf(total)
}
