package private

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/windows"
)

func TestAllowListMatching(t *testing.T) {
	self, err := User()
	require.NoError(t, err)
	const other = "S-1-5-21-1-2-3-1234"
	own := "D:(A;;FA;;;" + self.String() + ")"
	for list, want := range map[string]string{
		own:                                  "",
		own + "(A;ID;FA;;;SY)(A;ID;FA;;;BA)": "",
		own + "(D;;FA;;;" + other + ")":      "",
		own + "(A;;RC;;;" + other + ")":      "",
		own + "(A;ID;FR;;;" + other + ")":    other,
		own + "(A;;WD;;;" + other + ")":      other,
		own + "(A;OIIO;GR;;;" + other + ")":  other,
		"O:SY":                               "everyone",
	} {
		sd, err := windows.SecurityDescriptorFromString(list)
		require.NoError(t, err, list)
		who, err := firstOtherUser(sd)
		require.NoError(t, err, list)
		require.Equal(t, want, who, list)
	}
}
