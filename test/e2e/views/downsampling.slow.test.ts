/** PromQL over many objects and downsampled views, compared with the same samples in memory. */
import { rm } from 'node:fs/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { readManifest } from '../../../src/cli/transfer/export-manifest.ts';
import { inTurns, scaled } from '../../harness/scale.ts';
import { differenceOf, matrixOf, promqlClient, type Query } from '../../promql/client.ts';
import { RandomMetrics } from '../../promql/random-queries.ts';
import type { SentSeries } from '../../support/clients/messages.ts';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';
import { makeDataDir, runCommand, startTessera } from '../../support/servers/tessera.ts';
import { testSeed } from '../../support/test-seed.ts';

const WHOLE_BINS = `rate increase delta ${'avg count first last max min present sum absent'.replace(/\w+/g, '$&_over_time')}`;
const ESTIMATED = /estimated from downsampled data/;

let clocked: ClockedServer;
/** In seconds. */
let start: number;
let random: RandomMetrics;

const client = (table: string) => promqlClient(clocked.server, `labs/${table}`);
const sql = async (text: string) => (await clocked.rows(text)).join(' ');
const range = (query: string, step: number, shift = 0): Query => ({
  query,
  start: start + shift,
  end: start + 2400,
  step,
});
const isEstimate = ({ infos = [] as readonly string[] }) =>
  infos.some((text) => ESTIMATED.test(text));

async function write(series: readonly SentSeries[]): Promise<void> {
  for (const table of ['hot', 'long']) await client(table).write(series);
}

async function expectExact(queries: readonly Query[]): Promise<void> {
  for (const query of queries) {
    const [found, expected] = [await client('long').ask(query), await client('hot').ask(query)];
    expect(
      differenceOf(matrixOf(found), matrixOf(expected), { distance: 1e-9 }),
      query.query,
    ).toBeUndefined();
    expect(isEstimate(found), query.query).toBe(false);
  }
}

const nextSelectors = inTurns(
  ['hits_total', 'level', '{__name__="wait_bucket", le=~"2|10"}', 'steady:total'],
  4,
);

function wholeBins(seconds: number): readonly Query[] {
  return nextSelectors().flatMap((selector) => [
    range(`timestamp(${selector})`, seconds),
    ...WHOLE_BINS.split(' ').map((name, at) =>
      range(`${name}(${selector}[${seconds * (1 + (at % 3))}s])`, seconds),
    ),
    range(
      `histogram_quantile(0.9, sum by (le) (rate(${selector}[${seconds}s] offset 10m)))`,
      seconds,
    ),
  ]);
}

beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 400, args: ['--object-cache-limit', '1'] });
  start = Math.floor((await clocked.now()) / 3_600_000 - 1) * 3600;
  random = new RandomMetrics(testSeed, start);
  for (const [table, retention] of [
    ['hot', 'memory_retention = 8000h'],
    ['long', 'retention = 10d'],
  ]) {
    await clocked.createTable(table!);
    await sql(`ALTER TABLE labs.${table} SET PROPERTIES magnetic_writes = true, ${retention}`);
  }
  const samples = Array.from(
    { length: 900 },
    (_, at) => [(at % 250) * 7, BigInt((start + 2 * at) * 1000)] as const,
  );
  const aroundNaN = (name: string, first: number, apart: number) => ({
    labels: { __name__: name },
    samples: [1, Number.NaN, 1, 1].map((value, at) => {
      return [value, BigInt(start + first + at * apart) * 1000n] as const;
    }),
  });
  const all = [
    aroundNaN('nan_in_fine_bin', 790, 10),
    aroundNaN('nan_in_coarse_bin', 610, 60),
    ...random.series(),
    { labels: { __name__: 'steady:total', time: 'x', $min: 'y' }, samples },
    { labels: { __name__: 'ratio' }, samples: [[Infinity, samples[400]![1]] as const] },
  ];
  for (let end = start + 150; end < start + 2000; end += 150) {
    const isDue = ([, ms]: SentSeries['samples'][number]) =>
      ms < end * 1000 && ms >= (end - 150) * 1000;
    await write(all.map((series) => ({ ...series, samples: series.samples.filter(isDue) })));
  }
  await sql(
    'CREATE MATERIALIZED VIEW labs.fine WITH (retention = 30d) AS DOWNSAMPLE labs.long EVERY 1m',
  );
  await clocked.advance('1d');
  await sql('CREATE MATERIALIZED VIEW labs.coarse AS DOWNSAMPLE labs.long EVERY 5m');
  await clocked.advance('1s');
}, 300_000);
afterAll(() => clocked.server.dispose());

