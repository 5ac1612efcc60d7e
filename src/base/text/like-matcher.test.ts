import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { likeMatcher } from './like-matcher.ts';

test.each([
  ['', '', true],
  ['%', '', true],
  ['_', '', false],
  ['a%', 'abc', true],
  ['a%', 'ba', false],
  ['%b_', 'abc', true],
  ['%a%b%', 'xxaxxbxx', true],
  ['%ab', 'aab', true],
  ['_', '𝕊', true],
  ['2024-05-01 [a-z].*', '2024-05-01 [a-z].*', true],
  ['a.c', 'abc', false],
  ['A', 'a', false],
])('%s over %s', (pattern, text, expected) => {
  expect(likeMatcher({ pattern })(text)).toBe(expected);
});

test('escaped wildcards match literally', () => {
  const matches = likeMatcher({ pattern: 'a#%#_##', escape: '#' });
  expect(['a%_#', 'ab_#'].map(matches)).toEqual([true, false]);
  expect(() => likeMatcher({ pattern: 'a#b', escape: '#' })).toThrow('Escape character must be');
});

test('a pattern with many wildcards does not cause exponential backtracking', () => {
  expect(likeMatcher({ pattern: `${'%a'.repeat(60)}%b` })('a'.repeat(256))).toBe(false);
});

test('a pattern matches the same strings as its regular expression', async () => {
  const stringOf = (...units: string[]) =>
    fc.string({ unit: fc.constantFrom(...units), maxLength: 6 });
  await fc.assert(
    fc.property(
      stringOf('a', 'b', '😀', '%', '%', '_'),
      stringOf('a', 'b', '😀'),
      (pattern, text) => {
        const expected = new RegExp(`^${pattern.replaceAll('%', '.*').replaceAll('_', '.')}$`, 'u');
        return likeMatcher({ pattern })(text) === expected.test(text);
      },
    ),
    { numRuns: 5000 },
  );
});
