/**
 * One load: a sequence of column batches for one table, from an import, a batch load or a
 * statement. It chooses the path of each batch, and collects the rows of a large load in windows.
 *
 * Rows are stored as if they were written one after the other. An outcome is known only when the
 * window of its row has been committed, so outcomes are reported by callbacks.
 */

import { COLUMN_BATCH_ROWS_MAX } from '../base/limits/batch-load.ts';
import { BULK_BYTES_MIN } from '../base/limits/bulk.ts';
import { SLOT_DIMENSION } from '../base/rows/names.ts';
import type { TableEntry } from '../catalog/api.ts';
import type { ColumnReader } from '../codecs/columns/api.ts';
import { nextTurn } from '../host/timers.ts';
import { NO_SERIES } from '../maintenance/api.ts';
import type { BulkLoads, LoadLease } from './bulk-loads.ts';
import { type CheckedVectors, checkVectors } from './check-vectors.ts';
import type { LoadContext, LoadSettings } from './load-context.ts';
import { type LoadEvents, LoadPipeline } from './load-pipeline.ts';
import { LoadWindow } from './load-window.ts';
import type { BatchRows, RowRun } from './row-run.ts';
import { type NumberedBatch, WritePath, type WritePathOptions } from './write-path.ts';

export interface LoadOptions
  extends LoadEvents,
    Pick<
      WritePathOptions,
      'accountId' | 'ingest' | 'backoff' | 'excessBytes' | 'version' | 'onRejected'
    > {
  readonly database: string;
  readonly table: string;
  readonly settings: Partial<LoadSettings> & { readonly fencingTokens?: string };
  /** Stops the load. Rows whose outcome has not been reported may then be stored or not. */
  readonly signal: AbortSignal;
  /** Resolves when further rows may be stored. By default, they always may. */
  readonly untilWanted?: () => Promise<void>;
}

export interface LoadBatch {
  /** Its bytes must not change until add() has settled. */
  readonly reader: ColumnReader;
  /** These three are as in WriteSettings. */
  readonly origin: string;
  readonly source?: string | undefined;
  readonly isKnownOrigin?: boolean;
  /** The position of each row in the origin. By default, the rows of the load count from 1. */
  readonly positions?: readonly number[] | undefined;
}

/** If objects are configured to be much smaller than a batch, one run holds up to this many. */
const RUN_OBJECTS_MAX = 32;
/** A turn of the event loop that takes longer than this has done other work. */
const IDLE_TURN_MS = 0.1;
/** After this many turns, a load continues even on a busy thread. */
const YIELDED_TURNS_MAX = 8;
const DEFAULT_SETTINGS: LoadSettings = {
  load: '',
  isInsert: false,
  isLoad: false,
  rules: 'store',
  onConflict: undefined,
};

export class BulkLoad {
  /** The number of rows that have been added. */
  rows = 0;
  readonly #loads: BulkLoads;
  readonly #options: LoadOptions;
  readonly #context: LoadContext;
  readonly #failing = new AbortController();
  readonly #writePath: WritePath;
  /** The first batches, until it is known whether the load is large. */
  #undecided: NumberedBatch[] | undefined = [];
  #undecidedBytes = 0;
  #lease: LoadLease | undefined;
  #pipeline: LoadPipeline | undefined;
  #window: LoadWindow | undefined;
  #run: RowRun | undefined;

  constructor(loads: BulkLoads, options: LoadOptions) {
    const { deps, sealer, batchSeries } = loads;
    const { accountId, database, table, version, untilWanted = async () => {} } = options;
    const signal = AbortSignal.any([options.signal, this.#failing.signal]);
    const tableNow = (): TableEntry | undefined => {
      const entry = deps.catalog.forAccount(accountId).findTable({ database, table });
      return entry?.view === undefined ? entry : undefined;
    };
    const settings = { ...DEFAULT_SETTINGS, ...options.settings };
    this.#loads = loads;
    this.#options = options;
    this.#context = { ...deps, sealer, settings, version, signal, tableNow, untilWanted };
    this.#writePath = new WritePath({
      ...options,
      batchSeries,
      files: deps.files,
      schemaOf: () => tableNow()?.schema,
      mayDelay: true,
      checkpoint: () => signal.throwIfAborted(),
    });
  }

