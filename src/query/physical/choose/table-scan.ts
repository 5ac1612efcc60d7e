/**
 * Defines the context that scan-choices.ts passes to the other files of this directory when they
 * choose the operators for one scan of a table.
 */

import { assertDefined } from '../../../base/assert.ts';
import type { FastPaths } from '../../../base/fast-paths.ts';
import {
  type Aggregate,
  type AggregateMode,
  aggregateOf,
  type ScanKernel,
  type Split,
  type Thresholds,
} from '../../../operators/api.ts';
import { columnName } from '../../plan/api.ts';
import type { ScanSplits } from '../scan-splits.ts';
import type { ScannedTable } from '../scanned-table.ts';
import type { ScanCaches } from './scan-caches.ts';
import type { Resources } from './statistics.ts';
export interface TableScan {
  readonly scanned: ScannedTable;
  readonly resources: Resources;
  /** The size of the strings in large columns that may be decoded for one object (Parquet file). */
  readonly textBytesMax: number;
  /** The memory limit of a query worker, or undefined if there is none. */
  readonly engineBytesMax: number | undefined;
  readonly thresholds: Thresholds;
  /** Says which optimisations the statement allows, and records those that it uses. */
  readonly fastPaths: FastPaths;
  /** Turns the scan's sources into splits, the inputs of operators. */
  readonly splitter: ScanSplits;
  readonly caches: ScanCaches;
}

/** A scan with a kernel: a filter and a GROUP BY that can run in one pass, without SQL. */
export interface KernelScan extends TableScan {
  readonly kernel: ScanKernel;
}

/** Returns the aggregate that runs the kernel of a scan over some of its splits. */
export function aggregateOver<Mode extends AggregateMode>(
  splits: readonly Split[],
  { scanned, kernel }: KernelScan,
  mode: Mode,
): Aggregate<Mode> {
  const { scan: scanId, kernel: planned } = scanned.plan;
  const names = assertDefined(planned, 'a kernel').columns.map(({ id }) => columnName(id));
  return aggregateOf(kernel, { scanId, names, mode }, splits);
}
