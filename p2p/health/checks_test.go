package health

import (
	"testing"
	"time"

	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// findingCase is a finding with its expected severity and a part of its expected text.
type findingCase struct {
	Finding
	severity Severity
	text     string
}

func verify(t *testing.T, all map[string]findingCase) {
	t.Helper()
	for name, j := range all {
		require.Equal(t, j.severity, j.Severity, "%s: %s", name, j.Finding)
		require.Contains(t, j.Text, j.text, name)
		require.Equal(t, j.severity == OK, j.Remedy == "", name)
	}
}

// The allowed age of the latest block depends on the network's block time.
func TestChainIsChecked(t *testing.T) {
	head := func(age, blockTime time.Duration) Finding {
		return Head("node:8545", Block{Number: 50}, age, blockTime)
	}
	final := func(number, seconds uint64, was Severity) Finding {
		return Finality(Block{50, 10_000}, Block{number, 10_000 - seconds}, 10*time.Minute, was)
	}
	clock := func(d time.Duration, was Severity) Finding {
		return Clock(Block{50, 1_900_000_000}, time.Unix(1_900_000_000, 0).Add(d), 5*time.Second, was)
	}
	verify(t, map[string]findingCase{
		"a new block":                 {head(2*time.Second, 5*time.Second), OK, "at height 50; that block arrived 2s ago"},
		"three block times":           {head(15*time.Second, 5*time.Second), OK, ""},
		"more than three block times": {head(16*time.Second, 5*time.Second), Down, "no new block for 16s"},
		"a slow chain":                {head(2*time.Minute, time.Minute), OK, ""},
		"a slow chain has halted":     {head(181*time.Second, time.Minute), Down, "no new block for 3m1s"},
		"a fast chain pauses":         {head(10*time.Second, time.Second), OK, ""},
		"no block":                    {NoBlock("node:8545", "has not reported a block yet"), Down, "the chain node at node:8545 has not reported"},
		"final":                       {final(47, 15, OK), OK, "by 3 in height and 15s in time"},
		"finality is slow":            {final(46, 20, OK), Degraded, "by 4 in height"},
		"it is nearly as it was":      {final(47, 15, Degraded), Degraded, "by 3 in height"},
		"it has caught up":            {final(48, 10, Degraded), OK, ""},
		"finality has halted":         {final(49, 600, OK), Down, "payments certified now"},
		"the clock is right":          {clock(3*time.Second, OK), OK, "arrived 3s after"},
		"a little behind":             {clock(-time.Minute, OK), OK, ""},
		"still behind":                {clock(-time.Minute, Degraded), Degraded, "1m0s behind the chain's"},
		"ahead":                       {clock(66*time.Second, OK), Degraded, "1m6s ahead of the chain's"},
		"behind":                      {clock(-61*time.Second, OK), Degraded, "1m1s behind the chain's"},
		"of another time":             {clock(-2*time.Hour, OK), Degraded, "2h0m0s behind"},
	})
}

func TestLagRequiresHeightAndTime(t *testing.T) {
	newest := Block{50, 10_000}
	for other, want := range map[Block]bool{
		{54, 10_016}: true,
		{54, 10_015}: false, // three block times
		{53, 20_000}: false, // the chain has resumed after a halt
		{90, 10_004}: false, // a fast chain
		{10, 9_000}:  false,
	} {
		require.Equal(t, want, Lags(newest, other, 5*time.Second), "%+v", other)
	}
}

// If the block time differs from the network file, the finding gives both values.
func TestBlockTimeIsChecked(t *testing.T) {
	// of returns blocks whose intervals repeat the given ones, in seconds.
	of := func(blocks int, distances ...uint64) (out []Block) {
		b := Block{Number: 100, Time: 1_900_000_000}
		for i := range blocks {
			out = append(out, b)
			b.Number++
			b.Time += distances[i%len(distances)]
		}
		return out
	}
	check := func(blocks []Block, configured time.Duration) Finding { return BlockTime(blocks, configured, OK) }
	stood, skipped := of(BlocksOfPace, 5), of(2*BlocksOfPace, 5)
	for i := 4; i < len(stood); i++ {
		stood[i].Time += 3600
	}
	for i := range BlocksOfPace { // only every second block was seen
		skipped[i] = skipped[2*i]
	}
	const second = time.Second
	verify(t, map[string]findingCase{
		"as configured":              {check(of(BlocksOfPace, 5), 5*second), OK, "the block time is 5s, network.toml specifies 5s"},
		"a dozen is too few":         {check(of(BlocksOfPace-1, 5), second), OK, "too few blocks"},
		"slower":                     {check(of(BlocksOfPace, 5), second), Degraded, "the block time is 5s, network.toml specifies 1s"},
		"faster":                     {check(of(BlocksOfPace, 1), 5*second), Degraded, "the block time is 1s, network.toml specifies 5s"},
		"a little slower":            {check(of(BlocksOfPace, 7), 5*second), OK, "block time is 7s"},
		"a little faster":            {check(of(BlocksOfPace, 4), 5*second), OK, "block time is 4s"},
		"faster than the minimum":    {check(of(BlocksOfPace, 0, 1), second), OK, "block time is 400ms"},
		"fast and not as configured": {check(of(BlocksOfPace, 0, 1), 2*second), Degraded, "block time is 400ms"},
		"it halted once":             {check(stood, 5*second), OK, "block time is 5s"},
		"some were not seen":         {check(skipped[:BlocksOfPace], 5*second), OK, "block time is 5s"},
		"nearly as it was":           {BlockTime(of(BlocksOfPace, 3), 2*second, Degraded), Degraded, "block time is 3s"},
	})
	require.Contains(t, check(of(BlocksOfPace, 0, 1), 5*second).Remedy, "chain.block_time_seconds = 1 ")
	require.Contains(t, check(of(BlocksOfPace, 7), second).Remedy, "chain.block_time_seconds = 7 ")
}

func TestEpochIsChecked(t *testing.T) {
	start := time.Unix(1_900_000_000, 0).UTC()
	const day = 24 * time.Hour
	at := func(passed, length, next time.Duration) Finding {
		var begins time.Time
		if next > 0 {
			begins = start.Add(next)
		}
		return Term(3, start, start.Add(length), begins, start.Add(passed))
	}
	verify(t, map[string]findingCase{
		"active":                  {at(day, 30*day, 0), OK, "epoch 3 is active until 2030-04-16"},
		"it ends in a week":       {at(24*day, 30*day, 0), Degraded, "in 144h0m0s"},
		"it ends, and has a next": {at(29*day, 30*day, 30*day), OK, ""},
		"an hour, half of it":     {at(30*time.Minute, time.Hour, 0), OK, ""},
		"an hour, the end of it":  {at(50*time.Minute, time.Hour, 0), Degraded, "in 10m0s"},
		"a test, its last hour":   {Term(1, time.Unix(0, 0), start, time.Time{}, start.Add(-59*time.Minute)), Degraded, "in 59m0s"},
		"a test, for a day":       {Term(1, time.Unix(0, 0), start, time.Time{}, start.Add(-day)), OK, ""},
		"it has ended":            {at(30*day, 30*day, 0), Down, "no more payments can be certified"},
		"the next begins later":   {at(30*day, 30*day, 31*day), Down, "no payments can be certified until then"},
	})
}

func TestCommitteeIsChecked(t *testing.T) {
	// Each letter is a validator: o is this peer, r is reachable, a abstains, b has an unfunded sponsor, x is
	// unreachable, and c is being dialed.
	of := func(members string) (all []Member) {
		for i, kind := range members {
			m := Member{Name: string(rune('a' + i)), Weight: 1, Self: kind == 'o', Reached: kind != 'x' && kind != 'c', Mute: kind == 'a', Broke: kind == 'b'}
			if kind == 'x' {
				m.Problem = "connection refused"
			}
			all = append(all, m)
		}
		return all
	}
	verify(t, map[string]findingCase{
		"all":                             {Quorum(of("orrr"), 3), OK, "weight 4 of 4 is reachable, 3 is required: margin 1"},
		"all of two":                      {Quorum(of("or"), 2), OK, "margin 0"},
		"no margin is left":               {Quorum(of("orrx"), 3), Degraded, "without d the margin is 0, and losing one more validator stops certification"},
		"abstainers do not count":         {Quorum(of("orra"), 3), Degraded, "without d the margin is 0"},
		"no quorum":                       {Quorum(of("oraa"), 3), Down, "weight 2 of 4 is reachable, 3 is required: no votes from c, d"},
		"one of seven is offline":         {Quorum(of("orrrrrx"), 5), OK, "margin 1"},
		"unfunded is not margin":          {Quorum(of("orrb"), 3), Degraded, "weight 4 of 4 is reachable, 3 is required: without d (its sponsor cannot pay) the margin is 0"},
		"two cannot pay":                  {Quorum(of("orbb"), 3), Degraded, "the margin is -1"},
		"one is offline, one is unfunded": {Quorum(of("orbx"), 3), Degraded, "without d, c (its sponsor cannot pay) the margin is -1, and losing"},
		"one of seven is unfunded":        {Quorum(of("orrrrrb"), 5), OK, "margin 1"},
		"all are there":                   {Members(2, of("orr")), OK, "all other validators are reachable (3 in epoch 2)"},
		"one is being connected to":       {Members(2, of("orc")), OK, ""},
		"one is offline":                  {Members(2, of("orx")), Degraded, "c (weight 1) is unreachable: connection refused"},
		"one abstains":                    {Members(2, of("ora")), Degraded, "c (weight 1) reports that it is not voting"},
		"many are offline":                {Members(2, of("oxxxxxxx")), Degraded, "; and 2 more"},
		"all can pay fees":                {Settling(of("orrx")), OK, ""},
		"one cannot":                      {Settling(of("orbr")), Degraded, "for c"},
		"none can":                        {Settling(of("bbx")), Down, "cannot settle: a, b"},
	})
	// The margin is counted in weight, not in validators.
	heavy := []Member{{Name: "a", Weight: 5, Reached: true}, {Name: "b", Weight: 4, Reached: true}, {Name: "c", Weight: 1}}
	require.Contains(t, Quorum(heavy, 7).Text, "the margin is 2")
}

// A shortage begins below a threshold and ends a tenth above it.
func TestSupplyIsChecked(t *testing.T) {
	sponsor := func(held, fee uint64, was Severity) Finding {
		return Sponsor("0x01", uint256.NewInt(held), uint256.NewInt(fee), was)
	}
	verify(t, map[string]findingCase{
		"space":            {Space("data", 5<<30, OK), OK, "5.0 GiB are free for data"},
		"little space":     {Space("data", 5<<30-1, OK), Degraded, "5.0 GiB"},
		"still little":     {Space("data", 5<<30, Degraded), Degraded, ""},
		"space again":      {Space("data", 6<<30, Degraded), OK, ""},
		"no space":         {Space("data", 1<<30-1, OK), Down, "1.0 GiB"},
		"still none":       {Space("data", 1<<30, Down), Down, ""},
		"money":            {sponsor(25_000, 100, OK), OK, "can pay for 250 payments"},
		"little money":     {sponsor(24_999, 100, OK), Degraded, "enough for 249 payments"},
		"still too little": {sponsor(25_000, 100, Degraded), Degraded, ""},
		"no money":         {sponsor(99, 100, OK), Down, "cannot pay for a payment, which needs 100"},
		"free of charge":   {sponsor(0, 0, OK), OK, "cost nothing"},
	})
}