  /** Whether it has had so many rows that it writes objects where it can. */
  get isLarge(): boolean {
    return this.#undecided === undefined;
  }

  /**
   * Resolves when the load can take the next batch. Rejects if it has failed, with LoadStopped if
   * that was for lack of capacity. Only close() may be called then.
   */
  async add(batch: LoadBatch): Promise<void> {
    const { reader, origin, source = '', isKnownOrigin = false, positions } = batch;
    const firstRow = this.rows;
    const numbered = {
      reader,
      firstRow,
      origin: { origin, source, isKnownOrigin, arrivalOffset: undefined },
      positionOf: (row: number) => positions?.[row] ?? firstRow + row + 1,
    };
    this.rows += reader.rows;
    const undecided = this.#undecided;
    if (undecided === undefined) return await this.#take(numbered);
    undecided.push({ ...numbered, reader: reader.detached() });
    this.#undecidedBytes += reader.bytes.length;
    if (this.rows < this.#loads.limits.rowsMin && this.#undecidedBytes < BULK_BYTES_MIN) return;
    this.#undecided = undefined;
    for (const each of undecided) await this.#take(each);
  }

  /** Resolves when every row so far is stored or rejected. Further batches may follow. */
  async flush(): Promise<void> {
    const undecided = this.#undecided?.splice(0) ?? [];
    if (undecided.length > 0) await this.#writePath.write(undecided);
    await this.#settleBefore(this.rows);
  }

  /** Drops the rows that are not stored yet, and resolves when nothing is being written any more. */
  async close(): Promise<void> {
    this.#failing.abort();
    await this.#pipeline?.close(this.#run);
    this.#lease?.release();
    this.#lease = this.#pipeline = this.#window = this.#run = undefined;
  }

  async #take(batch: NumberedBatch): Promise<void> {
    const { reader, firstRow } = batch;
    const isRejected = new Uint8Array(reader.rows);
    let appended: BatchRows['appended'];
    let from = 0;
    while (from < reader.rows) {
      await this.#giveWay();
      this.#context.signal.throwIfAborted();
      const checked = await this.#admit(batch, from, isRejected);
      if (checked === undefined) break;
      const window = this.#window!;
      if (window.rules.isAppended) appended ??= this.#numbered(batch, window.table);
      const rows = { ...checked, reader, firstOrdinal: firstRow - window.firstRow, appended };
      this.#run ??= await this.#pipeline!.newRun();
      const hasRoom = this.#run.hasRoomFor(rows);
      if (!hasRoom && this.#run.rows === 0) break;
      const until = hasRoom ? this.#run.endIn(reader, from, this.#runRows) : from;
      window.add(this.#run, rows, from, until);
      from = until;
      if (until < reader.rows) await this.#endRun(firstRow + until, true);
    }
    if (from === reader.rows) return;
    await this.#settleBefore(firstRow + from);
    await this.#context.untilWanted();
    const origin = { ...batch.origin, arrivalOffset: appended?.arrivalOffset };
    await this.#writePath.write([{ ...batch, origin }], isRejected.fill(1, 0, from));
    this.#options.onDone?.(firstRow + reader.rows);
  }

  /** Yields the thread for as long as it has other work, because a request needs several turns. */
  async #giveWay(): Promise<void> {
    const { clock } = this.#context;
    for (let turns = 0, isBusy = true; isBusy && turns < YIELDED_TURNS_MAX; turns++) {
      const fromMs = clock.elapsedMs();
      await nextTurn();
      isBusy = clock.elapsedMs() - fromMs > IDLE_TURN_MS;
    }
  }

  /**
   * Validates the rows from `from` on for the current window, which it opens if necessary. Resolves
   * with undefined if any valid one of them has to take the write path.
   */
  async #admit(
    batch: NumberedBatch,
    from: number,
    isRejected: Uint8Array,
  ): Promise<CheckedVectors | undefined> {
    const { reader } = batch;
    const { clock, settings } = this.#context;
    for (let isChecked = false; ; isChecked = true) {
      const window = await this.#windowFor(batch, from);
      if (window === undefined) return undefined;
      const { table, series } = window;
      const checked = checkVectors(reader, { table, series, settings, nowMs: clock.nowMs() });
      const { seriesIds } = checked;
      const needsCheck = (row: number) =>
        row >= from && seriesIds[row] === NO_SERIES && isRejected[row] === 0;
      for (let row = isRejected.indexOf(1); row >= 0; row = isRejected.indexOf(1, row + 1))
        seriesIds[row] = NO_SERIES;
      if (!seriesIds.includes(NO_SERIES) || !seriesIds.some((_, row) => needsCheck(row)))
        return checked;
      if (isChecked) return undefined;
      await this.#writePath.check(batch, needsCheck, isRejected);
    }
  }

