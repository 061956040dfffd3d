package acceptance_test

import (
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// Following the advice of each error leads to a valid policy.
func TestPolicyErrorRemediesWork(t *testing.T) {
	any, small := acceptance.Rule{At: fastpay.StageIncluded}, acceptance.Rule{UpTo: units(5), At: fastpay.StageCertified}
	limited := acceptance.Rule{Asset: dollar, UpTo: units(5), At: fastpay.StageFinalized, Total: units(9)}
	numbers := regexp.MustCompile(`rule (\d+)`)
	policy := acceptance.Policy{any, small, limited, small, any}
	for steps := 0; ; steps++ {
		err := policy.Validate()
		if err == nil {
			break
		}
		require.Less(t, steps, 9, "the advice goes round in circles: %v", err)
		var at []int
		for _, m := range numbers.FindAllStringSubmatch(err.Error(), -1) {
			n, err := strconv.Atoi(m[1])
			require.NoError(t, err)
			at = append(at, n-1)
		}
		rule := policy[at[0]]
		switch text := err.Error(); {
		case regexp.MustCompile("at certified: remove them$").MatchString(text):
			policy[at[0]].Total = nil
		case regexp.MustCompile("remove one of the two$").MatchString(text):
			policy = slices.Delete(policy, at[0], at[0]+1)
		case regexp.MustCompile("move it before that rule$").MatchString(text):
			policy = slices.Insert(slices.Delete(policy, at[0], at[0]+1), at[1], rule)
		default:
			t.Fatal(err)
		}
	}
	require.Len(t, policy, 3)
}
