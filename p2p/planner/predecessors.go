package planner

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
)

// uncertified iterates over the payments of a lane that wait for a QC, from newest down. It stops at a certified payment,
// because a quorum has then voted for all earlier ones.
func uncertified(b *fastpay.Board, newest fastpay.ID) iter.Seq[fastpay.Item] {
	return func(yield func(fastpay.Item) bool) {
		item, held := b.Item(newest)
		for held && item.Stage().Rank() < fastpay.StageCertified.Rank() && yield(item) {
			item, held = b.Item(item.Tx().Envelope().Prev)
		}
	}
}

// checkPredecessors returns an error if a pending predecessor of the next payment is REJECTED, so that it can never be
// certified.
func checkPredecessors(b *fastpay.Board, prev fastpay.ID) error {
	for item := range uncertified(b, prev) {
		if item.Stage() == fastpay.StageRejected {
			return fastpay.Errorf("%w: the validators refused the earlier payment %s: the account can pay again when it expires at %v",
				fastpay.TemporaryUnavailable, item.ID(), fastpay.ChainTime("until", item.Tx().Envelope().ValidBefore))
		}
	}
	return nil
}

// withRefusals adds to the error of a full lane the codes with which validators refuse its oldest waiting payment. They are
// the cause, and the later payments only wait for that one.
func withRefusals(err error, b *fastpay.Board, prev fastpay.ID) error {
	var oldest fastpay.ID
	for item := range uncertified(b, prev) {
		oldest = item.ID()
	}
	var codes []string
	for signer, r := range b.Rejects(oldest) {
		if !b.Voted(oldest, signer) {
			codes = append(codes, string(r.Code))
		}
	}
	if len(codes) == 0 {
		return err
	}
	slices.Sort(codes)
	return fmt.Errorf("%w; validators refuse the oldest, %s, with %s", err, oldest, strings.Join(slices.Compact(codes), " and "))
}
