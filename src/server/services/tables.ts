/** Builds the snapshots through which other engines read tables. */

import { TableSnapshots } from '../../api/api.ts';
import type { RemoteFragmentMetrics } from '../../scan/api.ts';
import type { ViewRowsDeps } from '../../views/api.ts';
import { viewRows } from '../../views/api.ts';
import type { ServerDeps } from '../deps.ts';
import type { DiskUsage, ObjectWriter } from '../platform.ts';
import type { Stores } from '../storage/stores.ts';
import { tileSettingsOf } from './writing.ts';

export function newTableSnapshots(
  context: ServerDeps,
  deps: Stores &
    ViewRowsDeps & {
      readonly sealer: ObjectWriter;
      readonly disk: DiskUsage;
      readonly sent: RemoteFragmentMetrics | undefined;
    },
): TableSnapshots {
  const { catalog, magnetic, rows, sealer, disk, sent: metrics } = deps;
  const { config, clock, logger, platform } = context;
  const { memory, others } = rows;
  const stored = { catalog, memory, clock, timers: platform.timers };
  return new TableSnapshots({
    ...stored,
    magnetic,
    sealer,
    viewRows: (view, bins) => viewRows(deps, view, bins, new AbortController().signal),
    disk: platform.disk,
    ...(others && metrics && { shared: { ...stored, others, logger, metrics } }),
    machineClock: platform.clock,
    ageMsMax: config.snapshotAgeMs,
    objectRowsMax: tileSettingsOf(context, deps).objectRowsMax,
    hasCapacity: () => !disk.isShort,
  });
}
