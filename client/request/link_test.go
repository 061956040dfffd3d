package request

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

func TestALinkIsReadAsItsRequest(t *testing.T) {
	want := Request{Amount: *uint256.NewInt(5), Note: "#/request/1/ä & b"}
	for _, page := range []string{"https://pay.example/allegro", "https://pay.example/allegro/"} {
		require.NoError(t, CheckPage(page))
		link := Link(page, &want, time.Unix(77, 5))
		require.Equal(t, fmt.Sprintf("https://pay.example/allegro/?len=%d#/request/77/%s", len(want.String()), &want), link)
		got, err := Parse("<" + link + ">\n")
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	for _, page := range []string{"pay.example", "ftp://pay.example", "http://", "http://u:p@pay.example", "http://pay.example/#/", "http://pay.example?a", "http://" + strings.Repeat("a", maxPage)} {
		require.Error(t, CheckPage(page), page)
	}
}

func TestLinksMatchTheVectors(t *testing.T) {
	for _, want := range readVectors(t).Links {
		r, err := Parse(want.URI)
		require.NoError(t, err)
		key, err := crypto.HexToECDSA(want.Key)
		require.NoError(t, err)
		since := time.Unix(want.Since, 0)
		signed, err := ShopLink(want.Page, &r, since, Shop{want.Shop, want.ReturnURL}, key)
		require.NoError(t, err)
		require.Equal(t, []string{want.Link, want.ShopLink}, []string{Link(want.Page, &r, since), signed})
	}
}

func TestNoPrefixOfALinkIsARequest(t *testing.T) {
	for _, want := range readVectors(t).Links {
		for _, text := range []string{want.Link, want.ShopLink} {
			r, err := Parse(text)
			require.NoError(t, err)
			require.Equal(t, want.URI, r.String())
			for n := range len(text) {
				for _, cut := range []string{text[:n], "(" + text[:n] + " )"} {
					_, err = Parse(cut)
					require.Error(t, err, cut)
				}
			}
			require.ErrorIs(t, err, ErrTruncated)
		}
	}
}

func TestShopLinkRefuses(t *testing.T) {
	key, err := crypto.GenerateKey()
	require.NoError(t, err)
	r := Request{Payee: crypto.PubkeyToAddress(key.PublicKey)}
	for shop, says := range map[Shop]string{
		{Name: strings.Repeat("a", maxShopName+1)}:                  "at most 64",
		{Name: "a\u202eb"}:                                          "U+202E",
		{ReturnURL: "javascript:alert(1)"}:                          "not a page URL",
		{ReturnURL: "https://bank.example@shop.example"}:            "user name",
		{ReturnURL: "https://shop.example/\u202e"}:                  "U+202E",
		{ReturnURL: "https://" + strings.Repeat("a", maxReturnURL)}: "at most 200",
	} {
		_, err := ShopLink("https://pay.example", &r, time.Time{}, shop, key)
		require.ErrorContains(t, err, says)
	}
	_, err = ShopLink("https://pay.example", &Request{}, time.Time{}, Shop{Name: "a"}, key)
	require.ErrorContains(t, err, "not the payee's")
}