test('a range query takes the coarsest view that gives the exact result', async () => {
  // A view leaves out NaN within its bins, so the note shows which one has been read.
  const read = async (metric: string, window: string, step: number) =>
    isEstimate(await client('long').ask(range(`count_over_time(${metric}[${window}])`, step)));
  for (const [window, step, table] of [
    ['10m', 300, 'coarse'],
    ['2m', 300, 'fine'],
    ['10m', 7, 'long'],
  ] as const) {
    const isCoarse = await read('nan_in_coarse_bin', window, step);
    const isView = await read('nan_in_fine_bin', window, step);
    expect(isCoarse ? 'coarse' : isView ? 'fine' : 'long').toBe(table);
  }
  await expectExact([...wholeBins(60), ...wholeBins(300)]);
});

test(`a random query is exact unless it says otherwise (seed ${testSeed})`, async () => {
  for (let round = 0; round < scaled(2000, 200); round++) {
    const query = {
      ...random.query(),
      ...(round % 2 && { start: start + 600, end: start + 1800, step: 60 }),
    };
    const [found, expected] = [await client('long').ask(query), await client('hot').ask(query)];
    if (isEstimate(found) || expected.error) continue;
    expect(
      differenceOf(matrixOf(found), matrixOf(expected), { distance: 1e-6 }),
      JSON.stringify(query),
    ).toBeUndefined();
  }
});

test('windows that cut bins are close, across resets, and say so', async () => {
  const query = { ...range('rate(steady:total[11m])', 60, 677), end: start + 1700 };
  const [found, expected] = [await client('long').ask(query), await client('hot').ask(query)];
  expect(isEstimate(found)).toBe(true);
  expect(differenceOf(matrixOf(found), matrixOf(expected), { share: 0.01 })).toBeUndefined();
  expect(await client('long').call('query_range', { ...query, max_source_resolution: 0 })).toEqual(
    expected,
  );
});

test('late and deleted samples count at once, and after the refresh', async () => {
  await write([
    { labels: { __name__: 'level', fresh: 'label' }, samples: [[99, BigInt(start + 301) * 1000n]] },
  ]);
  const queries = [range('max_over_time(level[5m])', 300), range('increase(hits_total[1m])', 60)];
  await expectExact(queries);
  for (const table of ['hot', 'long']) await sql(`DELETE FROM labs.${table} WHERE pod = 'x'`);
  await expectExact(queries);
  await clocked.advance('2d');
  expect(await sql(`SELECT "$max" FROM labs.coarse WHERE fresh = 'label' OR pod = 'x'`)).toBe(
    '99.0',
  );
  await expectExact(queries);
});

test.each([
  ['CREATE MATERIALIZED VIEW labs.v AS DOWNSAMPLE labs.long EVERY 7m', 'divide a day'],
  ['CREATE MATERIALIZED VIEW labs.v AS DOWNSAMPLE labs.long EVERY 2m', 'multiple or a divisor'],
  [
    'CREATE MATERIALIZED VIEW labs.v AS DOWNSAMPLE labs.fine EVERY 1h',
    'cannot read the downsampled',
  ],
  [
    'CREATE OR REPLACE MATERIALIZED VIEW labs.fine AS DOWNSAMPLE labs.long EVERY 1h',
    'another query',
  ],
  ['ALTER TABLE labs.long RENAME COLUMN job TO task', 'views depend on it'],
])('%s is refused', async (statement, message) => {
  await expect(sql(statement)).rejects.toThrow(message);
});

