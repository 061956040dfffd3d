//go:build e2e

package contacts_test

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client/contacts"
	"github.com/stretchr/testify/require"
)

// Parsing must take linear time, because an exchange's large book is read by every command.
func TestALongBookIsReadAsFastAsAShortOne(t *testing.T) {
	const short, times = 500, 40
	took := func(lines, times int) time.Duration {
		file, began := customers(lines), time.Now()
		for range times {
			_, err := contacts.Parse(file)
			require.NoError(t, err)
		}
		return time.Since(began)
	}
	for try := 1; ; try++ { // retry, because the machine may be busy
		long, alone := took(short*times, 1), took(short, times)
		if long < 3*alone {
			return
		}
		require.Less(t, try, 5, "%d lines at once take %s, in parts %s", short*times, long, alone)
	}
}
