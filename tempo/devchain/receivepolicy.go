package devchain

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
)

// This file implements receive policies (TIP-1028), and enough of transfer policies (TIP-403) for accounts to create
// their own lists.

// Storage slots of the policy registry and of the guard.
const (
	slotPolicyCount     = 0 // registry: the next policy's id
	slotPolicies        = 1 // registry: id → kind in the lowest byte, admin above it
	slotPolicyMembers   = 2 // registry: id → account → whether the account is listed
	slotReceivePolicies = 3 // registry: account → receivePolicy, with the recovery account in the next slot
	slotReceiptCount    = 0 // guard: the next receipt's number
	slotReceipts        = 1 // guard: hash of a receipt → amount
)

// The ids of the built-in policies, and the kinds of list.
const (
	rejectAll   = 0
	allowAll    = 1
	firstPolicy = 2

	whitelist = 0
	blacklist = 1
)

// Selectors and errors that only this chain needs.
var (
	selectorIsAuthorizedSender = selectorFor("isAuthorizedSender(uint64,address)")
	selectorCreatePolicy       = selectorFor("createPolicy(address,uint8)")
	selectorModifyWhitelist    = selectorFor("modifyPolicyWhitelist(uint64,address,bool)")
	selectorModifyBlacklist    = selectorFor("modifyPolicyBlacklist(uint64,address,bool)")

	errAddressReserved     = revertFor("AddressReserved()")
	errInvalidReceipt      = revertFor("InvalidReceipt()")
	errInvalidClaim        = revertFor("InvalidClaimAddress()")
	errUnauthorizedClaimer = revertFor("UnauthorizedClaimer()")
	errUnauthorized        = revertFor("Unauthorized()")
	errPolicyNotFound      = revertFor("PolicyNotFound()")
	errPolicyKind          = revertFor("IncompatiblePolicyType()")
	errInvalidRecovery     = revertFor("InvalidRecoveryAuthority()")
	errPolicyForbids       = &revertError{reason: "PolicyForbids()", data: tempo.SelectorPolicyForbids[:]}
)

func selectorFor(signature string) tempo.Selector {
	return tempo.Selector(crypto.Keccak256([]byte(signature))[:4])
}

func revertFor(signature string) *revertError {
	selector := selectorFor(signature)
	return &revertError{reason: signature, data: selector[:]}
}

// receivePolicy specifies the payers and tokens that an account accepts.
type receivePolicy struct {
	set            bool
	payers, tokens uint64 // policy ids
	recovery       common.Address
}

// at returns the location of an entry in a possibly nested mapping.
func (w *world) at(contract common.Address, mapping uint64, keys ...common.Hash) location {
	slot := wordOf(mapping)
	for _, key := range keys {
		slot = entryOf(slot, key)
	}
	return location{contract, slot}
}

func (w *world) read(at location) common.Hash         { return w.cells[w.cell(at)].value }
func (w *world) write(at location, value common.Hash) { w.set(w.cell(at), value) }

// next returns the following slot, which holds the second word of a value.
func (l location) next() location {
	slot := new(uint256.Int).SetBytes32(l.slot[:])
	l.slot = slot.AddUint64(slot, 1).Bytes32()
	return l
}

func keyOf(a common.Address) common.Hash { return common.BytesToHash(a[:]) }

// receivePolicy reads an account's policy. From the lowest byte up, its packed form has a flag that it is set, the id
// and kind of the payer list, and the id and kind of the token list.
func (w *world) receivePolicy(of common.Address) receivePolicy {
	at := w.at(tempo.PolicyRegistry, slotReceivePolicies, keyOf(of))
	packed := w.read(at)
	id := func(end int) uint64 { return new(uint256.Int).SetBytes(packed[end-8 : end]).Uint64() }
	recovery := w.read(at.next())
	return receivePolicy{packed[31] == 1, id(31), id(22), common.BytesToAddress(recovery[12:])}
}

func (w *world) setReceivePolicy(of common.Address, p receivePolicy) {
	at := w.at(tempo.PolicyRegistry, slotReceivePolicies, keyOf(of))
	var packed common.Hash
	packed[31] = 1
	payers, tokens := wordOf(p.payers), wordOf(p.tokens)
	copy(packed[23:31], payers[24:])
	packed[22] = w.kindOf(p.payers)
	copy(packed[14:22], tokens[24:])
	packed[13] = w.kindOf(p.tokens)
	w.write(at, packed)
	w.write(at.next(), keyOf(p.recovery))
}

// kindOf returns whether a policy is a whitelist or a blacklist. The built-in policies count as empty lists.
func (w *world) kindOf(policy uint64) byte {
	if policy < firstPolicy {
		return byte(policy)
	}
	return w.read(w.at(tempo.PolicyRegistry, slotPolicies, wordOf(policy)))[31]
}

