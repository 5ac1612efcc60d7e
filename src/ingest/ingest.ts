/**
 * The write path, from a batch of records to the memory store:
 *
 *   backpressure  →  table  →  admit each record  ⇄  extend the schema
 *                 →  route  →  memory store (version rule, WAL, hot tile)  →  outcome
 *
 * A request fails as a whole (ServiceError) only before any of it is stored. After that, each
 * record has its own outcome: rejected records are listed, and all others are durable when the
 * promise resolves. Nothing is awaited between the schema check and the store accepting the batch.
 *
 * Late records, which are older than the memory store's window but within the magnetic store's, are
 * written to the tile that covers their time in the same way. They are counted for the magnetic
 * store, which they reach with that tile. As in Timestream, the response omits late records that
 * lose by the version rule: they are dropped and listed in the table's rejected-records reports
 * (late-losses.ts). Callers can request exact per-record outcomes instead
 * (`WriteSettings.isReported`), which is slower where rows overlap sealed ones
 * (conflict-checker.ts).
 *
 * In a cluster, each process stores the rows of its own tiles, and forwards the request to the
 * owners of the others (`OtherOwners`) until every record has been handled.
 */

import type { ShardId, TableId, TileId } from '../base/brand.ts';
import { Shares } from '../base/concurrency/shares.ts';
import { ServiceError, validation } from '../base/errors.ts';
import { FORWARDING_ATTEMPTS_MAX } from '../base/limits/cluster.ts';
import {
  LABELS_PER_TABLE_MAX,
  SCHEMA_ATTEMPTS_MAX,
  WRITE_DELAY_MEMORY_SHARE,
  WRITES_IN_FLIGHT_MAX,
} from '../base/limits/write.ts';
import { ownerOf } from '../base/rows/metric-names.ts';
import {
  type Catalog,
  missingTable,
  openInsert,
  type TableEntry,
  type TableName,
} from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import type { Registry } from '../host/metrics/metrics.ts';
import type { Timers } from '../host/timers.ts';
import type { MemoryStore, RejectedRow } from '../memory/api.ts';
import type { Tile } from '../tiles/api.ts';
import { admitRecords } from './admit.ts';
import { type RecordBatch, WriteSettings } from './batch/record-batch.ts';
import type { EarlierRows } from './conflict-checker.ts';
import { InsertLocks } from './insert-locks.ts';
import { type LateLosses, lateLossesOf } from './late-losses.ts';
import { type IngestMetrics, ingestMetrics } from './metrics.ts';
import { type Rejection, versionRejection } from './reasons.ts';
import { RecentSeries } from './recent-series.ts';
import {
  combineOutcomes,
  type IngestOutcome,
  ingestOutcome,
  type PartialOutcomes,
  type RecordOutcome,
  recordsLeft,
} from './record-outcomes.ts';
import { RecordStates } from './record-states.ts';
import { RejectionLog } from './rejection-log.ts';
import { AppendCounters, ConflictingWrite, isPlainWrite } from './row-conflicts.ts';
import { type Fence, presentTable, type RowStoreOptions, storeRows } from './store-rows.ts';
import { TableLimits, type TableLimitsOptions } from './table-limits.ts';
import { TableWrites } from './table-writes.ts';
import { TileHolds } from './tile-holds.ts';
import { TimeWindow } from './time-window.ts';
import { WriteAttempts } from './write-attempts.ts';
import { writeDelayMs } from './write-delay.ts';

export interface IngestOptions extends Pick<TableLimitsOptions, 'storedSeries'> {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
  readonly clock: Clock;
  readonly registry?: Registry;
  readonly logger?: Pick<Logger, 'warn'>;
  /**
   * Without timers, responses are not delayed when memory is short, and no write waits for locks.
   */
  readonly timers?: Pick<Timers, 'sleep' | 'after'>;
  /**
   * Receives late records that lose by the version rule at once. Without it they are only counted.
   */
  readonly losses?: LateLosses;
  /** Checks rows against sealed rows, for callers that request exact per-record outcomes. */
  readonly earlier?: EarlierRows;
  /** Throws ServiceError if the tile must not get more rows. */
  readonly checkTile?: (tile: Tile) => void;
  readonly inlineManifest?: RowStoreOptions['inlineManifest'];
  /** The disk that holds the WAL, or those of the NATS servers. If absent, space is not checked. */
  readonly disk?: LogDisk;
  /** Returns a name that tells the rows which this process appends from those of all others. */
  readonly newOrigin?: () => string;
  /** Forwards the rows of shards that other processes own. */
  readonly others?: OtherOwners;
}

