/** The context in which the operators of one scan are chosen. */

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
  readonly textBytesMax: number;
  readonly engineBytesMax: number | undefined;
  readonly thresholds: Thresholds;
  readonly fastPaths: FastPaths;
  readonly splitter: ScanSplits;
  readonly caches: ScanCaches;
}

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