  /** Returns undefined if the table takes no objects from this load at present. */
  async #windowFor(
    { reader, firstRow, origin }: NumberedBatch,
    from: number,
  ): Promise<LoadWindow | undefined> {
    const { settings, catalog, tableNow, objectRowsMax } = this.#context;
    const table = tableNow();
    if (
      table === undefined ||
      !table.schema.kind.hasTime ||
      !catalog.compatibility.allows('bulk-loads')
    )
      return undefined;
    const isAppended = table.schema.kind.keepsEqualRows || reader.series(0).Dimensions.length === 0;
    // An appended row that is sent again may be stored under a key with a hidden dimension
    // (ingest/row-conflicts.ts). Only the write path looks for it there.
    const mayBeInSlot =
      origin.isKnownOrigin && table.schema.dimensionId(SLOT_DIMENSION) !== undefined;
    if (isAppended && (mayBeInSlot || origin.origin === '' || settings.onConflict !== undefined))
      return undefined;
    const current = this.#window;
    if (current?.rules.isAppended === isAppended && current.follow(table)) return current;
    await this.#endRun(firstRow + from, false);
    this.#lease ??= this.#loads.lease();
    if (this.#lease === undefined) return undefined;
    this.#pipeline ??= new LoadPipeline({
      context: this.#context,
      lease: this.#lease,
      writePath: this.#writePath,
      events: this.#options,
      fail: (error) => this.#failing.abort(error),
    });
    const limits = { objectRowsMax, runBytesMax: this.#loads.limits.runBytesMax };
    this.#window = new LoadWindow(table, { ...settings, isAppended }, firstRow + from, limits);
    return this.#window;
  }

  #numbered(
    { reader, origin, positionOf }: NumberedBatch,
    { schema }: TableEntry,
  ): BatchRows['appended'] {
    const positions = Array.from({ length: reader.rows }, (_, row) => positionOf(row));
    const numbers = this.#context.ingest.numberRows(origin.origin, positions);
    return {
      ...origin,
      ...numbers,
      positions: new Float64Array(positions),
      hasArrival: schema.hasArrival,
    };
  }

  get #runRows(): number {
    const { objectRowsMax } = this.#context;
    return Math.max(
      objectRowsMax,
      Math.min(COLUMN_BATCH_ROWS_MAX, RUN_OBJECTS_MAX * objectRowsMax),
    );
  }

  /** Hands the current run to the pipeline. `rows` is the number of the load's rows up to its end. */
  async #endRun(rows: number, mayGrow: boolean): Promise<void> {
    const [window, run] = [this.#window, this.#run];
    if (window === undefined) return;
    this.#run = undefined;
    if (run?.rows) window.endRun(run);
    const grows = mayGrow && !this.#context.disk.isLow && window.shouldGrow;
    if (grows && run?.rows) return this.#pipeline!.spill(window, run);
    this.#window = undefined;
    await this.#pipeline!.write(window, run, rows);
  }

  async #settleBefore(rows: number): Promise<void> {
    await this.#endRun(rows, false);
    await this.#pipeline?.drained();
    this.#context.signal.throwIfAborted();
    this.#options.onDone?.(rows);
  }
}
