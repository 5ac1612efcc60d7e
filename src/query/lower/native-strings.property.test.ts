/** The fast path `native_strings` against the JavaScript functions, on random input. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openTestEngine } from '../../../test/support/sql/test-run.ts';
import { TEST_NOW, TEST_SCHEMA } from '../../../test/support/sql/test-schema.ts';
import { testSeed } from '../../../test/support/test-seed.ts';
import { type FastPath, FastPaths } from '../../base/fast-paths.ts';
import { quotedText } from '../../base/text/sql-quotes.ts';
import { renderSql } from '../../base/text/sql-template.ts';
import { type Engine, readRows } from '../../engine/api.ts';
import { analyse } from '../analyse/api.ts';
import { parseStatement } from '../parse/api.ts';
import { planQuery, sqlPlan } from '../plan/api.ts';
import { lowerQuery } from './api.ts';

const LINE_END_REFUSAL = 'on a text that ends with a line break';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

/** Lowers a query of calls on the column `s`, which has the subjects and a NULL. */
function sqlOf(calls: readonly string[], subjects: readonly string[], disabled: FastPath[] = []) {
  const from = `UNNEST(split(${quotedText(subjects.join('§'))}, '§') || ARRAY[CAST(NULL AS varchar)])`;
  const statement = parseStatement(`SELECT s, ${calls.join(', ')} FROM ${from} AS t(s)`);
  const analysed = analyse(statement, TEST_SCHEMA);
  if (analysed.kind !== 'query') throw new Error('The statement is not a query');
  const context = { nowNanos: TEST_NOW, fastPaths: new FastPaths(disabled) };
  const plan = sqlPlan(planQuery(analysed, context), context, { exactScans: false });
  return renderSql(lowerQuery(plan, context), String);
}

function isNative(call: string): boolean {
  return sqlOf([call], []) !== sqlOf([call], [], ['native_strings']);
}

async function expectSameRows(calls: readonly string[], subjects: readonly string[]) {
  const native = await readRows(engine, sqlOf(calls, subjects));
  const reference = await readRows(engine, sqlOf(calls, subjects, ['native_strings']));
  expect(native).toHaveLength(subjects.length + 1);
  expect(native, calls.join(', ')).toEqual(reference);
}

/** Counts the subjects for which a call does not fall back to JavaScript. */
async function countNativeRows(call: string, subjects: readonly string[]): Promise<number> {
  const sql = sqlOf([call], subjects).replace(/THEN fn_\w+\([^)]*\)/, `THEN '§'`);
  return (await readRows(engine, sql)).filter(([, value]) => value !== '§').length;
}

const oneOf = (words: string) => fc.constantFrom(...words.split(' '));
const joined = (item: fc.Arbitrary<string>, maxLength: number, separator = '') =>
  fc.array(item, { maxLength }).map((items) => items.join(separator));
const concatenated = (...items: fc.Arbitrary<string>[]) =>
  fc.tuple(...items).map((texts) => texts.join(''));
const sample = <T>(arbitrary: fc.Arbitrary<T>, numRuns: number) =>
  fc.sample(arbitrary, { numRuns, seed: testSeed });

const CHARACTERS = fc.constantFrom(..."aaabbbAkKs1_ .%-'\\é😀\n\r\v\0\u0085\u2028\u212a\u017f");

const ATOMS = oneOf(
  String.raw`a a a b b A k K s 1 _ % ' é 😀 . . \. \\ \n \x41 \u0062 \00 \d \w \s \D \W \S ] } ` +
    String.raw`[ab] [Kk] [Aa] [^a] [a-k] [^A-b\d] []a] [a-] [\w-.] [\s%] [^é] [é-ž] [^\n] [.-a]`,
);
const ODD_ATOMS = oneOf(
  String.raw`^ ^ $ $ \b \b \A \z \Z (?i) (?s) (?is) (?:) () \B \1 \R \h (?m) (?=a) [^\W] [😀] ( [ {`,
);
const QUANTIFIERS = oneOf('* + + ? *? +? ?? {2} {1,2} {0,2}? {2,} {0} {2,1} *+ {01}');

function patterns(depth: number): fc.Arbitrary<string> {
  const opening = oneOf('( ( ( (?: (?i: (?s: (?<n>');
  const group = depth === 0 ? ATOMS : concatenated(opening, patterns(depth - 1), fc.constant(')'));
  const atom = fc.oneof(ATOMS, ATOMS, group);
  const item = fc.oneof(atom, atom, atom, concatenated(atom, QUANTIFIERS), ODD_ATOMS);
  const sequence = concatenated(item, joined(item, 2));
  return fc.oneof(sequence, sequence, concatenated(sequence, fc.constant('|'), joined(item, 2)));
}

