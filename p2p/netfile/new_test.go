package netfile_test

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/stretchr/testify/require"
)

func TestNewIsSafeOnARealChain(t *testing.T) {
	for _, chainID := range []uint64{4217, 31337} {
		f := netfile.New(netfile.Params{Name: "ours", ChainID: chainID, Lane: netfile.PaymentLane, BlockTime: 500 * time.Millisecond})
		c, err := f.NextCommittee(time.Time{}, time.Hour, time.Unix(1000, 0))
		require.NoError(t, err)
		require.Equal(t, [3]uint64{1, 1000, 4600}, [3]uint64{c.Epoch, c.Start, c.End})
		require.Equal(t, f.Chain.Development(), c.Fees().IsZero())

		c.Members = []netfile.Member{{Name: "dave", Key: netfile.Key{1}, Weight: 1, Sponsor: netfile.Address{2}}}
		f.Committees = append(f.Committees, c)
		require.NoError(t, f.Validate())
		require.Empty(t, f.Risks())
	}
}

func TestNextEpoch(t *testing.T) {
	now := time.Date(2027, 1, 31, 12, 0, 0, 0, time.UTC)
	at := func(d time.Duration) uint64 { return uint64(now.Add(d).Unix()) }
	const day = 24 * time.Hour
	var unset time.Time
	for _, c := range []struct {
		name    string
		lastEnd uint64
		start   time.Time
		length  time.Duration
		want    [2]uint64
		wantErr string
	}{
		{"default", at(day), unset, 30 * day, [2]uint64{at(day), at(31 * day)}, ""},
		{"ended before", at(-day), unset, 30 * day, [2]uint64{at(-day), at(29 * day)}, ""},
		{"now", at(-day), now, 30 * day, [2]uint64{at(0), at(30 * day)}, ""},
		{"later", at(day), now.Add(25 * time.Hour), day, [2]uint64{at(25 * time.Hour), at(49 * time.Hour)}, ""},
		{"at the end exactly", at(day), now.Add(day), day, [2]uint64{at(day), at(2 * day)}, ""},
		{"too early", at(day), now.Add(23 * time.Hour), day, [2]uint64{}, "start 2027-02-01T11:00:00Z is before the end of epoch 7: choose 2027-02-01T12:00:00Z or later"},
		{"milliseconds", at(day), time.Unix(1801569600000, 0), day, [2]uint64{}, "more than 9600h0m0s in the future"},
		{"short", at(day), unset, 50 * time.Second, [2]uint64{}, "length 50s is too short: it must exceed 50s"},
		{"shortest", at(day), unset, 51 * time.Second, [2]uint64{at(day), at(day + 51*time.Second)}, ""},
		{"negative", at(day), unset, -day, [2]uint64{}, "is too short"},
		{"long", at(day), unset, 401 * day, [2]uint64{}, "length 9624h0m0s is too long"},
		{"already ended", at(-40 * day), unset, 30 * day, [2]uint64{}, "has already ended: choose a later start"},
		{"ends in 400 days", at(400 * day), unset, day, [2]uint64{at(400 * day), at(401 * day)}, ""},
		{"ends in 401 days", at(401 * day), unset, day, [2]uint64{}, "epoch 7 does not end until 2028-03-07T12:00:00Z"},
		{"never ends", 1 << 40, now, day, [2]uint64{}, "epoch 7 does not end until 1099511627776, and the next epoch cannot start earlier: " +
			"replace the committee with allegro committee propose, or create a new network; for a testnet, run allegro testnet reset"},
	} {
		f := &netfile.File{Limits: netfile.Limits{MinSettleSeconds: 50}, Committees: []netfile.Committee{{Epoch: 7, End: c.lastEnd}}}
		next, err := f.NextCommittee(c.start, c.length, now)
		if c.wantErr != "" {
			require.ErrorContains(t, err, c.wantErr, c.name)
			continue
		}
		require.NoError(t, err, c.name)
		require.Equal(t, c.want, [2]uint64{next.Start, next.End}, c.name)
		require.EqualValues(t, 8, next.Epoch)
	}
}
