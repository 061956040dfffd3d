package client

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestLinkExcludesEarlierPaymentsOfItsNote(t *testing.T) {
	k := KeptRequest{Made: time.Unix(1000, 5)}
	require.Contains(t, k.Link("https://pay.example"), "#/request/400/")
	k.paidBefore.SetOne()
	require.Contains(t, k.Link("https://pay.example"), "#/request/1001/")
}

func TestLinkCarriesTheShop(t *testing.T) {
	const page = "https://pay.example"
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	defer func() { require.NoError(t, store.Close()) }()
	cfg := w.config(store)
	cfg.Shop = request.Shop{Name: "Café", ReturnURL: "https://shop.example"}
	c, err := New(cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, c.node.Close()) }()
	own, foreign := testRequest("own", 0), testRequest("foreign", 0)
	own.Payee = c.Address()
	want, err := request.ShopLink(page, &own, time.Unix(400, 0), cfg.Shop, cfg.Key)
	require.NoError(t, err)
	link := func(number string) string {
		inv, err := c.Invoice(number, time.Time{})
		require.NoError(t, err)
		return inv.Link(page)
	}

	require.NoError(t, c.Requests().Add(own, time.Unix(1000, 0)))
	require.Equal(t, want, link("own"))
	_, _, err = c.Requests().Remove(fastpay.NoteHash("own"))
	require.NoError(t, err)
	require.Equal(t, want, link("own"), "from the archive")

	require.NoError(t, c.Requests().Add(foreign, time.Unix(1000, 0)))
	require.Equal(t, request.Link(page, &foreign, time.Unix(400, 0)), link("foreign"))
}

// The key of a request does not depend on the query of its link.
func TestALinkAndItsURIHaveOneKey(t *testing.T) {
	r := testRequest("INV-7", 0)
	for _, text := range []string{r.String(), request.Link("https://pay.example", &r, time.Now())} {
		parsed, err := request.Parse(text)
		require.NoError(t, err)
		require.Equal(t, "request "+r.String(), KeyOf(&parsed))
	}
}
