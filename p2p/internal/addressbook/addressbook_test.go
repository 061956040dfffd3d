package addressbook

import (
	"testing"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/record"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/stretchr/testify/require"
)

func TestOnlyAPeerSignsItsAddresses(t *testing.T) {
	own, _, err := crypto.GenerateKeyPair(crypto.Ed25519, 0)
	require.NoError(t, err)
	other, _, err := crypto.GenerateKeyPair(crypto.Ed25519, 0)
	require.NoError(t, err)
	id, err := peer.IDFromPrivateKey(own)
	require.NoError(t, err)
	remote := ma.StringCast("/ip4/192.0.2.1/tcp/7101")
	signedBy := func(key crypto.PrivKey) []byte {
		envelope, err := record.Seal(&peer.PeerRecord{PeerID: id, Addrs: []ma.Multiaddr{remote, ma.StringCast("/ip4/127.0.0.1/tcp/7101")}}, key)
		require.NoError(t, err)
		data, err := envelope.Marshal()
		require.NoError(t, err)
		return data
	}
	addrs, err := verify(signedBy(own), id, remote)
	require.NoError(t, err)
	require.Equal(t, []ma.Multiaddr{remote}, addrs, "another host's loopback address is not dialed")
	_, err = verify(signedBy(other), id, remote)
	require.Error(t, err)
	damaged := signedBy(own)
	damaged[len(damaged)-1]++
	_, err = verify(damaged, id, remote)
	require.Error(t, err)
}
