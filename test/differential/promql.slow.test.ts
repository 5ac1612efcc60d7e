/** PromQL gives the same results for every layout of the rows, however it streams them. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { cardinalityRequest, queryRequest } from '../../src/promql/api.ts';
import { type ApiResponse, differenceOf, matrixOf } from '../promql/client.ts';
import { Database } from './database.ts';
import { datasetOf } from './dataset.ts';
import { LAYOUTS, loadLayouts } from './layouts.ts';

let database: Database;
const dataset = datasetOf(0);
const steps = { startMs: dataset.endMs - 86_400_000, endMs: dataset.endMs, stepMs: 170_000 };
const ALL = '{__name__=~".+"}';

beforeAll(async () => {
  database = await Database.open();
  await loadLayouts(database, dataset);
});
afterAll(() => database.close());

async function* answers(request: ReturnType<typeof queryRequest>) {
  const ask = (table: string, executor: Parameters<Database['promql']>[1]) =>
    database.promql(
      { ...request, table: { database: 'iot', table } },
      executor,
    ) as Promise<ApiResponse>;
  const expected = await ask('hot', 'default');
  // The metrics of a view have other names.
  for (const layout of LAYOUTS.filter((each) => each !== 'viewed'))
    for (const executor of ['files', 'cold-default', 'default', 'workers'] as const)
      yield { found: await ask(layout, executor), expected, what: `${layout}, ${executor}` };
}

test.each([
  `label_join(count_over_time(${ALL}[10m]), "name", "", "__name__")`,
  `max by (host) (max_over_time(${ALL}[2h] offset 1m))`,
  `sum(count_over_time(${ALL}[1d] @ end()))`,
  `count(timestamp(${ALL}) > time() - 100)`,
])('%s', async (text) => {
  for await (const { found, expected, what } of answers(queryRequest(text, steps))) {
    expect(matrixOf(expected)).not.toEqual([]);
    expect(differenceOf(matrixOf(found), matrixOf(expected)), what).toBeUndefined();
  }
});

test.each([
  'sum by (region) (sum_over_time(cpu_n[10m]))',
  'avg(cpu_d * 2) / on () count(cpu_n > 3)',
  'topk(2, max by (host) (cpu_d))',
  'sum(cpu_n / on (host, region) cpu_n)',
  'max_over_time(cpu_d[10m])',
])('threads that share the series of %s give the result of one thread', async (text) => {
  const request = { ...queryRequest(text, steps), table: { database: 'iot', table: 'hot' } };
  const shared = async () => (await database.fastPathCounts()).get('parallel_scan') ?? 0;
  const expected = matrixOf((await database.promql(request, 'default')) as ApiResponse);
  const before = await shared();
  const found = matrixOf((await database.promql(request, 'files')) as ApiResponse);
  expect(await shared()).toBeGreaterThan(before);
  expect(expected).not.toEqual([]);
  expect(differenceOf(found, expected)).toBeUndefined();
});

test.each([
  { kind: 'series' },
  { kind: 'labels' },
  { kind: 'values', label: '__name__' },
  { kind: 'values', label: 'host' },
  { kind: 'cardinality' },
] as const)('%j', async (output) => {
  for await (const { found, expected, what } of answers({
    ...cardinalityRequest(dataset.endMs),
    output,
    limit: 3,
  })) {
    expect(expected.data).not.toEqual([]);
    expect(found, what).toEqual(expected);
  }
});
