/** Tests how the rows of a run are divided into pages and encoded. */

import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { SPILL_FOLDER } from '../../../../test/support/servers/spill-folder.ts';
import { assert } from '../../../base/assert.ts';
import { type Engine, openEngine } from '../../../engine/api.ts';
import { Slabs } from '../../../memory/api.ts';
import { TileDictionaries } from '../../../scan/api.ts';
import type { SqlType } from '../../analyse/types.ts';
import type { PageEncoding } from '../../results/encoding/encodings.ts';
import { type ResultRow, valuesOf } from '../../results/encoding/typed-values.ts';
import type { PageRequest } from '../../results/pages.ts';
import { ThreadRun } from './thread-run.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openEngine({
    memoryLimitBytes: 256 * 1024 * 1024,
    threads: 1,
    tempDirectory: SPILL_FOLDER,
    allowedDirectories: [],
  });
});
afterAll(() => engine.close());

const TOO_LARGE =
  'Query aborted as max page response size has been exceeded by the output result row';

/** Returns the JSON of the pages, and at the end the error if the run fails. */
async function pagesOf(lengths: readonly number[], request: PageRequest): Promise<string[]> {
  const run = runOf(`SELECT repeat('x', unnest([${lengths.join()}]::INTEGER[]))`, {
    kind: 'varchar',
  });
  const pages: string[] = [];
  for (let isLast = false; !isLast;) {
    const result = await run.page(request);
    if (result.kind === 'failed') {
      pages.push(result.text);
      break;
    }
    assert(result.kind === 'page', 'SQL does not give up');
    pages.push(Buffer.from(result.page.rows).toString());
    isLast = result.page.last;
  }
  await run.close();
  return pages;
}

/** Returns the expected pages. A row that does not fit begins the next page, or ends the run. */
function plainPages(lengths: readonly number[], { rowsMax, bytesMax }: PageRequest): string[] {
  const pages: string[][] = [[]];
  for (const length of lengths) {
    const row = `{"Data":[{"ScalarValue":"${'x'.repeat(length)}"}]}`;
    const page = pages.at(-1) ?? [];
    const bytes = page.join().length + (page.length > 0 ? 1 : 0) + row.length;
    if (page.length < rowsMax && bytes <= bytesMax) page.push(row);
    else pages.push([row]);
    if (row.length > bytesMax) {
      if (page.length === 0) pages.shift();
      return [...pages.slice(0, -1).map((rows) => rows.join()), TOO_LARGE];
    }
  }
  return pages.map((rows) => rows.join());
}

test('a page is cut where the next row would be one too many or not fit', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 0, max: 60 }), { maxLength: 40 }),
      fc.record({
        rowsMax: fc.integer({ min: 1, max: 50 }),
        bytesMax: fc.integer({ min: 60, max: 400 }),
      }),
      async (lengths, request) => {
        expect(await pagesOf(lengths, request)).toEqual(plainPages(lengths, request));
      },
    ),
    { numRuns: 200 },
  );
});

function runOf(sql: string, type: SqlType): ThreadRun {
  const thread = { engine, slabs: new Slabs(), dictionaries: new TileDictionaries() };
  return new ThreadRun(thread, { root: { kind: 'sql', text: sql, inputs: [] }, types: [type] });
}

async function nextPage(run: ThreadRun, encoding: PageEncoding, rowsMax = 1) {
  const result = await run.page({ rowsMax, bytesMax: 10_000, encoding });
  if (result.kind !== 'page') throw new Error(JSON.stringify(result));
  return result.page;
}

const BIGINT: SqlType = { kind: 'bigint' };
const DOUBLE: SqlType = { kind: 'double' };
const scalar = (ScalarValue: string) => ({ ScalarValue });
const NULL = { NullValue: true };

