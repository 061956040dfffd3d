package tempo

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// A chain without receive policies is checked for them at most once a minute.
func TestReceivePoliciesAreLookedForOnceAMinute(t *testing.T) {
	n := newFakeNode(t)
	c := n.inProcess(t, Options{})
	sent := func(block Header) int {
		before := n.count("eth_call")
		require.NoError(t, c.CanTransfer(t.Context(), block, token, account(1), account(2), common.Hash{}))
		return n.count("eth_call") - before
	}
	first := n.extend()
	require.Equal(t, 2, sent(first))
	require.Equal(t, 1, sent(first))
	var last Header
	for range receivePolicyRecheck - 1 {
		last = n.extend()
	}
	require.Equal(t, 1, sent(last))
	require.Equal(t, 2, sent(n.extend()))
}

// An unreadable result must not count as permission.
func TestDecodeValidateReceivePolicy(t *testing.T) {
	yes, no := word(1), word(0)
	for name, tt := range map[string]struct {
		words []common.Hash
		want  Refusal
		ok    bool
	}{
		"allowed":            {[]common.Hash{yes, no}, RefusesNothing, true},
		"the token":          {[]common.Hash{no, word(1)}, RefusesToken, true},
		"the payer":          {[]common.Hash{no, word(2)}, RefusesPayer, true},
		"a reason to come":   {[]common.Hash{no, word(3)}, 0, false},
		"yes with a reason":  {[]common.Hash{yes, word(1)}, 0, false},
		"no without one":     {[]common.Hash{no, no}, 0, false},
		"no truth value":     {[]common.Hash{word(2), no}, 0, false},
		"one word":           {[]common.Hash{yes}, 0, false},
		"a word too much":    {[]common.Hash{yes, no, no}, 0, false},
		"a number too large": {[]common.Hash{{1}, no}, 0, false},
	} {
		got, err := DecodeValidateReceivePolicy(encodeCall(Selector{}, tt.words...)[4:])
		require.Equal(t, tt.ok, err == nil, name)
		require.Equal(t, tt.want, got, name)
	}
}
