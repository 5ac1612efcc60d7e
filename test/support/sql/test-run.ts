/** Runs a query from SQL text to result rows through DuckDB, with given rows for each table. */

import { FastPaths } from '../../../src/base/fast-paths.ts';
import { renderSql, type SqlTemplate } from '../../../src/base/text/sql-template.ts';
import { type Engine, openEngine, readRows, type VectorValue } from '../../../src/engine/api.ts';
import { analyse } from '../../../src/query/analyse/api.ts';
import type { LiteralValue } from '../../../src/query/analyse/typed.ts';
import { registerFunctions } from '../../../src/query/functions/register-functions.ts';
import { lowerQuery } from '../../../src/query/lower/api.ts';
import { literalText } from '../../../src/query/lower/text.ts';
import { parseStatement } from '../../../src/query/parse/api.ts';
import { planQuery, type ScanPlan, sqlPlan } from '../../../src/query/plan/api.ts';
import { SPILL_FOLDER } from '../servers/spill-folder.ts';
import { TEST_NOW, TEST_SCHEMA } from './test-schema.ts';

export type TestRow = Readonly<Record<string, LiteralValue>>;

export async function openTestEngine(): Promise<Engine> {
  const engine = await openEngine({
    memoryLimitBytes: 256 * 1024 * 1024,
    threads: 2,
    tempDirectory: SPILL_FOLDER,
    allowedDirectories: [],
  });
  registerFunctions(engine);
  return engine;
}

interface LoweredQuery {
  readonly template: SqlTemplate;
  /** The template as text, for tests that inspect it. */
  readonly sql: string;
  readonly scans: readonly ScanPlan[];
}

/** With `exactScans` SQL leaves conditions to the scans, which then have to decide them. */
export function lowered(sql: string, exactScans = false): LoweredQuery {
  const statement = parseStatement(sql);
  const analysed = analyse(statement, TEST_SCHEMA);
  if (analysed.kind !== 'query') throw new Error(`${sql} is no query`);
  const constants = { nowNanos: TEST_NOW, fastPaths: new FastPaths(['kernels']) };
  const plan = sqlPlan(planQuery(analysed, constants), constants, { exactScans });
  const template = lowerQuery(plan, constants);
  return { template, sql: renderSql(template, (id) => `scan_${id}`), scans: plan.scans };
}

/** The rows of a scan as a sub-query of literals. */
export function scanText({ columns }: ScanPlan, rows: readonly TestRow[]): string {
  const selects = rows.map(
    (row) =>
      `SELECT ${columns
        .map(
          ({ name, source }) => `${literalText(row[source.name] ?? null, source.type)} AS ${name}`,
        )
        .join(', ')}`,
  );
  const empty = columns.map(({ name, source }) => `${literalText(null, source.type)} AS ${name}`);
  return `(${[...selects, `SELECT ${empty.join(', ')} WHERE false`].join(' UNION ALL ')})`;
}

export async function runLowered(
  engine: Engine,
  { template, scans }: LoweredQuery,
  rowsOf: (scan: ScanPlan) => readonly TestRow[],
): Promise<readonly (readonly VectorValue[])[]> {
  const text = renderSql(template, (id) => {
    const scan = scans.find((each) => each.scan === id);
    if (scan === undefined) throw new Error(`no plan for scan ${id}`);
    return scanText(scan, rowsOf(scan));
  });
  return await readRows(engine, text);
}
