import { type Committee, debitOf, type Envelope, type Hex, type Lane, maxDepth, maxParents, type Network, noteHash, Refusal, requiredFee } from '../verifier/index.ts';
import { type Board, isFinal, isKnownFinal, type Record, stageOf } from './board.ts';

/**
 * Known is what somebody with a chain node said of an account at a final block: decimal
 * strings, the balance in token units and the lane's next slot. It is trusted for planning
 * alone: validators look themselves, and what they refuse costs time, never money.
 */
export interface Known {
  confirmed: string;
  nonce: string;
  height: string;
  /** Ids of certified payments to the account that this balance does not have yet, as far as they were told. */
  open?: readonly string[];
}

/** Payer is who pays, by what is known. */
export interface Payer {
  lane: Lane;
  known: Known;
  /** The chain's time in seconds. */
  now: bigint;
  /** The committee in office, and when its successor takes over, null if none was chosen. */
  committee: Committee;
  relieved: bigint | null;
}

/** Request is a payment to be planned. */
export interface Request extends Payer {
  to: Hex;
  amount: bigint;
  note: string; // its SHA-256 is in the payment; empty for none
  /** The payee's account, if it was read from the chain. It can only spare the payer the surcharge. */
  payee?: Known | undefined;
}

/** Stages at which something else has used the slot of a payment. */
const displaced = ['FAILED', 'CONFLICTED'];

/** Stages of a payment that has expired and whose slot nothing has used. */
const unused = ['EXPIRED', 'REJECTED'];

const slack = 5n; // seconds by which clocks and blocks differ
const freshBlocks = 4n; // how far a payee's balance may lag behind the final block and still count

/**
 * planPayment finds the next slot of a lane and the credits to cite, by the evidence of this
 * tab alone (sections 4.5 and 5), and returns the envelope to sign. It throws a Refusal that
 * says why no payment can be made now. A lane is restarted once all that is open in it has
 * expired and the validators say that it was not executed: only the chain can tell that a
 * slot was not used, and if they told it wrong, none of them votes.
 */
export function planPayment(n: Network, board: Board, q: Request): Envelope {
  const nonce = BigInt(q.known.nonce);
  const slots = board.lane(q.lane.id);
  const { pending, restart } = standOf(slots, q, board.finalizedTime());
  const open = pending.filter((r) => !isFinal(r)).length;
  if (open >= maxDepth) throw unavailable(`${open} payments of the account are pending: wait until some are on the chain`);
  const last = pending.at(-1) ?? null;
  const below = last ?? (nonce === 0n || restart !== null ? null : executedAt(slots, nonce - 1n));
  const least = leastExpiry(n, q);
  const seq = nonce + BigInt(pending.length);
  const fee = requiredFee(q.committee.fees, { inVault: n.vault !== null, seq, payout: false, newPayee: !payeeExists(board, q) });
  const parents = fund(board, pending, q, fee, least);
  let expiry = min(q.now + lifeOf(n), endOf(q));
  for (const id of new Set([...parents, ...pending.flatMap((r) => r.tx.envelope.parents)])) expiry = min(expiry, effectiveExpiry(board, id) ?? expiry);
  if (expiry < least) {
    throw unavailable('a cited payment or the committee expires at {until}, too soon for a payment that depends on it: wait until it is on the chain', expiry);
  }
  return {
    chainId: n.chainId, committeeId: q.committee.id, asset: q.lane.asset, sender: q.lane.sender, seq,
    prev: restart !== null ? q.lane.restart(seq, restart) : below ? below.tx.id : q.lane.genesis(), recipient: q.to, amount: q.amount, maxFee: n.maxFees[0]!, parents, validBefore: expiry,
    restart: restart ?? below?.tx.envelope.restart ?? 0n, note: noteHash(q.note), ...(fee > 0n && { fee }),
  };
}

/**
 * payeeExists reports whether the payee is known to have a balance or to have paid through the network. In doubt the tab
 * pays the surcharge, because a fee that is too low blocks the lane until the payment expires. A payment to the payee is no
 * evidence: the payee may have moved that money away.
 */
function payeeExists(board: Board, { payee, to, lane }: Request): boolean {
  if (payee && (BigInt(payee.nonce) > 0n || (BigInt(payee.confirmed) > 0n && BigInt(payee.height) + freshBlocks >= board.finalizedHeight()))) return true;
  return [...board.all()].some((r) => r.tx.envelope.sender === to && r.tx.envelope.asset === lane.asset && isKnownFinal(r));
}