interface LogDisk {
  readonly isShort: boolean;
  readonly isOfNats?: true;
}

/**
 * Number of RecordStates objects kept for reuse: as many as there are usually
 * requests in flight.
 */
const SPARE_ROWS_MAX = 64;

const IN_MEMORY: RecordOutcome = { kind: 'memory' };
const IN_MAGNETIC: RecordOutcome = { kind: 'magnetic' };
const REPEATED: RecordOutcome = { kind: 'repeated' };

/** Errors of a whole request that clients do not retry. */
const LASTING_ERRORS: readonly string[] = ['ValidationException', 'ResourceNotFoundException'];

export class Ingest {
  readonly rejections: RejectionLog;
  readonly #catalog: Catalog;
  readonly #memory: MemoryStore;
  readonly #clock: Clock;
  readonly #timers: Pick<Timers, 'sleep'> | undefined;
  readonly #metrics: IngestMetrics | undefined;
  readonly #losses: LateLosses | undefined;
  readonly #earlier: EarlierRows | undefined;
  readonly #checkTile: IngestOptions['checkTile'];
  readonly #inlineManifest: RowStoreOptions['inlineManifest'];
  readonly #disk: LogDisk | undefined;
  readonly #appends: AppendCounters;
  readonly #others: OtherOwners | undefined;
  readonly #tables = new Map<TableId, TableWrites>();
  readonly #limits: TableLimits;
  readonly #attempts: WriteAttempts;
  readonly #recent = new RecentSeries(() => this.#clock.elapsedMs());
  readonly #holds = new TileHolds();
  readonly #locks: InsertLocks;
  readonly #spareRows: RecordStates[] = [];
  readonly #inFlight = new Shares(WRITES_IN_FLIGHT_MAX);

  constructor(options: IngestOptions) {
    this.rejections = new RejectionLog(options.clock, options.logger);
    this.#catalog = options.catalog;
    this.#memory = options.memory;
    this.#clock = options.clock;
    this.#timers = options.timers;
    this.#metrics =
      options.registry &&
      ingestMetrics(
        options.registry,
        () => this.#inFlight.total,
        () => this.#recent.count,
      );
    this.#losses = options.losses;
    this.#earlier = options.earlier;
    this.#checkTile = options.checkTile;
    this.#inlineManifest = options.inlineManifest;
    this.#disk = options.disk;
    this.#appends = new AppendCounters(options.newOrigin ?? (() => ''));
    this.#others = options.others;
    this.#limits = new TableLimits(options);
    this.#locks = new InsertLocks(options);
    this.#attempts = new WriteAttempts(options.clock, options.others === undefined);
    options.catalog.onChange((change) => {
      if (change.kind === 'table-deleted') this.#tables.delete(change.table.id);
      if (change.kind === 'columns-renamed') this.#forgetNames(change.table.id);
      if (change.kind === 'tiles-changed' && change.retyped !== undefined) {
        this.#forgetNames(change.retyped);
      }
    });
  }

