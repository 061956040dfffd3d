package draft

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
)

// maxIDFile is the most that is read of an ID file, in bytes.
const maxIDFile = 64 << 10

// Add adds a validator with weight 1. idFile is the path of the JSON that allegro init or allegro id printed for it.
func (d *Draft) Add(idFile string) error {
	m, err := d.readMember(idFile)
	if err == nil {
		d.Members = append(d.Members, m)
	}
	return err
}

// Remove removes the named validator. Names are compared without regard to case.
func (d *Draft) Remove(name string) error {
	i, err := d.find(name)
	if err == nil {
		d.Members = slices.Delete(d.Members, i, i+1)
	}
	return err
}

// Replace gives the named validator's seat and weight to the validator in idFile (see [Draft.Add]).
func (d *Draft) Replace(name, idFile string) error {
	i, err := d.find(name)
	if err != nil {
		return err
	}
	m, err := d.readMember(idFile)
	if err == nil {
		if m.Weight = d.Members[i].Weight; m.Name == d.Members[i].Name {
			m.Approver = d.Members[i].Approver // an offline key outlasts the host
		}
		d.Members[i] = m
	}
	return err
}

// SetWeight sets the named validator's weight.
func (d *Draft) SetWeight(name string, weight uint64) error {
	i, err := d.find(name)
	if err == nil {
		d.Members[i].Weight = weight
	}
	return err
}

// SetApprover sets the account that approves committees for the named validator. Zero selects its sponsor.
func (d *Draft) SetApprover(name string, account netfile.Address) error {
	i, err := d.find(name)
	if err == nil {
		d.Members[i].Approver = account
	}
	return err
}

func (d *Draft) find(name string) (int, error) {
	var names []string
	for i, m := range d.Members {
		if strings.EqualFold(m.Name, name) {
			return i, nil
		}
		names = append(names, m.Name)
	}
	if near := strict.Nearest(name, names); near != "" {
		return 0, fmt.Errorf("no validator is named %q: did you mean %s?", name, near)
	}
	return 0, fmt.Errorf("no validator is named %q: the committee has %s", name, strings.Join(names, ", "))
}

// readMember reads an ID file and records the seat proof in it, if there is one.
func (d *Draft) readMember(path string) (m netfile.Member, err error) {
	f, err := os.Open(path)
	if err != nil {
		return m, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxIDFile))
	if err != nil {
		return m, err
	}
	if data, err = strict.Text(data); err != nil {
		return m, fmt.Errorf("%s %w", path, err)
	}
	var id api.Self
	if err := json.Unmarshal(data, &id); err != nil {
		return m, fmt.Errorf("%s is not the output of allegro init or allegro id with -o json: %w", path, err)
	}
	lane := d.Network.Chain.Lane
	switch {
	case id.Schema != api.SelfSchema:
		return m, fmt.Errorf("%s has schema %q: expected %s, which allegro init and allegro id print with -o json", path, id.Schema, api.SelfSchema)
	case id.Role != p2p.RoleValidator || id.ValidatorKey == nil:
		return m, fmt.Errorf("%s describes %s, a peer with role %s: only a validator can join a committee", path, id.Name, id.Role)
	case id.Account == nil:
		return m, fmt.Errorf("%s describes %s, which has no sponsor account: create one on its host with allegro account new --use", path, id.Name)
	case lane == netfile.VaultLane && id.VaultKey == nil:
		return m, fmt.Errorf("%s has no vault key, because an older version wrote it: run allegro id -o json again on the validator's host", path)
	}
	if id.SeatProof != nil {
		d.proofs[*id.ValidatorKey] = *id.SeatProof
	}
	return api.MemberOf(&id, lane), nil
}

// ErrNotAMember reports that a vote key has no seat, so that it can be replaced without a proposal.
var ErrNotAMember = errors.New("is not in the newest committee, so there is nothing to rotate")

// SeatSigner holds a vote key.
type SeatSigner interface {
	Key() [32]byte
	VaultKey(ctx context.Context) (netfile.Key, error)
	SignSeat(ctx context.Context, chainID uint64, m netfile.Member) ([]byte, error)
}

// RotateKey replaces the vote key of the validator that votes with current, and signs its seat with the new key. It calls
// nextKey for that key only if current has a seat. The draft may already contain the new key.
func (d *Draft) RotateKey(ctx context.Context, current netfile.Key, nextKey func() (SeatSigner, error)) error {
	i := seatOf(d.Members, current)
	if i < 0 && seatOf(Newest(d.Network).Members, current) < 0 {
		return fmt.Errorf("this validator's key %s %w", current, ErrNotAMember)
	}
	next, err := nextKey()
	if err != nil {
		return err
	}
	if i < 0 {
		if i = seatOf(d.Members, next.Key()); i < 0 {
			return errors.New("the next committee has already been chosen, and this validator is not in it")
		}
	}
	m := &d.Members[i]
	if m.Key = next.Key(); d.Network.Chain.Lane == netfile.VaultLane {
		if m.NodeKey, err = next.VaultKey(ctx); err != nil {
			return err
		}
	}
	proof, err := next.SignSeat(ctx, d.Network.Chain.ID, *m)
	d.proofs[m.Key] = hex.EncodeToString(proof)
	return err
}

// seatOf returns the index of the member that votes with key, or -1.
func seatOf(members []netfile.Member, key netfile.Key) int {
	return slices.IndexFunc(members, func(m netfile.Member) bool { return m.Key == key })
}
