package p2p

import (
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	pool "github.com/libp2p/go-buffer-pool"
)

const (
	// maxSyncRejects limits the rejections of one item. A responder has only one reason at a time.
	maxSyncRejects = 16
	// maxStage limits the name of a stage, in bytes. The longest has 14.
	maxStage = 16
)

// syncRequestBody is the RLP form of a SyncRequest:
// [kind, [id …], lane32, from_seq, account20, cursor, limit, wait_seconds, bucket, [account20 …], buckets].
type syncRequestBody struct {
	Kind        uint8
	IDs         []fastpay.ID
	Lane        common.Hash
	FromSeq     uint64
	Account     common.Address
	Cursor      []byte
	Limit       uint64
	WaitSeconds uint64
	Bucket      uint8
	Accounts    []common.Address
	Buckets     []byte
	Further     extensionFields `rlp:"tail"`
}

// encode encodes a request that has passed check.
func (r *SyncRequest) encode() []byte {
	return wire.Encode(&syncRequestBody{
		Kind: uint8(r.Kind), IDs: r.IDs, Lane: r.Lane, FromSeq: r.FromSeq, Account: r.Account,
		Cursor: r.Cursor, Limit: uint64(r.Limit), WaitSeconds: uint64(r.Wait / time.Second), Bucket: r.Bucket,
		Accounts: r.Accounts, Buckets: r.Buckets,
	})
}

// decodeSyncRequest decodes and validates a request. The error wraps wire.ErrMalformed, or wire.ErrNewerKind for a kind
// that only later versions support.
func decodeSyncRequest(data []byte) (SyncRequest, error) {
	if fields, _, err := rlp.SplitList(data); err == nil {
		if kind, _, err := rlp.SplitUint64(fields); err == nil && kind > uint64(SyncBucketNames) {
			return SyncRequest{}, fmt.Errorf("%w: sync request of kind %d", wire.ErrNewerKind, kind)
		}
	}
	var b syncRequestBody
	if err := wire.Decode("sync request", data, &b); err != nil {
		return SyncRequest{}, err
	}
	if b.Limit > MaxSyncNames || b.WaitSeconds > uint64(MaxSyncWait/time.Second) {
		return SyncRequest{}, fmt.Errorf("%w: sync request for %d items within %d seconds", wire.ErrMalformed, b.Limit, b.WaitSeconds)
	}
	r := SyncRequest{
		Kind: SyncKind(b.Kind), IDs: b.IDs, Lane: b.Lane, FromSeq: b.FromSeq, Account: b.Account,
		Cursor: b.Cursor, Limit: int(b.Limit), Wait: time.Duration(b.WaitSeconds) * time.Second, Bucket: b.Bucket,
		Accounts: b.Accounts, Buckets: b.Buckets,
	}
	if err := r.check(); err != nil {
		return SyncRequest{}, fmt.Errorf("%w: %w", wire.ErrMalformed, err)
	}
	return r, nil
}

// syncResponseBody is the RLP form of a SyncResponse: [[item …], next_cursor, more, [digest32 …], names]. names is one
// string with nameBytes per payment.
type syncResponseBody struct {
	Items   rlp.RawValue
	Next    []byte
	More    bool
	Digests []common.Hash
	Names   []byte
	Further extensionFields `rlp:"tail"`
}

// nameBytes is the encoded size of a SyncName: a tx id and a state.
const nameBytes = 33

func writeNames(w rlp.EncoderBuffer, names []SyncName) {
	b := pool.Get(nameBytes * len(names))[:0]
	defer pool.Put(b)
	for i := range names {
		b = append(append(b, names[i].ID[:]...), byte(names[i].State))
	}
	w.WriteBytes(b)
}

