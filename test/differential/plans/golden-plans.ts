/** Prints the physical plans of a statement on every layout, as the golden files have them. */
import { join } from 'node:path';
import type { Database, Executor } from '../database.ts';
import { datasetOf } from '../dataset.ts';
import { LAYOUTS } from '../layouts.ts';

export const DATASET = datasetOf(4);

/**
 * What the golden files call each executor. Those with caches plan a statement until it is warm.
 */
const SETTINGS: readonly (readonly [name: string, Executor])[] = [
  ['small tables', 'default'],
  ['large tables, not cached', 'files'],
  ['large tables, in the column cache', 'columns'],
  ['large tables, in a cluster', 'remote'],
];

export function goldenFile(group: string): string {
  return join(import.meta.dirname, `${group.replaceAll(' ', '-')}.txt`);
}

export async function goldenEntry(database: Database, query: string): Promise<string> {
  const lines = [query];
  for (const [setting, executor] of SETTINGS) {
    const layouts = new Map<string, string[]>();
    for (const layout of LAYOUTS) {
      const sql = query.replaceAll('$', `iot.${layout}`);
      if (executor === 'default' || executor === 'columns') await database.warm(sql, executor);
      await database.settle();
      const shape = shapeOf(await operatorsOf(database, `EXPLAIN ${sql}`, executor));
      await database.objectCache(executor).settled();
      layouts.set(shape, [...(layouts.get(shape) ?? []), layout]);
    }
    lines.push(`  ${setting}`);
    for (const [shape, own] of layouts) lines.push(`    ${own.join(' ')}: ${shape}`);
  }
  return `${lines.join('\n')}\n`;
}

/** Resolves with the lines of the tree, or with the error of the statement. */
export async function operatorsOf(
  database: Database,
  statement: string,
  executor: Executor,
): Promise<readonly string[]> {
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
