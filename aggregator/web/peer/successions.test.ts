import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import type { Connection } from '@libp2p/interface';
import { encode, type Hex, type Item, Reader, zeros } from '../verifier/index.ts';
import { Drops } from './drops.ts';
import type { Greeted, Roster } from './roster.ts';
import { Successions } from './successions.ts';
import { World } from './world.ts';

const proposal: Hex = `0x${'12'.repeat(32)}`;

/** Scene is a tab that asks members, each of whom answers what it is given. */
class Scene {
  readonly w = new World(4);
  readonly drops = new Drops();
  readonly requests: Uint8Array[] = [];
  streams = 0;
  readonly followed: bigint[] = []; // epochs
  readonly answers: (Item | Error)[];
  readonly successions: Successions;

  constructor(answers: (Item | Error)[], life: AbortSignal) {
    this.answers = answers;
    const peers = answers.map((_, i): Greeted => ({ member: this.w.committee.members[i]?.key ?? null, connection: { newStream: async () => this.stream(i) } as unknown as Connection }));
    this.successions = new Successions(this.w.network, { all: () => [...peers] } as unknown as Roster, this.drops, (c) => void this.followed.push(c.epoch), life);
  }

  private stream(i: number) {
    this.streams++;
    const answer = this.answers[i]!;
    if (answer instanceof Error) throw answer;
    const events = new EventTarget();
    return Object.assign(events, {
      readStatus: 'readable', readBufferLength: 0, abort: () => {}, send: (frame: Uint8Array) => this.requests.push(frame.slice(4)),
      close: async () => {
        const payload = encode(answer);
        events.dispatchEvent(Object.assign(new Event('message'), { data: Uint8Array.from([0, 0, payload.length >> 8, payload.length & 255, ...payload]) }));
      },
    });
  }
}

const chosen = (start: bigint, of: Hex = proposal): Item => [[], [], of, start, [], 7n]; // a later version says more
const older = Object.assign(new Error('what?'), { name: 'UnsupportedProtocolError' });
const nothing: Item = [[], [], zeros, 0n, []];

test('a tab takes over who has followed, and asks for who follows that one', async (t) => {
  const life = new AbortController();
  t.after(() => life.abort());
  const s = new Scene([nothing], life.signal);
  const { network, committee } = s.w;
  await s.successions.ask();
  assert.deepEqual([network.committees.length, s.successions.relieved(committee)], [1, null]);
  s.answers[0] = [[s.w.succession(2_000n)], [], zeros, 0n, []];
  await s.successions.ask();
  const next = network.committees[1]!;
  assert.deepEqual([s.followed, s.successions.relieved(committee), s.successions.relieved(next)], [[2n], 2_000n, null]);
  s.answers[0] = nothing;
  await s.successions.ask();
  assert.deepEqual(s.requests.map((q) => Reader.of(q, 'request').hex(32)), [committee.id, committee.id, next.id]);
  assert.deepEqual(s.drops.snapshot(), {});
});

test('what is no succession is counted, and so is who does not answer; a peer of an older version is neither', async (t) => {
  const life = new AbortController();
  t.after(() => life.abort());
  const s = new Scene([[[s0()], [], zeros, 0n, []], new Error('gone'), older], life.signal);
  await s.successions.ask();
  assert.deepEqual([s.drops.snapshot(), s.w.network.committees.length], [{ answers_invalid: 1, requests_failed: 1 }, 1]);
});

/** s0 is a succession of another committee. */
function s0(): Uint8Array {
  return new World(3).succession(2_000n);
}

test('a committee is relieved when members say so who weigh a third, at the earliest time', async (t) => {
  const life = new AbortController();
  t.after(() => life.abort());
  const s = new Scene([nothing, nothing, nothing, nothing, nothing], life.signal);
  const relieved = async (...answers: Item[]) => {
    s.answers.splice(0, answers.length, ...answers);
    await s.successions.ask();
    return s.successions.relieved(s.w.committee);
  };
  assert.equal(await relieved(chosen(10n)), null, 'one member may lie');
  assert.equal(await relieved(chosen(10n), chosen(3_000n, zeros.replace('00', '01') as Hex), nothing, nothing, chosen(10n)), null, 'who is no member has no word');
  assert.equal(await relieved(chosen(3_000n), chosen(3_000n)), 3_000n);
  assert.equal(await relieved(chosen(3_000n), nothing), null, 'another one may be chosen until then');
});

test('peers are asked now and then, and four times a second while a successor takes office', async (t) => {
  mock.timers.enable({ apis: ['setTimeout', 'Date'], now: 1_000_000 });
  t.after(() => mock.timers.reset());
  const life = new AbortController();
  const s = new Scene([older, older], life.signal);
  const askedWithin = async (ms: number) => {
    const before = s.streams;
    for (let at = 0; at < ms; at += 25) {
      mock.timers.tick(25);
      await new Promise(setImmediate);
    }
    return (s.streams - before) / 2;
  };
  await askedWithin(500);
  const calm = await askedWithin(60_000);
  assert.ok(calm >= 2 && calm <= 4, `asked ${calm} times a minute`);
  s.answers.fill(chosen(1_100n));
  await s.successions.ask();
  await askedWithin(1_100_000 - Date.now());
  const seam = await askedWithin(10_000);
  assert.ok(seam >= 40 && seam <= 80, `asked ${seam} times in ten seconds`);
  life.abort();
  assert.equal(await askedWithin(60_000), 0);
});

test('a committee of a vault is followed by one of the same vault', () => {
  const vault: Hex = `0x${'ab'.repeat(20)}`;
  const w = new World(2, vault);
  const next = w.network.succeed(w.succession(2_000n));
  assert.deepEqual([next.vault, next.laneKind, w.network.committeeOf(next.id)], [vault, 2, next]);
  const again = new World(2, vault);
  assert.throws(() => again.network.succeed(again.succession(2_000n, `0x${'12'.repeat(20)}`)), /INVALID_FORMAT: .*its vault is 0x1212/);
});