// allows reports whether a policy accepts a payer or a token.
func (w *world) allows(policy uint64, who common.Address) bool {
	switch policy {
	case rejectAll:
		return false
	case allowAll:
		return true
	}
	listed := w.read(w.at(tempo.PolicyRegistry, slotPolicyMembers, wordOf(policy), keyOf(who))) != common.Hash{}
	return listed == (w.kindOf(policy) == whitelist)
}

// refusal returns whether and why the payee's receive policy refuses a transfer, and the account that may then claim
// it, which is zero for the payer.
func (w *world) refusal(token, from, to common.Address) (tempo.Refusal, common.Address) {
	p := w.receivePolicy(to)
	switch {
	case !p.set:
		return tempo.RefusesNothing, common.Address{}
	case !w.allows(p.tokens, token):
		return tempo.RefusesToken, p.recovery
	case !w.allows(p.payers, from):
		return tempo.RefusesPayer, p.recovery
	}
	return tempo.RefusesNothing, common.Address{}
}

// callRegistry runs a call of the policy registry.
func (f frame) callRegistry(input []byte) ([]byte, error) {
	args := arguments(input)
	switch selector := selectorOf(input); selector {
	case selectorIsAuthorizedSender:
		return encodeBool(f.allows(args.number(0), args.address(1))), nil
	case tempo.SelectorValidateReceivePolicy:
		refusal, _ := f.refusal(args.address(0), args.address(1), args.address(2))
		return append(encodeBool(refusal == tempo.RefusesNothing), encodeInteger(uint256.NewInt(uint64(refusal)))...), nil
	case tempo.SelectorSetReceivePolicy:
		p := receivePolicy{true, args.number(0), args.number(1), args.address(2)}
		if tempo.IsTIP20(p.recovery) || p.recovery == tempo.ReceivePolicyGuard || p.recovery == tempo.PolicyRegistry {
			return nil, errInvalidRecovery
		}
		if next := f.nextPolicy(); p.payers >= next || p.tokens >= next {
			return nil, errPolicyNotFound
		}
		if err := f.gas.charge(gasNewBalance); err != nil {
			return nil, err
		}
		f.setReceivePolicy(f.caller, p)
		f.log(event(tempo.PolicyRegistry, []common.Hash{tempo.TopicReceivePolicyUpdated, keyOf(f.caller)}, wordOf(p.payers), wordOf(p.tokens), keyOf(p.recovery)))
		return nil, nil
	case selectorCreatePolicy:
		return f.createPolicy(args.address(0), args.number(1))
	case selectorModifyWhitelist:
		return nil, f.modifyPolicy(whitelist, tempo.TopicWhitelistUpdated, args)
	case selectorModifyBlacklist:
		return nil, f.modifyPolicy(blacklist, tempo.TopicBlacklistUpdated, args)
	default:
		return nil, errUnknownFunction(tempo.PolicyRegistry, input)
	}
}

func (w *world) nextPolicy() uint64 {
	return max(firstPolicy, w.integer(w.cell(location{tempo.PolicyRegistry, wordOf(slotPolicyCount)})).Uint64())
}

// createPolicy creates an empty list and returns its id.
func (f frame) createPolicy(admin common.Address, kind uint64) ([]byte, error) {
	if kind > blacklist {
		return nil, errPolicyKind
	}
	if err := f.gas.charge(gasNewBalance); err != nil {
		return nil, err
	}
	id := f.nextPolicy()
	f.write(location{tempo.PolicyRegistry, wordOf(slotPolicyCount)}, wordOf(id+1))
	var record common.Hash
	record[31] = byte(kind)
	copy(record[11:31], admin[:])
	f.write(f.at(tempo.PolicyRegistry, slotPolicies, wordOf(id)), record)
	f.log(event(tempo.PolicyRegistry, []common.Hash{tempo.TopicPolicyCreated, wordOf(id), keyOf(f.caller)}, wordOf(kind)))
	f.log(event(tempo.PolicyRegistry, []common.Hash{tempo.TopicPolicyAdminUpdated, wordOf(id), keyOf(f.caller), keyOf(admin)}))
	return encodeInteger(uint256.NewInt(id)), nil
}

// modifyPolicy adds an account to a list of the given kind, or removes it.
func (f frame) modifyPolicy(kind byte, topic common.Hash, args arguments) error {
	id, account, listed := args.number(0), args.address(1), args.word(2)
	record := f.read(f.at(tempo.PolicyRegistry, slotPolicies, wordOf(id)))
	switch {
	case id < firstPolicy || id >= f.nextPolicy():
		return errPolicyNotFound
	case common.BytesToAddress(record[11:31]) != f.caller:
		return errUnauthorized
	case record[31] != kind:
		return errPolicyKind
	}
	if err := f.gas.charge(gasNewBalance); err != nil {
		return err
	}
	f.write(f.at(tempo.PolicyRegistry, slotPolicyMembers, wordOf(id), keyOf(account)), listed)
	f.log(event(tempo.PolicyRegistry, []common.Hash{topic, wordOf(id), keyOf(f.caller), keyOf(account)}, listed))
	return nil
}