func decodeNames(b []byte, limit int) ([]SyncName, error) {
	if len(b)%nameBytes != 0 || len(b) > nameBytes*limit {
		return nil, fmt.Errorf("%w: sync response has %d bytes of names, must have at most %d whole names", wire.ErrMalformed, len(b), limit)
	}
	names := make([]SyncName, len(b)/nameBytes)
	for i := range names {
		name := b[nameBytes*i:]
		names[i] = SyncName{fastpay.ID(name[:32]), SyncState(name[32])}
	}
	return names, nil
}

// syncItemBody is the RLP form of a SyncItem:
// [fastpay_tx, [certificate …], [[code, text, retryable] …], stage].
type syncItemBody struct {
	Tx           rlp.RawValue
	Certificates rlp.RawValue
	Rejects      rlp.RawValue
	Stage        string
	Further      extensionFields `rlp:"tail"`
}

// writeTo writes the item as a [syncItemBody].
func (i *SyncItem) writeTo(w rlp.EncoderBuffer) {
	var scratch [512]byte
	item := w.List()
	_, _ = w.Write(i.Tx.AppendTo(scratch[:0])) // writing to a buffer cannot fail
	list := w.List()
	for _, c := range i.Certificates {
		_, _ = w.Write(c.AppendTo(scratch[:0]))
	}
	w.ListEnd(list)
	list = w.List()
	for n := range i.Rejects {
		_, _ = w.Write(wire.Encode(newRejectBody(&i.Rejects[n])))
	}
	w.ListEnd(list)
	w.WriteString(string(i.Stage))
	w.ListEnd(item)
}

// syncOverhead is an upper bound on the list headers and the cursor of a response with items.
const syncOverhead = 128

// Upper bounds on the encoded parts of an item; see [fastpay.MaxQCSize].
const (
	maxCertificateBytes = 411
	// maxBareItemBytes covers the payment, the responder's rejection, the stage and the list headers.
	maxBareItemBytes = 2_700 + maxRejectCode + maxRejectText + maxStage + 32
)

// MaxSyncIDs returns the number of payments that always fit into one response if their committee has at most the given number
// of members. The response to a larger [SyncIDs] request may omit payments that the responder holds, and does not report that.
func MaxSyncIDs(members int) int {
	return min((MaxSyncBytes-syncOverhead)/(maxBareItemBytes+members*maxCertificateBytes), MaxSyncItems)
}

// FitSync returns how many leading items fit into one response. A responder sends only those, and sets its cursor after
// the last one.
func FitSync(items []SyncItem) int {
	w := rlp.NewEncoderBuffer(nil)
	defer w.Flush() // returns the buffer to its pool
	for n := range items {
		items[n].writeTo(w)
		if n == MaxSyncItems || syncOverhead+w.Size() > MaxSyncBytes {
			return n
		}
	}
	return len(items)
}

// encode encodes the response as a [syncResponseBody]. It fails if the Responder has exceeded a limit.
func (r *SyncResponse) encode() ([]byte, error) {
	if len(r.Items) > MaxSyncItems || len(r.Next) > MaxSyncCursor || len(r.Names) > MaxSyncNames {
		return nil, fmt.Errorf("sync response has %d items, %d names and a cursor of %d bytes: the limits are %d, %d and %d",
			len(r.Items), len(r.Names), len(r.Next), MaxSyncItems, MaxSyncNames, MaxSyncCursor)
	}
	w := rlp.NewEncoderBuffer(nil)
	defer w.Flush()
	body := w.List()
	items := w.List()
	for n := range r.Items {
		if len(r.Items[n].Rejects) > maxSyncRejects || len(r.Items[n].Stage) > maxStage {
			return nil, fmt.Errorf("sync response: payment %s has %d rejections and stage %q", r.Items[n].Tx.ID(), len(r.Items[n].Rejects), r.Items[n].Stage)
		}
		r.Items[n].writeTo(w)
	}
	w.ListEnd(items)
	w.WriteBytes(r.Next)
	w.WriteBool(r.More)
	digests := w.List()
	for n := range r.Digests {
		w.WriteBytes(r.Digests[n][:])
	}
	w.ListEnd(digests)
	writeNames(w, r.Names)
	w.ListEnd(body)
	if w.Size() > wire.Sync.MaxResponse {
		return nil, fmt.Errorf("sync response has %d bytes, must have at most %d: trim it with FitSync", w.Size(), wire.Sync.MaxResponse)
	}
	return w.ToBytes(), nil
}

