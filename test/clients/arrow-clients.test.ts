/**
 * Reads the results of /v1/query with pyarrow, pandas, polars, DuckDB and curl, and compares their
 * values with the JSON results of the same statements.
 */

import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Datum, paginateQuery, type Type } from '@aws-sdk/client-timestream-query';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { scaled } from '../harness/scale.ts';
import { pythonPackages } from '../support/clients/installed-tools.ts';
import { FAILS_LATE, fetchResult, writeLines } from '../support/clients/result-call.ts';
import { sharedTessera } from '../support/servers/shared-tessera.ts';
import { testSeed } from '../support/test-seed.ts';

const PACKAGES = ['pyarrow==27.0.0', 'pandas==3.1.2', 'polars==2.2.0', 'duckdb==2.0.1'];
const READER = join(import.meta.dirname, 'programs', 'arrow-reader.py');
const GUIDE = readFileSync(join(process.cwd(), 'docs', 'guides', 'clients.md'), 'utf8');
const ALL_READERS = ['pyarrow', 'pandas', 'polars', 'duckdb'];
const EXTENSIONS = { arrow: 'arrows', parquet: 'parquet' } as const;

type Value = string | null | readonly Value[];
type Format = keyof typeof EXTENSIONS;

interface Content {
  readonly names: readonly string[];
  readonly types: readonly string[];
  readonly rows: readonly (readonly Value[])[];
}

const server = sharedTessera();
const directory = mkdtempSync(join(tmpdir(), 'tessera-arrow-'));
let environment: NodeJS.ProcessEnv;
let files = 0;

afterAll(() => rmSync(directory, { recursive: true, force: true }));

async function run(program: string, args: readonly string[]): Promise<string> {
  const options = { env: environment, cwd: directory, maxBuffer: 2 ** 28 };
  return (await promisify(execFile)(program, args, options)).stdout;
}

async function read<T>(args: readonly string[]): Promise<T[]> {
  const lines = (await run('python3', [READER, ...args])).trim().split('\n');
  return lines.map((line) => JSON.parse(line));
}

function saved(bytes: Uint8Array, format: Format): string {
  const path = join(directory, `${files++}.${EXTENSIONS[format]}`);
  writeFileSync(path, bytes);
  return path;
}

async function contentsOf(statements: readonly string[], format: Format): Promise<Content[]> {
  const paths: string[] = [];
  for (const sql of statements) {
    const { status, body, isComplete } = await fetchResult(server, sql, format);
    expect(status === 200 && isComplete, `${sql}: ${body.subarray(-300)}`).toBe(true);
    paths.push(saved(body, format));
  }
  return await read(paths);
}

function textOf({ ScalarValue, ArrayValue, RowValue, TimeSeriesValue }: Datum): Value {
  const points = TimeSeriesValue?.map(({ Time, Value }) => [Time!, textOf(Value!)]);
  return ScalarValue ?? (ArrayValue ?? RowValue?.Data)?.map(textOf) ?? points ?? null;
}

/** Gives doubles and months, which the readers print differently, one spelling. */
function normalised(value: Value, type: Type | undefined): Value {
  if (value === null || type === undefined) return value;
  if (typeof value !== 'string') {
    const point = type.TimeSeriesMeasureValueColumnInfo;
    if (point) return value.map((pair) => [pair![0]!, normalised(pair![1]!, point.Type)]);
    return value.map((each, at) =>
      normalised(each, (type.ArrayColumnInfo ?? type.RowColumnInfo?.[at])?.Type),
    );
  }
  if (type.ScalarType === 'DOUBLE') {
    const number = Number(value.replace(/inf$/, 'Infinity'));
    return Object.is(number, -0) ? '-0' : String(number);
  }
  if (type.ScalarType !== 'INTERVAL_YEAR_TO_MONTH') return value;
  const [, sign, years, months] = /^(-?)(\d+)-(\d+)$/.exec(value) ?? [];
  return years === undefined ? value : `${sign}${Number(years) * 12 + Number(months)}`;
}

async function expectSameAsJson(statements: readonly string[]): Promise<void> {
  const results = [await contentsOf(statements, 'arrow'), await contentsOf(statements, 'parquet')];
  for (const [at, QueryString] of statements.entries()) {
    const expected: Value[][] = [];
    let types: readonly (Type | undefined)[] = [];
    for await (const page of paginateQuery({ client: server.query }, { QueryString })) {
      types = page.ColumnInfo!.map((column) => column.Type);
      expected.push(...page.Rows!.map(({ Data }) => Data!.map(textOf)));
    }
    const lines = (rows: Content['rows']) =>
      rows.map((row) => JSON.stringify(row.map((value, i) => normalised(value, types[i]))));
    for (const contents of results) {
      expect(lines(contents[at]!.rows), QueryString).toEqual(lines(expected));
    }
  }
}

/** Expressions of every type over the table `plant.mixed`, nested at random. */
const { expression } = fc.letrec<{ expression: string }>((tie) => ({
  expression: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(
      ...['host', 'note', 'time', 'n', 'x', 'ok', 'NULL', 'CAST(n % 1000 AS integer)'],
      ...['x / 0.0', '-x * 0', 'CAST(time AS date)', 'CAST(time AS time)', "''"],
      ...["time - TIMESTAMP '2100-01-01'", "INTERVAL '-14' MONTH", 'from_nanoseconds(-n)'],
      ...["split(note, ' ')", "rpad(host, n % 70, 'é')"],
    ),
    tie('expression').map((inner) => `IF(n % 3 = 0, ${inner})`),
    tie('expression').map((inner) => `ARRAY[${inner}, NULL, ${inner}]`),
    tie('expression').map((inner) => `slice(ARRAY[${inner}, ${inner}], 1, n % 3)`),
    fc.tuple(tie('expression'), tie('expression')).map((pair) => `ROW(${pair})`),
  ),
}));