// blockTransfer sends a refused transfer to the guard and records a receipt. The call succeeds.
func (f frame) blockTransfer(r tempo.Receipt, amount *uint256.Int) error {
	count := location{tempo.ReceivePolicyGuard, wordOf(slotReceiptCount)}
	r.Time, r.Number = f.header.Time, max(1, f.integer(f.cell(count)).Uint64())
	gas := uint64(gasNewBalance) // for storing the receipt
	if r.Number == 1 {
		gas += gasNewBalance
	}
	if err := f.gas.charge(gas); err != nil {
		return err
	}
	if err := f.credit(r.Token, f.caller, tempo.ReceivePolicyGuard, amount); err != nil {
		return err
	}
	f.write(count, wordOf(r.Number+1))
	f.write(f.receiptOf(r.Encode()), amount.Bytes32())
	f.log(tempo.BlockedLog(&r, amount))
	return nil
}

// receiptOf returns the location at which the guard stores the amount of a receipt.
func (w *world) receiptOf(receipt []byte) location {
	return w.at(tempo.ReceivePolicyGuard, slotReceipts, crypto.Keccak256Hash(receipt))
}

// callGuard runs a call of the guard, which pays out blocked transfers.
func (f frame) callGuard(input []byte) ([]byte, error) {
	args := arguments(input)
	if selectorOf(input) != tempo.SelectorClaim {
		return nil, errUnknownFunction(tempo.ReceivePolicyGuard, input)
	}
	to, text := args.address(0), args.bytes(1)
	r, err := tempo.DecodeReceipt(text)
	if err != nil {
		return nil, errInvalidReceipt
	}
	// The destination's receive policy is checked against the original payer or, if there is a recovery account,
	// against the original payee. A recovery account's claim to the original payee is not checked.
	claimant, subject := r.Recovery, r.To
	if r.Recovery == (common.Address{}) {
		claimant, subject = r.From, r.From
	}
	held := f.receiptOf(text)
	amount := f.integer(f.cell(held))
	refusal, _ := f.refusal(r.Token, subject, to)
	switch {
	case to == tempo.ReceivePolicyGuard:
		return nil, errInvalidClaim
	case f.caller != claimant:
		return nil, errUnauthorizedClaimer
	case amount.IsZero():
		return nil, errInvalidReceipt
	case to == (common.Address{}) || tempo.IsTIP20(to):
		return nil, errInvalidRecipient()
	case refusal != tempo.RefusesNothing && (to != r.To || r.Recovery == (common.Address{})):
		return nil, errPolicyForbids
	}
	f.write(held, common.Hash{})
	if err := f.credit(r.Token, tempo.ReceivePolicyGuard, to, amount); err != nil {
		return nil, err
	}
	f.log(event(tempo.ReceivePolicyGuard, []common.Hash{topicReceiptClaimed, keyOf(r.Token), keyOf(r.To), wordOf(r.Number)},
		wordOf(r.Time), wordOf(1), keyOf(r.From), keyOf(r.To), keyOf(r.Recovery), keyOf(f.caller), keyOf(to), amount.Bytes32()))
	return nil, nil
}

var topicReceiptClaimed = crypto.Keccak256Hash([]byte("ReceiptClaimed(address,address,uint64,uint64,uint8,address,address,address,address,address,uint256)"))

// event returns a log with the given topics and data words.
func event(from common.Address, topics []common.Hash, data ...common.Hash) *types.Log {
	l := &types.Log{Address: from, Topics: topics, Data: []byte{}}
	for _, word := range data {
		l.Data = append(l.Data, word[:]...)
	}
	return l
}

// arguments is calldata. Missing bytes read as zero.
type arguments []byte

// word returns argument i, counted from 0.
func (a arguments) word(i int) (w common.Hash) {
	if from := 4 + 32*i; from < len(a) {
		copy(w[:], a[from:])
	}
	return w
}

func (a arguments) address(i int) common.Address {
	w := a.word(i)
	return common.BytesToAddress(w[12:])
}

func (a arguments) number(i int) uint64 {
	w := a.word(i)
	return new(uint256.Int).SetBytes32(w[:]).Uint64()
}

// bytes returns a variable-length argument, or nil if it exceeds the calldata.
func (a arguments) bytes(i int) []byte {
	from := a.number(i) + 4
	if from+32 < from || from+32 > uint64(len(a)) {
		return nil
	}
	size := new(uint256.Int).SetBytes(a[from : from+32])
	if !size.IsUint64() || size.Uint64() > uint64(len(a))-from-32 {
		return nil
	}
	return a[from+32 : from+32+size.Uint64()]
}
