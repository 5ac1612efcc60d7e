/**
 * TRY, COALESCE, IF and CASE evaluate only the operands that they reach. For random expressions of
 * whole numbers, many of which fail, DuckDB gives the results of a small interpreter.
 * Sub-expressions occur twice in a query, and constants fail as well as columns do.
 */

import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { lowered, openTestEngine, runLowered } from '../../../test/support/sql/test-run.ts';
import type { Engine } from '../../engine/api.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

const ROWS: readonly (number | null)[] = [0, 3, -7, 2147483647, -2147483648, null, 1];
const MAX = 2147483647;
const FAILED = Symbol('failed');

type Outcome = number | null | typeof FAILED;

interface Case {
  readonly sql: string;
  /** The outcomes that are right for a value of `x`. */
  readonly evaluate: (x: number | null) => readonly Outcome[];
}

interface Condition {
  readonly sql: string;
  readonly holds: (x: number | null) => readonly (boolean | typeof FAILED)[];
}

const integer = (value: number): Outcome => (value > MAX || value < -MAX - 1 ? FAILED : value + 0);

const OPERATIONS = {
  '+': (a, b) => integer(a + b),
  '-': (a, b) => integer(a - b),
  '*': (a, b) => integer(a * b),
  '/': (a, b) => (b === 0 ? FAILED : integer(Math.trunc(a / b))),
  '%': (a, b) => (b === 0 ? FAILED : integer(a % b)),
} satisfies Record<string, (a: number, b: number) => Outcome>;
type Sign = keyof typeof OPERATIONS;
const SIGNS = Object.keys(OPERATIONS) as Sign[];

const column: Case = { sql: 'x', evaluate: (x) => [x] };
const constant = (value: number): Case => ({ sql: `${value}`, evaluate: () => [value] });

function binary([left, sign, right]: readonly [Case, Sign, Case]): Case {
  const apply = (a: Outcome, b: Outcome): Outcome[] => {
    // After an operand that is NULL, DuckDB skips the next one in some plans and not in others.
    if (a === null && b === FAILED) return [null, FAILED];
    if (a === FAILED || b === FAILED) return [FAILED];
    return [a === null || b === null ? null : OPERATIONS[sign](a, b)];
  };
  return {
    sql: `(${left.sql} ${sign} ${right.sql})`,
    evaluate(x) {
      const rights = right.evaluate(x);
      return [...new Set(left.evaluate(x).flatMap((a) => rights.flatMap((b) => apply(a, b))))];
    },
  };
}

function tried({ sql, evaluate }: Case): Case {
  return {
    sql: `TRY(${sql})`,
    evaluate: (x) => evaluate(x).map((outcome) => (outcome === FAILED ? null : outcome)),
  };
}

function coalesced(values: readonly Case[]): Case {
  const from = (at: number, x: number | null): readonly Outcome[] =>
    values[at]?.evaluate(x).flatMap((outcome) => outcome ?? from(at + 1, x)) ?? [null];
  return {
    sql: `COALESCE(${values.map(({ sql }) => sql).join(', ')})`,
    evaluate: (x) => from(0, x),
  };
}

function chosen([condition, first, second]: readonly [Condition, Case, Case]): Case {
  return {
    sql: `(CASE WHEN ${condition.sql} THEN ${first.sql} ELSE ${second.sql} END)`,
    evaluate: (x) =>
      condition
        .holds(x)
        .flatMap((holds) => (holds === FAILED ? [FAILED] : (holds ? first : second).evaluate(x))),
  };
}

const { value } = fc.letrec<{ value: Case; condition: Condition }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    fc.constantFrom(column, column, constant(0), constant(1), constant(7), constant(MAX)),
    fc.tuple(tie('value'), fc.constantFrom(...SIGNS), tie('value')).map(binary),
    tie('value').map(tried),
    fc.array(tie('value'), { minLength: 2, maxLength: 3 }).map(coalesced),
    fc.tuple(tie('condition'), tie('value'), tie('value')).map(chosen),
  ),
  condition: fc.oneof(
    fc.constant<Condition>({ sql: 'x IS NULL', holds: (x) => [x === null] }),
    // The other side of the comparison is not a constant. DuckDB would solve `x + 7 > 7` for x, and
    // miss an overflow and the NULLs of an expression that has no value.
    tie('value').map(
      ({ sql, evaluate }): Condition => ({
        sql: `${sql} < x`,
        holds: (x) =>
          evaluate(x).map((value) =>
            value === FAILED ? FAILED : value !== null && x !== null && value < x,
          ),
      }),
    ),
  ),
}));

const VALUES = ROWS.map(
  (x, at) =>
    `(${at}, ${x === null ? 'CAST(NULL AS integer)' : x === -MAX - 1 ? `(-${MAX} - 1)` : x})`,
);

/** The columns of every row, or FAILED if the query fails. */
async function answers(columns: readonly string[]): Promise<unknown> {
  const from = `(VALUES ${VALUES.join(', ')}) AS t (i, x)`;
  try {
    const sql = `SELECT ${columns.join(', ')} FROM ${from} ORDER BY i`;
    return await runLowered(engine, lowered(sql), () => []);
  } catch (error) {
    if ((error as { kind?: string }).kind === 'user') return FAILED;
    throw error;
  }
}

