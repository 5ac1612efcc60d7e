/**
 * One shard: the generations of its tiles, and the log that all their rows go through. Either this
 * process owns the log and writes it, or it follows the log that another process writes.
 *
 *     replica ────── own(): applies what is missing ──────► owner
 *     applies the                                           applies what it appended
 *     log's entries ◄──── disown(): nothing in flight ◄──── once that is durable
 *
 * `applied` is the index of the entry that is applied next. Only one source at a time advances it:
 * a follower, a log that is being taken over, or the owner's own writes. Each source has a turn; a
 * source that was overtaken finds at the next entry that its turn is over, and ends.
 *
 * The log decides who owns it: an owner learns from a refused append that another process has taken
 * over (StaleWriter). What became of its rows in flight is then up to the new owner's log: rows
 * that it contains come back with its entries, and the others were never stored.
 */
import { assert } from '../base/assert.ts';
import type { GenerationId, LogIndex, ShardId } from '../base/brand.ts';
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
import { LogPortions } from './log/log-portions.ts';
import { RecoveryProgress } from './log/recovery-progress.ts';
import { SeriesBinding } from './series/series-binding.ts';
import type { LoggedBytes, TileLog, TileWriter } from './tile/tile-writer.ts';

/** Thrown when a write was refused because another process owns the shard, or is about to. */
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
  /**
   * Called when another process has taken over the log, or the log has failed; once for each own().
   */
  readonly onLost: ((shard: ShardId) => void) | undefined;
  /** Whether there is no more room in memory for rows. */
  readonly isFull: () => boolean;
  /** Drops the rows of a generation, which stays open. */
  readonly empty: (generation: GenerationId) => void;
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
  /** Series bindings of the generations whose entries are read from the log. */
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
  /** Number of sources of entries that there have been; the latest one has the turn. */
  #turn = 0;
  /** The turn of the log that is being taken over. */
  #taking: number | undefined;
  /** Set while taking over a log whose rows may not all fit in memory. */
  #portions: LogPortions | undefined;
  #isMakingRoom = false;
  /** All generations up to this id are open or dropped, because ids ascend. */
  #known = 0 as GenerationId;
  #waiters: AppliedWaiter[] = [];
  #appending = 0;
  /** Functions to call when no append is under way any more. */
  readonly #settled: (() => void)[] = [];

  constructor(id: ShardId, options: ShardOptions) {
    this.id = id;
    this.#options = options;
    this.#refusal = new NotOwner(id);
  }

  /** The error with which writes are refused; undefined while they are accepted. */
  get refusal(): Error | undefined {
    return this.#refusal;
  }

  /**
   * Also true while the shard's log has failed, because then no other process is known to own it.
   */
  get isOwned(): boolean {
    return this.#isMakingRoom || !(this.#refusal instanceof NotOwner);
  }

  /**
   * Whether rows of the generation are only in the log so far, because there was no room for them.
   */
  isPutOff(generation: GenerationId): boolean {
    return this.#portions?.isPutOff(generation) === true;
  }

  get log(): Log {
    assert(this.#log !== undefined, `shard ${this.id} has no log to write to`);
    return this.#log;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  add(writer: TileWriter): void {
    const { id } = writer.tile;
    this.#writers.set(id, writer);
    if (id > this.#known) this.#known = id;
  }

  remove(generation: GenerationId): void {
    this.#writers.delete(generation);
    this.#bindings.delete(generation);
  }

  // --- as a replica ---

  /** Applies entries until the follower is closed, or another source has taken the turn. */
  async replicate(follower: LogFollower): Promise<void> {
    if (this.#log !== undefined || this.#taking !== undefined) return;
    this.#follower = follower;
    const turn = ++this.#turn;
    while (turn === this.#turn) {
      try {
        await this.#applyAll(follower.entries(this.#applied), turn);
        return;
      } catch (error) {
        if (!(error instanceof LogTrimmed)) throw error;
        await this.#skipTrimmed(follower, turn, error);
      }
    }
  }

  /** Skips trimmed entries. They belong to dropped generations, once the catalog is up to date. */
  async #skipTrimmed(follower: LogFollower, turn: number, trimmed: LogTrimmed): Promise<void> {
    const { first } = await follower.bounds();
    await this.#options.catchUp?.();
    if (turn !== this.#turn) return;
    if (first <= this.#applied) throw trimmed;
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
    if (this.#log !== undefined || this.#taking !== undefined) return false;
    this.#turn += 1;
    this.#applied = 0 as LogIndex;
    this.#lost = undefined;
    this.#bindings.clear();
    return true;
  }

  // --- as an owner ---

  /**
   * Takes over the log. Writes are accepted when the promise resolves; it does so at once if no
   * entry is missing.
   */
  async own(log: Log, options: RecoveryOptions): Promise<RecoverySummary> {
    if (this.#log !== undefined) await this.disown();
    const turn = ++this.#turn;
    const progress = new RecoveryProgress(options);
    this.#taking = turn;
    try {
      const { first, durable } = log;
      // Another process has taken the log over since it was opened, and has written to it.
      if (this.#applied > durable) throw new NotOwner(this.id);
      if (this.#applied < first) this.advance(first);
      if (this.#applied < durable) await this.#applyLog(log, turn, { ...options, progress });
      if (turn !== this.#turn) throw new NotOwner(this.id);
      assert(this.#applied === durable, `shard ${this.id} is not where its log ends`);
    } finally {
      if (this.#taking === turn) this.#taking = undefined;
    }
    this.#bindings.clear();
    // The entries of this owner have to make sense without the definitions of earlier owners.
    for (const { tile } of this.#writers.values()) tile.series.isLogged.fill(0);
    this.#log = log;
    this.#refusal = undefined;
    return progress.end();
  }

  /**
   * Refuses new writes, and resolves when all writes under way are decided and the refused ones
   * dropped.
   */
  async disown(): Promise<void> {
    const log = this.#log;
    if (log === undefined) return;
    this.#refuse(new NotOwner(this.id));
    if (this.#appending > 0) await new Promise<void>((resolve) => this.#settled.push(resolve));
    if (this.#log !== log) return;
    this.#log = undefined;
    for (const [generation, writer] of this.#writers) {
      writer.forgetInFlight();
      this.#bindings.set(generation, SeriesBinding.ofOwn(writer.tile));
    }
  }

  /** Lets the log delete the entries that no open generation needs. */
  async trim(): Promise<void> {
    if (this.#log === undefined || this.#refusal !== undefined) return;
    let needed = this.#log.durable;
    for (const { firstEntry } of this.#writers.values()) {
      if (firstEntry !== undefined && firstEntry < needed) needed = firstEntry;
    }
    await this.#log.trim(needed);
  }

  /**
   * Has all entries of now deleted as soon as no generation needs them. Resolves with a function
   * that tells whether they are.
   */
  async giveUpEntries(): Promise<() => boolean> {
    const log = this.#log;
    await log?.divide?.();
    const end = log?.durable ?? 0;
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

  /** Refuses all further writes, and returns the error for the writes under way. */
  failed(cause: Error): Error {
    if (this.#refusal === undefined) {
      this.#refuse(cause instanceof StaleWriter ? new NotOwner(this.id) : cause);
      this.#options.onLost?.(this.id);
    }
    return this.#refusal ?? cause;
  }

  #refuse(refusal: Error): void {
    this.#refusal = refusal;
    for (const writer of this.#writers.values()) writer.refuseWaiting(refusal);
  }

  // --- entries of the log ---

  /**
   * Applies all missing entries, in several passes if they do not fit in memory (log-portions.ts).
   */
  async #applyLog(
    log: Log,
    turn: number,
    { makeSpace, progress }: RecoveryOptions & { readonly progress: RecoveryProgress },
  ): Promise<void> {
    const [first, loggedBytes] = [this.#applied, this.logged.bytes];
    if (makeSpace === undefined) return await this.#applyAll(log.read(first), turn, progress);
    const portions = new LogPortions();
    this.#portions = portions;
    try {
      await this.#applyAll(log.read(first), turn, progress);
      while (!portions.isComplete && turn === this.#turn) {
        this.#isMakingRoom = true;
        await makeSpace();
        this.#isMakingRoom = false;
        portions.next();
        progress.readAgain();
        this.#applied = first;
        this.logged.bytes = loggedBytes;
        await this.#applyAll(log.read(first), turn, progress);
      }
    } finally {
      this.#isMakingRoom = false;
      this.#portions = undefined;
    }
  }

  /**
   * Once memory is full, drops the youngest generations of this pass and leaves them to the next
   * one.
   */
  #putOff(portions: LogPortions, progress: RecoveryProgress | undefined): void {
    while (this.#options.isFull()) {
      const generation = portions.putOff();
      if (generation === undefined) return;
      progress?.forget(this.#writers.get(generation)?.tile.chunks.rows ?? 0);
      this.#bindings.delete(generation);
      this.#options.empty(generation);
    }
  }

  async #applyAll(
    entries: AsyncIterable<LogEntry>,
    turn: number,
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
      if (generation > this.#known) await this.#getToKnow(generation);
      if (turn !== this.#turn) return;
      assert(index === this.#applied, `entry ${index} instead of ${this.#applied}`);
      const rows = this.#apply(index, payload);
      this.advance((index + 1) as LogIndex);
      progress?.add(payload.length, rows);
      if (this.#portions !== undefined) this.#putOff(this.#portions, progress);
    }
  }

  /**
   * Updates the catalog. A generation is recorded there before its first entry is written, so after
   * this call it is either known or dropped.
   */
  async #getToKnow(generation: GenerationId): Promise<void> {
    await this.#options.catchUp?.();
    if (generation > this.#known) this.#known = generation;
  }

  /**
   * Applies an entry and returns its number of rows, or undefined if its generation is not open.
   */
  #apply(index: LogIndex, payload: Uint8Array): number | undefined {
    const { generation, table } = readEntryOwner(payload);
    const writer = this.#writers.get(generation);
    if (writer === undefined || this.#portions?.takes(generation) === false) {
      this.logged.bytes += payload.length;
      return undefined;
    }
    // The log keeps the placeholder as long as this entry, so that a later start knows why series
    // lack their definitions.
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
    const series = binding.bind(entry, { mayLack: this.#lost !== undefined });
    tile.apply(entry, series);
    return series.reduce((rows, id) => (id < 0 ? rows : rows + 1), 0);
  }
}
