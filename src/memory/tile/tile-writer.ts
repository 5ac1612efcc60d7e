/**
 * Passes batches through the version rule and the WAL into one tile, in a fair order.
 *
 *   write ──► must wait? ──no──► check ─► encode ─► log.append … durable ─► apply ─► respond
 *               │yes                                                   │
 *               ▼                                                      ▼
 *            waiting ◄──────────────── recheck, in order ───────────── in flight − rows
 *
 * A row is in flight from its append to the WAL until it is applied. Meanwhile, the version rule
 * cannot check another row of the same series and time, so the batch of the latter waits. A batch
 * that shares a series with a waiting one waits as well, because newer batches could otherwise
 * starve it. Rows that are merely out of order do not wait, because clients that backfill over many
 * connections send many of them.
 *
 * Nothing is awaited between the check and the append. When the WAL fails, rows in flight are
 * neither applied nor forgotten, and all waiting and later writes are rejected, until the shard
 * releases the WAL (shard.ts).
 */
import { assert } from '../../base/assert.ts';
import type { GenerationId, LogIndex } from '../../base/brand.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { TILE_WAITING_WRITES_MAX } from '../../base/limits/store.ts';
import {
  LOG_DEFINITIONS_BYTES,
  LOG_ENTRY_BYTES_MAX,
  LOG_SERIES_BYTES,
} from '../../base/limits/substrate.ts';
import type { Log } from '../../substrate/wal/api.ts';
import type { WriteOutcome } from '../contract.ts';
import { type CheckedBatch, checkBatch, needsLookup } from '../log/batch-check.ts';
import type { EncodedEntry, EntryEncoder } from '../log/entry-encoder.ts';
import { batchesOf } from '../log/row-batches.ts';
import type { ColumnTypes, WriteBatch } from '../log/write-batch.ts';
import type { MemoryMetrics } from '../metrics.ts';
import { PointIndex } from '../series/point-index.ts';
import type { HotTile } from './hot-tile.ts';

/**
 * Thrown, with no rows written, if they may now belong to another tile or generation. The caller
 * must route them again.
 */
export class TileChanged extends Error {
  override readonly name = 'TileChanged';
}

interface WaitingWrite {
  readonly batch: WriteBatch;
  readonly columnTypes: ColumnTypes;
  readonly resolve: (outcome: Promise<WriteOutcome>) => void;
  readonly reject: (error: Error) => void;
}

/** Bytes of all entries that were written to the WAL or read from it. */
export interface LoggedBytes {
  bytes: number;
}

/** The shard as its tiles see it: the WAL to write to, and callbacks that report progress. */
export interface TileLog {
  /** The WAL, which is available only while writes are accepted. */
  readonly log: Log;
  readonly logged: LoggedBytes;
  /** Reports that an append has begun. `ended()` follows, whatever the result. */
  began(): void;
  ended(): void;
  /** Reports the oldest entry that a generation needs. */
  retain(generation: GenerationId, entry: LogIndex): void;
  /** Reports that an entry has been applied to a generation. */
  changed(tile: HotTile): void;
  /** Records that all entries below `next` are applied. */
  advance(next: LogIndex): void;
  /** Reports a WAL failure, which stops writes to all tiles. Returns the error for this write. */
  failed(cause: Error): Error;
}

export interface TileWriterOptions {
  readonly tile: HotTile;
  readonly shard: TileLog;
  readonly encoder: EntryEncoder;
  readonly metrics: MemoryMetrics | undefined;
}

export class TileWriter {
  readonly tile: HotTile;
  readonly #shard: TileLog;
  readonly #encoder: EntryEncoder;
  readonly #metrics: MemoryMetrics | undefined;
  readonly #waiting: WaitingWrite[] = [];
  /** Number of rows in waiting batches, by series. */
  readonly #waitingRows = new Map<number, number>();
  readonly #inFlight = new Set<EncodedEntry>();
  #isFrozen = false;
  /** Functions to call when nothing is in flight any more. */
  readonly #drained: (() => void)[] = [];
  #definedAtBytes = 0;
  #first: { readonly entry: LogIndex; readonly bytesBefore: number } | undefined;

  constructor(options: TileWriterOptions) {
    this.tile = options.tile;
    this.#shard = options.shard;
    this.#encoder = options.encoder;
    this.#metrics = options.metrics;
  }

  get isFrozen(): boolean {
    return this.#isFrozen;
  }

