/** Runs a query on given rows, of which each scan returns only those that its plan asks for. */

import type { Engine, VectorValue } from '../../../src/engine/api.ts';
import { listedBy } from '../../../src/operators/api.ts';
import type { ScanPlan } from '../../../src/query/plan/api.ts';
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

/** Returns the values that a scan requests, by the names of their columns. */
export function listsOf(scan: ScanPlan | undefined): Record<string, readonly string[]> {
  const lists = scan!.pruning.seriesFilters.map((filter) => listedBy(filter)!);
  return Object.fromEntries(lists.map(({ column, texts }) => [column.name, texts]));
}

export function isRequested(row: TestRow, scan: ScanPlan): boolean {
  const nanos = row['time'] as bigint;
  const { from = nanos, until = nanos + 1n } = scan.pruning.time;
  const isListed = ([name, texts]: [string, readonly string[]]) =>
    texts.includes(row[name] as string);
  return from <= nanos && nanos < until && Object.entries(listsOf(scan)).every(isListed);
}
