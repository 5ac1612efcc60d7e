/**
 * The conflict check: applies the version rule to the rows of a batch, in order, before they are
 * appended to the WAL.
 *
 *   newer than anything its series has seen ──► accept
 *   else ──► an accepted row of this batch for the same point?  ──► decide against that
 *            a stored one?                                      ──► decide against that
 *            neither                                            ──► accept
 *
 * A row of an import or batch load never replaces a stored row here, as that row would be lost.
 * Those of an INSERT do, as long as the tile can keep them (replaced-rows.ts).
 *
 * A batch that meets a row of an unfinished INSERT has to wait, as a rollback may delete that row.
 *
 * Rows that amend others are written to the WAL as complete rows (amendments.ts).
 *
 * The check and the append run in the same tick, and only while no in-flight row has the same
 * series and time as a row of the batch (tile-writer.ts ensures both).
 */

import { RowsLocked } from '../../base/errors.ts';
import type { Chunks } from '../chunks/chunk.ts';
import { bigintOf, isLess } from '../chunks/halves.ts';
import type { RejectedRow, RowOfBatch, RowOutcome } from '../contract.ts';
import type { Dictionary } from '../series/dictionary.ts';
import { PointIndex } from '../series/point-index.ts';
import type { SeriesTable } from '../series/series-table.ts';
import { Amendments, type EarlierRow, storedVersion } from '../tile/amendments.ts';
import type { ReplacedRows } from '../tile/replaced-rows.ts';
import {
  amends,
  decideVersion,
  type VersionDecision,
  type VersionHalves,
  versionToBeat,
} from '../tile/version-rule.ts';
import {
  hasVector,
  isSameInBatch,
  isStoredValue,
  loadCodeOf,
  type StoredRow,
} from './stored-value.ts';
import type { ColumnTypes, WriteBatch } from './write-batch.ts';

/**
 * Thrown, with no rows written, if a row of a load would replace a stored row. The next generation
 * can accept the batch, and sealing both preserves the replaced rows.
 */
export class WouldReplace extends Error {
  override readonly name = 'WouldReplace';
}

/**
 * Thrown, with no rows written, if an amendment would become part of a record or be replaced by
 * one. Should that record lose to a row of an earlier generation or an object, the amendment would
 * be lost with it. The next generation keeps them apart.
 */
export class WouldMerge extends Error {
  override readonly name = 'WouldMerge';
  /** The rows of the batch, each with the version of the record, which may be the stored row. */
  readonly merges: readonly { readonly row: number; readonly version: bigint }[];

  constructor(merges: WouldMerge['merges']) {
    super();
    this.merges = merges;
  }
}

export interface TileRows {
  readonly series: SeriesTable;
  readonly chunks: Chunks;
  readonly dictionary: Dictionary;
  readonly replaced?: ReplacedRows;
  /** Whether the rows come from an object. */
  readonly isSealed?: boolean;
}

export interface CheckedBatch {
  /** The rows to append to the WAL: the batch itself, or a new one if it has amendments. */
  readonly batch: WriteBatch;
  /** Numbers of the accepted rows of `batch`, ascending. The array is reused for the next batch. */
  readonly accepted: Int32Array;
  /** Record indexes of the rows that duplicate a stored row. */
  readonly repeated: readonly number[];
  readonly rejected: readonly RejectedRow[];
}

/** Whether the series may already have a row for the time of this one. */
export function needsLookup(series: SeriesTable, batch: WriteBatch, row: number): boolean {
  const at = batch.seriesId[row]! * 2;
  const lo = batch.time.i32[row * 2]!;
  const hi = batch.time.i32[row * 2 + 1]!;
  return !isLess(series.lastSeen[at]!, series.lastSeen[at + 1]!, lo, hi);
}

/**
 * This array is reused for every batch, because allocating memory outside the heap costs more than
 * the check itself.
 */
let scratch = new Int32Array(128);
/** The shared empty list for batches without duplicates. It is never modified. */
const NONE: number[] = [];

export function checkBatch(tile: TileRows, batch: WriteBatch, types: ColumnTypes): CheckedBatch {
  const { series } = tile;
  if (scratch.length < batch.rows) scratch = new Int32Array(batch.rows * 2);
  const accepted = scratch;
  const rejected: RejectedRow[] = [];
  let count = 0;
  let repeated = NONE;
  let points: PointIndex | undefined;
  let amendments: Amendments | undefined;
  let merges: WouldMerge['merges'][number][] | undefined;
  for (let row = 0; row < batch.rows; row++) {
    if (needsLookup(series, batch, row)) {
      points ??= pointsOf(batch, accepted.subarray(0, count));
      const context = { tile, batch, types, points };
      const earlier = earlierRow(context, row);
      const decision = earlier === undefined ? 'store' : decideRow(context, row, earlier);
      const version = mergedVersion(context, row, earlier);
      if (version !== undefined) {
        merges ??= [];
        merges.push({ row, version });
      }
      if (decision === 'repeat') {
        if (repeated === NONE) repeated = [];
        repeated.push(batch.recordIndex[row]!);
        continue;
      }
      if (decision === 'store' && typeof earlier === 'object' && !mayReplace(context, earlier))
        throw new WouldReplace();
      if (decision === 'amend') {
        amendments ??= new Amendments(batch, tile);
        amendments.add(row, earlier!);
      } else if (decision !== 'store') {
        const existing = earlierVersion(context, earlier!);
        rejected.push(rejection(batch, row, { reason: decision, existing }));
        continue;
      }
    } else {
      const at = batch.seriesId[row]! * 2;
      series.lastSeen[at] = batch.time.i32[row * 2]!;
      series.lastSeen[at + 1] = batch.time.i32[row * 2 + 1]!;
    }
    points?.put(row);
    accepted[count++] = row;
  }
  if (merges !== undefined) throw new WouldMerge(merges);
  const checked = { batch, accepted: accepted.subarray(0, count), repeated, rejected };
  return amendments === undefined ? checked : { ...checked, ...amendments.applied(checked) };
}

