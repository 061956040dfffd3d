package replica_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/ecdsa"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// format1 is the data that a network of the first release left in testdata/format1: the directories of its peers and
// its chain. It was produced by testnet.Start of commit 311ca2d in a synctest bubble, with four validators, three
// wallets that accept at CERTIFIED, an aggregator and a block every 30 s.
//
// Alice, Bob and Carol made seven payments to each other, one of them for one of Bob's two requests, and all became
// final. Then Carol's wallet stopped, and two of her payments for one slot were submitted to two validators each. Four
// payments were certified 8 s before everything stopped, 128 s after the chain started.
type format1 struct {
	rules    *fastpay.Rules
	file     *netfile.File
	disks    map[string]*vfs.MemFS // by peer
	chain    string                // a directory
	payments []payment1            // earliest first
}

// payment1 is a payment that all these peers held, except that Carol held only the settled ones.
type payment1 struct {
	ID      fastpay.ID
	Settled bool
	Signers []int // validators whose votes the peers held; a quorum of them forms a QC
}

func openFormat1(t *testing.T) *format1 {
	t.Helper()
	const dir = "testdata/format1"
	f := &format1{disks: make(map[string]*vfs.MemFS), chain: t.TempDir()}
	var err error
	f.file, err = netfile.Load(filepath.Join(dir, "network.toml"))
	require.NoError(t, err)
	f.rules, err = f.file.Rules()
	require.NoError(t, err)

	lines, err := os.Open(filepath.Join(dir, "payments.json"))
	require.NoError(t, err)
	defer func() { require.NoError(t, lines.Close()) }()
	for decoder := json.NewDecoder(lines); decoder.More(); {
		var p payment1
		require.NoError(t, decoder.Decode(&p))
		f.payments = append(f.payments, p)
	}

	packed, err := os.ReadFile(filepath.Join(dir, "stores.tar.gz"))
	require.NoError(t, err)
	unzipped, err := gzip.NewReader(bytes.NewReader(packed))
	require.NoError(t, err)
	for files := tar.NewReader(unzipped); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			return f
		}
		require.NoError(t, err)
		if h.Typeflag != tar.TypeReg {
			continue
		}
		data, err := io.ReadAll(files)
		require.NoError(t, err)
		peer, name := path.Split(h.Name)
		if peer = path.Clean(peer); peer == "chain" {
			require.NoError(t, os.WriteFile(filepath.Join(f.chain, name), data, 0o600))
			continue
		}
		if f.disks[peer] == nil {
			f.disks[peer] = vfs.NewMem()
		}
		f.write(t, peer, name, data)
	}
}

// folder returns the directory of a peer's store.
func (f *format1) folder(peer string) string { return path.Join("/net", peer, "data") }

func (f *format1) write(t *testing.T, peer, name string, data []byte) {
	t.Helper()
	fs := f.disks[peer]
	require.NoError(t, fs.MkdirAll(f.folder(peer), 0o700))
	file, err := fs.Create(path.Join(f.folder(peer), name), vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	_, err = file.Write(data)
	require.NoError(t, errors.Join(err, file.Sync(), file.Close()))
}

// account returns a wallet's key, which is derived from its name.
func (f *format1) account(t *testing.T, name string) *ecdsa.PrivateKey {
	t.Helper()
	seed := sha256.Sum256([]byte("allegro/testnet/account/" + name))
	key, err := crypto.ToECDSA(seed[:])
	require.NoError(t, err)
	return key
}

// Every payment, vote, QC and promise is present after the upgrade, and again at later starts, which read the current
// format.
func TestStoresOfTheFirstReleaseOpenWhole(t *testing.T) {
	f := openFormat1(t)
	require.Len(t, f.disks, 8)
	committee := f.rules.Committees()[0]
	for peer, disk := range f.disks {
		t.Run(peer, func(t *testing.T) {
			signer := slices.IndexFunc([]int{0, 1, 2, 3}, func(i int) bool { return f.file.MemberName(committee.ID(), i) == peer })
			for start := range 3 {
				store, err := replica.OpenStore(f.folder(peer), disk)
				require.NoError(t, err)
				format, err := store.Get([]byte("z"))
				require.NoError(t, err)
				require.Equal(t, start > 0, format != nil)
				r, err := replica.New(replica.Config{Rules: f.rules, Limits: fastpay.DefaultBoardLimits(), Store: store, Now: time.Now})
				require.NoError(t, err)

				var promised []fastpay.ID // by this peer
				r.Read(func(b *fastpay.Board) {
					for _, p := range f.payments {
						tx, held := b.Tx(p.ID)
						require.Equal(t, peer != "carol" || p.Settled, held, "%s at start %d", p.ID, start)
						if !held {
							continue
						}
						for i := range committee.Len() {
							require.Equal(t, slices.Contains(p.Signers, i), b.Voted(p.ID, i), "vote of %d for %s at start %d", i, p.ID, start)
						}
						qc, certified := b.QC(p.ID)
						require.Equal(t, len(p.Signers) >= int(committee.Quorum()), certified)
						if certified {
							_, err := committee.ParseQC(qc.Encode())
							require.NoError(t, err)
						}
						if slices.Contains(p.Signers, signer) || crypto.PubkeyToAddress(f.account(t, peer).PublicKey) == tx.Sender() {
							promised = append(promised, p.ID)
						}
					}
				})
				var promises []fastpay.ID
				for _, p := range r.TakePromises() {
					promises = append(promises, p.Tx.ID())
				}
				require.ElementsMatch(t, promised, promises)
				require.NoError(t, store.Close())
			}
		})
	}
}
