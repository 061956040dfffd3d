import type { Connection } from '@libp2p/interface';
import { accountOf, checkFee, type Committee, fileOf, type Hex, isHex, Lane, Network, type NetworkJSON, Refusal, signTx } from '../verifier/index.ts';
import { hasEscapes } from '../verifier/webauthn.ts';
import { forBrowsers } from './addresses.ts';
import { Board } from './board.ts';
import { CatchUp } from './catchup.ts';
import { Drops } from './drops.ts';
import { exclusively } from './exclusively.ts';
import { request } from './frame.ts';
import { decodeHelloResponse, differenceOf, encodeHelloRequest, helloProtocol, helloTimeout, maxHello } from './hello.ts';
import { createHost, type Host, joinTopic, kinds, leaveTopic, type Transports } from './host.ts';
import { browserStore, Journal, type Store } from './journal.ts';
import { Judge } from './judge.ts';
import { encodePayload } from './payload.ts';
import { type Known, type Payer, planPayment, spendableOf, takesPayments } from './plan.ts';
import { Reach } from './reach.ts';
import { type Greeted, Roster } from './roster.ts';
import { Sender } from './sender.ts';
import { Server } from './serve.ts';
import { describe, type TabOrder, type TabPeer, type TabSnapshot } from './snapshot.ts';
import { encodePayments, type Outgoing } from './submit.ts';
import { Successions } from './successions.ts';

/** Options of a tab that joins. */
export interface Options {
  /** Multiaddrs to dial, each with /p2p/: see browserAddresses and addressesOf. */
  addresses?: readonly string[];
  /**
   * What somebody with a chain node says of accounts, by lower-case address. It is read at
   * each payment: a caller that learns more changes the object.
   */
  known?: { [account: string]: Known };
  /** Where payments on their way outlive a reload; without: the browser's localStorage. A tab that has neither can only watch. */
  store?: Store;
  /** The time in Unix milliseconds; without: this machine's. */
  now?: () => number;
}

const officeEvery = 5_000; // ms between looks at which committees are in office
const joinBefore = 30n; // seconds
const leaveAfter = 60n;
const handoverMax = 60n; // seconds that a payment waits for a committee whose time has come

/** Tab is a peer that dials and has no chain node. Make it with {@link start}. */
export class Tab implements TabPeer {
  private readonly network: Network;
  private readonly host: Host;
  private readonly options: Options;
  private readonly life = new AbortController();
  private readonly drops = new Drops();
  private readonly board: Board;
  private readonly roster: Roster;
  private readonly reach: Reach;
  private readonly journal: Journal;
  private readonly catchUp: CatchUp;
  private readonly sender: Sender;
  private readonly successions: Successions;
  private readonly joined = new Set<Hex>();
  private readonly listeners = new Set<() => void>();
  private readonly office: ReturnType<typeof setInterval>;
  private told = false; // listeners will be called
  private turn: Promise<unknown> = Promise.resolve(); // of the last payment: one is planned at a time

  private constructor(network: Network, host: Host, store: Store, options: Options) {
    this.network = network;
    this.host = host;
    this.options = options;
    this.board = new Board(network, this.drops, () => performance.now());
    this.board.onChange(() => this.changed());
    this.roster = new Roster(host, (c) => this.greet(c), (g) => this.ready(g), () => this.changed());
    this.reach = new Reach(host.services.pubsub, this.roster);
    this.journal = new Journal(network, store);
    this.catchUp = new CatchUp(network, this.board, this.roster, this.drops, () => this.forwarded(), this.life.signal);
    this.sender = new Sender(network, this.board, this.roster, this.journal, this.drops, this.life.signal);
    this.successions = new Successions(network, this.roster, this.drops, (c) => this.succeeded(c), this.life.signal, options.now);
    this.office = setInterval(() => this.joinCommittees(), officeEvery);
    host.services.pubsub.addEventListener('gossipsub:graft', () => this.changed());
    host.services.pubsub.addEventListener('gossipsub:prune', () => this.changed());
  }

  /** start makes a tab with the transports of its surroundings and begins to dial. It throws if the network file is none. */
  static async start(file: NetworkJSON, transports: Transports, options: Options): Promise<Tab> {
    const network = new Network(file);
    const host = await createHost(transports);
    const tab = new Tab(network, host, options.store ?? browserStore(), options);
    try {
      tab.joinCommittees();
      await new Server(network, tab.board, tab.drops, () => tab.committee(), (c, committee) => tab.roster.moved(c, committee), () => performance.now(), tab.life.signal).serve(host);
      tab.resume();
      tab.roster.keep(options.addresses ?? []);
    } catch (error) {
      await tab.close();
      throw error;
    }
    return tab;
  }

