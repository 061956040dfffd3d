package request

import (
	"strings"
	"testing"
	"time"

	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

func TestALinkIsReadAsItsRequest(t *testing.T) {
	want := Request{Amount: *uint256.NewInt(5), Note: "#/request/1/ä & b"}
	for _, page := range []string{"https://pay.example/allegro", "https://pay.example/allegro/"} {
		require.NoError(t, CheckPage(page))
		link := Link(page, &want, time.Unix(77, 5))
		require.Equal(t, "https://pay.example/allegro/#/request/77/"+want.String(), link)
		got, err := Parse("<" + link + ">\n")
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	for _, page := range []string{"pay.example", "ftp://pay.example", "http://", "http://u:p@pay.example", "http://pay.example/#/", "http://pay.example?a", "http://" + strings.Repeat("a", maxPage)} {
		require.Error(t, CheckPage(page), page)
	}
}
