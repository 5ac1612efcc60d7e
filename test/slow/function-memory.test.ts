/**
 * Runs every aggregate, window and time-series function over four million rows, in a server with a
 * memory limit of one gigabyte. The calls are generated from the signatures, so a new function is
 * tested without a change here.
 */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { peakMemoryBytes } from '../../bench/lib/machine.ts';
import type { FunctionOverload } from '../../src/query/analyse/functions/overload.ts';
import { documentedFunctions } from '../../src/query/analyse/functions/registry.ts';
import { someOf } from '../harness/scale.ts';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const [HOSTS, POINTS] = [100, 40_000];
const ROWS = HOSTS * POINTS;
const TABLE = 'plant.readings';
const BY_HOST = 'PARTITION BY host ORDER BY time';

/** The argument for each type of parameter. The values of `v` are nearly all different. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(['T', 'K', 'V', 'double'].map((type) => [type, 'v'])),
  bigint: 'n',
  boolean: 'v > 500',
  varchar: 'host',
  timestamp: 'time',
  'interval day to second': '1s * n',
  'interval year to month': "INTERVAL '1' MONTH * CAST(n % 3 AS integer)",
  'array(double)': 'ARRAY[0.5, 0.9, 0.99]',
  'map(K, V)': 'map(ARRAY[v], ARRAY[n])',
  'array(timestamp)': 'sequence(min(time), max(time), 1h)',
  'timeseries(double)': 'create_time_series(time, v)',
  'timeseries(T)': 'create_time_series(time, v)',
  'timeseries(bigint)': 'create_time_series(time, n)',
  'timeseries(integer)': 'create_time_series(time, CAST(n AS integer))',
};

/** Arguments that are settings, by the start of the call up to their parameter. */
const SETTINGS: readonly (readonly [RegExp, string])[] = [
  [/^approx_distinct\(T, double$/, '0.05'],
  [/^approx_percentile\(.*, double, double$/, '0.01'],
  [/^approx_percentile\(.*, double$/, '0.9'],
  [/^(max|min|max_by|min_by|ntile|nth_value|lead|lag|numeric_histogram)\((.*, )?bigint$/, '5'],
  [/^listagg\(varchar, varchar$/, "','"],
  [/^interpolate.*, timestamp$/, 'min(time) + 90m'],
  [/^interpolate_fill.*, T$/, '0e0'],
  [/timeseries.*, interval day to second$/, '1m'],
  [/^filter.*->/, 'p -> p.value > 500'],
  [/^transform.*->/, 'p -> p.value + 1'],
  [/^reduce.*, S$/, '0e0'],
  [/^reduce.*-> S$/, '(total, p) -> total + p.value'],
  [/^reduce.*-> R$/, 'total -> total'],
];

function callOf({ name, signature }: FunctionOverload): string {
  const list = /\((.*)\) -> /.exec(signature)![1]!.replace(/\) -> \w+\)? -> .*/, '');
  const parameters: string[] = [];
  let depth = 0;
  for (const piece of list === '' ? [] : list.split(', ')) {
    parameters.push(depth > 0 ? `${parameters.pop()}, ${piece}` : piece);
    depth += piece.split('(').length - piece.split(')').length;
  }
  const args = parameters.map((type, at) => {
    const start = `${name}(${parameters.slice(0, at + 1).join(', ')}`;
    return SETTINGS.find(([pattern]) => pattern.test(start))?.[1] ?? ARGUMENTS[type];
  });
  return `${name}(${args.join(', ')})`;
}

/** The functions that, according to the reference, hold all values of a group. */
const HOLDING = new Set(
  /^## Memory of functions$[^#]*?^\* .*?\n\n/ms
    .exec(readFileSync('docs/reference/sql-syntax.md', 'utf8'))![0]
    .match(/(?<=`)\w+(?=`)/g),
);

interface Case {
  readonly name: string;
  readonly select: string;
  readonly rows: number;
  /** Whether the statement may be refused. The process must stay within its limit even then. */
  readonly isException: boolean;
}

function casesOf(overload: FunctionOverload): readonly Case[] {
  const call = callOf(overload);
  const { name, parameters } = overload;
  const isWeighted = name === 'approx_percentile' && parameters.length > 2;
  const holdsValues = name === 'approx_percentile' ? isWeighted : HOLDING.has(name);
  const form = (rest: string, rows: number): Case => ({
    name: `${call}${rest.replace(` AS x FROM ${TABLE}`, '')}`,
    select: `SELECT ${call}${rest}`,
    rows,
    isException: rows === 1 && holdsValues,
  });
  const from = ` AS x FROM ${TABLE}`;
  const byHost = form(`${from} GROUP BY host`, HOSTS);
  if (overload.kind === 'window') return [form(` OVER (${BY_HOST})${from}`, ROWS)];
  if (overload.kind === 'scalar') return [byHost];
  // A function that holds its values copies each into many frames, so it gets only one series.
  const moving = holdsValues
    ? form(` OVER (${BY_HOST} ROWS 2 PRECEDING)${from} WHERE host = 'h1'`, POINTS)
    : form(` OVER (${BY_HOST} ROWS 100 PRECEDING)${from}`, ROWS);
  return [byHost, form(from, 1), moving];
}

const all = documentedFunctions()
  .flatMap(({ functions }) => functions)
  .filter(({ kind, id }) => (kind !== 'scalar' || /timeseries/.test(id)) && !/unknown$/.test(id))
  .flatMap(casesOf);
/** Each case takes many seconds, so a run that is scaled down takes its share of its share. */
const cases = someOf(someOf(all, 3), 3);

let server: Tessera;
beforeAll(async () => {
  server = await startTessera({ args: ['--memory-limit', '1G'] });
  await rowsOf(server.query, 'CREATE DATABASE plant');
  await rowsOf(
    server.query,
    `CREATE TABLE ${TABLE} AS
     SELECT bin(ago(3d), 1d) + 1s * (1000 * a + b) AS time, 'h' || CAST(h AS varchar) AS host,
       ((1000 * a + b) * 7919 + h * 104729) % 4000037 / 4000e0 AS v, 1 + (b * 31 + h) % 97 AS n
     FROM UNNEST(sequence(0, ${POINTS / 1000 - 1})) AS s (a), UNNEST(sequence(0, 999)) AS t (b),
       UNNEST(sequence(1, ${HOSTS})) AS u (h)`,
  );
});
afterAll(() => server?.dispose());

test.each(cases.map((each) => [each.name, each] as const))('%s', async (_, own) => {
  const { select, rows, isException } = own;
  const found = await rowsOf(server.query, `SELECT count(*), count(x) > 0 FROM (${select})`).catch(
    (error: Error) => error.message,
  );
  // One time series of all hosts has equal times, which may be found before its memory runs out.
  if (isException && typeof found === 'string') expect(found).toMatch(/memory|has two values/);
  else expect(found).toEqual([[`${rows}`, 'true']]);
  expect(peakMemoryBytes(server.pid)).toBeLessThan(2 ** 30);
});

test('resampled series are turned into rows, also where SQL builds them', async () => {
  const resampled = `SELECT count(*), count(p.value) FROM (
    SELECT interpolate_linear(create_time_series(time, v), sequence(min(time), max(time), 1h))
      AS hourly
    FROM ${TABLE} GROUP BY host) CROSS JOIN UNNEST(hourly) AS p (time, value)`;
  for (const hint of ['', '/*+ NO_FAST_PATHS(kernels) */ '])
    expect(await rowsOf(server.query, hint + resampled)).toEqual([['1200', '1200']]);
  expect(peakMemoryBytes(server.pid)).toBeLessThan(2 ** 30);
});