test('regular expressions give the same results as in JavaScript', async () => {
  const subjects = await sample(joined(CHARACTERS, 7), 150);
  const replacements = oneOf(String.raw`x <$0> $1 $2$1 $10 \$ \\1 é' ${'$'}{n} $`);
  let compared = 0;
  for (const [source, replacement] of await sample(fc.tuple(patterns(2), replacements), 250)) {
    const args = `s, ${quotedText(source)}`;
    if (!isNative(`regexp_like(${args})`)) continue;
    const calls = [
      `regexp_like(${args})`,
      `regexp_extract(${args})`,
      `regexp_extract(${args}, 1)`,
      `regexp_extract(${args}, 2)`,
      `regexp_extract_all(${args})`,
      `regexp_extract_all(${args}, 1)`,
      `regexp_replace(${args})`,
      `regexp_replace(${args}, ${quotedText(replacement)})`,
    ].filter(isNative);
    compared += calls.length;
    const outcome = await readRows(engine, sqlOf(calls, ['a\n'], ['native_strings'])).catch(String);
    const refusesLineEnds = typeof outcome === 'string' && outcome.includes(LINE_END_REFUSAL);
    await expectSameRows(calls, refusesLineEnds ? subjects.map((text) => `${text}a`) : subjects);
  }
  expect(compared).toBeGreaterThan(400);
});

test('both refuse nested repetition with $ only for a text that ends with a line break', async () => {
  const calls = [`regexp_like(s, '(ba+)*$')`];
  expect(calls.every(isNative)).toBe(true);
  await expectSameRows(calls, ['baa', 'b\na']);
  for (const sql of [sqlOf(calls, ['ba\n']), sqlOf(calls, ['ba\n'], ['native_strings'])])
    await expect(readRows(engine, sql)).rejects.toThrow(LINE_END_REFUSAL);
  await expectSameRows([String.raw`regexp_like(s, '(ba+)*\n?\z')`], ['ba\n']);
});

test.each([
  'a|[Aa]',
  '(?i)k|1',
  '(?i)s|1',
  'a(?:)',
  'a|a',
  '(?s)a.',
  '^a%$',
  '(?:(a)b|k)+',
  'a{999}',
])('RE2 and DuckDB do not change the meaning of %s when they simplify it', async (source) => {
  const calls = [`regexp_like(s, '${source}')`, `regexp_replace(s, '${source}', '<$0>')`];
  expect(calls.some(isNative)).toBe(true);
  await expectSameRows(calls, ['A', 'ab', 'abk', 'a%', 'a%\n', 'a😀', '\u212a', '\u017f', '']);
});

test.each([
  `regexp_like(s, s)`,
  `regexp_like(s, '(a')`,
  `regexp_like(s, '(a*)*')`,
  `regexp_like(s, '(a{100}){100}')`,
  `regexp_extract(s, '(a)', 2)`,
  `regexp_extract(s, '(a)|b', 1)`,
  `regexp_replace(s, 'a*', 'b')`,
  `regexp_replace(s, 'a', '$1')`,
  `regexp_replace(s, 'a', x -> 'b')`,
  `json_extract_scalar(s, 'a')`,
])('%s stays in JavaScript', (call) => {
  expect(isNative(call)).toBe(false);
});

test('components of URLs are the same as in JavaScript', async () => {
  const start = oneOf('http://h.io http://h.io:80 https://h_1 / / HTTP://h //h a:b http://u@h x');
  const piece = oneOf('/ / a q q q= =1 ?q= ?q ? & &q=2 # : @ + %41 %c3%a9 %4 // é [ | \n');
  const subjects = await sample(concatenated(start, joined(piece, 6)), 3000);
  const calls = ['protocol', 'host', 'port', 'path', 'query', 'fragment']
    .map((component) => `url_extract_${component}(s)`)
    .concat(`url_extract_parameter(s, 'q')`, `url_extract_parameter(s, 'A')`);
  expect(calls.every(isNative)).toBe(true);
  await expectSameRows(calls, subjects);
  expect(await countNativeRows('url_extract_path(s)', subjects)).toBeGreaterThan(300);
});

test('scalars in JSON are the same as in JavaScript', async () => {
  const digits = fc.stringMatching(/^[0-9]{1,9}$/);
  const scalar = fc.oneof(
    oneOf(
      String.raw`"x" "" "é😀" "a\"b\\\/\n\b" "\"a\":1" "\u0041" "1.50" true false null 0 -0 -7`,
    ),
    oneOf(`1.50 1.0 0.001 0.0000001 -0.5 1e3 1e999 NaN 01 1. "\t" 9007199254740993 "\\ud800"`),
    fc.constant('9'.repeat(400)),
    concatenated(oneOf('1 -2 0'), digits),
    concatenated(oneOf('0. 1. -12. 123456. 0.000'), digits),
  );
  const object = (value: fc.Arbitrary<string>) => {
    const name = oneOf(String.raw`"a" "a" "b" "b" "A" "c" "d" "\u0061"`);
    const members = joined(concatenated(name, fc.constantFrom(':', ': '), value), 3, ',');
    return concatenated(fc.constant('{'), members, oneOf('} } } } } } } } ,} }x'));
  };
  const array = joined(scalar, 2, ', ').map((items) => `[${items}]`);
  const subjects = await sample(object(fc.oneof(scalar, scalar, object(scalar), array)), 3000);
  const calls = ['$.a', '$.b', '$.a.b', '$.a.a'].map((path) => `json_extract_scalar(s, '${path}')`);
  expect(calls.every(isNative)).toBe(true);
  await expectSameRows(calls, subjects);
  expect(await countNativeRows(`json_extract_scalar(s, '$.a')`, subjects)).toBeGreaterThan(600);
});