  /** The oldest WAL entry that has rows of the tile. */
  get firstEntry(): LogIndex | undefined {
    return this.#first?.entry;
  }

  /** Bytes of the WAL from that entry on. */
  get logBytes(): number {
    return this.#first === undefined ? 0 : this.#shard.logged.bytes - this.#first.bytesBefore;
  }

  /** Counts a WAL entry that has rows of the tile. */
  countEntry(entry: LogIndex, bytes: number): void {
    const { logged } = this.#shard;
    // The WAL may have rejected the first counted entry, and another owner's entry may precede it.
    const isFirst = this.#first === undefined || entry < this.#first.entry;
    if (isFirst) {
      this.#first = { entry, bytesBefore: logged.bytes };
      this.#shard.retain(this.tile.id, entry);
    }
    logged.bytes += bytes;
  }

  write(batch: WriteBatch, columnTypes: ColumnTypes): Promise<WriteOutcome> {
    if (this.#isFrozen) throw new TileChanged();
    if (!this.#mustWait(batch, this.#waitingRows)) return this.#start(batch, columnTypes);
    if (this.#waiting.length >= TILE_WAITING_WRITES_MAX) {
      throw new ServiceError(
        'ThrottlingException',
        'Too many requests write to the same time series. Please try again.',
      );
    }
    return new Promise((resolve, reject) => {
      this.#waiting.push({ batch, columnTypes, resolve, reject });
      this.#countWaiting(batch, 1);
      this.#metrics?.waits.inc();
    });
  }

  freeze(): Promise<void> {
    this.#isFrozen = true;
    this.rejectQueuedWrites();
    if (this.#inFlight.size === 0) return Promise.resolve();
    return new Promise((resolve) => this.#drained.push(resolve));
  }

  /**
   * Appends the rows of a frozen generation to the WAL once more, so that it no longer needs its
   * earlier entries. A reader that has applied those is unaffected by any part of the copy, because
   * each row replaces itself. `checkOwned` throws to give up, and the old entries then remain.
   */
  async logAgain(checkOwned: () => void): Promise<void> {
    assert(this.#isFrozen && this.#inFlight.size === 0, 'the rows do not change during a copy');
    const { tile } = this;
    const shard = this.#shard;
    if (this.#first === undefined) return;
    checkOwned();
    const entry = shard.log.next;
    this.#repeatDefinitions();
    for (const { batch, columnTypes } of batchesOf(tile)) {
      const accepted = Int32Array.from({ length: batch.rows }, (_, row) => row);
      await this.#append(this.#encode({ batch, accepted }, columnTypes), { isCopy: true });
      if (tile.isDropped) return;
      checkOwned();
    }
    this.#first = { entry, bytesBefore: shard.logged.bytes };
    shard.retain(tile.id, entry);
  }

  rejectQueuedWrites(): void {
    this.refuseWaiting(new TileChanged());
  }

  /** Forgets the rows in flight, because the shard has released its WAL or the tile is dropped. */
  forgetInFlight(): void {
    this.#inFlight.clear();
    this.#notifyDrained();
  }

  /** Rejects all waiting batches, because the tile was dropped or the WAL has failed. */
  refuseWaiting(error: Error): void {
    for (const { reject } of this.#waiting.splice(0)) reject(error);
    this.#waitingRows.clear();
  }

  #mustWait(batch: WriteBatch, ahead: { has(series: number): boolean; size: number }): boolean {
    if (this.#inFlight.size === 0 && ahead.size === 0) return false;
    const { series } = this.tile;
    let late: PointIndex | undefined;
    for (let row = 0; row < batch.rows; row++) {
      const id = batch.seriesId[row]!;
      if (ahead.size > 0 && ahead.has(id)) return true;
      if (!needsLookup(series, batch, row)) continue;
      late ??= new PointIndex(batch);
      late.put(row);
    }
    return late !== undefined && this.#isInFlight(late);
  }

  /** Whether a row with the series and time of one of the points is in flight. */
  #isInFlight(points: PointIndex): boolean {
    for (const { entry } of this.#inFlight) {
      const { series, time } = entry;
      for (let row = 0; row < series.length; row++) {
        if (points.has(series[row]!, time[row * 2]!, time[row * 2 + 1]!)) return true;
      }
    }
    return false;
  }

  async #start(batch: WriteBatch, columnTypes: ColumnTypes): Promise<WriteOutcome> {
    const { tile } = this;
    const checked = checkBatch(tile, batch, columnTypes);
    const { accepted } = checked;
    const outcome = outcomeOf(batch, checked);
    if (accepted.length === 0) return outcome;

    this.#defineAgain();
    const encoded = this.#encode(checked, columnTypes);
    if (encoded.bytes.length > LOG_ENTRY_BYTES_MAX)
      throw validation('The points that these records amend are too large. Send fewer at once.');
    await this.#append(encoded);
    this.#metrics?.rows.inc(accepted.length);
    return outcome;
  }

  #encode(
    { batch, accepted }: Pick<CheckedBatch, 'batch' | 'accepted'>,
    columnTypes: ColumnTypes,
  ): EncodedEntry {
    const { id: generation, table, series, dictionary } = this.tile;
    const request = { generation, table, batch, accepted, columnTypes, series, dictionary };
    return this.#encoder.encode(request);
  }

  /**
   * Periodically repeats the series definitions, so that entries after a lost one remain readable.
   */
  #defineAgain(): void {
    const every = Math.max(LOG_DEFINITIONS_BYTES, this.tile.series.count * LOG_SERIES_BYTES);
    if (this.#shard.logged.bytes - this.#definedAtBytes >= every) this.#repeatDefinitions();
  }

  /** Makes the next entry of each series carry its definition. */
  #repeatDefinitions(): void {
    const { series } = this.tile;
    this.#definedAtBytes = this.#shard.logged.bytes;
    for (let id = 0; id < series.count; id++)
      if (series.isLogged[id] === 1) series.isLogged[id] = 2;
  }

  /**
   * Appends the entry, and resolves when it is durable and applied. The bytes of a copy are not
   * counted, or the copy of one generation would make those of others due.
   */
  async #append(encoded: EncodedEntry, { isCopy = false } = {}): Promise<void> {
    const shard = this.#shard;
    const { log } = shard;
    const next = log.next;
    const appended = log.append(encoded.bytes);
    const isRefused = log.next === next;
    if (!isRefused) {
      this.countEntry(next, isCopy ? 0 : encoded.bytes.length);
      this.#markInFlight(encoded);
    }
    shard.began();
    try {
      await appended;
    } catch (error) {
      // The WAL's queue is full. Nothing was appended, so only this write fails.
      if (!isRefused || !(error instanceof ServiceError)) throw shard.failed(errorOf(error));
      this.#encoder.release(encoded);
      throw error;
    } finally {
      shard.ended();
    }
    if (!this.tile.isDropped && !isCopy) {
      this.tile.apply(encoded.entry, encoded.entry.series);
      shard.changed(this.tile);
    }
    shard.advance((next + 1) as LogIndex);
    this.#complete(encoded);
  }

  /** Completes an entry that is durable and applied. */
  #complete(encoded: EncodedEntry): void {
    this.#inFlight.delete(encoded);
    this.#encoder.release(encoded);
    if (this.#waiting.length > 0) this.#wake();
    if (this.#inFlight.size === 0) this.#notifyDrained();
  }

  #notifyDrained(): void {
    for (const resolve of this.#drained.splice(0)) resolve();
  }

  #markInFlight(encoded: EncodedEntry): void {
    this.#inFlight.add(encoded);
    for (const id of encoded.defined) this.tile.series.isLogged[id] = 1;
  }

  /** Starts all waiting batches that can be written, in the order in which they came. */
  #wake(): void {
    const ahead = new Set<number>();
    const waiting = this.#waiting.splice(0);
    for (const write of waiting) {
      if (this.#mustWait(write.batch, ahead)) {
        this.#waiting.push(write);
        for (let row = 0; row < write.batch.rows; row++) ahead.add(write.batch.seriesId[row]!);
      } else {
        this.#countWaiting(write.batch, -1);
        write.resolve(this.#start(write.batch, write.columnTypes));
      }
    }
  }

  #countWaiting(batch: WriteBatch, sign: 1 | -1): void {
    for (let row = 0; row < batch.rows; row++) {
      const id = batch.seriesId[row]!;
      const rows = (this.#waitingRows.get(id) ?? 0) + sign;
      if (rows === 0) this.#waitingRows.delete(id);
      else this.#waitingRows.set(id, rows);
    }
  }
}

function errorOf(cause: unknown): Error {
  return cause instanceof Error ? cause : new Error(String(cause));
}

function outcomeOf({ rows }: WriteBatch, { repeated, rejected }: CheckedBatch): WriteOutcome {
  return { accepted: rows - rejected.length, repeated, rejected };
}
