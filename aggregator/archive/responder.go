package archive

import (
	"context"
	"encoding/binary"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
)

// Responder answers other peers' sync requests. It uses the archive for requests by tx id or by account, so that the
// Board need not keep settled payments, and the replica for all others.
type Responder struct {
	*replica.Replica
	Archive *Archive
}

// Sync implements [p2p.Responder].
func (p *Responder) Sync(ctx context.Context, from p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	if req.Kind == p2p.SyncAccount {
		return p.account(req)
	}
	resp, err := p.Replica.Sync(ctx, from, req)
	if err != nil || req.Kind != p2p.SyncIDs || len(resp.Items) == len(req.IDs) {
		return resp, err
	}
	held := make(map[fastpay.ID]bool, len(resp.Items))
	for _, item := range resp.Items {
		held[item.Tx.ID()] = true
	}
	for _, id := range req.IDs {
		if held[id] {
			continue
		}
		r, archived, err := p.Archive.Record(id)
		if err != nil {
			return resp, err
		}
		if archived {
			resp.Items = append(resp.Items, itemOf(&r))
		}
	}
	resp.Items = resp.Items[:p2p.FitSync(resp.Items)]
	return resp, nil
}

// account returns a page of an account's payments, newest first.
func (p *Responder) account(req p2p.SyncRequest) (p2p.SyncResponse, error) {
	f := Filter{Address: &req.Account, Limit: req.Limit}
	if len(req.Cursor) == 8 {
		f.Before = binary.BigEndian.Uint64(req.Cursor)
	}
	page, err := p.Archive.Records(f)
	if err != nil {
		return p2p.SyncResponse{}, err
	}
	resp := p2p.SyncResponse{More: page.Next > 0, Next: binary.BigEndian.AppendUint64(nil, page.Next)}
	for i := range page.Records {
		resp.Items = append(resp.Items, itemOf(&page.Records[i]))
	}
	if n := p2p.FitSync(resp.Items); n < len(resp.Items) {
		req.Limit = max(n, 1)
		return p.account(req)
	}
	return resp, nil
}

func itemOf(r *replica.Record) p2p.SyncItem {
	return p2p.SyncItem{Tx: r.Tx, Certificates: r.Certificates, Stage: r.Stage}
}
