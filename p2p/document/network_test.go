package document_test

import (
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/stretchr/testify/require"
)

// The error lists each kind once, although two committees have topics during a committee change.
func TestTopicErrorRemedyWorks(t *testing.T) {
	joined := document.Topics{Topics: []document.Topic{
		{Name: "1/tx", Kind: "tx"}, {Name: "1/head", Kind: "head"}, {Name: "2/tx", Kind: "tx"}, {Name: "2/head", Kind: "head"},
	}}
	_, err := joined.Named("blocks")
	require.ErrorContains(t, err, `has not joined topic "blocks"`)
	_, kinds, _ := strings.Cut(err.Error(), "its topics are ")
	require.Equal(t, "tx, head", kinds)
	for _, kind := range strings.Split(kinds, ", ") {
		found, err := joined.Named(kind)
		require.NoError(t, err)
		require.Len(t, found, 2)
	}
	found, err := joined.Named("2/head")
	require.NoError(t, err)
	require.Equal(t, joined.Topics[3:], found)
}
