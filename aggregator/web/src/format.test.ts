import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ago, amountText, duration, list, money, parseTokens, readingsOf, short, tokens } from './format.ts';

test('amounts have two decimals, or as many as they need', () => {
  assert.equal(tokens(10_000_000n, 6), '10.00');
  assert.equal(tokens(10_500_001n, 6), '10.500001');
  assert.equal(tokens(1n, 6), '0.000001');
  assert.equal(tokens(0n, 6), '0.00');
  assert.equal(tokens(1_234_567_890_000n, 6), '1,234,567.89');
  assert.equal(tokens(42n, 0), '42');
  assert.equal(tokens(-2_500_000n, 6), '−2.50');
  assert.equal(money(15_000_000n, 6, 'pathUSD'), '$15.00');
  assert.equal(money(15_000_000n, 6, 'EURO'), '15.00 EURO');
});

test('what is typed is read exactly, or said to be wrong', () => {
  assert.equal(parseTokens('10', 6), 10_000_000n);
  assert.equal(parseTokens(' 0.000001 ', 6), 1n);
  assert.equal(parseTokens('10.5000000', 6), 10_500_000n);
  assert.equal(parseTokens('10.', 6), 10_000_000n);
  for (const wrong of ['', '-1', '1e3', '0', '0.00', '0.0000001', '0x10', 'NaN', 'null', 'Infinity', '9'.repeat(41), '9'.repeat(33), '.']) {
    assert.equal(typeof parseTokens(wrong, 6), 'string', wrong);
  }
});

test('an amount is read as it is written anywhere, if it says itself which sign is the decimal one', () => {
  const cases: [string, bigint][] = [
    ['.5', 500_000n], ['0,50', 500_000n], ['1,5', 1_500_000n], [',5', 500_000n], ['5,', 5_000_000n], ['0.1234560', 123_456n], ['0,123', 123_000n], ['0.500', 500_000n],
    ['1,000.00', 1_000_000_000n], ['1.000,00', 1_000_000_000n], ['1,234,567.89', 1_234_567_890_000n], ['1.234.567', 1_234_567_000_000n], ['1,0000', 1_000_000n], ['1234,567', 1_234_567_000n],
  ];
  for (const [text, units] of cases) assert.equal(parseTokens(text, 6), units, text);
  for (const units of [1n, 500_000n, 1_234_000n, 1_000_000_000n, 1_234_567_890_000n]) assert.equal(parseTokens(amountText(units, 6), 6), units, 'what the page writes');
  for (const wrong of ['1,00.50', '1.2.3', '1,000,00', '1,000.5,0', '1 000', ',', '1.,5', ',100,000']) assert.match(String(parseTokens(wrong, 6)), /^Enter the amount in digits/, wrong);
});

test('an amount that differs from country to country is refused, with what it may mean', () => {
  assert.equal(parseTokens('1,000', 6), '1,000 means 1000 in some countries and 1.00 in others. Enter the one you mean.');
  assert.match(String(parseTokens('12,345', 6)), /12345 .* 12\.345/);
  assert.equal(parseTokens(' 2.500 ', 6), '2.500 means 2500 in some countries and 2.50 in others. Enter the one you mean.');
  assert.deepEqual(readingsOf('2.125')?.map((text) => parseTokens(text, 6)), [2_125_000_000n, 2_125_000n]);
});

test('durations have the digits that matter', () => {
  assert.equal(duration(1.84), '1.8\u00a0ms');
  assert.equal(duration(16.4), '16.4\u00a0ms');
  assert.equal(duration(4988.6), '4,989\u00a0ms');
  assert.equal(duration(-220), '−220\u00a0ms');
  assert.equal(duration(-0.01), '0.0\u00a0ms');
  assert.equal(duration(15_500), '15.5\u00a0s');
  assert.equal(duration(600_000), '10\u00a0min');
  assert.equal(ago(3400), '3 s ago');
  assert.equal(ago(400), 'just now');
});

test('hashes and peer ids are cut in the middle', () => {
  assert.equal(short(`0x${'ab'.repeat(32)}`), '0xabab…abab');
  assert.equal(short('12D3KooWJffCHfWKZJVSutW2VdijqWM3UqQzHBhwQwa6HT6NiApL'), '12D3…NiApL');
  assert.equal(short('0x1234'), '0x1234');
});

test('lists read as a person would say them', () => {
  assert.equal(list([]), '');
  assert.equal(list(['dave']), 'dave');
  assert.equal(list(['dave', 'edgar', 'frida']), 'dave, edgar and frida');
});
