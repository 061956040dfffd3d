package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLinkExcludesEarlierPaymentsOfItsNote(t *testing.T) {
	k := KeptRequest{Made: time.Unix(1000, 5)}
	require.Contains(t, k.Link("https://pay.example"), "/#/request/400/")
	k.paidBefore.SetOne()
	require.Contains(t, k.Link("https://pay.example"), "/#/request/1001/")
}
