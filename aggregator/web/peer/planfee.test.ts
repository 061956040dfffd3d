import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accountOf, type Envelope } from '../verifier/index.ts';
import { Board } from './board.ts';
import { Drops } from './drops.ts';
import { type Known, type Payer, planPayment, spendableOf } from './plan.ts';
import { key, World } from './world.ts';

const fees = { base: 3n, surcharge: 10n };
const [me, shop] = [accountOf(key('me')), accountOf(key('shop'))];
const account = (confirmed: number, nonce = 0, height = 10): Known => ({ confirmed: String(confirmed), nonce: String(nonce), height: String(height) });

/** Scene is a tab at finalized height 10 whose account has 100 units. */
class Scene {
  readonly w: World;
  readonly board: Board;
  readonly payer: Payer;

  constructor(inVault: boolean) {
    this.w = new World(2, inVault ? `0x${'ab'.repeat(20)}` : null, fees);
    this.board = new Board(this.w.network, new Drops(), () => 0);
    for (const signer of [0, 1]) this.board.addHead(this.w.head(signer, 10n));
    this.payer = { lane: this.w.lane('me'), known: account(100), now: 1_000n, committee: this.w.committee, relieved: null };
  }

  plan(amount: bigint, payee?: Known): Envelope {
    return planPayment(this.w.network, this.board, { ...this.payer, to: shop, amount, note: '', payee });
  }

  certify(payer: string, change: Partial<Envelope>): Envelope & { id: `0x${string}` } {
    const tx = this.w.tx(payer, change);
    this.board.addQC(this.w.qc(tx));
    return { ...tx.envelope, id: tx.id };
  }
}

test('the first payment of a lane has the surcharge in ordinary accounts only', () => {
  assert.equal(new Scene(true).plan(1n, account(1)).fee, 3n);
  const s = new Scene(false);
  assert.equal(s.plan(1n, account(1)).fee, 13n);
  s.certify('me', { fee: 13n });
  assert.equal(s.plan(1n, account(1)).fee, 3n);
});

test('the surcharge is paid unless the payee is known to exist', () => {
  const s = new Scene(true);
  const feeFor = (payee?: Known): bigint | undefined => s.plan(1n, payee).fee;
  assert.deepEqual([feeFor(), feeFor(account(0)), feeFor(account(1, 0, 5))], [13n, 13n, 13n], 'unknown, empty, or read too long ago');
  assert.deepEqual([feeFor(account(1, 0, 6)), feeFor(account(0, 1, 1))], [3n, 3n]);
  s.board.noteStage(s.certify('other', { recipient: shop }).id, 'FINALIZED', 0);
  const own = s.certify('shop', {});
  assert.equal(feeFor(), 13n, 'a credit, and a payment that is not final');
  s.board.noteStage(own.id, 'FINALIZED', 0);
  assert.equal(feeFor(), 3n);
});

test('funds must cover amount plus fee, and a credit brings its amount without its fee', () => {
  const s = new Scene(true);
  s.certify('me', { amount: 40n, fee: 13n });
  assert.equal(spendableOf(s.w.network, s.board, s.payer), 47n);
  assert.deepEqual(s.plan(34n).parents, []);
  assert.throws(() => s.plan(35n), { code: 'INSUFFICIENT_FUNDS', message: /47 units .* needs 48 units$/ });
  const credit = s.certify('other', { recipient: me, amount: 1n, fee: 13n });
  assert.deepEqual(s.plan(35n).parents, [credit.id]);
  assert.throws(() => s.plan(36n), { code: 'INSUFFICIENT_FUNDS' });
});
