import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { losesDigits } from './exact-digits.ts';

test.each([
  ['9007199254740993', undefined, true],
  ['-12345678901234567.89', undefined, true],
  ['0.12345678901234567891', undefined, true],
  ['0.12345678901234567891', 15, false],
  ['9007199254740992.4', 0, false],
  ['9007199254740992.5', 0, true],
  ['1152921504606846976', undefined, false],
  ['0.10000000000000000000', undefined, false],
  ['0.00000000000000000000', undefined, false],
  ['1000000000000000.2', undefined, false],
  ['1.00000762939453125', undefined, false],
  ['1.0000076293945312', undefined, false],
  ['0.12345678901234567891e0', undefined, false],
  ['this is no number at all', undefined, false],
  ['9'.repeat(400), undefined, true],
  [`1${'0'.repeat(400)}`, undefined, true],
])('%s with the scale %s loses digits: %s', (text, scale, expected) => {
  expect(losesDigits(text, scale)).toBe(expected);
});

test('no way to print a double loses digits', async () => {
  const doubles = fc.double({ noNaN: true, min: 1e-6, max: 1e20 });
  await fc.assert(
    fc.property(doubles, fc.nat(40), (double, decimals) => {
      const texts = [String(-double), double.toPrecision(17), double.toFixed(decimals)];
      expect(texts.filter((text) => losesDigits(text))).toEqual([]);
    }),
    { numRuns: 5000 },
  );
});
