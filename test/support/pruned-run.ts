/** Runs a query on given rows, of which each scan returns only those that its plan asks for. */
import type { Engine, VectorValue } from '../../src/engine/api.ts';
import type { ScanPlan } from '../../src/query/plan/api.ts';
import { lowered, runLowered, type TestRow } from './test-run.ts';

export function runPruned(
  engine: Engine,
  sql: string,
  tables: Readonly<Record<string, readonly TestRow[]>>,
): Promise<readonly (readonly VectorValue[])[]> {
  return runLowered(engine, lowered(sql, true), (scan) =>
    (tables[scan.table.table] ?? []).filter((row) => isRequested(row, scan)),
  );
}

function isRequested(row: TestRow, { time, dimensionEquals, measureNames }: ScanPlan): boolean {
  const nanos = row['time'] as bigint;
  return (
    nanos >= (time.from ?? nanos) &&
    nanos < (time.until ?? nanos + 1n) &&
    (measureNames?.includes(row['measure_name'] as string) ?? true) &&
    dimensionEquals.every(({ dimension, values }) => values.includes(row[dimension] as string))
  );
}
