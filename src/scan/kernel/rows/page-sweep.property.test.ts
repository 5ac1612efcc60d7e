/** Tests that a sweep over adjacent strings finds the same matches as testing each of them. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../../test/harness/scale.ts';
import { expressionAtStart, translateJavaRegexp } from '../../../base/text/java-regexp.ts';
import type { TextCondition } from '../../../operators/api.ts';
import { TextTable } from '../texts/text-table.ts';
import { byteMatcher } from './byte-matcher.ts';
import { PageSweep } from './page-sweep.ts';
import { requiredLiteral } from './required-literal.ts';
import { matcherOf } from './text-test.ts';

const joined = (...parts: readonly string[]) =>
  fc.array(fc.constantFrom(...parts), { maxLength: 5 }).map((each) => each.join(''));
const LETTERS = ['a', 'b', 'ab', '/', 'ab'.repeat(9)];
const SYNTAX = [
  'a?',
  'b*',
  'b{0,2}',
  '.',
  '.*',
  '.*?',
  '|',
  '(ab|/)',
  '(ba)?',
  '[ab]',
  '[]ab]',
  '^',
  '$',
];
const condition = fc.oneof(
  joined(...LETTERS, 'é', '%', '%', '_').map((pattern) => ({ kind: 'like', pattern }) as const),
  joined(...LETTERS).map((text) => ({ kind: 'like', pattern: `%${text}%` }) as const),
  joined(...LETTERS, ...SYNTAX, '(?i)AB', '\\x61', '\\/', '\\w').map(
    (pattern) => ({ kind: 'regexp', pattern }) as const,
  ),
);

function expectSameMatches(tested: TextCondition, texts: readonly string[]): void {
  const table = new TextTable();
  const codes = texts.map((text) => table.ofText(text));
  const results = new Uint8Array(table.count + 1);
  const matches = matcherOf(tested);
  const sweep = new PageSweep(tested, byteMatcher(tested), matches);
  sweep.mark(table, { from: 1, until: results.length }, results, 1);
  const regexp = tested.kind === 'regexp' && translateJavaRegexp(tested.pattern);
  const expected = regexp ? (text: string) => expressionAtStart(regexp, text).test(text) : matches;
  expect(codes.map((code) => results[code] === 1)).toEqual(texts.map(expected));
}

test('random patterns match the same strings', async () => {
  const texts = [joined(...LETTERS, '\n'), joined(...LETTERS, 'é')].map((text) =>
    fc.array(text, { minLength: 20 }),
  );
  await fc.assert(fc.property(condition, fc.oneof(...texts), expectSameMatches), {
    numRuns: scaled(2000),
  });
});

test('strings may be longer, and more, than one batch holds', () => {
  const long = [20_000, 32_766, 70_000].map((length) => `${'x'.repeat(length)}12`);
  const many = Array.from({ length: 3000 }, (_, at) => `${at}`);
  expectSameMatches({ kind: 'like', pattern: '%12%' }, [...long, ...many]);
});

test.each([
  ['[?&]page=1[0-9]', 'page=1'],
  ['/(products|cart)/items?', '/item'],
  ['timeout|reset', ''],
  ['(?i)timeout', ''],
])('every match of %s has "%s"', (pattern, literal) => {
  expect(requiredLiteral({ kind: 'regexp', pattern })).toBe(literal);
});
