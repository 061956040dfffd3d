#!/usr/bin/env python3
"""Recomputes vectors.json, or vault.json, from the words of the protocol.

Standard library only, and nothing shared with the Go code: its own RLP, its own
Merkle tree, Ed25519 as RFC 8032 writes it, and Keccak-256. Exits with 1 on a
difference. It leaves out the sender hashes and payers' signatures, which tempo/tx76
checks against vectors of its own, and of vault.json the members' signatures and the QC.
"""
import hashlib
import json
import pathlib
import sys

failures = 0


def check(what, have, want):
    global failures
    if have != want:
        failures += 1
        print(f"{what}: recomputed {have!r}, the file says {want!r}")


def raw(text):
    return bytes.fromhex(text.removeprefix("0x"))


def H(tag, *parts):
    tag = ("allegro/v1/" + tag).encode()
    return hashlib.sha256(bytes([len(tag)]) + tag + b"".join(parts)).digest()


# RLP -------------------------------------------------------------------------

def integer(x):
    return x.to_bytes((x.bit_length() + 7) // 8, "big")


def head(offset, length):
    if length < 56:
        return bytes([offset + length])
    n = integer(length)
    return bytes([offset + 55 + len(n)]) + n


def rlp(x):
    if isinstance(x, int):
        x = integer(x)
    if isinstance(x, bytes):
        return x if len(x) == 1 and x[0] < 0x80 else head(0x80, len(x)) + x
    body = b"".join(map(rlp, x))
    return head(0xC0, len(body)) + body


def unrlp(data):
    """The first value of data and what follows it."""
    first = data[0]
    if first < 0x80:
        return data[:1], data[1:]
    offset = 0x80 if first < 0xC0 else 0xC0
    start, length = 1, first - offset
    if length > 55:
        start += length - 55
        length = int.from_bytes(data[1:start], "big")
    body, rest = data[start:start + length], data[start + length:]
    if offset == 0x80:
        return body, rest
    items = []
    while body:
        item, body = unrlp(body)
        items.append(item)
    return items, rest


# Keccak-256, which pads otherwise than hashlib's SHA-3 -------------------------

def rotate(lane, n):
    return (lane << n | lane >> 64 - n) % 2**64


def permute(a):
    """Keccak-f[1600] of 25 lanes; that of column x and row y is a[x + 5 * y]."""
    bits = 1
    for _ in range(24):
        c = [a[x] ^ a[x + 5] ^ a[x + 10] ^ a[x + 15] ^ a[x + 20] for x in range(5)]
        a = [lane ^ c[(i - 1) % 5] ^ rotate(c[(i + 1) % 5], 1) for i, lane in enumerate(a)]
        x, y, lane = 1, 0, a[1]
        for t in range(1, 25):
            x, y = y, (2 * x + 3 * y) % 5
            a[x + 5 * y], lane = rotate(lane, t * (t + 1) // 2 % 64), a[x + 5 * y]
        a = [lane ^ ~a[i - i % 5 + (i + 1) % 5] & a[i - i % 5 + (i + 2) % 5] for i, lane in enumerate(a)]
        for j in range(7):  # the round's constant
            a[0] ^= (bits & 1) << 2**j - 1
            bits = bits << 1 ^ (bits >> 7) * 0x171
    return a


def keccak(data):
    rate = 136
    data += b"\x01" + bytes(-(len(data) + 1) % rate)
    data = data[:-1] + bytes([data[-1] | 0x80])
    a = [0] * 25
    for at in range(0, len(data), rate):
        for i in range(rate // 8):
            a[i] ^= int.from_bytes(data[at + 8 * i:at + 8 * i + 8], "little")
        a = permute(a)
    return b"".join(lane.to_bytes(8, "little") for lane in a[:4])


# Ed25519 (RFC 8032) ----------------------------------------------------------

P = 2**255 - 19
L = 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, -1, P) % P


# A point (x, y) is (X, Y, Z, T) with x = X/Z, y = Y/Z and x*y = T/Z: nothing is divided until the end.

def add(a, b):
    (x1, y1, z1, t1), (x2, y2, z2, t2) = a, b
    e, f = (y1 - x1) * (y2 - x2) % P, (y1 + x1) * (y2 + x2) % P
    t, z = 2 * D * t1 * t2 % P, 2 * z1 * z2 % P
    x, y, minus, plus = f - e, f + e, z - t, z + t
    return x * minus % P, y * plus % P, minus * plus % P, x * y % P


def times(n, point):
    out = (0, 1, 1, 0)
    while n:
        if n & 1:
            out = add(out, point)
        point, n = add(point, point), n >> 1
    return out


def same(a, b):
    return (a[0] * b[2] - b[0] * a[2]) % P == 0 == (a[1] * b[2] - b[1] * a[2]) % P


def point(data):
    y = int.from_bytes(data, "little")
    sign, y = y >> 255, y & (2**255 - 1)
    xx = (y * y - 1) * pow(D * y * y + 1, -1, P) % P
    x = pow(xx, (P + 3) // 8, P)
    if (x * x - xx) % P:
        x = x * pow(2, (P - 1) // 4, P) % P
    x = P - x if x & 1 != sign else x
    return x, y, 1, x * y % P


BASE = point(bytes([0x58]) + bytes([0x66]) * 31)


def verifies(key, message, signature):
    s = int.from_bytes(signature[32:], "little")
    k = int.from_bytes(hashlib.sha512(signature[:32] + key + message).digest(), "little") % L
    return s < L and same(times(s, BASE), add(point(signature[:32]), times(k, point(key))))


# The protocol ----------------------------------------------------------------

def committee_body(c, *terms):
    members = [[raw(m["key"]), m["weight"], raw(m["node_key"])] for m in c["members"]]
    return H("committee", rlp([c["chain_id"], c["epoch"], c["start"], c["end"], c["lane_kind"], members, *terms]))


def committee_id(c):
    gas = [[int(c["gas"]["tip"]), c["gas"]["limit"]]] if "gas" in c else []
    return committee_body(c, *gas)


def quorum(c):
    return 2 * sum(m["weight"] for m in c["members"]) // 3 + 1


def leaf(tx_id):
    return H("leaf", tx_id)


def node(left, right):
    return H("node", left, right)


def tree(level, node=node):
    """All levels, from the leaves to the root; an odd last node is promoted."""
    levels = [level]
    while len(level) > 1:
        pairs = [node(*level[i:i + 2]) for i in range(0, len(level) - 1, 2)]
        level = pairs + level[len(level) & ~1:]
        levels.append(level)
    return levels


def fold(tx_id, i, w, path):
    """The root that a path leads to; None if it has too few or too many elements."""
    h, path = leaf(tx_id), list(path)
    while w > 1:
        if not (w % 2 == 1 and i == w - 1):
            if not path:
                return None
            h = node(h, path.pop(0)) if i % 2 == 0 else node(path.pop(0), h)
        i, w = i // 2, (w + 1) // 2
    return h if not path else None


def batch_digest(committee, key, count, top):
    return H("batch", committee, key, count.to_bytes(4, "big"), top)


def check_committee(what, c, have):
    want = raw(c["id"])
    check(what + " id", have, want)
    check(what + " quorum", quorum(c), c["quorum"])
    check(what + " topics", "/allegro/2/" + H("topic", want)[:4].hex(), c["topic_prefix"])


def check_lane(what, lane, c):
    asset = raw(lane["asset"])
    lane_id = H("lane", rlp([c["chain_id"], asset, raw(lane["sender"])]))
    check(what + " id", lane_id, raw(lane["id"]))
    home = int.from_bytes(lane_id, "big") % len(c["members"])
    check(what + " home", home, lane["home"])
    t = H("noncekey", rlp([c["chain_id"], asset]))
    if c["lane_kind"] == 0:
        key = b"\x41" + t[:31]
    else:
        key = b"\x5b" + raw(c["members"][home]["node_key"])[:15] + t[:16]
    check(what + " nonce key", key, raw(lane["nonce_key"]))
    check(what + " genesis", H("genesis", lane_id), raw(lane["genesis"]))
    check(what + " foreign", H("foreign", rlp([lane_id, lane["slot"], raw(lane["chain_tx"])])), raw(lane["foreign"]))
    check(what + " restart", H("restart", rlp([lane_id, lane["slot"], lane["restart_at"]])), raw(lane["restart"]))


def check_payment(what, p):
    envelope = rlp([
        p["chain_id"], raw(p["committee_id"]), raw(p["asset"]), raw(p["sender"]), p["seq"], raw(p["prev"]), raw(p["recipient"]),
        int(p["amount"]), int(p["max_fee"]), list(map(raw, p["parents"])), p["valid_before"], p["restart"], raw(p["note"]),
    ])
    check(what + " rlp", envelope, raw(p["rlp"]))
    check(what + " tx id", H("tx", envelope), raw(p["tx_id"]))
    check_signed(what, p, envelope)


def check_signed(what, p, envelope):
    both, rest = unrlp(raw(p["fastpay_tx"]))
    check(what + " bytes after it", rest, b"")
    check(what + " envelope in the payment", rlp(both[0]), envelope)
    check(what + " payment", rlp(both), raw(p["fastpay_tx"]))
    check(what + " signature length", len(both[1]), 65)
    check(what + " recovery value", both[1][-1] in (27, 28), True)


def check_batch(what, b):
    ids = list(map(raw, b["ids"]))
    check(what + " order", sorted(set(ids)), ids)
    leaves, *nodes = tree(list(map(leaf, ids)))
    check(what + " leaves", leaves, list(map(raw, b["leaves"])))
    check(what + " nodes", nodes, [list(map(raw, level)) for level in b["nodes"]])
    top = (nodes or [leaves])[-1][0]
    check(what + " root", top, raw(b["root"]))
    for i, tx_id in enumerate(ids):
        check(f"{what} path {i}", fold(tx_id, i, len(ids), map(raw, b["paths"][i])), top)
    check(what + " digest", batch_digest(raw(b["committee_id"]), raw(b["key"]), len(ids), top), raw(b["digest"]))


def check_qc(what, q, c):
    value, rest = unrlp(raw(q["bytes"]))
    check(what + " bytes after it", rest, b"")
    check(what + " encoding", rlp(value), raw(q["bytes"]))
    committee, payment, certificates = value
    check(what + " committee", committee, committee_id(c))
    check(what + " payment's committee", payment[0][1], committee)
    tx_id = H("tx", rlp(payment[0]))
    check(what + " tx id", tx_id, raw(q["tx_id"]))
    number = lambda b: int.from_bytes(b, "big")
    signers = [number(cert[0]) for cert in certificates]
    check(what + " signers", signers, q["signers"])
    check(what + " order of signers", sorted(set(signers)), signers)
    for signer, index, count, path, signature in certificates:
        member = c["members"][number(signer)]
        top = fold(tx_id, number(index), number(count), path)
        digest = batch_digest(committee, raw(member["key"]), number(count), top or b"")
        check(f"{what} signature of {number(signer)}", verifies(raw(member["key"]), digest, signature), True)
    weight = sum(c["members"][s]["weight"] for s in signers)
    check(what + " weight", weight, q["weight"])
    check(what + " reaches the quorum", weight >= quorum(c), True)


def check_change(what, change, before, after, vault=None):
    value, rest = unrlp(raw(change["succession"]))
    check(what + " bytes after it", rest, b"")
    check(what + " encoding", rlp(value), raw(change["succession"]))
    (predecessor, committee, seats), words = value
    check(what + " predecessor", predecessor, vault_committee_id(before, vault) if vault else committee_id(before))
    check(what + " successor", H("committee", rlp(committee)), committee_body(after, vault) if vault else committee_id(after))
    check(what + " seats", len(seats), len(after["members"]))
    for (*about, proof), member in zip(seats, after["members"]):
        digest = H("seat", rlp([after["chain_id"], raw(member["key"]), raw(member["node_key"]), *about]))
        check(f"{what} seat of {about[0].decode()}", verifies(raw(member["key"]), digest, proof), True)
    proposal = H("proposal", rlp(value[0]))
    check(what + " proposal", proposal, raw(change["proposal"]))
    signers = [int.from_bytes(signer, "big") for signer, _ in words]
    check(what + " order of signers", sorted(set(signers)), signers)
    for signer, (_, signature) in zip(signers, words):
        key = raw(before["members"][signer]["key"])
        if vault:
            signature, for_vault = signature[:64], signature[64:]
            digest = successor_digest(predecessor, vault_committee_id(after, vault))
            check(f"{what} voter of {signer}", voter_of(digest, for_vault), raw(before["members"][signer]["node_key"]))
        check(f"{what} signature of {signer}", verifies(key, H("succession", predecessor, proposal), signature), True)
    check(what + " reaches the quorum", sum(before["members"][s]["weight"] for s in signers) >= quorum(before), True)


# Vaults (section 11) ---------------------------------------------------------

CONTEXT = b"Context(bytes32 prev,uint64 restart,bytes32[] parents,bytes32 note)"
PAYMENT = (b"Payment(bytes32 committee,address asset,address from,uint64 seq,address to,uint128 amount,bool payout,"
           b"uint64 validBefore,Context context)" + CONTEXT)
DOMAIN = b"EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)"


def words(*values):
    """Each value takes 32 bytes, with zeros before."""
    return b"".join((integer(x) if isinstance(x, int) else x).rjust(32, b"\0") for x in values)


# secp256k1, by SEC 2: the field, the order and the generator. None is the point at infinity.
K1_P = 2**256 - 2**32 - 977
K1_N = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
K1_G = (0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798,
        0x483ADA7726A3C4655DA4FBFC0E1108A8FD17B448A68554199C47D08FFB10D4B8)


def k1_add(a, b):
    if a is None or b is None:
        return a or b
    if a[0] == b[0] and a != b:
        return None
    rise, run = (3 * a[0] ** 2, 2 * a[1]) if a == b else (b[1] - a[1], b[0] - a[0])
    slope = rise * pow(run, -1, K1_P)
    x = (slope**2 - a[0] - b[0]) % K1_P
    return x, (slope * (a[0] - x) - a[1]) % K1_P


def k1_times(n, a):
    total = None
    for bit in bin(n % K1_N)[2:]:
        total = k1_add(k1_add(total, total), a if bit == "1" else None)
    return total


def voter_of(digest, signature):
    """The address, as a word, that made a signature of EIP-2098 with a low s; None if it is no such signature."""
    r, (parity, s) = int.from_bytes(signature[:32], "big"), divmod(int.from_bytes(signature[32:], "big"), 2**255)
    y = pow(r**3 + 7, (K1_P + 1) // 4, K1_P)
    if len(signature) != 64 or not 0 < r < K1_N or not 0 < s <= K1_N // 2 or (y * y - r**3 - 7) % K1_P:
        return None
    over_r = pow(r, -1, K1_N)
    key = k1_add(k1_times(s * over_r, (r, y if y % 2 == parity else K1_P - y)),
                 k1_times(-int.from_bytes(digest, "big") * over_r, K1_G))
    return key and words(keccak(words(*key))[12:])


def vault_committee_id(c, vault):
    members = [m["weight"] * 2**160 + int.from_bytes(raw(m["node_key"]), "big") for m in c["members"]]
    return keccak(words(keccak(b"allegro/v1/vault/committee"), c["chain_id"], vault, committee_body(c, vault),
                        c["start"], c["end"], 224, len(members), *members))


def successor_digest(predecessor, successor):
    return keccak(words(keccak(b"allegro/v1/vault/successor"), predecessor, successor))


def check_vault_payment(what, p, c, vault):
    envelope, rest = unrlp(raw(p["rlp"]))
    check(what + " bytes after it", rest, b"")
    check(what + " encoding", rlp(envelope), raw(p["rlp"]))
    chain, committee, asset, sender, seq, prev, recipient, amount, max_fee, parents, valid_before, restart, note, *payout = envelope
    check(what + " chain and committee", [chain, committee], [integer(c["chain_id"]), raw(c["id"])])
    check(what + " max_fee", max_fee, b"")
    check(what + " payout", payout, [b"\x01"] if p["payout"] else [])
    context = keccak(words(keccak(CONTEXT), prev, restart, keccak(b"".join(parents)), note))
    check(what + " context", context, raw(p["context"]))
    payment = keccak(words(keccak(PAYMENT), committee, asset, sender, seq, recipient, amount, len(payout), valid_before, context))
    domain = keccak(words(keccak(DOMAIN), keccak(b"Allegro"), keccak(b"1"), chain, vault))
    check(what + " tx id", keccak(b"\x19\x01" + domain + payment), raw(p["tx_id"]))
    check_signed(what, p, raw(p["rlp"]))


def check_vault(v):
    c, vault = v["committee"], raw(v["vault"])
    body = committee_body(c, vault)
    check("body", body, raw(v["body"]))
    committee = vault_committee_id(c, vault)
    check_committee("committee", c, committee)
    for i, p in enumerate(v["payments"]):
        check_vault_payment(f"payment {i}", p, c, vault)
    listed = keccak(b"".join(raw(p["tx_id"]) for p in v["payments"]))
    check("list", keccak(words(keccak(b"allegro/v1/vault/list"), committee, listed)), raw(v["list"]))
    b = v["batch"]
    ids = list(map(raw, b["ids"]))
    check("batch order", sorted(set(ids)), ids)
    top = tree(ids, lambda left, right: keccak(left + right))[-1][0]
    check("batch root", top, raw(b["root"]))
    check("batch digest", keccak(words(keccak(b"allegro/v1/vault/votes"), committee, len(ids), top)), raw(b["digest"]))
    check("batch bytes", rlp([committee, 0, ids, raw(b["signature"])]), raw(b["bytes"]))
    check("successor", successor_digest(committee, committee), raw(v["successor"]))
    if "change" in v:  # older files have none
        after = v["change"]["after"]
        check_committee("next committee", after, vault_committee_id(after, vault))
        check_change("change", v["change"], c, after, vault)


def check_ordinary(v):
    for i, c in enumerate(v["committees"]):
        check_committee(f"committee {i}", c, committee_id(c))
    for i, lane in enumerate(v["lanes"]):
        check_lane(f"lane {i}", lane, v["committees"][lane["committee"]])
    for i, p in enumerate(v["payments"]):
        check_payment(f"payment {i}", p)
    for b in v["batches"]:
        check_batch(f"batch of {len(b['ids'])}", b)
    h = v["head"]
    body = [h["chain_id"], raw(h["committee_id"]), h["signer"], h["height"], raw(h["hash"]), h["time"],
            h["finalized_height"], raw(h["finalized_hash"]), h["finalized_time"]]
    check("head digest", H("head", rlp(body)), raw(h["digest"]))
    h = v["hello"]
    body = [raw(h["committee_id"]), raw(h["requester"]), raw(h["responder"]), raw(h["nonce"])]
    check("hello digest", H("hello", rlp(body)), raw(h["digest"]))
    check_qc("QC", v["qc"], v["committees"][v["qc"]["committee"]])
    for name in {"change", "gas_change"} & v.keys():  # older files have the first alone
        change = v[name]
        check_change(name, change, v["committees"][change["before"]], v["committees"][change["after"]])


def main(path):
    with open(path, encoding="utf-8") as file:
        v = json.load(file)
    if "vault" in v:
        check_vault(v)
    else:
        check_ordinary(v)
    return 1 if failures else 0


if __name__ == "__main__":
    beside = pathlib.Path(__file__).with_name("vectors.json")
    sys.exit(main(sys.argv[1] if len(sys.argv) > 1 else beside))
