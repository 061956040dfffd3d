import { type Committee, encode, type Hex, helloDigest, invalid, type Item, type Network, Reader, short } from '../verifier/index.ts';

/** The hello stream: its protocol and, in bytes and milliseconds, its limits. */
export const helloProtocol = '/allegro/hello/2';
export const maxHello = 64 << 10;
export const helloTimeout = 5_000;

const maxAddresses = 16;
const maxAddress = 256;
const maxVersion = 64;
const maxRole = 32;
const maxParts = 1024;
const maxPartName = 64;
const wholeFile = 'file'; // the name of the whole network file's digest among those of its parts

/** Version of this program as peers are told it. */
export const version = 'web';

/** HelloRequest asks who the responder is. A browser listens nowhere: it has no addresses. */
export function encodeHelloRequest(n: Network, c: Committee, nonce: Uint8Array): Uint8Array {
  return encode([text(version), text('client'), partsOf(n), c.id, [], nonce, []]);
}

/** decodeHelloRequest checks another peer's request and returns the committee that it asks for. It throws a Refusal. */
export function decodeHelloRequest(data: Uint8Array): Hex {
  const r = Reader.of(data, 'hello request');
  const { committeeId } = readCommon(r);
  r.bytes(32);
  readFeatures(r);
  return committeeId;
}

/** encodeHelloResponse is the answer of a peer that proves no membership. */
export function encodeHelloResponse(n: Network, c: Committee): Uint8Array {
  return encode([text(version), text('client'), partsOf(n), c.id, [], 0n, new Uint8Array(), []]);
}

/** Greeting is what a peer said in hello, and the vote key that it proved to hold, null if none. */
export interface Greeting {
  role: string;
  version: string;
  /** The digests of the parts of its network file, by name. */
  parts: ReadonlyMap<string, Hex>;
  member: Hex | null;
}

/** HelloQuestion is what the responder's signature must be over. Peer ids are binary. */
export interface HelloQuestion {
  requester: Uint8Array;
  responder: Uint8Array;
  nonce: Uint8Array;
}

/**
 * decodeHelloResponse reads an answer and verifies the membership it claims. It throws a
 * Refusal for a malformed answer and for a forged membership. A committee that this network
 * file does not have is taken as no membership.
 */
export function decodeHelloResponse(data: Uint8Array, n: Network, asked: HelloQuestion): Greeting {
  const r = Reader.of(data, 'hello response');
  const { role, version, parts, committeeId } = readCommon(r);
  const plusOne = r.uint();
  const signature = r.bytes();
  readFeatures(r);
  if (signature.length !== (plusOne === 0n ? 0 : 64)) throw invalid(`hello has a signature of ${signature.length} bytes`);
  const c = n.committees.find((known) => known.id === committeeId);
  if (plusOne === 0n || !c) return { role, version, parts, member: null };
  const signer = c.signer(plusOne - 1n);
  if (!c.verify(signer, helloDigest(c.id, asked.requester, asked.responder, asked.nonce), signature)) {
    throw invalid(`the peer claims to be ${n.memberName(c, signer)} without that validator's signature`);
  }
  return { role, version, parts, member: c.members[signer]!.key };
}

/**
 * differenceOf says in which parts two network files contradict each other, null if in none.
 * Whole files are compared only if there is no part that both have: one may have further ones.
 */
export function differenceOf(n: Network, theirs: ReadonlyMap<string, Hex>): string | null {
  const shared = [...theirs].filter(([name]) => n.parts.has(name));
  const differ = shared.filter(([name, digest]) => n.parts.get(name) !== digest).map(([name]) => name);
  if (theirs.get(wholeFile) === n.digest || (shared.length > 0 && differ.length === 0)) return null;
  if (shared.length > 0) return `another network file: it differs in ${differ.join(', ')}`;
  const whole = theirs.get(wholeFile);
  return `another network file: its digest is ${whole ? short(whole) : 'unknown'}, and ours is ${short(n.digest)}`;
}

function partsOf(n: Network): Item {
  return [[wholeFile, n.digest] as const, ...n.parts].map(([name, digest]) => [text(name), digest]);
}

function readCommon(r: Reader) {
  const version = readWord(r, 'version', maxVersion);
  const role = readWord(r, 'role', maxRole);
  const parts = new Map(r.all(maxParts, (outer): [string, Hex] => {
    const p = outer.list();
    const part: [string, Hex] = [readWord(p, 'name of a part', maxPartName), p.hex(32)];
    p.further();
    return part;
  }));
  const committeeId = r.hex(32);
  if (r.all(maxAddresses, (a) => a.bytes()).some((a) => a.length > maxAddress)) throw invalid('hello has an address that is too long');
  return { role, version, parts, committeeId };
}

/** readFeatures passes over what else a peer understands: there is nothing yet that this program could use. */
function readFeatures(r: Reader): void {
  r.all(Number.POSITIVE_INFINITY, (f) => f.bytes());
  r.further();
}

/** readWord takes what a peer calls itself or something: printable ASCII. */
function readWord(r: Reader, what: string, limit: number): string {
  const word = r.bytes();
  if (word.length < 1 || word.length > limit || word.some((b) => b < 0x20 || b > 0x7e)) throw invalid(`hello has a ${what} that is not printable`);
  return new TextDecoder().decode(word);
}

function text(s: string): Uint8Array {
  return new TextEncoder().encode(s);
}
