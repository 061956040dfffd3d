package flood

import (
	"context"
	"errors"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
)

// Kind is a kind of abuse.
type Kind struct {
	Name  string
	peers int // identities at one time
	step  func(*flooder, context.Context) error
}

// Kinds lists all kinds of abuse.
var Kinds = []Kind{
	{"unfunded", 1, func(f *flooder, ctx context.Context) error { return f.pay(ctx, 1) }},
	{"identities", 4, func(f *flooder, ctx context.Context) error { return errors.Join(f.pay(ctx, 1), f.addPeer(ctx)) }},
	{"conflicts", 1, func(f *flooder, ctx context.Context) error { return f.pay(ctx, 8) }},
	{"sync", 4, (*flooder).sync},
	{"readers", 16, (*flooder).neverRead},
	{"idle", 16, (*flooder).idle},
}

// Payee receives all payments of a flood.
var Payee = common.Address{0xf1, 0x00, 0xd0}

const (
	submitProtocol = "/allegro/submit/2"
	syncProtocol   = "/allegro/sync/2"
	followProtocol = "/allegro/follow/2"
)

// pay sends a full message of payments from new accounts, each of which signs perSlot of them for its first slot. It
// gossips and submits the message.
func (f *flooder) pay(ctx context.Context, perSlot int) error {
	now, asset := uint64(time.Now().Unix()), f.Rules.Assets()[0]
	committee := f.Rules.CommitteeAt(now)
	var payments []fastpay.Payment
	for range fastpay.MaxPayments / perSlot {
		key, err := crypto.GenerateKey()
		if err != nil {
			return err
		}
		env := fastpay.Envelope{
			ChainID: f.Rules.ChainID(), CommitteeID: committee.ID(), Asset: asset.Address, Sender: crypto.PubkeyToAddress(key.PublicKey),
			Recipient: Payee, MaxFee: f.Rules.MaxFeeFor(committee), ValidBefore: now + f.Rules.DefaultLife(),
		}
		for i := range perSlot {
			env.Prev, env.Amount = env.Lane().Genesis(), *new(uint256.Int).AddUint64(&asset.MinAmount, uint64(i+1))
			tx, err := f.Rules.SignTx(env, key)
			if err != nil {
				return err
			}
			payments = append(payments, fastpay.Payment{Tx: tx})
		}
	}
	message := fastpay.EncodePayments(payments)
	f.request(ctx, submitProtocol, message)
	return f.peer().PublishValue(context.WithoutCancel(ctx), fastpay.TopicPrefix(committee.ID())+"/tx", message)
}

// syncRequest returns one of the requests with the largest responses.
func (f *flooder) syncRequest() ([]byte, error) {
	r := []p2p.SyncRequest{
		{Kind: p2p.SyncSince, Limit: p2p.MaxSyncItems},
		{Kind: p2p.SyncAccount, Limit: p2p.MaxSyncItems, Account: f.Accounts[0]},
		{Kind: p2p.SyncNames, Limit: p2p.MaxSyncNames, Accounts: f.Accounts[:min(len(f.Accounts), p2p.MaxSyncAccounts)]},
	}[f.steps%3]
	return rlp.EncodeToBytes([]any{r.Kind, r.IDs, r.Lane, r.FromSeq, r.Account, r.Cursor, uint(r.Limit), uint(0), r.Bucket, r.Accounts, r.Buckets})
}

func (f *flooder) sync(ctx context.Context) error {
	request, err := f.syncRequest()
	if err == nil {
		f.request(ctx, syncProtocol, request)
	}
	return err
}

// neverRead subscribes each identity to all accounts, then sends sync requests, and reads nothing.
func (f *flooder) neverRead(ctx context.Context) error {
	protocol := syncProtocol
	request, err := f.syncRequest()
	if f.steps/f.Kind.peers == 1 { // the second turn of each identity, which has connected by now
		protocol = followProtocol
		request, err = rlp.EncodeToBytes([]any{f.Accounts, true})
	}
	if err == nil {
		f.toAll(func(from *p2ptest.Raw, to p2p.PeerID) error { return from.Send(ctx, to, protocol, request) })
	}
	return err
}

// idle opens connections on which it sends nothing.
func (f *flooder) idle(ctx context.Context) (err error) {
	if f.Dial == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, maxStep) // a lost SYN would pause the flood for a second
	defer cancel()
	for range 4 {
		for _, v := range f.Validators {
			if conn, refused := f.Dial(ctx, v); refused == nil {
				f.held = append(f.held, conn)
			}
		}
	}
	for len(f.held) > maxHeld { // the newest are those that the validators have refused
		err, f.held = errors.Join(err, f.held[len(f.held)-1].Close()), f.held[:len(f.held)-1]
	}
	return err
}