  /**
   * Stores the records in a table of the account. The batch may be reused when the promise
   * has settled.
   */
  write(batch: RecordBatch, accountId: string): Promise<IngestOutcome> {
    batch.settings.takenMs = this.#clock.nowMs();
    return this.#withBackpressure(accountId, async () => {
      const destination = { accountId, database: batch.database, table: batch.table };
      try {
        const outcome = ingestOutcome(await this.#store(batch, accountId));
        const rejected = outcome.kind === 'rejected' ? outcome.rejected : [];
        if (rejected.length > 0)
          this.rejections.add(destination, rejected.length, rejected.at(-1)!.reason);
        return outcome;
      } catch (error) {
        if (error instanceof ServiceError && LASTING_ERRORS.includes(error.name))
          this.rejections.add(destination, batch.error?.records ?? batch.records, error.message);
        throw error;
      }
    });
  }

  /**
   * Reserves the ids and the order of arrival of rows that a table appends, for a caller that
   * stores them by other means. `positions` are theirs in the origin.
   */
  numberRows(origin: string, positions: number[]): { firstId: bigint; arrivalOffset: bigint } {
    const settings = Object.assign(new WriteSettings(), { origin, takenMs: this.#clock.nowMs() });
    return this.#appends.take({ settings, position: positions, records: positions.length });
  }

  /** Returns the INSERTs whose rows a write must not meet. Throws if it has to wait or to fail. */
  lockedLoads(...writer: Parameters<InsertLocks['lockedLoads']>): readonly string[] | undefined {
    return this.#locks.lockedLoads(...writer);
  }

  /** Counts records that a bulk load has stored without the memory store. */
  countLoaded(records: number): void {
    this.#metrics?.records.inc({ outcome: 'magnetic' }, records);
  }

  #store(batch: RecordBatch, accountId: string): Promise<readonly RecordOutcome[]> {
    const table = this.#tableOf(batch, accountId);
    if (isPlainWrite(batch, table.schema)) return this.#route(batch, table, accountId);
    const { firstId, arrivalOffset } = this.#appends.take(batch);
    const isKnown = this.#catalog.compatibility.allows('arrival-order');
    const numbering = { firstId, arrivalOffset: isKnown ? arrivalOffset : undefined };
    return new ConflictingWrite(batch, table.schema, numbering).run((attempt) =>
      this.#route(attempt, this.#refetchTable(table), accountId),
    );
  }

  async #route(
    batch: RecordBatch,
    entry: TableEntry,
    accountId: string,
  ): Promise<readonly RecordOutcome[]> {
    let outcomes = await this.#take(batch, entry, undefined);
    for (let attempt = 1; ; attempt++) {
      const records = recordsLeft(outcomes);
      if (records.size === 0) return outcomes;
      if (this.#others === undefined || attempt > FORWARDING_ATTEMPTS_MAX) throw ownersBusy();
      this.#others.checkFence(batch.settings);
      const { id: table } = this.#tableOf(batch, accountId);
      for (const others of await this.#others.write(batch, { table, records })) {
        outcomes = combineOutcomes(outcomes, others);
      }
    }
  }

  /**
   * Continues a request that another process has begun: stores its rows in those of the shards that
   * this process owns.
   */
  writeShards(batch: RecordBatch, { table, shards }: ShardRows): Promise<readonly RecordOutcome[]> {
    const owner = this.#catalog.tableById(table)?.account;
    const { accountId } = owner === undefined ? this.#catalog.own : this.#catalog.forAccount(owner);
    return this.#withBackpressure(accountId, async () => {
      const isBehind =
        this.#catalog.tableById(table) === undefined ||
        (batch.settings.isInsert && !openInsert(this.#catalog.state.inserts, batch.settings.load));
      if (isBehind) await this.#catalog.catchUp();
      const entry = presentTable(this.#catalog, table);
      if (entry === undefined) throw missingTable(batch.table);
      // The other process may have received the request by line protocol or remote write.
      batch.settings.dimensionsMax = LABELS_PER_TABLE_MAX;
      return await this.#take(batch, entry, shards);
    });
  }

  /**
   * The delay of the response to a write request with a body of this size (write-delay.ts), or
   * undefined if there is none. Call it once per request, after all its rows have been written.
   */
  delayResponse(requestBytes: number): Promise<void> | undefined {
    if (this.#timers === undefined || !this.#memory.isFull(WRITE_DELAY_MEMORY_SHARE))
      return undefined;
    const delayMs = writeDelayMs(this.#memory.usage(), requestBytes);
    if (delayMs === 0) return undefined;
    this.#metrics?.delayed.inc(delayMs / 1000);
    return this.#timers.sleep(delayMs);
  }

  keepsEqualRows(name: TableName, accountId: string): boolean {
    return this.#catalog.forAccount(accountId).findTable(name)?.schema.kind.keepsEqualRows === true;
  }

  async #withBackpressure<T>(accountId: string, write: () => Promise<T>): Promise<T> {
    this.#checkCapacity(accountId);
    const startedMs = this.#clock.elapsedMs();
    this.#inFlight.take(accountId);
    try {
      return await write();
    } finally {
      this.#inFlight.giveBack(accountId);
      this.#metrics?.duration.observe((this.#clock.elapsedMs() - startedMs) / 1000);
    }
  }

  async #take(
    batch: RecordBatch,
    table: TableEntry,
    only: ReadonlySet<ShardId> | undefined,
  ): Promise<readonly RecordOutcome[]> {
    const rows = this.#spareRows.pop() ?? new RecordStates();
    try {
      return await this.#write({ batch, rows, only }, table);
    } finally {
      rows.batches.clear();
      if (this.#spareRows.length < SPARE_ROWS_MAX) this.#spareRows.push(rows);
    }
  }

  /**
   * Runs a change of a tile while writes to it are blocked. Writes already in flight are either
   * turned away or included in the usage of the tile's generation.
   */
  holding<T>(tile: TileId, change: () => Promise<T>): Promise<T> {
    return this.#holds.during(tile, change);
  }

  /** Invalidates the table's caches, which are keyed by the old column names. */
  #forgetNames(table: TableId): void {
    const before = this.#tables.get(table);
    if (before !== undefined) this.#tables.set(table, before.renewed());
  }

  #checkCapacity(accountId: string): void {
    if (this.#memory.isFull()) {
      this.#metrics?.throttled.inc({ reason: 'memory' });
      throw new ServiceError(
        'ThrottlingException',
        'The memory store is full. Retry the request later.',
      );
    }
    if (this.#disk?.isShort) {
      const isOfNats = this.#disk.isOfNats === true;
      this.#metrics?.throttled.inc({ reason: isOfNats ? 'nats' : 'disk' });
      const what = isOfNats ? 'The NATS servers are' : "The server's disk is";
      throw new ServiceError(
        'ThrottlingException',
        `${what} almost full. Retry the request when there is room again.`,
      );
    }
    if (!this.#inFlight.isOpenFor(accountId)) {
      this.#metrics?.throttled.inc({ reason: 'requests' });
      throw new ServiceError(
        'ThrottlingException',
        'Too many write requests are in flight. Retry the request later.',
      );
    }
  }

  async #write(
    {
      batch,
      rows,
      only,
    }: {
      readonly batch: RecordBatch;
      readonly rows: RecordStates;
      readonly only: ReadonlySet<ShardId> | undefined;
    },
    requested: TableEntry,
  ): Promise<readonly RecordOutcome[]> {
    let table = requested;
    const { compatibility } = this.#catalog;
    if (batch.settings.load !== '' && !compatibility.allows('load-ids')) batch.settings.load = '';
    const nowMs = batch.settings.takenMs ?? this.#clock.nowMs();
    const limits = only ? undefined : this.#limits.of(table, nowMs);
    const pendingRead = limits?.pendingRead();
    if (pendingRead !== undefined) {
      await pendingRead;
      table = this.#refetchTable(table);
    }
    const writes = this.#writesOf(table);
    rows.begin(batch.records);

    const admit = () =>
      admitRecords(batch, rows, {
        table,
        writes,
        limits,
        window: new TimeWindow(table, nowMs, batch.settings),
        isCompatible:
          batch.settings.rules === 'store' && !compatibility.allows('values-beyond-api'),
      });
    let additions = admit();
    // The series may have rows that this process has not seen, unless it has only just looked.
    const reading = limits && !pendingRead && countLimited(rows) > 0 && limits.readAgain();
    if (reading) {
      await reading;
      table = this.#refetchTable(table);
      additions = admit();
    }
    if (this.#others !== undefined && hasCatalogRejection(rows)) {
      // Clients do not retry a rejection, and another member may have just altered the table.
      await this.#catalog.catchUp();
      table = this.#refetchTable(table);
      additions = admit();
    }
    for (let attempt = 1; additions !== undefined; attempt++) {
      if (attempt > SCHEMA_ATTEMPTS_MAX) throw schemaBusy();
      // Revalidate against the current schema whatever the result: a failure means that another
      // request changed the schema first.
      await this.#catalog.extendSchema(table.id, additions);
      table = this.#refetchTable(table);
      additions = admit();
    }
    const limited = limits && !batch.settings.isProbe ? countLimited(rows) : 0;
    if (limited > 0)
      this.#metrics?.seriesLimited.inc(
        { table: `${table.database}.${ownerOf(table.name)}` },
        limited,
      );

    if (batch.settings.isCheck) return this.#outcomes(rows, [], 0, batch.settings);
    const losers = await storeRows(
      batch,
      rows,
      { table, writes, only },
      {
        catalog: this.#catalog,
        memory: this.#memory,
        recent: this.#recent,
        holds: this.#holds,
        locks: this.#locks,
        attempts: this.#attempts,
        earlier: this.#earlier,
        checkTile: this.#checkTile,
        inlineManifest: this.#inlineManifest,
        fence: this.#others,
      },
    );
    if (batch.settings.isReported)
      for (const { recordIndex } of losers) rows.isLate[recordIndex] = 0;
    const lost = losers.filter(({ recordIndex }) => rows.isLate[recordIndex] === 1);
    if (lost.length > 0) this.#losses?.add(lateLossesOf(batch, table, lost));
    return this.#outcomes(rows, losers, lost.length, batch.settings);
  }

  #tableOf({ database, table }: RecordBatch, accountId: string): TableEntry {
    const entry = this.#catalog.forAccount(accountId).table({ database, table });
    if (entry.view === undefined) return entry;
    throw validation(`${database}.${table} is a view, so records cannot be written to it.`);
  }

  #refetchTable(table: TableEntry): TableEntry {
    const now = presentTable(this.#catalog, table.id);
    if (now !== undefined) return now;
    throw missingTable(table.name);
  }

  #writesOf(table: TableEntry): TableWrites {
    let writes = this.#tables.get(table.id);
    if (writes === undefined) {
      writes = new TableWrites(table.id);
      this.#tables.set(table.id, writes);
    }
    return writes;
  }

  #outcomes(
    rows: RecordStates,
    losers: readonly RejectedRow[],
    lateDropped: number,
    { isReported, expectsConflicts, isProbe, isCheck }: WriteSettings,
  ): readonly RecordOutcome[] {
    for (const rejected of losers) {
      const row = rejected.recordIndex;
      if (rows.isLate[row] === 0) rows.rejection[row] = versionRejection(rejected);
    }
    const metrics = isProbe ? undefined : this.#metrics;
    const outcomes: RecordOutcome[] = [];
    let memoryStore = 0;
    let magneticStore = 0;
    for (let row = 0; row < rows.count; row++) {
      const rejection = rows.rejection[row];
      const shard = rows.remoteShard[row];
      if (rejection !== undefined)
        outcomes.push(rejectedOutcome(rejection, expectsConflicts, metrics));
      else if (shard !== undefined) outcomes.push({ kind: 'elsewhere', shard });
      else if (rows.isLate[row] === 1) {
        outcomes.push(isReported && rows.isRepeat[row] === 1 ? REPEATED : IN_MAGNETIC);
        magneticStore++;
      } else {
        outcomes.push(isReported && rows.isRepeat[row] === 1 ? REPEATED : IN_MEMORY);
        memoryStore++;
      }
    }
    const records = isCheck ? undefined : metrics?.records;
    records?.inc({ outcome: 'memory' }, memoryStore);
    records?.inc({ outcome: 'magnetic' }, magneticStore - lateDropped);
    records?.inc({ outcome: 'late_dropped' }, lateDropped);
    return outcomes;
  }
}

