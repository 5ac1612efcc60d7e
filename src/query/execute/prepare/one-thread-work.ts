/**
 * Plans the kernels that the statement's own thread runs over all rows, because merging their states
 * would cost more than reading: those with many distinct strings, semi-joins or exact states.
 */

import { sumOf } from '../../../base/arithmetic.ts';
import { KERNEL_TEXT_BYTES_MAX } from '../../../base/limits/query.ts';
import {
  cachedTexts,
  canRunWhole,
  exactKernel,
  extentsOf,
  isInMemory,
  requestedRows,
  rowsOf,
  sampledTexts,
  seriesKeyValues,
} from '../../../scan/api.ts';
import { kindsOf } from '../../physical/scanned-table.ts';
import {
  type Division,
  divide,
  fragmentOf,
  type KernelWork,
  type StatementScan,
  UNANSWERED,
} from './kernel-sources.ts';
import type { KernelScan } from './object-fragments.ts';
import type { OpenScan } from './scan-sources.ts';

/** Like kernelWork(), for either side of a semi-join. */
export function joinWork(open: OpenScan, scan: StatementScan): KernelWork | undefined {
  const division = divide(open.sources, UNANSWERED, scan);
  if (division === undefined || !isOfOneThread(division, scan)) return undefined;
  const isSubquery = scan.scanned.plan.kernel?.isSubquery;
  return isSubquery || !hasUniqueTexts(division, scan)
    ? workOfOneThread(division, scan)
    : undefined;
}

/** Returns the work of one thread if it computes exact results faster than the kernel's sketches. */
export function exactWork(division: Division, planned: StatementScan): KernelWork | undefined {
  const { local, objects, rest } = division;
  const { scanned, thresholds } = planned;
  if (division.rows < thresholds.fileRowsMin) return undefined;
  const stored = sumOf(rest.objects, (object) => requestedRows(object, scanned.request));
  const size = {
    rows: rowsOf(extentsOf(local)) + stored,
    bytesMax: bytesMaxOf(planned),
    seriesGroups: () => seriesKeyValues(planned.kernel, kindsOf(rest), planned.deps.memory.slabs),
  };
  const kernel = exactKernel(planned.kernel, {
    ...size,
    sources: [...local, ...objects],
    slabs: planned.deps.memory.slabs,
  });
  const scan = kernel && { ...planned, kernel };
  if (!scan || !isOfOneThread(division, scan) || hasUniqueTexts(division, scan)) return undefined;
  return workOfOneThread(division, scan);
}

function hasUniqueTexts(
  { objects, local }: Division,
  { kernel, deps, thresholds }: KernelScan,
): boolean {
  const isMostlyCached = rowsOf(extentsOf(objects)) > rowsOf(extentsOf(local));
  const texts = isMostlyCached
    ? cachedTexts(kernel, objects, thresholds)
    : sampledTexts(kernel, local, deps.memory.slabs);
  return texts === 'unique';
}

function bytesMaxOf({ deps }: KernelScan): number {
  return Math.min(KERNEL_TEXT_BYTES_MAX, deps.engineBytesMax ?? Infinity);
}

/** Whether the statement's own thread can read all rows, and do so faster than SQL. */
export function isOfOneThread(
  { local, objects, files, late, rest }: Division,
  { kernel, deps, remoteGroups }: StatementScan,
): boolean {
  if (deps.hasManyGroups || files === undefined || files.isShared) return false;
  if (late.length + remoteGroups.length > 0 || objects.length < rest.objects.length) return false;
  return local.every(isInMemory) && canRunWhole(kernel, objects);
}

export function workOfOneThread({ local, objects, rest }: Division, scan: KernelScan): KernelWork {
  scan.caches.recordUse(objects);
  if (rest.overlaps.length > 0) scan.fastPaths.recordUse('memory_deduplication');
  return {
    fragment: {
      ...fragmentOf([...local, ...objects], scan),
      hasManyTexts: true,
      blockBytesMax: bytesMaxOf(scan),
    },
    parts: [],
    localParts: [],
    pinned: rest.objects,
    held: [],
    unread: UNANSWERED.objects,
  };
}