// decodeSyncResponse decodes and verifies the response to req. It drops and counts payments and votes that are invalid
// or were not requested. An error wraps wire.ErrMalformed.
func decodeSyncResponse(v *verifier, data []byte, req *SyncRequest) (SyncResponse, error) {
	var b syncResponseBody
	if err := wire.Decode("sync response", data, &b); err != nil {
		return SyncResponse{}, err
	}
	want := 0
	if req.Kind == SyncDigests {
		want = SyncBuckets
	}
	if len(b.Digests) != want || len(b.Next) > MaxSyncCursor {
		return SyncResponse{}, fmt.Errorf("%w: sync response with %d digests and a cursor of %d bytes", wire.ErrMalformed, len(b.Digests), len(b.Next))
	}
	items, err := wire.SplitList("items of a sync response", b.Items, req.maxItems())
	if err != nil {
		return SyncResponse{}, err
	}
	resp := SyncResponse{Next: b.Next, More: b.More, Digests: b.Digests}
	limit := 0
	if req.Kind.returnsNames() {
		limit = req.Limit
	}
	if resp.Names, err = decodeNames(b.Names, limit); err != nil {
		return SyncResponse{}, err
	}
	decoded, dropped, errs := make([]SyncItem, len(items)), make([]int, len(items)), make([]error, len(items))
	v.cores.Each(len(items), func(i int) { decoded[i], dropped[i], errs[i] = decodeSyncItem(v, items[i], req) })
	for i, item := range decoded {
		if errs[i] != nil {
			return SyncResponse{}, errs[i]
		}
		resp.Dropped += dropped[i]
		if item.Tx != nil {
			resp.Items = append(resp.Items, item)
		}
	}
	return resp, nil
}

// decodeSyncItem decodes one item. Its Tx is nil if the payment is invalid or was not requested.
func decodeSyncItem(v *verifier, raw []byte, req *SyncRequest) (item SyncItem, dropped int, err error) {
	var b syncItemBody
	if err := wire.Decode("sync item", raw, &b); err != nil {
		return SyncItem{}, 0, err
	}
	certificates, err := wire.SplitList("certificates of a sync item", b.Certificates, fastpay.MaxMembers)
	if err != nil {
		return SyncItem{}, 0, err
	}
	rejects, err := wire.SplitList("rejections of a sync item", b.Rejects, maxSyncRejects)
	if err != nil {
		return SyncItem{}, 0, err
	}
	if len(b.Stage) > maxStage {
		return SyncItem{}, 0, fmt.Errorf("%w: stage of %d bytes", wire.ErrMalformed, len(b.Stage))
	}
	tx, err := v.tx(b.Tx)
	if err != nil || !req.matches(tx) {
		return SyncItem{}, 1, nil
	}
	item = SyncItem{Tx: tx, Stage: fastpay.Stage(printable(b.Stage))}
	for _, raw := range certificates {
		c, err := v.ParseCertificate(tx.CommitteeID(), tx.ID(), raw)
		if err != nil {
			dropped++
			continue
		}
		item.Certificates = append(item.Certificates, c)
	}
	for _, raw := range rejects {
		var body rejectBody
		if err := wire.Decode("refusal", raw, &body); err != nil {
			return SyncItem{}, 0, err
		}
		reject, err := body.reject()
		if err != nil {
			return SyncItem{}, 0, err
		}
		item.Rejects = append(item.Rejects, *reject)
	}
	return item, dropped, nil
}