async function expectRightAnswers(cases: readonly Case[]): Promise<void> {
  const outcomes = ROWS.map((x) => cases.map(({ evaluate }) => evaluate(x)));
  const rows = await answers(cases.map(({ sql }) => sql));
  if (rows === FAILED) expect(outcomes.flat(2)).toContain(FAILED);
  else expect(rows).toEqual(outcomes.map((row) => row.map((each) => expect.toBeOneOf([...each]))));
}

test('what is reached is evaluated, and nothing else', async () => {
  await fc.assert(
    fc.property(value, value, async (a, b) => {
      // The first expression occurs both in and outside of TRY and COALESCE.
      const cases = [tried(a), coalesced([tried(b), a]), tried(binary([a, '+', b])), tried(b)];
      const safe = [tried(a), tried(coalesced([b, a])), tried(binary([a, '+', b])), tried(b)];
      await expectRightAnswers(cases);
      await expectRightAnswers(safe);
    }),
    { numRuns: scaled(150), seed: 20240229 },
  );
});

test.each([
  [`${MAX} + (x + 7)`, -7, MAX],
  [`x + 7 + ${MAX}`, -8, MAX - 1],
  [`${MAX} + IF(true, x + 7, x)`, -7, MAX],
  [`(x + 8) * ${MAX} * 2`, -8, 0],
  ['CAST(x AS bigint) * 4000000000 * 4000000000', 0, 0n],
])('%s is computed in the order in which it is written', async (text, x, result) => {
  const sql = `SELECT ${text}, TRY(${text}) FROM (VALUES (${x}), (${x})) AS t (x) LIMIT 1`;
  expect(await runLowered(engine, lowered(sql), () => [])).toEqual([[result, result]]);
});

test('casts that fail in many rows are tried one by one', async () => {
  const values = 'CASE WHEN i % 7 = 0 THEN 1e30 WHEN i % 11 = 0 THEN NULL ELSE i * 1e0 END';
  const sql = `SELECT count(a), count(b), sum(a - b + 1) FROM (
    SELECT TRY_CAST(x AS bigint) AS a, TRY(CAST(x AS bigint) + 1) AS b
    FROM (SELECT ${values} AS x FROM UNNEST(sequence(1, 9000)) AS s (i)))`;
  expect(await runLowered(engine, lowered(sql), () => [])).toEqual([[7013n, 7013n, 0n]]);
});

const TEXTS = [
  '',
  '1',
  '-7',
  '+3',
  ' 4 ',
  '0',
  '1.5',
  '1e400',
  'NaN',
  '99999999999999999999',
  '0x10',
  'true',
  'yes',
  'a-2',
  'a-b',
  '2024-02-29',
  '2023-02-29 10:00:00',
  '10:15',
  '5m',
  '{"a": 1}',
  "CAST(''tessera:",
  'fn_parse_date(',
];
const OF_TEXTS = `(VALUES (NULL), ${TEXTS.map((text) => `('${text}')`).join(', ')}) AS t (x)`;

test.each([
  ...['integer', 'bigint', 'double', 'boolean', 'date', 'time', 'timestamp', 'timestamp(3)'].map(
    (type) => `CAST(x AS ${type})`,
  ),
  'CAST(CAST(x AS double) AS bigint)',
  '100 / CAST(x AS bigint) + 1',
  "100 / CAST(nullif(x, '1') AS bigint)",
  "CASE WHEN x <> '1' THEN CAST(x AS bigint) ELSE 5 END",
  "CAST(split(x, '-')[2] AS bigint)",
  'substr(x, CAST(x AS bigint) * 0)',
  "substr(CAST(CAST(x AS date) AS varchar), 0) || 'fn_parse_date('",
  "date_parse(x, '%Y-%m-%d')",
  "parse_datetime(x, 'HH:mm')",
  'from_iso8601_timestamp(x)',
  'parse_duration(x)',
  'from_base(x, 16)',
  "json_extract_scalar(json_parse(x), '$.a')",
])('TRY(%s) gives NULL without failing first, which would take far longer', async (text) => {
  const query = (tried: string) => lowered(`SELECT TRY(${tried}) FROM ${OF_TEXTS} ORDER BY x`);
  const quiet = query(text);
  const failing = query(`coalesce(${text}, NULL)`);
  const [expression] = quiet.sql.replaceAll("'fn_parse_date('", '').split(' FROM ');
  expect(expression).not.toMatch(/\b(CAST\(\(?'tessera:|fn_(date_|json_)?parse|fn_from_)/);
  expect(await runLowered(engine, quiet, () => [])).toEqual(
    await runLowered(engine, failing, () => []),
  );
});

test('a failure makes all of a TRY NULL, also where a NULL would not', async () => {
  const sql = `SELECT TRY(coalesce(CAST(x AS bigint), 1)), TRY(CAST(x AS bigint) IS NULL),
    TRY(CAST(split(x, '-') AS array(bigint))), TRY(CAST(x AS bigint) IS DISTINCT FROM 1),
    TRY(IF(CAST(x AS bigint) > 0, 1, 2))
    FROM (VALUES ('1-a')) AS t (x)`;
  expect(await runLowered(engine, lowered(sql), () => [])).toEqual([
    [null, null, null, null, null],
  ]);
});
