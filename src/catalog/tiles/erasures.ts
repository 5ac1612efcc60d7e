/**
 * Tracks the erasures requested by DELETE … PERMANENTLY until no file contains their rows.
 *
 *     requested ─► each member and the owner of each shard report ─► objects deleted ─► completed
 *
 * Progress is stored in the metadata, so a completed erasure is never repeated, and an interrupted
 * one resumes in whichever process is responsible next. A table's requests have ascending numbers,
 * and a report covers all requests up to its number.
 */
import type { ShardId, TableId } from '../../base/brand.ts';

/** Who reports: a member about its own readers and files, or a shard's owner about its WAL. */
export type ErasureParty = `member ${string}` | `shard ${ShardId}`;

export interface Erasure {
  readonly table: TableId;
  /** The number of the newest request. */
  readonly requested: number;
  /** The time of the oldest request that is not completed. */
  readonly sinceMs: number;
  /** The newest request that each party has carried out. */
  readonly reports: { readonly [party: ErasureParty]: number };
}

export interface ErasureProgress {
  readonly table: TableId;
  readonly request: number;
  /** The reporting parties. If absent, the record marks the request as complete. */
  readonly by?: readonly ErasureParty[];
}

export function withRequest(
  erasures: readonly Erasure[],
  table: TableId,
  atMs: number,
): readonly Erasure[] {
  const { requested = 0, sinceMs = atMs, reports = {} } = erasureOf(erasures, table) ?? {};
  // Numbers follow the clock, so a late report on a completed erasure cannot cover a new one.
  const erasure = { table, requested: Math.max(requested + 1, atMs), sinceMs, reports };
  return [...erasures.filter((each) => each.table !== table), erasure];
}

export function withProgress(
  erasures: readonly Erasure[],
  { table, request, by }: ErasureProgress,
): readonly Erasure[] {
  return erasures.flatMap((erasure) => {
    if (erasure.table !== table) return erasure;
    if (by === undefined) return request >= erasure.requested ? [] : erasure;
    const newest = by.map((party) => [party, Math.max(request, erasure.reports[party] ?? 0)]);
    return { ...erasure, reports: { ...erasure.reports, ...Object.fromEntries(newest) } };
  });
}

export function erasureOf(erasures: readonly Erasure[], table: TableId): Erasure | undefined {
  return erasures.find((erasure) => erasure.table === table);
}