function rejectedOutcome(
  { kind, reason, existingVersion }: Rejection,
  expectsConflicts: boolean,
  metrics: IngestMetrics | undefined,
): RecordOutcome {
  if (!expectsConflicts || existingVersion === undefined)
    metrics?.records.inc({ outcome: `rejected_${kind.replace('-', '_')}` });
  return { kind: 'rejected', reason, ...(existingVersion !== undefined && { existingVersion }) };
}

/** The kinds of rejection that a change of the table's definition can lift. */
const CATALOG_REJECTIONS: readonly unknown[] = ['type-conflict', 'time', 'partition-key'];

function hasCatalogRejection({ rejection, count }: RecordStates): boolean {
  for (let row = 0; row < count; row++) {
    if (CATALOG_REJECTIONS.includes(rejection[row]?.kind)) return true;
  }
  return false;
}

/** Counts the records that a limit on series has rejected. */
function countLimited({ rejection, count }: RecordStates): number {
  let limited = 0;
  for (let row = 0; row < count; row++) if (rejection[row]?.isSeriesLimit) limited++;
  return limited;
}

function schemaBusy(): ServiceError {
  return new ServiceError(
    'ThrottlingException',
    'The schema of the table is changing too fast. Retry the request.',
  );
}

function ownersBusy(): ServiceError {
  return new ServiceError(
    'ThrottlingException',
    'The tiles of the request are changing their owner. Retry the request.',
  );
}

/**
 * Ingest's interface for forwarding rows to other processes. Higher layers implement it, because
 * they know which process owns each shard and how to reach it.
 */
export interface OtherOwners extends Fence {
  /**
   * Sends these records to the owners of their shards, which call Ingest.writeShards(); that may be
   * this process if it has regained a shard. Resolves with each owner's outcomes, and waits a
   * limited time for a shard that is changing owner. Rejects if an owner fails the whole request.
   * Rows stored by other owners then remain, and are accepted as duplicates on retry.
   */
  write(batch: RecordBatch, left: RecordsLeft): Promise<readonly PartialOutcomes[]>;
}

export interface RecordsLeft {
  /** The table that the request names, by the id that this process knows. */
  readonly table: TableId;
  readonly records: ReadonlyMap<ShardId, readonly number[]>;
}

/** The part of a request that an owner has to store. */
export interface ShardRows {
  /** The table's id in the forwarding process. The owner may not know the table yet. */
  readonly table: TableId;
  readonly shards: ReadonlySet<ShardId>;
}