  snapshot(): TabSnapshot {
    return describe({
      network: this.network, committee: this.committee(), board: this.board, roster: this.roster, drops: this.drops,
      peerId: this.host.peerId.toString(), closed: this.life.signal.aborted,
      mesh: Object.fromEntries(kinds.map((kind) => [kind, this.host.services.pubsub.getMeshPeers(`${this.committee().topicPrefix}/${kind}`).length])),
    });
  }

  subscribe(onChange: () => void): () => void {
    this.listeners.add(onChange);
    return () => this.listeners.delete(onChange);
  }

  keep(addresses: Iterable<string>): void {
    this.roster.keep(addresses);
  }

  async sync(account: string): Promise<void> {
    if ((await this.catchUp.account(address(account))) === 0) throw new Refusal('TEMPORARY_UNAVAILABLE', 'no connected peer answered');
  }

  spendable(account: string, asset: string): bigint | null {
    const lane = new Lane(this.network.chainId, address(asset), address(account));
    const known = this.options.known?.[lane.sender];
    if (!known) return null;
    try {
      return spendableOf(this.network, this.board, { lane, known, ...this.inOffice() });
    } catch (error) {
      if (error instanceof Refusal) return null; // pay says why
      throw error;
    }
  }

  qcFile(id: string): string | null {
    const qc = isHex(id, 32) ? this.board.get(id)?.qc : null;
    return qc ? `${JSON.stringify(fileOf(qc), null, 2)}\n` : null;
  }

  pay(order: TabOrder): Promise<string> {
    const turn = this.turn.then(() => exclusively(`allegro/${this.network.digest}`, () => this.payNow(order)));
    this.turn = turn.catch(() => {}); // told to its caller
    return turn;
  }

  async close(): Promise<void> {
    if (this.life.signal.aborted) return;
    this.life.abort(new Error('the tab has left the network'));
    clearInterval(this.office);
    this.roster.close();
    await this.host.stop();
    this.changed();
  }

  private async payNow(order: TabOrder): Promise<Hex> {
    const lane = new Lane(this.network.chainId, address(order.asset), accountOf(order.key));
    const known = this.options.known?.[lane.sender];
    if (!known) throw new Refusal('TEMPORARY_UNAVAILABLE', `the confirmed balance and nonce of ${lane.sender} are not known: read the account once`);
    const nonce = BigInt(known.nonce);
    let before: Committee;
    do {
      before = this.committee();
      const answers = await Promise.all([this.catchUp.lane(lane.id, nonce > 0n ? nonce - 1n : 0n), this.catchUp.account(lane.sender), this.successions.ask(this.roster.informed())]);
      if (answers.includes(0)) throw new Refusal('TEMPORARY_UNAVAILABLE', 'no connected peer answered: this tab’s data may be out of date, so nothing was signed');
      await this.handover();
    } while (before !== this.committee()); // its payments were dropped before it was known
    // Another tab with the same store may have paid meanwhile.
    for (const p of this.journal.read()) this.board.addTx(p.tx, true);
    const office = this.inOffice();
    const { committee } = office;
    const to = address(order.to);
    const envelope = planPayment(this.network, this.board, { lane, to, amount: order.amount, note: order.note, known, payee: this.options.known?.[to], ...office });
    checkFee(envelope.fee ?? 0n, committee.fees, order.maxFee);
    const tx = this.network.parseTx(signTx(envelope, committee, order.key));
    const payment: Outgoing = { tx, parents: envelope.parents.flatMap((id) => this.board.get(id)?.qc ?? []) };
    order.onSigned?.(tx.id);
    this.journal.add(payment);
    this.send(payment);
    // Gossip is for those that submits do not reach: the payment is on its way without it.
    const gossiped: Outgoing = { tx, parents: payment.parents.filter((qc) => !hasEscapes(qc.tx.signature)) };
    void this.host.services.pubsub.publish(`${committee.topicPrefix}/tx`, encodePayload(encodePayments([gossiped]), this.reach.members(committee))).catch(() => this.drops.count('requests_failed'));
    return tx.id;
  }

  /** handover returns at once, but in the last seconds of a committee: then once its successor takes payments. */
  private async handover(): Promise<void> {
    for (;;) {
      const { committee, now, relieved } = this.inOffice();
      const next = !takesPayments(this.network, { now, relieved }) ? relieved : this.board.finalizedTime() < committee.start ? committee.start : null;
      if (next === null || now > next + handoverMax || this.life.signal.aborted) return;
      await new Promise<void>((resolve) => {
        const off = this.subscribe(() => {
          off();
          resolve();
        });
      });
    }
  }

