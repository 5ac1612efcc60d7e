/**
 * A shard: the generations of its tiles, and the WAL that all their rows go through. This process
 * either owns and writes the WAL, or follows it as a replica.
 *
 *     replica ────── own(): applies what is missing ──────► owner
 *     applies the                                           applies what it appended
 *     WAL's entries ◄──── disown(): nothing in flight ◄──── once that is durable
 *
 * `applied` is the index of the next entry to apply. Only one source advances it at a time: a
 * follower, the replay of a WAL that is being taken over, or the owner's own writes. Each source
 * has an epoch; a superseded source notices at its next entry that its epoch is stale, and stops.
 *
 * The WAL does the fencing: an owner learns from a rejected append (StaleWriter) that another
 * process has taken over. The new owner's WAL then decides the outcome of the rows in flight: rows
 * that it contains come back with its entries, and the others were never stored.
 */
import { assert } from '../base/assert.ts';
import type { GenerationId, LogIndex, ShardId } from '../base/brand.ts';
import { PriorityQueue } from '../base/collections/priority-queue.ts';
import {
  type Log,
  type LogEntry,
  type LogFollower,
  LogTrimmed,
  lossOf,
  StaleWriter,
} from '../substrate/wal/api.ts';
import type { RecoveryOptions, RecoverySummary } from './contract.ts';
import { decodeEntry, MalformedEntry, readEntryOwner } from './log/batch-format.ts';
import { RecoveryProgress } from './log/recovery-progress.ts';
import { ReplayPasses } from './log/replay-passes.ts';
import { SeriesBinding } from './series/series-binding.ts';
import type { HotTile } from './tile/hot-tile.ts';
import type { LoggedBytes, TileLog, TileWriter } from './tile/tile-writer.ts';

/** Thrown when a write is rejected because another process owns the shard, or is about to. */
export class NotOwner extends Error {
  override readonly name = 'NotOwner';
  readonly shard: ShardId;

  constructor(shard: ShardId) {
    super(`shard ${shard} is not owned here`);
    this.shard = shard;
  }
}

export interface ShardOptions {
  /** Updates the open generations to the current metadata. */
  readonly catchUp: (() => Promise<void>) | undefined;
  /** Called when another process has taken over the WAL, or the WAL has failed; once per own(). */
  readonly onLost: ((shard: ShardId) => void) | undefined;
  /** Whether the memory for rows is full. */
  readonly isFull: () => boolean;
  /** Drops the rows of a generation, which stays open. */
  readonly empty: (generation: GenerationId) => void;
  /** Called when an entry has been applied to a generation. */
  readonly onApplied: (tile: HotTile) => void;
}

interface AppliedWaiter {
  readonly index: LogIndex;
  readonly resolve: () => void;
}

export class Shard implements TileLog {
  readonly id: ShardId;
  readonly logged: LoggedBytes = { bytes: 0 };
  readonly #options: ShardOptions;
  readonly #writers = new Map<GenerationId, TileWriter>();
  /** The generations that have entries, by their first one. */
  readonly #firstEntries = new PriorityQueue<GenerationId>();
  /** Series bindings of the generations whose entries are read from the WAL. */
  readonly #bindings = new Map<GenerationId, SeriesBinding>();
  /**
   * The last placeholder for a lost entry. Later entries may refer to definitions that were lost
   * with it.
   */
  #lost: LogIndex | undefined;
  #log: Log | undefined;
  /** The last follower, which may be closed. */
  #follower: LogFollower | undefined;
  #refusal: Error | undefined;
  #applied = 0 as LogIndex;
  /**
   * Incremented for each new source of entries. Only the source with this epoch may apply entries.
   */
  #epoch = 0;
  /** The epoch of the takeover in progress. */
  #takeoverEpoch: number | undefined;
  /** Set during the replay of a WAL whose rows may not all fit in memory. */
  #passes: ReplayPasses | undefined;
  #isFreeingMemory = false;
  /** All generations up to this id are open or dropped, because ids ascend. */
  #lastKnownGeneration = 0 as GenerationId;
  #waiters: AppliedWaiter[] = [];
  #appending = 0;
  /** Callbacks to run when no append is in flight. */
  readonly #settled: (() => void)[] = [];

