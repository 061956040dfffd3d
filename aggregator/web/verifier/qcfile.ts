import { fromHex, isHex, toHex } from './bytes.ts';
import { invalid } from './errors.ts';
import { QC } from './qc.ts';

const schema = 'allegro.qc/v1';

/** QCFile is a QC as a JSON file: the bytes are the QC, the view must say the same (docs/formats.md). */
export interface QCFile {
  schema: string;
  tx_id: string;
  qc: string;
  view: Record<string, unknown>;
}

/** fileOf returns a QC as a file, with its keys in the one order. */
export function fileOf(qc: QC): QCFile {
  const { envelope: e, id } = qc.tx;
  const c = qc.committee;
  return {
    schema,
    tx_id: id,
    qc: toHex(qc.raw),
    view: {
      chain_id: String(e.chainId), committee_id: c.id, epoch: String(c.epoch), payer: e.sender, payee: e.recipient, asset: e.asset,
      amount: String(e.amount), ...(e.fee ? { fee: String(e.fee) } : {}), seq: String(e.seq), parents: e.parents, valid_before: String(e.validBefore), restart: String(e.restart),
      note: e.note,
      signers: qc.certificates.map(({ signer }) => ({ index: signer, key: c.members[signer]!.key, weight: Number(c.members[signer]!.weight) })),
      weight: Number(qc.weight), threshold: Number(c.quorum), total: Number(c.total),
    },
  };
}

/**
 * parseQCFile verifies a QC file: the QC's bytes with parse, and that all else in the file says
 * what they say. It is read like any JSON, so that one whose keys a database has sorted is the
 * same file; but a key that is unknown, missing or there twice is refused, for others may read
 * it differently. It throws a Refusal.
 */
export function parseQCFile(text: string, parse: (raw: Uint8Array) => QC): QC {
  const json = text.replace(/^\uFEFF/, ''); // some editors put this byte-order mark there
  let file: Partial<QCFile> | null;
  try {
    file = JSON.parse(json) as Partial<QCFile> | null;
  } catch {
    throw invalid(`QC file is not JSON of schema ${schema}`);
  }
  if (file?.schema !== schema) throw invalid(`QC file has schema ${JSON.stringify(file?.schema)}, expected "${schema}"`);
  if (!isHex(file.qc)) throw invalid('QC file: qc is not lower-case 0x-hex');
  const qc = parse(fromHex(file.qc));
  const want = fileOf(qc);
  const fault = difference('', file, want) ?? (keysIn(json) === keysIn(JSON.stringify(want)) ? null : 'a key appears twice');
  if (fault !== null) throw invalid(`QC file does not match its encoded QC: ${fault}`);
  return qc;
}

/** difference returns the first one between a value, which stands at a place of the file, and what it must be; null if there is none. */
function difference(at: string, has: unknown, want: unknown): string | null {
  if (typeof want !== 'object' || want === null) return has === want ? null : `${at} is ${JSON.stringify(has)}, but the QC has ${JSON.stringify(want)}`;
  if (typeof has !== 'object' || has === null || Array.isArray(has) !== Array.isArray(want)) return `${at} is ${JSON.stringify(has)}, not ${Array.isArray(want) ? 'a list' : 'an object'}`;
  const below = (key: string) => (at === '' ? key : `${at}.${key}`);
  for (const key of Object.keys(has)) if (!Object.hasOwn(want, key)) return `${below(key)} is not in the encoded QC`;
  for (const [key, value] of Object.entries(want)) {
    if (!Object.hasOwn(has, key)) return `${below(key)} is missing`;
    const fault = difference(below(key), (has as Record<string, unknown>)[key], value);
    if (fault !== null) return fault;
  }
  return null;
}

/** keysIn counts the keys of a valid JSON text: of those that stand there twice, a parsed value has one. */
function keysIn(json: string): number {
  return [...json.matchAll(/"(?:[^"\\]|\\.)*"\s*(:?)/g)].filter(([, colon]) => colon === ':').length;
}