  /** succeeded takes part in the work of a committee that has followed, and greets its members, which could not prove before that they are. */
  private succeeded(c: Committee): void {
    this.joinCommittees();
    this.resume();
    this.roster.greetAgain();
    this.roster.keep(forBrowsers(c.members.flatMap((m) => this.network.addressesOf(m.key))));
    this.changed();
  }

  /** resume takes the payments of the journal on their way again. */
  private resume(): void {
    for (const p of this.journal.read()) this.send(p);
  }

  /** send takes a payment that is in the journal on its way. */
  private send(p: Outgoing): void {
    for (const qc of p.parents) this.board.addQC(qc);
    this.board.addTx(p.tx, true);
    this.board.noteGossiped(p.tx.id);
    this.sender.add(p);
  }

  private async greet(c: Connection): Promise<Greeted> {
    const nonce = crypto.getRandomValues(new Uint8Array(32));
    const call = { protocol: helloProtocol, payload: encodeHelloRequest(this.network, this.committee(), nonce), responseLimit: maxHello, timeout: helloTimeout };
    const answer = await request(c, call, this.life.signal).catch((error: unknown) => {
      if (error instanceof Error && error.name === 'UnsupportedProtocolError') throw new Error(`it does not support ${helloProtocol}: upgrade it`);
      throw error;
    });
    const greeting = decodeHelloResponse(answer, this.network, {
      requester: this.host.peerId.toMultihash().bytes, responder: c.remotePeer.toMultihash().bytes, nonce,
    });
    const difference = differenceOf(this.network, greeting.parts);
    if (difference !== null) throw new Error(difference);
    return { connection: c, member: greeting.member };
  }

  private ready(g: Greeted): void {
    this.sender.send();
    void this.catchUp.from(g);
  }

  /** joinCommittees joins the topics of committees that are in office or soon will be, and leaves those of others. */
  private joinCommittees(): void {
    const now = this.clock();
    const pubsub = this.host.services.pubsub;
    for (const c of this.network.committees) {
      const end = this.successions.relieved(c) ?? c.end;
      const wanted = c === this.committee() || (c.start <= now + joinBefore && now < end + leaveAfter);
      if (wanted === this.joined.has(c.id)) continue;
      for (const kind of kinds) {
        if (!wanted) {
          leaveTopic(pubsub, c, kind);
          continue;
        }
        const settled = (reached: number) => this.reach.settled(c, kind, reached);
        const judge = new Judge(this.network, this.board, this.drops, settled, (b, ids) => this.catchUp.want(b, ids));
        joinTopic(pubsub, c, kind, (data) => judge.judge(c.id, kind, data));
      }
      if (wanted) this.joined.add(c.id);
      else this.joined.delete(c.id);
    }
  }

  /** forwarded reports whether in each joined committee a neighbour has this tab in its mesh for payments. */
  private forwarded(): boolean {
    return this.network.committees.every((c) => !this.joined.has(c.id) || this.host.services.pubsub.getMeshPeers(`${c.topicPrefix}/tx`).length > 0);
  }

  /** committee is the one in office: the last one that has followed by itself, whose time has come, or else by this tab's clock. */
  private committee(): Committee {
    return this.network.successions.length > 0 ? this.network.committees.at(-1)! : this.network.committeeAt(this.clock());
  }

  /** inOffice is what a payment depends on that is signed now, beside its account. */
  private inOffice(): Pick<Payer, 'committee' | 'now' | 'relieved'> {
    const committee = this.committee();
    return { committee, now: this.chainTime(committee), relieved: this.successions.relieved(committee) };
  }

  /** chainTime is the median of what members say that the chain's time is, in seconds; this tab's clock before anybody did. */
  private chainTime(c: Committee): bigint {
    const said = this.board.headsOf(c).map(({ head, seenAt }) => head.time + BigInt(Math.floor((performance.now() - seenAt) / 1000)));
    said.sort((a, b) => (a < b ? -1 : 1));
    return said[said.length >> 1] ?? this.clock();
  }

  /** clock is this tab's time in seconds. */
  private clock(): bigint {
    return BigInt(Math.floor((this.options.now ?? Date.now)() / 1000));
  }

  /** changed calls the listeners once for all changes of one turn of the event loop. */
  private changed(): void {
    if (this.told) return;
    this.told = true;
    setTimeout(() => {
      this.told = false;
      for (const f of this.listeners) f();
    });
  }
}

function address(text: string): Hex {
  const lower = text.toLowerCase();
  if (!isHex(lower, 20)) throw new Refusal('INVALID_FORMAT', `${text} is not an address: expected 0x and 40 hex digits`);
  return lower;
}
