package bench

import (
	"testing"

	"github.com/google/pprof/profile"
	"github.com/stretchr/testify/require"
)

func TestBusiestStageLimitsTheProjection(t *testing.T) {
	sample := func(count int64, stack ...string) *profile.Sample {
		s := &profile.Sample{Value: []int64{count}}
		for _, name := range stack {
			s.Location = append(s.Location, &profile.Location{Line: []profile.Line{{Function: &profile.Function{Name: name}}}})
		}
		return s
	}
	var samples serialSamples
	require.Nil(t, samples.document(100))
	samples.add(&profile.Profile{Sample: []*profile.Sample{
		sample(60, "tx76.Recover"),
		sample(10, "tx76.SignSecp256k1", "parallel.Pool.Each", "settle.(*Settler).Run"),
		sample(15, "fastpay.(*Board).AddTx", "replica.(*Replica).Update", "parallel.Pool.Each"),
		sample(5, "replica.(*Replica).Read", "settle.(*Settler).Run"),
		sample(10, "settle.(*Settler).Run"),
	}})
	d := samples.document(100)
	require.Equal(t, 0.3, d.SerialShare)
	require.Equal(t, "Board lock", d.Busiest)
	require.Equal(t, 15.0, d.Stages["settler"])
	require.Equal(t, "1: 10,000; 2: 20,000; 4: 40,000; 8: 50,000; 48: 50,000", d.projectionText())
}
