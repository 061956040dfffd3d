package health

import "github.com/holiman/uint256"

const (
	// lowSpace is what a database compaction may need at once, and criticalSpace lasts for a few hours. Both are in
	// bytes.
	lowSpace      = 5 << 30
	criticalSpace = 1 << 30
	// lowSponsorPayments is the number of payments whose chain fees a sponsor should be able to pay.
	lowSponsorPayments = 250
)

// withHysteresis raises a threshold by a tenth while a shortage lasts, so that a fluctuating value does not make the
// condition flap.
func withHysteresis(bound uint64, short bool) uint64 {
	if short {
		return bound + bound/10
	}
	return bound
}

// Space checks the free bytes on the disk that holds a directory.
func Space(dir string, free uint64, was Severity) Finding {
	measured := Good("%.1f GiB are free for %s", float64(free)/(1<<30), dir)
	switch {
	case free < withHysteresis(criticalSpace, was == Down):
		return Bad(Down, "free up disk space: a validator that cannot store its votes stops permanently", "%s", measured.Text)
	case free < withHysteresis(lowSpace, was != OK):
		return Bad(Degraded, "free up space before the disk is full", "%s", measured.Text)
	}
	return measured
}

// Sponsor checks for how many payments a validator's sponsor can pay chain fees. held is its balance and fee the chain
// fee of one payment, both in units of the fee token.
func Sponsor(account string, held, fee *uint256.Int, was Severity) Finding {
	const remedy = "send it fee tokens: a validator does not vote for payments whose chain fees it cannot pay"
	if fee.IsZero() {
		return Good("payments cost nothing on this chain")
	}
	payments := new(uint256.Int).Div(held, fee)
	switch {
	case payments.IsZero():
		return Bad(Down, remedy, "sponsor %s holds %s units of the fee token and cannot pay for a payment, which needs %s", account, held.Dec(), fee.Dec())
	case payments.LtUint64(withHysteresis(lowSponsorPayments, was != OK)):
		return Bad(Degraded, remedy, "sponsor %s holds %s units of the fee token, enough for %s payments", account, held.Dec(), payments.Dec())
	}
	return Good("sponsor %s can pay for %s payments", account, payments.Dec())
}

// NoFeeToken returns the finding for a chain that lacks the fee_token of network.toml.
func NoFeeToken(token string) Finding {
	return Bad(Down, "give all peers a network.toml with a fee_token that the chain has, at the same time: every Tempo chain has pathUSD, 0x20C0000000000000000000000000000000000000",
		"the chain has no token %s, which is the fee_token in network.toml: no payments can settle", token)
}