describe('Arrow and Parquet readers', needs('python'), () => {
  beforeAll(async () => {
    environment = {
      ...process.env,
      ...pythonPackages(PACKAGES),
      AWS_ENDPOINT_URL_TIMESTREAM_QUERY: server.url,
      AWS_ACCESS_KEY_ID: server.accessKeyId,
      AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
    };
    const start = BigInt(Date.now() - 60_000) * 1_000_000n;
    const mixed = Array.from({ length: 2500 }, (_, n) => {
      const note = n % 5 === 0 ? '' : `,note="${'größe 🌡 '.repeat(n % 7)}${n % 4}"`;
      const more = n % 11 === 0 ? '' : `,x=${(n - 99) / 7},ok=${n % 2 === 0}`;
      return `mixed,host=h${n % 3} n=${n}i${note}${more} ${start + BigInt(n) * 1_000_003n}`;
    });
    await writeLines(server, [`sensors,line=a celsius=21.5 ${start}`, ...mixed]);
  }, 600_000);

  test('see the documented types, and distinct column names', async () => {
    const sql = `SELECT true, 1, 9000000000, 0.5, 'a' AS host, t AS host, DATE '2026-01-02',
      TIME '01:02:03', INTERVAL '90' MINUTE, INTERVAL '14' MONTH, ARRAY[1], ROW(1, 'a'),
      create_time_series(t, v), NULL FROM (VALUES (TIMESTAMP '2026-01-02', 1.5)) AS x(t, v) GROUP BY t`;
    const [arrow] = await contentsOf([sql], 'arrow');
    expect(arrow?.names.slice(4, 6)).toEqual(['host', 'host_2']);
    expect(arrow?.types).toEqual([
      ...['bool', 'int32', 'int64', 'double', 'string', 'timestamp[ns]', 'date32[day]'],
      ...['time64[ns]', 'duration[ns]', 'int32', 'list<item: int32>'],
      'struct<field0: int32, field1: string>',
      'list<item: struct<time: timestamp[ns], value: double>>',
      'null',
    ]);
  });

  test('get the same values as JSON clients', async () => {
    const lists = await fc.sample(fc.array(expression, { minLength: 2, maxLength: 5 }), {
      numRuns: scaled(25),
      seed: testSeed,
    });
    await expectSameAsJson([
      ...lists.map((list) => `SELECT ${list} FROM plant.mixed WHERE n % 19 = 0 ORDER BY n`),
      'SELECT * FROM plant.mixed ORDER BY time',
      "SELECT * FROM plant.mixed WHERE host = 'h1' LIMIT 77",
      'SELECT * FROM plant.mixed WHERE n < 0',
      'SELECT host, avg(x), count(*) FROM plant.mixed WHERE n < 9 GROUP BY host ORDER BY host',
      'SELECT host, create_time_series(time, x) FROM plant.mixed GROUP BY host ORDER BY host',
      // Each vector of this result is larger than a page.
      "SELECT n, rpad(note, 5000, 'x'), ARRAY[note] FROM plant.mixed ORDER BY n",
      "SELECT 1, 'ä', 1e300, false, 9223372036854775807, CAST(NULL AS varchar)",
      'SELECT nan(), infinity(), -infinity()',
      'SHOW MEASURES FROM plant.mixed',
      'SHOW TABLES FROM plant',
      "SHOW TABLES FROM plant LIKE 'none'",
      'DESCRIBE plant.mixed',
      'EXPLAIN SELECT 1 + n FROM plant.mixed',
    ]);
  });

  test('reject a result whose query fails, or whose server dies between two pages', async () => {
    const arrow = await fetchResult(server, FAILS_LATE, 'arrow');
    const parquet = await fetchResult(server, FAILS_LATE, 'parquet');
    // The error follows the last page as a 4-byte length and a line of JSON.
    const pages = arrow.body.subarray(0, arrow.body.lastIndexOf('\n{"__type"') - 4);
    const paths = [
      saved(arrow.body, 'arrow'),
      saved(pages, 'arrow'),
      saved(parquet.body, 'parquet'),
    ];
    expect(await read(['--rejections', ...paths])).toEqual(paths.map(() => ALL_READERS));
  });

  test('work as the client guide shows', async () => {
    const section = GUIDE.slice(GUIDE.indexOf('## Arrow and Parquet'));
    const printed = await run('python3', ['-c', /```python\n(.*?)```/s.exec(section)![1]!]);
    expect(printed.match(/\b21\.5\b/g)).toHaveLength(3);
    const curl = /```sh\n(.*?)\n```/s.exec(section)![1]!;
    const signing = /`(--aws-sigv4 .*?)`/.exec(section)![1];
    await run('sh', ['-ec', `${curl}\nmv sensors.parquet basic.parquet\n${curl} ${signing}`]);
    const contents = await read<Content>(['basic.parquet', 'sensors.parquet']);
    for (const { rows } of contents) expect(rows).toEqual([expect.arrayContaining(['a', '21.5'])]);
  });
});
