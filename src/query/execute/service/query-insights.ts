/**
 * Computes the `QueryInsights` of the Timestream API, which tell a user how far the predicates of a
 * statement limit what is read of its tables, and how large the result is.
 *
 * A table has two axes: time, and *space*, which is a hash of the partition key and the series. It
 * is stored in tiles, each of which covers a range of both. For each axis, the scan that reads the
 * widest range is reported:
 *
 *     time    from ├───── nanos ─────┤ last      both ends are included
 *     space   0 ├─┤  ├─┤               1         the share that the partition key's values cover
 *
 * Users look at the space to see whether their partition key is used. So it is measured on the axis
 * and not in tiles: a table with few tiles would always have the value 1. One value of the key
 * covers one of 2^32 points, so the value is almost 0 if the key is used, and 1 if it is not. If
 * series indexes narrow the scan by other dimensions, it is the share of the rows that remain.
 */
import type { Nanos } from '../../../base/brand.ts';
import { FUTURE_WINDOW_MS } from '../../../base/limits/write.ts';
import type { TableEntry } from '../../../catalog/api.ts';
import { WHOLE_PLANE } from '../../../tiles/api.ts';
import type { ScanReport } from '../../physical/explain/scan-report.ts';
import type { UnloadedSize } from '../../results/files/files-task.ts';

/** The insights that are known when a query begins. */
export interface ScanInsights {
  readonly tables: number;
  /** The share of the space, 0 … 1. It is undefined if no table is read, and so is `time`. */
  readonly space: Widest<number> | undefined;
  /** The range of time, in nanoseconds. */
  readonly time: Widest<bigint> | undefined;
}

/** The largest value of any scan, and the table of that scan. */
export interface Widest<Value> {
  readonly value: Value;
  readonly table: Pick<TableEntry, 'database' | 'name' | 'partitionKey'>;
}

export interface QueryInsights extends ScanInsights {
  /** The size of the whole result. The bytes are those of the JSON elements of `Rows`. */
  readonly output: { readonly rows: number; readonly bytes: number };
  /** What an UNLOAD has written. */
  readonly unloaded?: UnloadedSize;
}

export type InsightFacts = Pick<ScanReport, 'table' | 'times' | 'space' | 'lookedUp'>;

export function scanInsights(scans: readonly InsightFacts[], now: Nanos): ScanInsights {
  return {
    tables: new Set(scans.map(({ table }) => table.id)).size,
    space: widest(scans, shareOfSpace),
    time: widest(scans, (scan) => nanosBetween(scan, now)),
  };
}

function widest<Value extends number | bigint>(
  scans: readonly InsightFacts[],
  measure: (scan: InsightFacts) => Value,
): Widest<Value> | undefined {
  let most: Widest<Value> | undefined;
  for (const scan of scans) {
    const value = measure(scan);
    if (most !== undefined && value <= most.value) continue;
    // Keeping the whole entry would keep its schema in memory for as long as the query is known.
    const { database, name, partitionKey } = scan.table;
    most = { value, table: { database, name, partitionKey } };
  }
  return most;
}

function shareOfSpace({ space, lookedUp }: InsightFacts): number {
  if (space === undefined) return lookedUp?.share ?? 1;
  const read = space.reduce((sum, { spaceLo, spaceHi }) => sum + spaceHi - spaceLo, 0n);
  return Number(read) / Number(WHOLE_PLANE.spaceHi);
}

/**
 * Returns the length of the scan's time range. It is cut off at the latest time that a row can
 * have, whatever the statement requests.
 */
function nanosBetween({ times }: InsightFacts, now: Nanos): bigint {
  const newest = now + BigInt(FUTURE_WINDOW_MS) * 1_000_000n;
  const last = times.untilTime <= newest ? times.untilTime - 1n : newest;
  return last > times.fromTime ? last - times.fromTime : 0n;
}
