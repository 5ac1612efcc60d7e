/** Numbers as people and spreadsheets write them. */
import { expect, test } from 'vitest';
import { readNumber, shortInteger, toInteger } from './number-text.ts';

test.each([
  ['1234.5', '1234.5', undefined],
  ['1,234.5', '1234.5', undefined],
  ['1234,5', undefined, '1234.5'],
  ['1.234.567,5', undefined, '1234567.5'],
  ['1\u202f234', '1234', '1234'],
  ["1'234.5", '1234.5', undefined],
  ['1.234', '1.234', '1234'],
  ['0.123', '0.123', undefined],
  ['\u22123', '-3', '-3'],
  ['(3)', '-3', '-3'],
  ['3-', '-3', '-3'],
  ['.5', '0.5', undefined],
  ['1.2E+03', '1200', '1200'],
  ['1.250E+03', '1250', '1250'],
  ['1,25e3', '1250', '1250'],
  ['e3', undefined, undefined],
  ['15e-3', '0.015', '0.015'],
  ['1,23,4', undefined, undefined],
  ['3 mm', undefined, undefined],
])('%s with a decimal point is %s, with a comma %s', (text, point, comma) => {
  expect([readNumber(text, '.'), readNumber(text, ',')]).toEqual([point, comma]);
});

test('integers have 64 bits, and no fraction but zero', () => {
  const texts = [
    '12.0',
    '12.5',
    '9223372036854775807',
    '9223372036854775808',
    '-9223372036854775808',
  ];
  expect(texts.map(toInteger)).toEqual([
    '12',
    undefined,
    '9223372036854775807',
    undefined,
    '-9223372036854775808',
  ]);
});

test('a short integer has up to 15 digits, and nothing that its value would not show', () => {
  expect(['0', '7', '120', '999999999999999'].map(shortInteger)).toEqual([0, 7, 120, 1e15 - 1]);
  for (const text of ['', '07', '-7', '+7', '7.0', '1e3', '7 ', '1:', '1000000000000000'])
    expect(shortInteger(text), text).toBe(-1);
});