/** Runs the conflict check for a row against a tile that the row is not written to. */
export function outcomeIn(tile: TileRows, { batch, row, series }: RowOfBatch): RowOutcome {
  const id = tile.series.find(series);
  const stored = id < 0 ? undefined : storedRow(tile, id, { batch, row });
  if (stored === undefined) return undefined;
  const existing = storedVersion(tile.chunks, stored);
  const decision = decideVersion(versionOf(batch, row), existing, () =>
    isStoredValue(stored, { batch, row }, tile),
  );
  if (decision === 'repeat') return 'repeat';
  return decision === 'store' ? undefined : rejection(batch, row, { reason: decision, existing });
}

function mayReplace({ tile, batch }: RowContext, stored: StoredRow): boolean {
  if (batch.loadText === undefined) return true;
  if (!batch.replacesInPlace || !tile.replaced?.hasRoomFor(batch.rows)) return false;
  // The statement's own row would then be kept in place of the one that a rollback needs.
  const own = tile.dictionary.codeOf(batch.texts.text(batch.loadText));
  return own === undefined || own !== loadCodeOf(stored, tile);
}

function pointsOf(batch: WriteBatch, rows: Int32Array): PointIndex {
  const points = new PointIndex(batch);
  for (const row of rows) points.put(row);
  return points;
}

interface RowContext {
  readonly tile: TileRows;
  readonly batch: WriteBatch;
  readonly types: ColumnTypes;
  readonly points: PointIndex;
}

/** The accepted row of the batch for the same series and time, or else the stored one. */
function earlierRow({ tile, batch, points }: RowContext, row: number): EarlierRow | undefined {
  const other = points.find(row);
  return other >= 0 ? other : storedRow(tile, batch.seriesId[row]!, { batch, row });
}

/**
 * The row that the series has in the tile for the time of a row of the batch. Throws
 * RowsLocked if that row is locked.
 */
function storedRow(
  tile: TileRows,
  series: number,
  { batch, row }: Pick<RowOfBatch, 'batch' | 'row'>,
): StoredRow | undefined {
  const { chunks, dictionary } = tile;
  const stored = chunks.find(series, batch.time.i32[row * 2]!, batch.time.i32[row * 2 + 1]!);
  if (stored === undefined) return undefined;
  const code = batch.lockedLoads && loadCodeOf(stored, tile);
  if (code === undefined) return stored;
  // An appended row conflicts instead, and is tried again in another slot. But if it has the id of
  // the locked row, it would count as stored, and be lost if that row is rolled back.
  const [own, other] = [versionOf(batch, row), storedVersion(chunks, stored)];
  if (own.hi < 0 && (own.hi !== other.hi || own.lo !== other.lo)) return stored;
  const holder = batch.lockedLoads?.find((load) => dictionary.codeOf(load) === code);
  if (holder !== undefined) throw new RowsLocked([holder]);
  return stored;
}

function decideRow(
  context: RowContext,
  row: number,
  earlier: EarlierRow,
): VersionDecision | 'amend' {
  const { tile, batch, types } = context;
  const incoming = versionOf(batch, row);
  if (amends(incoming)) {
    // Even equal values detach the row from its load, as they do when the row is sealed.
    if (typeof earlier === 'number' || loadCodeOf(earlier, tile) !== undefined) return 'amend';
    return hasVector(earlier, { batch, row }, tile) ? 'repeat' : 'amend';
  }
  return decideVersion(incoming, earlierVersion(context, earlier), () =>
    typeof earlier === 'number'
      ? isSameInBatch(batch, { row, other: earlier }, types)
      : isStoredValue(earlier, { batch, row }, tile),
  );
}

/** Returns the version of the record if the row would merge one with an amendment, but may not. */
function mergedVersion(
  { batch, tile }: RowContext,
  row: number,
  earlier: EarlierRow | undefined,
): bigint | undefined {
  if (typeof earlier !== 'object' || batch.mergeable?.has(batch.recordIndex[row]!) !== false)
    return undefined;
  const [incoming, stored] = [versionOf(batch, row), storedVersion(tile.chunks, earlier)];
  if (amends(incoming) === amends(stored)) return undefined;
  const { lo, hi } = amends(incoming) ? stored : incoming;
  const version = (BigInt(hi) << 32n) | BigInt(lo >>> 0);
  // A record of the first version never replaces an amendment.
  return amends(incoming) || version > 1n ? version : undefined;
}

function earlierVersion({ batch, tile }: RowContext, earlier: EarlierRow): VersionHalves {
  return typeof earlier === 'number'
    ? versionOf(batch, earlier)
    : storedVersion(tile.chunks, earlier);
}

function versionOf(batch: WriteBatch, row: number): VersionHalves {
  return { lo: batch.version.i32[row * 2]!, hi: batch.version.i32[row * 2 + 1]! };
}

function rejection(
  batch: WriteBatch,
  row: number,
  why: { readonly reason: RejectedRow['reason']; readonly existing: VersionHalves },
): RejectedRow {
  const existing = versionToBeat(why.existing);
  return {
    row,
    recordIndex: batch.recordIndex[row]!,
    reason: why.reason,
    version: bigintOf(batch.version.i32[row * 2]!, batch.version.i32[row * 2 + 1]!),
    existingVersion: bigintOf(existing.lo, existing.hi),
  };
}
