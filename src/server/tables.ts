/** Builds the snapshots through which other engines read tables. */
import { TableSnapshots } from '../protocols/api.ts';
import type { SentPartsMetrics } from '../scan/api.ts';
import type { Parts } from './parts.ts';
import type { DiskUsage, ObjectWriter } from './platform.ts';
import type { Stores } from './stores.ts';
import { tileSettingsOf } from './writing.ts';

export function newTableSnapshots(
  parts: Parts,
  deps: Stores & {
    readonly sealer: ObjectWriter;
    readonly disk: DiskUsage;
    readonly sent: SentPartsMetrics | undefined;
  },
): TableSnapshots {
  const { catalog, magnetic, rows, sealer, disk, sent: metrics } = deps;
  const { config, clock, logger, platform } = parts;
  const { memory, others } = rows;
  const stored = { catalog, memory, clock, timers: platform.timers };
  return new TableSnapshots({
    ...stored,
    magnetic,
    sealer,
    disk: platform.disk,
    ...(others && metrics && { shared: { ...stored, others, logger, metrics } }),
    machineClock: platform.clock,
    ageMsMax: config.snapshotAgeMs,
    objectRowsMax: tileSettingsOf(parts, deps).objectRowsMax,
    hasRoom: () => !disk.isShort,
  });
}
