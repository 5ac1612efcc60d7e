/**
 * Tests that conditions and grouping keys on strings give the same results when a scan evaluates
 * them once for each dictionary entry as when SQL evaluates them for each row.
 */

import * as fc from 'fast-check';
import { test } from 'vitest';
import { withDatabase } from '../../../../test/differential/database.ts';
import { inTurns, scaled } from '../../../../test/harness/scale.ts';
import {
  expectSameRows,
  FIRST,
  type Row,
  write,
} from '../../../../test/support/sql/random-statements.ts';

const TEXTS = [
  'https://shop.example.com/a%20b/c?source=mail&page=2#top',
  'http://user@Example.com:80/?source',
  '/relative?source=%C3%A9',
  'https://broken example.com/%zz',
  '{"a": "https://x.example/p", "n": 1.50, "list": [true, null, "\\ud800"]}',
  '{"a": "x", "a": "y", "list": {"0": "zero"}}',
  '{"a": {"b": 1}, "list": [false, 7, "\\ud801"]}',
  '{"a": ',
  'İSTANBUL \u212a ΣΑΣ',
  'line\n',
  `${'größe '.repeat(40)}needle`,
  '\ufffd',
];

/** With hundreds of distinct strings, the column gets its own pages of the dictionary. */
const text = fc.oneof(
  fc.constantFrom(...TEXTS),
  fc.nat(2000).map((n) => `https://h${n % 7}.example.com/${n}?source=s${n % 3}`),
  fc.nat(2000).map((n) => `{"a": "k${n % 5}", "n": ${n}}`),
);
const rows = fc
  .array(fc.tuple(fc.constantFrom('a', 'b', 'c'), fc.option(text, { freq: 8 })), {
    minLength: 700,
    maxLength: 900,
  })
  .map((all) =>
    all.map(([host, Value], second): Row => {
      const number = { Name: 'b', Type: 'BIGINT', Value: String(second % 4) };
      const cells = Value === null ? [number] : [number, { Name: 'v', Type: 'VARCHAR', Value }];
      return { host, region: undefined, measure: 'm', second, cells };
    }),
  );

const VALUES = [
  ...['protocol', 'host', 'path', 'query', 'fragment'].map((name) => `url_extract_${name}(v)`),
  "url_extract_parameter(v, 'source')",
  ...['$.a', '$.n', '$.list[0]', '$.list[2]', '$.list.length'].map(
    (path) => `json_extract_scalar(v, '${path}')`,
  ),
  "url_extract_host(json_extract_scalar(v, '$.a'))",
];

const CONDITIONS = [
  `v = '${TEXTS[0]}'`,
  "v = 'absent'",
  "v = 'a'",
  "v <> 'absent'",
  `v IN ('absent', '${TEXTS[2]}')`,
  `v = 'absent' OR b = 1`,
  "v LIKE '%e need%'",
  "v LIKE 'https://h1.%'",
  "regexp_like(v, '[0-9]{3}[?}]')",
  "regexp_like(v, '(?i)^LINE$')",
  "regexp_like(url_extract_path(v), '^/1')",
  "lower(v) LIKE 'istanbul k ___'",
  "lower(url_extract_host(v)) = 'example.com'",
  ...VALUES.flatMap((value) => [`${value} IS NULL`, `${value} IN ('', 'y', 'k1', 's2', 'é')`]),
];

const STATEMENTS = [
  ...VALUES.map((value) => `SELECT ${value}, host, count(*) FROM iot.sensors GROUP BY 1, 2`),
  ...VALUES.map(
    (value) =>
      `SELECT k, sum(b) FROM (SELECT ${value} AS k, b FROM iot.sensors) WHERE k <> '' GROUP BY k`,
  ),
  ...CONDITIONS.flatMap((condition) => [
    `SELECT b, count(*), approx_distinct(v) FROM iot.sensors WHERE ${condition} GROUP BY b`,
    `SELECT count(*), sum(b) FROM iot.sensors WHERE NOT (${condition})`,
    `SELECT time, v FROM iot.sensors WHERE ${condition}`,
  ]),
];

const nextStatements = inTurns(STATEMENTS, 2);

test('scans evaluate functions of strings as SQL does', async () => {
  await fc.assert(
    fc.property(rows, async (all) => {
      await withDatabase(async (database) => {
        await write(database, [FIRST, ...all.slice(0, 100)], 1);
        await database.seal('sensors', { cut: false });
        await database.cacheObjects('sensors', ['divided']);
        await write(database, all.slice(100), 1);
        for (const sql of nextStatements())
          await expectSameRows(database, sql, { executors: ['divided'] });
        // These newer versions hide strings that the sealed rows have.
        const replaced = all
          .slice(0, 20)
          .map((row, at) => ({ ...row, cells: all[at + 50]!.cells }));
        await write(database, replaced, 2);
        for (const sql of nextStatements())
          await expectSameRows(database, sql, { executors: ['divided'] });
      });
    }),
    { numRuns: scaled(1), endOnFailure: true },
  );
});
