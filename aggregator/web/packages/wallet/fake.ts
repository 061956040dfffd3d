// An aggregator for tests, behind the global fetch. Its payments and QCs are real, and the test controls its claims.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { key, World } from '../../peer/world.ts';
import { encodeEnvelope, type Envelope, type Fees, fileOf, type Hex, noteHash, signingHashOf, toHex, type Tx } from '../../verifier/index.ts';
import { Aggregator, type PrunableJournal, Wallet } from './index.ts';
import { fileJournal } from './node.ts';

export const VAULT: Hex = `0x${'ab'.repeat(20)}`;

/** The time at which a test starts, in Unix milliseconds. */
export const START = 1_000_000;

const ORIGIN = 'http://aggregator.invalid';

/** Returns an empty journal that is removed after the test. */
export function temporaryJournal(t: TestContext): PrunableJournal {
  const dir = mkdtempSync(join(tmpdir(), 'allegro-journal-'));
  t.after(() => rmSync(dir, { recursive: true }));
  return fileJournal(join(dir, 'journal')) as PrunableJournal;
}

/** Returns a promise that the test resolves. */
export function gate(): { opened: Promise<void>; open: () => void } {
  const { promise, resolve } = Promise.withResolvers<void>();
  return { opened: promise, open: resolve };
}

export class FakeAggregator {
  world: World;
  aggregator!: Aggregator;
  /** The certified payments, with the claims that differ from those about a pending payment with a complete closure. */
  readonly payments = new Map<string, { tx: Tx; qc: object; claims: object }>();
  /** The tx ids of all submissions. */
  readonly submitted: string[] = [];
  /** The paths of all requests. */
  readonly requests: string[] = [];
  /** Changes the planned envelopes. */
  plan: Partial<Envelope> = {};
  /** Is called before each request to the aggregator, and can answer it. */
  intercept: (path: string, signal: AbortSignal) => Promise<Response | undefined> | Response | undefined = () => undefined;
  /** Answers the requests to other hosts. */
  site: (request: Request) => Promise<Response> = () => Promise.reject(new TypeError('no such host'));
  private readonly planned = new Map<string, Tx>();
  private last: Tx | undefined;

  private constructor(world: World) {
    this.world = world;
  }

  /** Replaces fetch and Date for a test. */
  static async start(t: TestContext, vault: Hex | null = VAULT, fees?: Fees, validators: number = 2): Promise<FakeAggregator> {
    t.mock.timers.enable({ apis: ['Date'], now: START });
    const fake = new FakeAggregator(new World(validators, vault, fees));
    t.mock.method(globalThis, 'fetch', async (input: string | Request, init?: RequestInit) => {
      const request = new Request(input, init);
      request.signal.throwIfAborted();
      if (!request.url.startsWith(ORIGIN)) return fake.site(request);
      const path = new URL(request.url).pathname.slice('/api/v1/'.length);
      fake.requests.push(path);
      return (await fake.intercept(path, init?.signal ?? request.signal)) ?? fake.answer(path, request);
    });
    fake.aggregator = await Aggregator.connect(ORIGIN, fake.world.file);
    return fake;
  }

  /** Returns a wallet of Alice, the only payer whose payments are planned. */
  wallet(journal: PrunableJournal): Wallet {
    return new Wallet(this.aggregator, toHex(key('alice')), journal);
  }

  /** Certifies a payment, and returns its QC file. */
  certify(tx: Tx, claims: object = {}): object {
    const qc = fileOf(this.world.qc(tx));
    this.payments.set(tx.id, { tx, qc, claims });
    return qc;
  }

  /** Sets the claims about a certified payment. */
  claim(txId: string, claims: object): void {
    Object.assign(this.payments.get(txId)?.claims ?? {}, claims);
  }

  private async answer(path: string, request: Request): Promise<Response> {
    const { world, last } = this;
    if (path === 'network') return Response.json({ ...world.file, successions: world.network.successions });
    if (path === 'payments/prepare') {
      const order = (await request.json()) as { to: string; amount: string; note: string };
      const tx = world.tx('alice', {
        recipient: order.to.toLowerCase() as Hex, amount: BigInt(order.amount), note: noteHash(order.note), ...(world.committee.fees.base && { fee: world.committee.fees.base }),
        validBefore: BigInt(Math.floor(Date.now() / 1000) + 4000 + this.planned.size), ...(last && { seq: last.envelope.seq + 1n, prev: last.id }), ...this.plan,
      });
      const envelope = toHex(encodeEnvelope(tx.envelope));
      this.planned.set(envelope, tx);
      return Response.json({ tx_id: tx.id, envelope, signing_hash: toHex(signingHashOf(tx.envelope, world.committee)) });
    }
    if (path === 'submit-raw-tx') {
      const tx = this.planned.get(((await request.json()) as { envelope: string }).envelope) as Tx;
      this.submitted.push(tx.id);
      if (!this.payments.has(tx.id)) {
        this.certify(tx);
        this.last = tx;
      }
      return Response.json({ stage: 'CERTIFIED', qc_formed: true });
    }
    const [, id = '', qc] = path.split('/');
    const payment = this.payments.get(id);
    if (!payment) return Response.json({ code: 'NOT_FOUND', error: 'no such payment' }, { status: 404 });
    const { tx, claims } = payment;
    return Response.json(qc ? payment.qc : { stage: 'CERTIFIED', raw: toHex(tx.raw), deadline: String(tx.envelope.validBefore), deadline_complete: true, ...claims });
  }
}
