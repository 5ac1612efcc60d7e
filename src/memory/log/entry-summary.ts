/**
 * Summarizes a WAL entry for inspection: its table and generation, its row and series counts, its
 * columns, and the time range of its rows.
 */
import type { GenerationId, Nanos, TableId } from '../../base/brand.ts';
import type { StoredType } from '../../base/types.ts';
import { bigintOf, isLess } from '../chunks/halves.ts';
import { unpackColumn } from '../chunks/packed-column.ts';
import { decodeEntry } from './batch-format.ts';

export interface EntrySummary {
  readonly generation: GenerationId;
  readonly table: TableId;
  readonly rows: number;
  /** Number of series that are defined here, which are usually the ones new to the generation. */
  readonly newSeries: number;
  /** Every column for which some row has a value, ascending by id. */
  readonly columns: readonly { readonly id: number; readonly type: StoredType }[];
  /** Times of the oldest and the newest row; undefined without rows. */
  readonly times: { readonly from: Nanos; readonly to: Nanos } | undefined;
}

/** Throws MalformedEntry if the payload is not a valid entry. */
export function summarizeEntry(payload: Uint8Array): EntrySummary {
  const entry = decodeEntry(payload);
  const columns = new Map<number, StoredType>();
  for (const packed of entry.columns) {
    const column = unpackColumn(packed);
    if (column !== undefined) columns.set(column.id, column.type);
  }
  return {
    generation: entry.generation,
    table: entry.table,
    rows: entry.counts.rows,
    newSeries: entry.counts.definitions,
    columns: [...columns].sort(([a], [b]) => a - b).map(([id, type]) => ({ id, type })),
    times: timesOf(entry.time),
  };
}

function timesOf(time: Int32Array): EntrySummary['times'] {
  if (time.length === 0) return undefined;
  let first = 0;
  let last = 0;
  for (let at = 2; at < time.length; at += 2) {
    if (isLess(time[at]!, time[at + 1]!, time[first]!, time[first + 1]!)) first = at;
    if (isLess(time[last]!, time[last + 1]!, time[at]!, time[at + 1]!)) last = at;
  }
  return {
    from: bigintOf(time[first]!, time[first + 1]!) as Nanos,
    to: bigintOf(time[last]!, time[last + 1]!) as Nanos,
  };
}