/**
 * spendableOf returns what the next payment of a lane can debit at most, fee included: what is left of the
 * balance and the largest credits that one payment can cite. It throws a Refusal if none can
 * be made now.
 */
export function spendableOf(n: Network, board: Board, p: Payer): bigint {
  const { rest, spare } = fundsOf(board, standOf(board.lane(p.lane.id), p, board.finalizedTime()).pending, p, leastExpiry(n, p));
  return spare.slice(0, maxParents).reduce((sum, r) => sum + r.tx.envelope.amount, rest);
}

/** endOf is the chain time that no payment of the committee in office outlives. */
function endOf({ committee, relieved }: Payer): bigint {
  return relieved === null ? committee.end : min(relieved, committee.end);
}

/** leastExpiry is until when a payment has to live that is signed now. One that ends as the successor takes over needs no more time than the chain does. */
function leastExpiry(n: Network, p: Payer): bigint {
  const least = p.now + n.minSettle + slack;
  return p.relieved === endOf(p) && p.relieved < least && takesPayments(n, p) ? p.relieved : least;
}

/** takesPayments reports whether there is time for another payment before the committee's successor takes over. */
export function takesPayments(n: Network, { now, relieved }: Pick<Payer, 'now' | 'relieved'>): boolean {
  return relieved === null || now + n.leastSettle + slack <= relieved;
}

function lifeOf(n: Network): bigint {
  const least = n.minSettle + slack;
  const longest = n.maxLife - slack;
  return min(n.defaultLife > least ? n.defaultLife : least, longest);
}

/** Stand is where a lane stands: the payments on which the next one does, and the time of a restart that comes first, if one does. */
interface Stand {
  pending: Record[];
  restart: bigint | null;
}

/** standOf finds the payments from the known nonce up, without a gap, at the newest generation of the committee in office; those that are final are of any. */
function standOf(slots: Record[], { known, committee }: Payer, chainTime: bigint): Stand {
  const nonce = BigInt(known.nonce);
  const all = slots.filter((r) => r.tx.envelope.seq >= nonce);
  const executed = new Set(all.filter(isFinal).map((r) => r.tx.envelope.seq));
  const above = all.filter((r) => r.committee === committee || isFinal(r));
  // Anybody can have a payment executed that was signed for another committee, until it expires.
  const old = all.find((r) => !above.includes(r) && !executed.has(r.tx.envelope.seq) && (r.tx.envelope.validBefore > chainTime || !unused.includes(r.hint)));
  if (old) throw unavailable(`payment ${old.tx.id} was signed for another committee: wait until the validators report that it was executed, or that it expired at {until}`, old.tx.envelope.validBefore);
  const generation = above.reduce((newest, r) => (r.tx.envelope.restart > newest ? r.tx.envelope.restart : newest), 0n);
  const open = above.filter((r) => !isFinal(r) && r.tx.envelope.restart === generation);
  const dead = open.some((r) => displaced.includes(r.hint) || r.hint === 'EXPIRED' || r.tx.envelope.validBefore <= chainTime);
  const pending: Record[] = [];
  for (let seq = nonce; ; seq++) {
    const final = above.find((r) => r.tx.envelope.seq === seq && isFinal(r));
    if (!final && dead) return { pending, restart: restartOf(open, chainTime) };
    const here = final ? [final] : open.filter((r) => r.tx.envelope.seq === seq);
    const certified = here.filter((r) => r.qc || isFinal(r));
    const at = certified.length > 0 ? certified : here;
    if (at.length === 0) {
      if (above.some((r) => r.tx.envelope.seq > seq)) throw unavailable(`the account's payment at slot ${seq} is unknown to this tab, although a later one is known: try again, or pay with allegro pay`);
      return { pending, restart: null };
    }
    if (at.length > 1) throw new Refusal('EQUIVOCATION', `the account signed ${at.length} payments for slot ${seq}: it cannot pay until that is settled`);
    const r = at[0]!;
    if (stageOf(r) === 'REJECTED' && !isFinal(r)) throw unavailable(`the validators refused payment ${r.tx.id}: the account can pay again when it expires at {until}`, r.tx.envelope.validBefore);
    pending.push(r);
  }
}

