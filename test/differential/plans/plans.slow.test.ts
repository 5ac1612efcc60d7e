/**
 * Compares the physical plans of statements on every layout with golden files, and checks the
 * figures of EXPLAIN ANALYZE. `npx vitest run test/differential/plans -u` rewrites the files.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Database, EXECUTORS, type Executor } from '../database.ts';
import { datasetOf } from '../dataset.ts';
import { LAYOUTS, loadLayouts } from '../layouts.ts';
import { PLANNED_QUERIES } from './queries.ts';

const DATASET = datasetOf(4);

/**
 * What the golden files call each executor. Those with caches plan a statement until it is warm.
 */
const SETTINGS: readonly (readonly [name: string, Executor])[] = [
  ['small tables', 'default'],
  ['large tables, not cached', 'files'],
  ['large tables, in the column cache', 'columns'],
  ['large tables, in a cluster', 'remote'],
];

let database: Database;

beforeAll(async () => {
  database = await Database.open();
  await loadLayouts(database, DATASET);
}, 120_000);
afterAll(() => database.close());

/** Resolves with the lines of the tree, or with the error of the statement. */
async function operatorsOf(statement: string, executor: Executor): Promise<readonly string[]> {
  const result = await database.query(statement, executor);
  if ('error' in result) return [result.error];
  const lines = result.rows.map((row) => String(row[0]));
  const from = lines.indexOf('Operators:') + 1;
  return lines.slice(from, lines.indexOf('', from)).map((line) => line.slice(2));
}

/** Writes a tree on one line, without the numbers of its splits. */
function shapeOf(lines: readonly string[]): string {
  let depth = 0;
  const pieces = lines.map((line, at) => {
    const own = line.search(/\S/) / 2;
    const before = at === 0 ? '' : own > depth ? '(' : `${')'.repeat(depth - own)}, `;
    depth = own;
    const text = line
      .trim()
      .replace(/ of \d+ fragments?/, '')
      .replace(/ \d+: (.*)/, ' [$1]');
    return (
      before +
      text.replace(/\d+ ([a-z ]*?)(ie)?s?(?=[,;\]])/g, (_, name, ie) => name + (ie ? 'y' : ''))
    );
  });
  return pieces.join('') + ')'.repeat(depth);
}

test.each(Object.entries(PLANNED_QUERIES))(
  'the plans of %s',
  { timeout: 300_000 },
  async (name, queries) => {
    const lines: string[] = [];
    for (const query of queries) {
      lines.push(query);
      for (const [setting, executor] of SETTINGS) {
        const layouts = new Map<string, string[]>();
        for (const layout of LAYOUTS) {
          const sql = query.replaceAll('$', `iot.${layout}`);
          if (executor === 'default' || executor === 'columns') await database.warm(sql, executor);
          await database.settle();
          const shape = shapeOf(await operatorsOf(`EXPLAIN ${sql}`, executor));
          await database.objectCache(executor).settled();
          layouts.set(shape, [...(layouts.get(shape) ?? []), layout]);
        }
        lines.push(`  ${setting}`);
        for (const [shape, own] of layouts) lines.push(`    ${own.join(' ')}: ${shape}`);
      }
      lines.push('');
    }
    await expect(lines.join('\n')).toMatchFileSnapshot(`${name.replaceAll(' ', '-')}.txt`);
  },
);

const FIGURES = /^ *(.*?) {2}\((?:at most )?(\d+) rows, (\d+) bytes(?:, ([\d.]+) ms)?\)$/;

async function figuresOf(sql: string, executor: Executor) {
  return (await operatorsOf(`EXPLAIN ANALYZE ${sql}`, executor)).map((line) => {
    const [, operator = '', rows, bytes] = FIGURES.exec(line) ?? expect.fail(`${sql}: ${line}`);
    return { operator, rows: Number(rows), bytes: Number(bytes) };
  });
}

test('every operator reports its work, and the root that of the result', {
  timeout: 300_000,
}, async () => {
  const queries = Object.values(PLANNED_QUERIES).flat();
  for (const [at, query] of [...queries, ...queries].entries()) {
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
