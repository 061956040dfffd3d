// Runs the page's planner on the vectors that Go's planner writes: see p2p/planner/vectors_test.go.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { encodeEnvelope, fromHex, type Hex, Lane, Network, type NetworkJSON, toHex } from '../verifier/index.ts';
import { Board } from './board.ts';
import { Drops } from './drops.ts';
import { type Known, planPayment, type Request, spendableOf } from './plan.ts';

interface Case {
  name: string;
  network: string;
  time: number;
  successor_start?: number;
  heads: Hex[];
  accounts: Record<Hex, { balance: number; nonce: number }>;
  payments?: (({ qc: Hex } | { tx: Hex }) & { stage?: string })[];
  from: Hex;
  to: Hex;
  amount: number;
  note: string;
  envelope?: Hex;
  refusal?: string;
  spendable?: string;
  /** Set where the page, which cannot read the chain, refuses although Go plans a payment. */
  page_refusal?: string;
}

const vectors: { networks: Record<string, NetworkJSON>; cases: Case[] } = JSON.parse(
  readFileSync(new URL('../../../fastpay/testdata/plans.json', import.meta.url), 'utf8'),
);

function boardOf(network: Network, c: Case): Board {
  const board = new Board(network, new Drops(), () => 0);
  for (const head of c.heads) board.addHead(network.parseHead(fromHex(head)));
  for (const p of c.payments ?? []) {
    const stage = p.stage ?? '';
    if ('qc' in p) {
      const qc = network.parseQC(fromHex(p.qc));
      board.addTx(qc.tx, false, stage);
      board.addQC(qc);
      board.noteStage(qc.tx.id, stage);
      continue;
    }
    const tx = network.parseTx(fromHex(p.tx));
    board.addTx(tx, true);
    if (stage !== 'REJECTED') continue;
    for (const signer of [0, 1]) board.noteReject(tx.id, signer, { code: 'NOT_PAYMENT_TX', text: '', retryable: false });
  }
  return board;
}

function requestOf(network: Network, c: Case): Request {
  const known = (account: Hex): Known => {
    const { balance, nonce } = c.accounts[account] ?? { balance: 0, nonce: 0 };
    return { confirmed: String(balance), nonce: String(nonce), height: '10' };
  };
  const [asset] = network.assets;
  assert.ok(asset);
  const now = BigInt(c.time);
  return {
    lane: new Lane(network.chainId, asset.address, c.from),
    known: known(c.from),
    now,
    committee: network.committeeAt(now),
    relieved: c.successor_start ? BigInt(c.successor_start) : null,
    to: c.to,
    payee: known(c.to),
    amount: BigInt(c.amount),
    note: c.note,
  };
}

assert.ok(vectors.cases.length > 0);
for (const c of vectors.cases) {
  test(`${c.network}: ${c.name}`, () => {
    const file = vectors.networks[c.network];
    assert.ok(file);
    const network = new Network(file);
    const board = boardOf(network, c);
    const request = requestOf(network, c);
    const code = c.page_refusal ?? c.refusal;
    if (code) assert.throws(() => planPayment(network, board, request), { code });
    else assert.equal(toHex(encodeEnvelope(planPayment(network, board, request))), c.envelope);
    if (c.spendable && !c.page_refusal) assert.equal(String(spendableOf(network, board, request)), c.spendable);
  });
}