test.each<[sql: string, type: SqlType, timestream: object, trino: string, value: ResultRow[0]]>([
  ['NULL::INTEGER', { kind: 'unknown' }, NULL, 'null', null],
  ['NULL::DOUBLE', DOUBLE, NULL, 'null', null],
  ['true', { kind: 'boolean' }, scalar('true'), 'true', true],
  ['-7', { kind: 'integer' }, scalar('-7'), '-7', -7],
  [
    '9223372036854775807',
    BIGINT,
    scalar('9223372036854775807'),
    '9223372036854775807',
    2n ** 63n - 1n,
  ],
  [
    "'-9223372036854775808'::BIGINT",
    BIGINT,
    scalar('-9223372036854775808'),
    '-9223372036854775808',
    -(2n ** 63n),
  ],
  ["'NaN'::DOUBLE", DOUBLE, scalar('NaN'), '"NaN"', Number.NaN],
  ["'-inf'::DOUBLE", DOUBLE, scalar('-Infinity'), '"-Infinity"', Number.NEGATIVE_INFINITY],
  ['1e300', DOUBLE, scalar('1.0E300'), '1.0E300', 1e300],
  [`'"ü'`, { kind: 'varchar' }, scalar('"ü'), '"\\"ü"', '"ü'],
  ['-1', { kind: 'date' }, scalar('1969-12-31'), '"1969-12-31"', -1],
  ['1::BIGINT', { kind: 'time' }, scalar('00:00:00.000000001'), '"00:00:00.000000001"', 1n],
  [
    '1::BIGINT',
    { kind: 'timestamp' },
    scalar('1970-01-01 00:00:00.000000001'),
    '"1970-01-01 00:00:00.000000001"',
    1n,
  ],
  [
    '-1999999::BIGINT',
    { kind: 'interval-day-second' },
    scalar('-0 00:00:00.001999999'),
    '"-0 00:00:00.001"',
    -1999999n,
  ],
  ['14', { kind: 'interval-year-month' }, scalar('1-2'), '"1-2"', 14],
  [
    '[[1, NULL], [], NULL]::BIGINT[][]',
    { kind: 'array', element: { kind: 'array', element: BIGINT } },
    { ArrayValue: [{ ArrayValue: [scalar('1'), NULL] }, { ArrayValue: [] }, NULL] },
    '[[1,null],[],null]',
    [[1n, null], [], null],
  ],
  [
    '{a: 1::BIGINT, b: NULL::DOUBLE}',
    { kind: 'row', fields: [{ type: BIGINT }, { type: DOUBLE }] },
    { RowValue: { Data: [scalar('1'), NULL] } },
    '[1,null]',
    [1n, null],
  ],
  [
    '[{time: 0::BIGINT, value: 0.5::DOUBLE}]',
    { kind: 'timeseries', value: DOUBLE },
    { TimeSeriesValue: [{ Time: '1970-01-01 00:00:00.000000000', Value: scalar('0.5') }] },
    '[["1970-01-01 00:00:00.000000000",0.5]]',
    [[0n, 0.5]],
  ],
])('each page of %s has the encoding that it requests', async (sql, type, ...expected) => {
  const [timestream, trino, value] = expected;
  const run = runOf(`SELECT ${sql} FROM range(3)`, type);
  const text = async (encoding: PageEncoding) =>
    Buffer.from((await nextPage(run, encoding)).rows).toString();
  expect(await text('timestream')).toBe(JSON.stringify({ Data: [timestream] }));
  expect(await text('trino')).toBe(`[${trino}]`);
  expect(valuesOf((await nextPage(run, 'values')).rows)).toEqual([[value]]);
  await run.close();
});

test.each(['trino', 'values'] as const)(
  'pages in %s are limited, and lose no row',
  async (encoding) => {
    const run = runOf('SELECT range::INTEGER FROM range(5000)', { kind: 'integer' });
    const found: unknown[] = [];
    for (let isLast = false; !isLast;) {
      const { rows, last } = await nextPage(run, encoding, Number.MAX_SAFE_INTEGER);
      expect(rows.length).toBeLessThanOrEqual(10_000);
      found.push(
        ...(encoding === 'values' ? valuesOf(rows) : JSON.parse(`[${Buffer.from(rows)}]`)),
      );
      isLast = last;
    }
    expect(found).toEqual(Array.from({ length: 5000 }, (_, at) => [at]));
    await run.close();
  },
);