  constructor(id: ShardId, options: ShardOptions) {
    this.id = id;
    this.#options = options;
    this.#refusal = new NotOwner(id);
  }

  /** The error with which writes are rejected; undefined while they are accepted. */
  get refusal(): Error | undefined {
    return this.#refusal;
  }

  /** Also true after the shard's WAL has failed, because no other process is known to own it. */
  get isOwned(): boolean {
    return this.#isFreeingMemory || !(this.#refusal instanceof NotOwner);
  }

  /**
   * Whether replay has deferred the generation for lack of memory, so its rows are only in the WAL.
   */
  isDeferred(generation: GenerationId): boolean {
    return this.#passes?.isDeferred(generation) === true;
  }

  get log(): Log {
    assert(this.#log !== undefined, `shard ${this.id} has no log to write to`);
    return this.#log;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  /** The generation that needs the oldest entry. */
  get oldestGeneration(): GenerationId | undefined {
    return this.#firstEntries.first;
  }

  retain(generation: GenerationId, entry: LogIndex): void {
    this.#firstEntries.set(generation, entry);
  }

  changed(tile: HotTile): void {
    this.#options.onApplied(tile);
  }

  add(writer: TileWriter): void {
    const { id } = writer.tile;
    this.#writers.set(id, writer);
    this.#firstEntries.delete(id);
    if (id > this.#lastKnownGeneration) this.#lastKnownGeneration = id;
  }

  remove(generation: GenerationId): void {
    this.#writers.delete(generation);
    this.#firstEntries.delete(generation);
    this.#bindings.delete(generation);
  }

  // --- as a replica ---

  /** Applies entries until the follower is closed, or another source supersedes it. */
  async replicate(follower: LogFollower): Promise<void> {
    if (this.#log !== undefined || this.#takeoverEpoch !== undefined) return;
    this.#follower = follower;
    const epoch = ++this.#epoch;
    while (epoch === this.#epoch) {
      try {
        await this.#applyAll(follower.entries(this.#applied), epoch);
        return;
      } catch (error) {
        if (!(error instanceof LogTrimmed)) throw error;
        await this.#skipTrimmed(follower, epoch, error);
      }
    }
  }

  /** Once the catalog is up to date, the generations of truncated entries are dropped or frozen. */
  async #skipTrimmed(follower: LogFollower, epoch: number, trimmed: LogTrimmed): Promise<void> {
    const { first } = await follower.bounds();
    await this.#options.catchUp?.();
    if (epoch !== this.#epoch) return;
    if (first <= this.#applied) throw trimmed;
    this.#skipTo(first);
  }

  /** The skipped entries may be those of a new owner, which gave the series other ids. */
  #skipTo(first: LogIndex): void {
    this.#bindings.clear();
    this.advance(first);
  }

  /**
   * Resolves with true once all entries below `index` are applied, or with false if the signal
   * comes first.
   */
  waitApplied(index: LogIndex, signal: AbortSignal): Promise<boolean> {
    if (index <= this.#applied) return Promise.resolve(true);
    if (signal.aborted) return Promise.resolve(false);
    this.#follower?.expect(index);
    return new Promise((resolve) => {
      const giveUp = (): void => {
        this.#waiters = this.#waiters.filter((one) => one !== waiter);
        resolve(false);
      };
      const succeed = (): void => {
        signal.removeEventListener('abort', giveUp);
        resolve(true);
      };
      const waiter = { index, resolve: succeed };
      this.#waiters.push(waiter);
      signal.addEventListener('abort', giveUp, { once: true });
    });
  }

  /**
   * Resets the shard as if no entry had been read. Returns false when it is owned, or about to be.
   */
  forget(): boolean {
    if (this.#log !== undefined || this.#takeoverEpoch !== undefined) return false;
    this.#epoch += 1;
    this.#applied = 0 as LogIndex;
    this.#lost = undefined;
    this.#bindings.clear();
    return true;
  }

  // --- as an owner ---

  /**
   * Takes over the WAL. Writes are accepted once the promise resolves, which is immediate if no
   * entry is missing.
   */
  async own(log: Log, options: RecoveryOptions): Promise<RecoverySummary> {
    if (this.#log !== undefined) await this.disown();
    const epoch = ++this.#epoch;
    const progress = new RecoveryProgress(options);
    this.#takeoverEpoch = epoch;
    try {
      const { first, durable } = log;
      // Another process has taken over the WAL since it was opened, and has written to it.
      if (this.#applied > durable) throw new NotOwner(this.id);
      if (this.#applied < first) this.#skipTo(first);
      if (this.#applied < durable) await this.#applyLog(log, epoch, { ...options, progress });
      if (epoch !== this.#epoch) throw new NotOwner(this.id);
      assert(this.#applied === durable, `shard ${this.id} is not where its log ends`);
    } finally {
      if (this.#takeoverEpoch === epoch) this.#takeoverEpoch = undefined;
    }
    this.#bindings.clear();
    // This owner's entries must be readable without the series definitions of earlier owners.
    for (const { tile } of this.#writers.values()) tile.series.isLogged.fill(0);
    this.#log = log;
    this.#refusal = undefined;
    return progress.end();
  }

  /**
   * Rejects new writes. Resolves when all writes in flight have settled and failed ones are
   * dropped.
   */
  async disown(): Promise<void> {
    const log = this.#log;
    if (log === undefined) return;
    this.#rejectWrites(new NotOwner(this.id));
    if (this.#appending > 0) await new Promise<void>((resolve) => this.#settled.push(resolve));
    if (this.#log !== log) return;
    this.#log = undefined;
    for (const [generation, writer] of this.#writers) {
      writer.forgetInFlight();
      this.#bindings.set(generation, SeriesBinding.ofOwn(writer.tile));
    }
  }

  /** Truncates the WAL up to the oldest entry that an open generation needs. */
  async trim(): Promise<void> {
    if (this.#log === undefined || this.#refusal !== undefined) return;
    await this.#log.trim(Math.min(this.#log.durable, this.#firstEntries.lowest) as LogIndex);
  }

  /** Throws if the shard is not owned here without interruption. */
  async logAgain(writer: TileWriter): Promise<void> {
    const log = this.#log;
    await writer.logAgain(() => {
      if (this.#refusal !== undefined) throw this.#refusal;
      if (this.#log !== log) throw new NotOwner(this.id);
    });
  }

  /**
   * Rotates the WAL, so that its current entries are deleted as soon as no generation needs them.
   * Resolves with a function that reports whether they are gone.
   */
  async releaseEntries(): Promise<() => boolean> {
    const log = this.#log;
    const end = (await log?.divide?.()) ?? log?.durable ?? 0;
    return () => this.#log === undefined || this.#log.first >= end;
  }

  began(): void {
    this.#appending += 1;
  }

  ended(): void {
    this.#appending -= 1;
    if (this.#appending === 0) for (const resolve of this.#settled.splice(0)) resolve();
  }

  /** Records that all entries below `next` are applied. */
  advance(next: LogIndex): void {
    this.#applied = next;
    if (this.#waiters.length === 0) return;
    const due = this.#waiters.filter(({ index }) => index <= next);
    this.#waiters = this.#waiters.filter(({ index }) => index > next);
    for (const { resolve } of due) resolve();
  }

  /** Rejects all further writes, and returns the error for the writes in flight. */
  failed(cause: Error): Error {
    if (this.#refusal === undefined) {
      this.#rejectWrites(cause instanceof StaleWriter ? new NotOwner(this.id) : cause);
      this.#options.onLost?.(this.id);
    }
    return this.#refusal ?? cause;
  }

  #rejectWrites(refusal: Error): void {
    this.#refusal = refusal;
    for (const writer of this.#writers.values()) writer.refuseWaiting(refusal);
  }

  // --- WAL entries ---

  /**
   * Replays all missing entries, in several passes if they do not fit in memory (replay-passes.ts).
   */
  async #applyLog(
    log: Log,
    epoch: number,
    { makeSpace, onOverflow, progress }: RecoveryOptions & { readonly progress: RecoveryProgress },
  ): Promise<void> {
    const [first, loggedBytes] = [this.#applied, this.logged.bytes];
    if (makeSpace === undefined) return await this.#applyAll(log.read(first), epoch, progress);
    const passes = new ReplayPasses(onOverflow);
    this.#passes = passes;
    try {
      await this.#applyAll(log.read(first), epoch, progress);
      while (!passes.isComplete && epoch === this.#epoch) {
        this.#isFreeingMemory = true;
        await makeSpace();
        this.#isFreeingMemory = false;
        passes.next();
        progress.readAgain();
        this.#applied = first;
        this.logged.bytes = loggedBytes;
        await this.#applyAll(log.read(first), epoch, progress);
      }
    } finally {
      this.#isFreeingMemory = false;
      this.#passes = undefined;
    }
  }

  /**
   * While memory is full, drops the newest generations of this pass and defers them to the next.
   */
  #deferWhileFull(passes: ReplayPasses, progress: RecoveryProgress | undefined): void {
    while (this.#options.isFull()) {
      const generation = passes.deferNewest();
      if (generation === undefined) return;
      progress?.forget(this.#writers.get(generation)?.tile.chunks.rows ?? 0);
      this.#bindings.delete(generation);
      this.#options.empty(generation);
    }
  }

  async #applyAll(
    entries: AsyncIterable<LogEntry>,
    epoch: number,
    progress?: RecoveryProgress,
  ): Promise<void> {
    for await (const { index, payload } of entries) {
      const loss = lossOf(payload);
      if (loss !== undefined) {
        if (loss === 'of-several-owners') this.#bindings.clear();
        this.#lost = index;
        this.advance((index + 1) as LogIndex);
        continue;
      }
      const { generation } = readEntryOwner(payload);
      if (generation > this.#lastKnownGeneration) await this.#catchUpTo(generation);
      if (epoch !== this.#epoch) return;
      assert(index === this.#applied, `entry ${index} instead of ${this.#applied}`);
      const rows = this.#apply(index, payload);
      this.advance((index + 1) as LogIndex);
      progress?.add(payload.length, rows);
      if (this.#passes !== undefined) this.#deferWhileFull(this.#passes, progress);
    }
  }

  /**
   * Updates the catalog. A generation is recorded there before its first entry is written, so after
   * this call it is either known or dropped.
   */
  async #catchUpTo(generation: GenerationId): Promise<void> {
    await this.#options.catchUp?.();
    if (generation > this.#lastKnownGeneration) this.#lastKnownGeneration = generation;
  }

  /**
   * Applies an entry and returns its number of rows, or undefined if its generation is not open.
   */
  #apply(index: LogIndex, payload: Uint8Array): number | undefined {
    const { generation, table } = readEntryOwner(payload);
    const writer = this.#writers.get(generation);
    if (writer === undefined || this.#passes?.takes(generation) === false) {
      this.logged.bytes += payload.length;
      return undefined;
    }
    // Retain the placeholder in the WAL as long as this entry, so that a later recovery knows why
    // series lack their definitions.
    if (this.#lost !== undefined) writer.countEntry(this.#lost, 0);
    writer.countEntry(index, payload.length);
    const { tile } = writer;
    if (table !== tile.table) {
      throw new MalformedEntry(`generation ${generation} in table ${table} and ${tile.table}`);
    }
    let binding = this.#bindings.get(generation);
    if (binding === undefined) {
      binding = new SeriesBinding(tile);
      this.#bindings.set(generation, binding);
    }
    const entry = decodeEntry(payload);
    // A frozen generation may have been logged again. Its earlier entries are then truncated, but
    // not all at once, and the rows of those that remain are in the copy as well.
    const series = binding.bind(entry, { mayLack: this.#lost !== undefined || writer.isFrozen });
    tile.apply(entry, series);
    this.changed(tile);
    return series.reduce((rows, id) => (id < 0 ? rows : rows + 1), 0);
  }
}