test('the views answer when the samples have expired', async () => {
  expect(await sql('SHOW CREATE MATERIALIZED VIEW labs.fine')).toContain(
    'AS DOWNSAMPLE labs.long EVERY 1m',
  );
  await clocked.advance('15d');
  expect(await sql('SHOW OBJECTS FROM labs.long')).toBe('');
  await expectExact(wholeBins(60));
  await clocked.advance('20d');
  await expectExact(wholeBins(300));
  const short = await client('long').ask({
    ...range('rate(steady:total[30s])', 45, 40),
    end: start + 1700,
  });
  expect(matrixOf(short)[0]!.values.map(([, rate]) => Math.round(2 * Number(rate)))).toEqual(
    Array(37).fill(7),
  );
  expect(`${(await client('long').ask(range('changes(level[5m])', 300))).warnings}`).toContain(
    'needs raw samples',
  );
  expect((await client('long').call('label/job/values', { start })).data).toEqual(['api', 'db']);
});

test('markers last as long as the views, and are read only with them', async () => {
  const query = range('max_over_time(ratio[5m])', 300);
  await expectExact([query]);
  const raw = await client('long').call('query_range', { ...query, max_source_resolution: 0 });
  expect(matrixOf(raw)).toEqual([]);
  const { dataDir } = clocked.server;
  await runCommand(['export', '--table', 'labs.long', '--to', `${dataDir}/out`, '--data', dataDir]);
  expect(readManifest(`${dataDir}/out/markers`)).toMatchObject({ files: [] });
});

test('a change of whole series reaches the bins whose samples have expired', async () => {
  const queries = ['level', 'increase(hits_total[5m])', 'ratio'].map((text) => range(text, 300));
  const onBoth = async (statement: (table: string) => string) => {
    const results = new Map<string, string>();
    for (const table of ['labs.hot', 'labs.long']) results.set(table, await sql(statement(table)));
    await expectExact(queries);
    return results;
  };
  const deleted = await onBoth((t) => `DELETE FROM ${t} WHERE job = 'db' RETURNING mutation_id`);
  await onBoth((t) => `UNDELETE FROM ${t} MUTATION '${deleted.get(t)!.split(',')[1]}'`);
  await onBoth((t) => `UPDATE ${t} SET job = 'web' WHERE job = 'api'`);
  await onBoth((t) => `DELETE FROM ${t} WHERE job = 'db' PERMANENTLY`);
  await onBoth((t) => `DELETE FROM ${t} WHERE measure_name IN ('level', 'ratio')`);
  await onBoth((t) => `UNDELETE FROM ${t} WHERE measure_name IN ('level', 'ratio')`);
  expect((await client('long').call('label/job/values', { start })).data).toEqual(['web']);
});

test('a backup has those changes', async () => {
  const [target, dataDir] = [await makeDataDir(), await makeDataDir()];
  onTestFinished(() => rm(target, { recursive: true }));
  for (const args of [
    ['create', target, '--data', clocked.server.dataDir],
    ['restore', target, '--into', dataDir],
  ]) {
    const { code, stderr } = await runCommand(['backup', ...args]);
    expect(code, stderr).toBe(0);
  }
  const args = ['--clock', 'manual', '--clock-start', `${await clocked.now()}`];
  const restored = await startTessera({ dataDir, args });
  onTestFinished(restored.dispose);
  const query = range('level', 300);
  const expected = matrixOf(await client('long').ask(query));
  expect(expected).not.toEqual([]);
  expect(matrixOf(await promqlClient(restored, 'labs/long').ask(query))).toEqual(expected);
});

test.each([
  'DELETE FROM labs.long WHERE measure_value::double > 5',
  'DELETE FROM labs.long WHERE minute(time) = 7',
  "DELETE FROM labs.long WHERE measure_name = 'steady.total'",
  "UPDATE labs.long SET measure_value::double = 0 WHERE job = 'web'",
])('%s cannot reach them, and the error has a condition that works', async (statement) => {
  const refusal = await sql(statement).catch((error: Error) => error.message);
  expect(refusal).toContain('labs.coarse');
  expect(await sql(`${statement} ${/AND time >= '.*?'/.exec(refusal)![0]}`)).toBe('0');
});

test('the markers expire when the last view is gone', async () => {
  for (const view of ['fine', 'coarse']) await sql(`DROP MATERIALIZED VIEW labs.${view}`);
  await clocked.advance('30d');
  expect(await sql('SELECT count(*) FROM labs."long$markers"')).toBe('0');
});
