import { fromHex, type Hex } from './bytes.ts';
import { Committee, type Gas, namedGas, short, usualGas } from './committee.ts';
import { invalid, Refusal } from './errors.ts';
import { type Fees, highestFee, noFees } from './fee.ts';
import { H, hexOf } from './hash.ts';
import { maxMembers, maxSuccession } from './limits.ts';
import { Reader } from './rlp.ts';
import { vaultSuccessorDigest, verifyVaultVote } from './vault.ts';

/** Seat is what a network file says of a member beside its place in the committee. */
export interface Seat {
  readonly name: string;
  readonly sponsor: Hex;
  readonly addresses: readonly string[]; // multiaddrs
}

/** Succession is a verified word of a committee's quorum for the committee that has followed it. */
export interface Succession {
  readonly committee: Committee;
  readonly seats: readonly Seat[]; // by signer
}

/** parseSuccession decodes and verifies who has followed a committee: whoever knows that one needs nothing else. It throws a Refusal. */
export function parseSuccession(before: Committee, raw: Uint8Array, recoveries: readonly Hex[] = []): Succession {
  if (raw.length > maxSuccession) throw invalid(`succession has ${raw.length} bytes, but the limit is ${maxSuccession}`);
  const r = Reader.of(raw, 'succession');
  const content = r.raw();
  const words = r.all(before.members.length, (outer) => {
    const word = outer.list();
    const parts = { signer: before.signer(word.uint()), signature: word.bytes(before.vault === null ? 64 : 128) };
    word.end();
    return parts;
  });
  r.end();
  const succession = parseContent(before, content);
  if (before.vault === null && recoveries.includes(hexOf('proposal', content))) return succession;
  const digest = H('succession', fromHex(before.id), H('proposal', content));
  words.forEach(({ signer, signature }, i) => {
    if (i > 0 && signer <= words[i - 1]!.signer) throw invalid(`succession: signatures are not in strictly ascending signer order at ${i}`);
    if (!before.verify(signer, digest, signature.subarray(0, 64))) throw invalid(`succession: signature of validator ${signer} does not verify`);
    // A second signature is for the contract, which would settle nothing of the successor's without it.
    if (before.vault !== null && !verifyVaultVote(before.curves, before.members[signer]!.nodeKey, vaultSuccessorDigest(before, succession.committee), signature.subarray(64))) {
      throw invalid(`succession: signature of validator ${signer} for the vault does not verify`);
    }
  });
  const weight = before.weightOf(words.map((w) => w.signer));
  if (weight < before.quorum) throw invalid(`succession has weight ${weight} of ${before.total}, but the quorum is ${before.quorum}`);
  return succession;
}

/** readLastItem reads the item behind the members of a proposed committee. Its form depends on the kind of network. */
function readLastItem(before: Committee, committee: Reader): { vault: Hex | null; gas: Gas; fees: Fees; sponsors: Hex[] } {
  const usual = { vault: null, gas: usualGas, fees: noFees, sponsors: [] };
  if (before.vaultVersion === 1) return { ...usual, vault: committee.hex(20) };
  if (before.vault === null && !committee.more) return usual;
  const r = committee.list();
  const readFees = (): Fees => ({ base: r.uint(16), surcharge: r.uint(16) });
  if (before.vault !== null) {
    const item = { ...usual, vault: r.hex(20), fees: readFees() };
    r.end();
    return item;
  }
  const gas = { tip: r.uint(16), limit: r.uint() };
  if (!r.more) {
    if (namedGas(gas).length === 0) throw invalid('proposal: default gas terms must be left out');
    return { ...usual, gas };
  }
  const item = { ...usual, gas, fees: readFees(), sponsors: r.all(maxMembers, (s) => s.hex(20)) };
  r.end();
  if (highestFee(item.fees) === 0n) throw invalid('proposal: fees of 0 must be left out');
  return item;
}

/** parseContent reads what was proposed, and checks that it can follow the committee. */
function parseContent(before: Committee, content: Uint8Array): Succession {
  const r = Reader.of(content, 'proposal');
  const predecessor = r.hex(32);
  const c = r.list();
  const [chainId, epoch, start, end, laneKind] = [c.uint(), c.uint(), c.uint(), c.uint(), c.uint()];
  const members = c.all(Number.POSITIVE_INFINITY, (outer) => {
    const m = outer.list();
    const member = { key: m.hex(32), weight: m.uint(), nodeKey: m.hex(32) };
    m.end();
    return member;
  });
  const { vault, gas, fees, sponsors } = readLastItem(before, c);
  c.end();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  const seats = r.all(members.length, (outer) => {
    const s = outer.list();
    const seat = { name: text(s.bytes()), sponsor: s.hex(20), addresses: s.all(Number.POSITIVE_INFINITY, (a) => text(a.bytes())) };
    s.bytes(); // the proof, which those who sign for the committee have checked
    s.end();
    return seat;
  });
  r.end();
  if (predecessor !== before.id) throw new Refusal('WRONG_COMMITTEE', `the succession is from committee ${short(predecessor)}, not from ${short(before.id)}`);
  if (chainId !== before.chainId || laneKind !== BigInt(before.laneKind) || epoch !== before.epoch + 1n || start <= before.start) {
    throw invalid('proposal: it must have the previous committee’s chain and lane kind, the next epoch and a later start');
  }
  if (vault !== before.vault) throw invalid(`proposal: its vault is ${vault}, but the previous committee’s is ${before.vault}`);
  if (new Set(seats.map((s) => s.sponsor)).size !== members.length) throw invalid('proposal: each validator must have a separate sponsor');
  if (sponsors.some((sponsor, i) => sponsor !== seats[i]?.sponsor)) throw invalid("proposal: the fee recipients are not the members' sponsors");
  try {
    return { committee: new Committee(before.curves, chainId, epoch, start, end, before.laneKind, members, gas, vault, { vaultVersion: before.vaultVersion, fees, sponsors }), seats };
  } catch (error) {
    throw invalid(`proposal: ${String(error)}`);
  }
}
