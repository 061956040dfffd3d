// How values are written, in one way everywhere.

/** A token amount without a symbol: at least two decimals, no useless zeros behind them. */
export function tokens(units: bigint, decimals: number): string {
  const sign = units < 0n ? '−' : '';
  const digits = (units < 0n ? -units : units).toString().padStart(decimals + 1, '0');
  const whole = digits.slice(0, digits.length - decimals);
  const fraction = digits.slice(digits.length - decimals).replace(/0+$/, '').padEnd(Math.min(2, decimals), '0');
  const grouped = whole.replace(/\B(?=(\d{3})+$)/g, ',');
  return sign + (fraction === '' ? grouped : `${grouped}.${fraction}`);
}

/** An amount with its currency: $10.00 for tokens of a US dollar, 10.00 EURO for others. */
export function money(units: bigint, decimals: number, symbol: string): string {
  const text = tokens(units, decimals);
  return symbol.toUpperCase().endsWith('USD') ? `$${text}` : `${text} ${symbol}`;
}

/**
 * Reads what a person typed as an amount; a string says what is wrong with it. Countries differ in
 * which of the signs . and , begins the decimals and which groups the digits before them, so the
 * text itself must tell, and one that does not is refused.
 */
export function parseTokens(text: string, decimals: number): bigint | string {
  const typed = text.trim();
  const readings = readingsOf(typed);
  if (readings) return `${typed} means ${readings[0]} in some countries and ${readings[1]} in others. Enter the one you mean.`;
  const [whole, fraction] = splitAmount(typed) ?? [];
  if (whole === undefined || fraction === undefined) return 'Enter the amount in digits, such as 10.50.';
  if (fraction.length > decimals) return `This token has ${decimals} decimals. Remove the extra digits.`;
  if (whole.length > 39) return TOO_MUCH;
  const units = BigInt(whole + fraction.padEnd(decimals, '0'));
  if (units === 0n) return 'The amount must be above zero.';
  return units >= 1n << 128n ? TOO_MUCH : units;
}

/** readingsOf returns both meanings of an amount such as 2.500 or 2,500, each spelled unambiguously, or null if it has only one. */
export function readingsOf(text: string): [thousands: string, decimal: string] | null {
  const [, whole, rest] = /^([1-9]\d{0,2})[.,](\d{3})$/.exec(text.trim()) ?? [];
  return rest ? [whole + rest, `${whole}.${rest.endsWith('0') ? rest.slice(0, 2) : `${rest}0`}`] : null;
}

/** amountText writes an amount for an input field, so that {@link parseTokens} reads it without a question. */
export function amountText(units: bigint, decimals: number): string {
  const text = tokens(units, decimals).replaceAll(',', '');
  return readingsOf(text)?.[1] ?? text;
}

const TOO_MUCH = 'That amount is too large for one payment.';

/** The digits of an amount before and behind its decimal sign, without useless zeros; null if it is none. */
function splitAmount(text: string): [string, string] | null {
  if (!/^[\d.,]*\d[\d.,]*$/.test(text)) return null;
  const signs = text.replace(/\d/g, '');
  const last = signs.at(-1) ?? '.';
  // A sign that comes again groups, and so does one before the other.
  const at = signs.lastIndexOf(last) === signs.indexOf(last) ? text.lastIndexOf(last) : -1;
  const whole = at < 0 ? text : text.slice(0, at);
  if (!/^(\d*|\d{1,3}(,\d{3})+|\d{1,3}(\.\d{3})+)$/.test(whole)) return null;
  return [whole.replace(/[.,]/g, '').replace(/^0+/, ''), at < 0 ? '' : text.slice(at + 1).replace(/0+$/, '')];
}

/** A hash, an address or a peer id, cut in the middle. */
export function short(id: string): string {
  if (id.length <= 14) return id;
  return id.startsWith('0x') ? `${id.slice(0, 6)}…${id.slice(-4)}` : `${id.slice(0, 4)}…${id.slice(-5)}`;
}

/** A space that does not break, between a number and its unit. */
const JOIN = '\u00a0';

/** A duration in milliseconds, with the digits that matter at its size. */
export function duration(ms: number): string {
  const size = Math.abs(ms);
  if (size < 100) return `${signed(ms, 1)}${JOIN}ms`;
  if (size < 10_000) return `${signed(ms, 0)}${JOIN}ms`;
  if (size < 120_000) return `${signed(ms / 1000, 1)}${JOIN}s`;
  if (size < 7_200_000) return `${signed(ms / 60_000, 0)}${JOIN}min`;
  return `${signed(ms / 3_600_000, 0)}${JOIN}h`;
}

/** A number with its decimals and groups of thousands. */
export function signed(value: number, decimals: number): string {
  const [whole, fraction] = Math.abs(value).toFixed(decimals).split('.');
  const grouped = (whole ?? '').replace(/\B(?=(\d{3})+$)/g, ',');
  const sign = value < 0 && Number(Math.abs(value).toFixed(decimals)) !== 0 ? '−' : '';
  return sign + grouped + (fraction ? `.${fraction}` : '');
}

/** The time of day of Unix milliseconds, to the millisecond. */
export function timeOfDay(ms: number): string {
  const at = new Date(ms);
  const two = (n: number) => String(n).padStart(2, '0');
  return `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}.${String(at.getMilliseconds()).padStart(3, '0')}`;
}

const DATE_AND_TIME = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });

/** Unix milliseconds in the visitor's time zone. The month is a word, which no country reads as the day. */
export function dateAndTime(ms: number): string {
  return DATE_AND_TIME.format(ms);
}

/** How long ago something was, for people. */
export function ago(ms: number): string {
  if (ms < 1000) return 'just now';
  if (ms < 60_000) return `${Math.floor(ms / 1000)} s ago`;
  if (ms < 3_600_000) return `${Math.floor(ms / 60_000)} min ago`;
  if (ms < 86_400_000) return `${Math.floor(ms / 3_600_000)} h ago`;
  const days = Math.floor(ms / 86_400_000);
  return days === 1 ? '1 day ago' : `${days} days ago`;
}

/** "a", "a and b", "a, b and c". */
export function list(items: string[]): string {
  if (items.length < 2) return items[0] ?? '';
  return `${items.slice(0, -1).join(', ')} and ${items[items.length - 1]}`;
}

/** A name with a capital. */
export function capital(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1);
}

/** A duration as people say it: 71 ms, 4.9 s. */
export function spoken(ms: number): string {
  if (ms < 999.5) return `${Math.max(1, Math.round(ms))}\u00a0ms`;
  return ms < 10_000 ? `${(ms / 1000).toFixed(1)}\u00a0s` : duration(ms);
}