/** restartOf returns the time of the restart that voids a lane's open payments, of which one is dead. */
function restartOf(open: Record[], chainTime: bigint): bigint {
  const other = open.find((r) => displaced.includes(r.hint));
  if (other) throw unavailable(`another transaction used the slot of payment ${other.tx.id}, and this tab cannot read the chain: reload the page, or pay with allegro pay`);
  const last = open.reduce((latest, r) => (r.tx.envelope.validBefore > latest ? r.tx.envelope.validBefore : latest), 0n);
  if (last > chainTime) throw unavailable('a payment expired without being executed: the account can pay again when its last payment expires at {until}', last);
  const untold = open.find((r) => !unused.includes(r.hint));
  if (untold) throw unavailable(`payment ${untold.tx.id} has expired, and no validator has confirmed yet that it was not executed: wait for the next block`);
  return chainTime;
}

/** executedAt returns the payment that the chain has at a slot. */
function executedAt(slots: Record[], seq: bigint): Record {
  const here = slots.filter((r) => r.tx.envelope.seq === seq);
  const at = here.find(isFinal) ?? here.find((r) => r.qc);
  if (!at) throw unavailable(`the account's last payment, at slot ${seq}, is unknown to this tab: try again, or pay with allegro pay`);
  return at;
}

/**
 * fundsOf returns what is left of a balance with the credits that are cited already, and the
 * credits that can be cited besides, the largest first.
 */
function fundsOf(board: Board, pending: Record[], p: Payer, least: bigint): { rest: bigint; spare: Record[] } {
  const height = BigInt(p.known.height);
  const missing = (r: Record) => r.openAt === null || r.openAt >= height || p.known.open?.includes(r.tx.id);
  // What is paid out of a vault reaches its payee outside, where this lane has no money.
  const pays = ({ recipient, asset, payout }: Envelope) => recipient === p.lane.sender && asset === p.lane.asset && !payout;
  const counts = (r: Record | undefined) => (r?.qc && (r.committee === p.committee || isFinal(r)) && pays(r.tx.envelope) && missing(r) ? r.tx.envelope.amount : 0n);
  const cited = new Set(pending.flatMap((r) => r.tx.envelope.parents));
  let rest = BigInt(p.known.confirmed);
  for (const r of pending) rest -= debitOf(r.tx.envelope);
  for (const id of cited) rest += counts(board.get(id));
  const spare = [...board.all()]
    .filter((r) => !cited.has(r.tx.id) && counts(r) > 0n && livesLong(effectiveExpiry(board, r.tx.id), least))
    .sort((a, b) => (a.tx.envelope.amount === b.tx.envelope.amount ? (a.tx.id < b.tx.id ? -1 : 1) : a.tx.envelope.amount > b.tx.envelope.amount ? -1 : 1));
  return { rest, spare };
}

/**
 * fund returns the credits to cite, ascending: none if the rest covers amount and fee, else as few as do, the largest first.
 * It chooses among the executed ones if they suffice, because a pending credit can make the payee wait for a block.
 */
function fund(board: Board, pending: Record[], q: Request, fee: bigint, least: bigint): Hex[] {
  const debit = q.amount + fee;
  const { rest, spare } = fundsOf(board, pending, q, least);
  const parents: Hex[] = [];
  const executed = spare.filter((r) => isFinal(r) || r.hint === 'INCLUDED').slice(0, maxParents);
  const suffice = executed.reduce((sum, r) => sum + r.tx.envelope.amount, rest) >= debit;
  let have = rest;
  for (const r of suffice ? executed : spare) {
    if (have >= debit || parents.length === maxParents) break;
    parents.push(r.tx.id);
    have += r.tx.envelope.amount;
  }
  if (have < debit) throw new Refusal('INSUFFICIENT_FUNDS', { template: 'this tab finds {spendable} spendable, but the payment needs {needed}', amounts: { spendable: have, needed: debit } });
  return parents.sort();
}

/** livesLong reports whether an effective expiry is not before a time; a final payment has none. */
function livesLong(expiry: bigint | null, until: bigint): boolean {
  return expiry === null || expiry >= until;
}

/** effectiveExpiry is the least valid_before of a payment and those below it that are not final; null if there are none. */
function effectiveExpiry(board: Board, id: Hex): bigint | null {
  let expiry: bigint | null = null;
  for (let r = board.get(id); r && !isFinal(r); r = board.get(r.tx.envelope.prev)) {
    expiry = expiry === null ? r.tx.envelope.validBefore : min(expiry, r.tx.envelope.validBefore);
  }
  return expiry;
}

function min(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}

function unavailable(template: string, until?: bigint): Refusal {
  return new Refusal('TEMPORARY_UNAVAILABLE', until === undefined ? template : { template, times: { until } });
}
