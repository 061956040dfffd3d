import { type Committee, encode, type Hex, type Network, Reader, zeros } from '../verifier/index.ts';
import type { Drops } from './drops.ts';
import { request } from './frame.ts';
import type { Greeted, Roster } from './roster.ts';

const protocol = '/allegro/succession/2';
const responseLimit = 1 << 20; // bytes
const timeout = 10_000; // ms
const most = 16; // peers that are asked at once
const seamEvery = 250; // ms between questions while a successor takes office
const calmMin = 1_000; // ms between them at any other time
const calmMax = 30_000;

/** Choice is the proposal that stands for the next committee, and when that takes office, as a member has read it in the chain. */
interface Choice {
  proposal: Hex;
  start: bigint; // chain seconds
}

/**
 * Successions ask peers who has followed the last committee that the network knows
 * (section 3), and until when that one is in office (section 4.8).
 */
export class Successions {
  private readonly network: Network;
  private readonly roster: Roster;
  private readonly drops: Drops;
  private readonly onSuccession: (c: Committee) => void;
  private readonly life: AbortSignal;
  private readonly now: () => number;
  private readonly asked = new Map<Greeted, Promise<void>>(); // who has not answered yet
  private readonly told = new Map<Hex, Choice>(); // by the vote keys of the last committee's members
  private heard = false; // somebody has answered
  private timer: ReturnType<typeof setTimeout> | undefined;

  /** onSuccession is told of a committee that has followed. It works until life ends. */
  constructor(network: Network, roster: Roster, drops: Drops, onSuccession: (c: Committee) => void, life: AbortSignal, now = () => Date.now()) {
    this.network = network;
    this.roster = roster;
    this.drops = drops;
    this.onSuccession = onSuccession;
    this.life = life;
    this.now = now;
    this.askLater();
    life.addEventListener('abort', () => clearTimeout(this.timer));
  }

  /** ask asks some connected peers, and returns when they have answered or cannot. */
  async ask(peers = this.roster.all()): Promise<void> {
    while (peers.length > most) peers.splice(Math.floor(Math.random() * peers.length), 1);
    await Promise.all(peers.map((g) => {
      const answer = this.asked.get(g) ?? this.askOne(g).finally(() => this.asked.delete(g));
      this.asked.set(g, answer);
      return answer;
    }));
  }

  /** relieved is when the successor of a committee takes office, null if none was chosen: the earliest that members name who cannot all be dishonest. */
  relieved(c: Committee): bigint | null {
    const next = this.network.committees[this.network.committees.indexOf(c) + 1];
    if (next) return next.start;
    const choices = [...this.told.values()].sort((a, b) => (a.start < b.start ? -1 : 1));
    const weighs = (choice: Choice) => c.weightOf(c.members.flatMap((m, i) => (this.told.get(m.key)?.proposal === choice.proposal ? [i] : [])));
    return choices.find((choice) => 3n * weighs(choice) >= c.total)?.start ?? null;
  }

  private askLater(): void {
    this.timer = setTimeout(() => {
      void this.ask();
      this.askLater();
    }, this.pause() * (0.5 + Math.random() / 2)); // not in step with others
  }

  /** pause is short while a successor takes office. Else it lets this tab hear of one before it signs what would outlive the present committee. */
  private pause(): number {
    if (!this.heard) return seamEvery;
    const start = this.relieved(this.network.committees.at(-1)!);
    const untilSeam = start === null ? calmMax : Number(start - 1n) * 1000 - this.now();
    const calm = Math.max(Number(this.network.maxLife - this.network.defaultLife) * 250, calmMin); // a quarter, in ms
    return Math.max(seamEvery, Math.min(calm, calmMax, untilSeam));
  }

  private async askOne(g: Greeted): Promise<void> {
    const last = this.network.committees.at(-1)!;
    let data: Uint8Array;
    try {
      data = await request(g.connection, { protocol, payload: encode([last.id, false, []]), responseLimit, timeout }, this.life);
    } catch (error) {
      if (error instanceof Error && error.name === 'UnsupportedProtocolError') this.heard = true; // an older version, which knows no successions
      else this.drops.count('requests_failed');
      return;
    }
    this.heard = true;
    try {
      this.take(g, last, data);
    } catch {
      this.drops.count('answers_invalid');
    }
  }

  /** take uses what a peer knows of the committees behind one. It throws a Refusal for what no honest peer says. */
  private take(g: Greeted, of: Committee, data: Uint8Array): void {
    const r = Reader.of(data, 'succession response');
    const successions = r.all(Number.POSITIVE_INFINITY, (s) => s.bytes());
    r.list(); // proposals, which this tab does not ask for
    const choice = { proposal: r.hex(32), start: r.uint() };
    r.list(); // signatures for the one that stands: the succession has those that count
    r.further();
    if (of !== this.network.committees.at(-1)) return; // another peer was faster
    for (const s of successions) {
      const next = this.network.succeed(s);
      this.told.clear();
      this.onSuccession(next);
    }
    if (successions.length > 0 || g.member === null) return;
    if (choice.proposal === zeros) this.told.delete(g.member);
    else this.told.set(g.member, choice);
  }
}
