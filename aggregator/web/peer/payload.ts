import { encode, invalid, maxMessageSize, Raw, Reader } from '../verifier/index.ts';

const maxPayload = maxMessageSize + (1 << 10); // bytes: the largest value, and what stands beside it

/** encodePayload makes a gossip message of a value, which so many members of the committee get from here. */
export function encodePayload(value: Uint8Array, reached: number): Uint8Array {
  return encode([new Raw(value), BigInt(reached)]);
}

/** splitPayload returns the parts of a gossip message. The value has not been looked at. It throws a Refusal. */
export function splitPayload(data: Uint8Array): { value: Uint8Array; reached: number } {
  if (data.length > maxPayload) throw invalid(`message has ${data.length} bytes, but the limit is ${maxPayload}`);
  const r = Reader.of(data, 'gossip message');
  const parts = { value: r.raw(), reached: Number(r.uint()) };
  r.further();
  return parts;
}
