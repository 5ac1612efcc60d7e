/**
 * Compares the physical plans of statements on every layout with golden files, and checks the
 * figures of EXPLAIN ANALYZE. `npx vitest run test/differential/plans -u` rewrites the files.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { someOf } from '../../harness/scale.ts';
import { Database, EXECUTORS, type Executor } from '../database.ts';
import { loadLayouts } from '../layouts.ts';
import { DATASET, goldenEntry, goldenFile, operatorsOf } from './golden-plans.ts';
import { PLANNED_QUERIES } from './queries.ts';

let database: Database;

beforeAll(async () => {
  database = await Database.open();
  await loadLayouts(database, DATASET);
}, 120_000);
afterAll(() => database.close());

test.each(Object.entries(PLANNED_QUERIES))(
  'the plans of %s',
  { timeout: 300_000 },
  async (name, queries) => {
    const entries: string[] = [];
    for (const query of queries) entries.push(await goldenEntry(database, query));
    await expect(entries.join('\n')).toMatchFileSnapshot(goldenFile(name));
  },
);

const FIGURES = /^ *(.*?) {2}\((?:at most )?(\d+) rows, (\d+) bytes(?:, ([\d.]+) ms)?\)$/;

async function figuresOf(sql: string, executor: Executor) {
  return (await operatorsOf(database, `EXPLAIN ANALYZE ${sql}`, executor)).map((line) => {
    const [, operator = '', rows, bytes] = FIGURES.exec(line) ?? expect.fail(`${sql}: ${line}`);
    return { operator, rows: Number(rows), bytes: Number(bytes) };
  });
}

test('every operator reports its work, and the root that of the result', {
  timeout: 300_000,
}, async () => {
  const queries = Object.values(PLANNED_QUERIES).flat();
  for (const [at, query] of someOf([...[...queries, ...queries].entries()], 60)) {
    const sql = query.replaceAll('$', `iot.${['tiered', 'late', 'indexed'][at % 3]}`);
    // Some executors have too little memory for PromQL.
    const executor = sql.includes('promql(') ? 'ranged' : EXECUTORS[at % EXECUTORS.length]!;
    const result = await database.query(sql, executor);
    const [root] = await figuresOf(sql, executor);
    expect(root?.rows, `${executor}: ${sql}`).toBe('rows' in result ? result.rows.length : result);
  }
});

test.each(['default', 'divided', 'files', 'columns'] as const)(
  'the scans of the executor %s report the rows that pass their filters',
  async (executor) => {
    const passing = DATASET.rows.filter(({ measures }) => Number(measures.d) > 2).length;
    const sql = 'SELECT host, count(*) FROM iot.tiered WHERE d > 2 GROUP BY host';
    const scans = (await figuresOf(sql, executor)).filter(({ operator }) => /^scan/.test(operator));
    expect(scans.reduce((sum, { rows }) => sum + rows, 0)).toBe(passing);
    expect(scans.every(({ bytes }) => bytes > 0)).toBe(true);
  },
);
