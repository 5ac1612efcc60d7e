/**
 * The logs of a simulated cell, with the semantics of NATS servers: each entry is stored once, in
 * order, and only the last process to open a log may append to it.
 *
 * Requests and responses both have latency. An entry may therefore be durable although its owner
 * has died, or learns only later that another process has taken over.
 *
 * Requests can have unknown outcomes, as with real servers. A metadata request times out after 30
 * seconds, and a WAL append can fail. In both cases the request may have taken effect, may take
 * effect later, or may never do so.
 */
import type { BackupWatermark } from '../../../src/backup/api.ts';
import type { LogIndex } from '../../../src/base/brand.ts';
import { ServiceError } from '../../../src/base/errors.ts';
import { NATS_SILENCE_MS_MAX } from '../../../src/base/limits/substrate.ts';
import type { GuardedLog } from '../../../src/substrate/metadata/api.ts';
import { NatsSilent } from '../../../src/substrate/nats/api.ts';
import {
  type FollowedLogs,
  LogClosed,
  type LogEntry,
  LogFailed,
  type LogFollower,
  LogIncomplete,
  LogTrimmed,
  type OpenLogOptions,
  type SharedLog,
  StaleWriter,
} from '../../../src/substrate/wal/api.ts';
import type { CellGround } from './sim-ground.ts';
import type { SimProcess } from './sim-process.ts';

const METADATA = 'metadata';
/** The retry interval for a request that no leader responds to. */
const AGAIN_MS = 250;
/** How often owners check that their streams exist. */
const LOOK_MS = 5000;
/** A request that its sender has given up can still arrive within this time after a reconnect. */
const STRAGGLER_MS_MAX = 3000;

class Stream {
  /** When the stream vanished, by simulated time. */
  goneMs = Number.POSITIVE_INFINITY;
  /** Until this time the stream has no leader and does not respond. */
  awayUntilMs = 0;
  readonly #entries: Uint8Array[] = [];
  readonly #waiting = new Set<() => void>();
  first = 0;
  /** Grows each time that a process opens the log. */
  owner = 0;

  get end(): number {
    return this.first + this.#entries.length;
  }

  push(entry: Uint8Array): void {
    this.#entries.push(entry);
    this.wake();
  }

  wake(): void {
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }

  at(index: number): LogEntry {
    if (index < this.first) throw new LogTrimmed(`the log begins with entry ${this.first}`);
    return { index: index as LogIndex, payload: this.#entries[index - this.first]!.slice() };
  }

  trim(most: number): void {
    const upTo = Math.min(most, this.end);
    if (upTo <= this.first) return;
    this.#entries.splice(0, upTo - this.first);
    this.first = upTo;
  }

  /** Resolves when there are entries from this index on. */
  grown(index: number): Promise<void> {
    if (this.end > index) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.add(resolve));
  }
}

export interface RecordEvent {
  readonly member: string;
  readonly kind: string;
  readonly stage: 'sent' | 'stored';
}

/** The servers, which outlive all members. */
export class SimNats {
  readonly #streams = new Map<string, Stream>();
  /** Whether a log rejects entries from previous owners. */
  readonly isFenced: boolean;
  /** Called with each metadata record when a member sends it, and again when it is stored. */
  onRecord: ((event: RecordEvent) => void) | undefined;
  /** The number of coming WAL appends that fail with an unknown outcome. */
  failingAppends = 0;

  constructor({ isFenced }: { readonly isFenced: boolean }) {
    this.isFenced = isFenced;
  }

  isOwner(stream: Stream, owner: number): boolean {
    return stream.owner === owner || !this.isFenced;
  }

  stream(name: string): Stream {
    const stream = this.#streams.get(name) ?? new Stream();
    this.#streams.set(name, stream);
    return stream;
  }

  /** Takes the leaders away from the chosen streams until this time. */
  elect(isElected: () => boolean, untilMs: number): void {
    for (const stream of this.#streams.values()) if (isElected()) stream.awayUntilMs = untilMs;
  }

  /** Whether the stream exists. Owners create it, and followers may arrive earlier. */
  has(name: string): boolean {
    return (this.#streams.get(name)?.owner ?? 0) > 0;
  }

  /** Deletes a stream and all its entries. */
  vanish(name: string, atMs: number): void {
    this.stream(name).goneMs = atMs;
    if (name === METADATA) this.stream(name).wake();
    this.#streams.delete(name);
  }

  get names(): readonly string[] {
    return [...this.#streams.keys()].sort();
  }
}

export interface NatsClientOptions {
  readonly ground: CellGround;
  readonly process: SimProcess;
  /** The name of the member, as the network knows it. */
  readonly name: string;
  /** Determines which entries must not be truncated yet. */
  readonly watermark: Pick<BackupWatermark, 'retainedFrom'> | undefined;
}

/** The servers as one member sees them. */
export class NatsClient implements FollowedLogs {
  readonly #options: NatsClientOptions;

  constructor(options: NatsClientOptions) {
    this.#options = options;
  }

  isOwner(stream: Stream, owner: number): boolean {
    return this.#options.ground.nats.isOwner(stream, owner);
  }

  /** While full, members send no rows, which leaves space for the metadata. */
  get isFull(): boolean {
    return this.#options.ground.full.has('nats');
  }

  /**
   * Runs `work` on the servers, or on the leader of a stream. The promise never settles if the
   * process has exited.
   */
  async ask<T>(work: () => T, stream?: Stream): Promise<T> {
    const { ground, name, process } = this.#options;
    const { network, time } = ground;
    if (!process.isAlive) return await new Promise(() => {});
    await network.reach(name, 'nats');
    await network.work('nats');
    while ((stream?.awayUntilMs ?? 0) > time.nowMs) await time.sleep(AGAIN_MS);
    // A deleted stream does not respond until its owner checks whether it exists.
    while ((stream?.goneMs ?? Number.POSITIVE_INFINITY) < time.nowMs) {
      await time.sleep(AGAIN_MS);
      if (time.nowMs > stream!.goneMs + LOOK_MS) return await process.hear(Promise.reject(gone()));
    }
    const outcome = settled(work);
    await network.reach('nats', name);
    return await new Promise((resolve, reject) => {
      process.wake(() => ('error' in outcome ? reject(outcome.error) : resolve(outcome.value)));
    });
  }

  get isOverlooked(): boolean {
    return this.#options.ground.network.overlooked === this.#options.name;
  }

  /** Like ask(), but throws NatsSilent if there is no response in time. */
  askOrTimeOut<T>(what: string, work: () => T, stream: Stream): Promise<T> {
    return new Promise((resolve, reject) => {
      let hasTimedOut = false;
      const cancel = this.#options.process.timers.after(NATS_SILENCE_MS_MAX, () => {
        hasTimedOut = true;
        reject(new NatsSilent(what, undefined));
      });
      const arrive = (): T | undefined => (hasTimedOut ? void this.#lateOrNever(work) : work());
      this.ask(arrive, stream)
        .finally(cancel)
        .then((result) => resolve(result as T), reject);
    });
  }

  /** Decides whether the next append to a WAL fails. If so, `store` runs now, later or never. */
  failsAppend(store: () => void): boolean {
    const { nats, random } = this.#options.ground;
    if (nats.failingAppends === 0) return false;
    nats.failingAppends -= 1;
    if (random.integer(3) === 0) store();
    else this.#lateOrNever(store);
    return true;
  }

  #lateOrNever(work: () => unknown): void {
    const { random, time } = this.#options.ground;
    if (random.integer(3) === 0) return;
    time.after(random.integer(2) * random.integer(STRAGGLER_MS_MAX), work);
  }

  onRecord(record: Uint8Array, stage: RecordEvent['stage']): void {
    const { ground, name: member } = this.#options;
    if (ground.nats.onRecord === undefined) return;
    const [, kind = ''] = /"kind":"([\w-]+)"/.exec(Buffer.from(record).toString()) ?? [];
    ground.nats.onRecord({ member, kind, stage });
  }

  /** Truncates the entries that the backup does not need either. */
  trim(name: string, stream: Stream, upTo: number): void {
    const keptFrom = this.#options.watermark?.retainedFrom(name) ?? Number.POSITIVE_INFINITY;
    stream.trim(Math.min(upTo, keptFrom));
  }

  async open(name: string, { isWanted, isKnown }: OpenLogOptions): Promise<SharedLog> {
    await this.ask(() => {
      if (isKnown && !this.#options.ground.nats.has(name)) throw gone();
    });
    if (isWanted?.() === false) throw new StaleWriter('the log is not wanted any more');
    const stream = this.#options.ground.nats.stream(name);
    const { owner, end } = await this.askOrTimeOut(
      `take over ${name}`,
      () => ({ owner: ++stream.owner, end: stream.end }),
      stream,
    );
    return new OwnedLog(this, stream, { name, owner, end });
  }

  async list(): Promise<readonly string[]> {
    return await this.ask(() => this.#options.ground.nats.names);
  }

  async follow(name: string): Promise<LogFollower> {
    const stream = await this.ask(() => this.#options.ground.nats.stream(name));
    return new Follower(this, stream);
  }

  metadataZone(): Promise<string> {
    const { ground } = this.#options;
    const leader = ground.nats.names.includes(METADATA) ? ground.nats.stream(METADATA) : undefined;
    return this.ask(() => ground.leaderZone, leader);
  }

  async openMetadata(): Promise<GuardedLog> {
    const stream = await this.ask(() => this.#options.ground.nats.stream(METADATA));
    const log = new MetadataStream(this, stream);
    await log.catchUp();
    return log;
  }
}

/** The metadata log, which behaves like src/substrate/metadata/guarded-stream.ts. */
class MetadataStream implements GuardedLog {
  readonly isShared = true;
  readonly #client: NatsClient;
  readonly #stream: Stream;
  readonly #follower: Follower;
  /** The end of the log as far as this process has read it. */
  #end = 0;

  constructor(client: NatsClient, stream: Stream) {
    this.#client = client;
    this.#stream = stream;
    this.#follower = new Follower(client, stream);
  }

  get first(): LogIndex {
    return this.#stream.first as LogIndex;
  }

  async appendAt(expected: LogIndex, payload: Uint8Array): Promise<'appended' | 'conflict'> {
    if (expected < this.#end) return 'conflict';
    const record = new Uint8Array(payload);
    this.#client.onRecord(record, 'sent');
    return await this.#request('append to the metadata', () => {
      if (this.#stream.end !== expected) return 'conflict';
      this.#stream.push(record);
      this.#client.onRecord(record, 'stored');
      return 'appended';
    });
  }

  async *read(from: LogIndex): AsyncGenerator<LogEntry> {
    yield* between(this.#stream, from, this.#end);
  }

  catchUp(): Promise<void> {
    return this.#request('describe the metadata', () => {});
  }

  async *follow(): AsyncGenerator<number> {
    for await (const { index } of this.#follower.entries(this.#end as LogIndex)) {
      while (this.#client.isOverlooked) await this.#client.ask(() => {});
      this.#end = Math.max(this.#end, index + 1);
      yield this.#end;
    }
  }

  trim(upTo: LogIndex): Promise<void> {
    return this.#request('trim the metadata', () => {
      this.#client.trim(METADATA, this.#stream, upTo);
    });
  }

  close(): Promise<void> {
    return this.#follower.close();
  }

  /** Each response also tells the process about the records before it. */
  async #request<T>(what: string, work: () => T): Promise<T> {
    const stream = this.#stream;
    const withEnd = () => ({ result: work(), end: stream.end });
    const { result, end } = await this.#client.askOrTimeOut(what, withEnd, stream);
    this.#end = Math.max(this.#end, end);
    return result;
  }
}

interface Pending {
  readonly entry: Uint8Array;
  readonly resolve: (index: LogIndex) => void;
  readonly reject: (error: Error) => void;
}

class OwnedLog implements SharedLog {
  readonly #client: NatsClient;
  readonly #stream: Stream;
  readonly #name: string;
  readonly #owner: number;
  readonly #pending: Pending[] = [];
  #durable: number;
  #next: number;
  #sending: Promise<void> | undefined;
  #refusal: Error | undefined;

  constructor(
    client: NatsClient,
    stream: Stream,
    opened: { readonly name: string; readonly owner: number; readonly end: number },
  ) {
    this.#client = client;
    this.#stream = stream;
    this.#name = opened.name;
    this.#owner = opened.owner;
    this.#durable = opened.end;
    this.#next = opened.end;
  }

  get first(): LogIndex {
    return this.#stream.first as LogIndex;
  }

  get durable(): LogIndex {
    return this.#durable as LogIndex;
  }

  get next(): LogIndex {
    return this.#next as LogIndex;
  }

  get #isOurs(): boolean {
    return this.#client.isOwner(this.#stream, this.#owner);
  }

  append(entry: Uint8Array): Promise<LogIndex> {
    if (this.#refusal !== undefined) return Promise.reject(this.#refusal);
    if (this.#client.isFull) return Promise.reject(full());
    return new Promise((resolve, reject) => {
      this.#pending.push({ entry: new Uint8Array(entry), resolve, reject });
      this.#next += 1;
      this.#sending ??= this.#send();
    });
  }

  /** Sends pending entries in batches until none are left. */
  async #send(): Promise<void> {
    while (this.#pending.length > 0) {
      const group = this.#pending.splice(0);
      const store = (): Error | undefined => {
        if (!this.#isOurs) return stale();
        for (const { entry } of group) this.#stream.push(entry);
        return undefined;
      };
      const send = () => (this.#client.failsAppend(store) ? failed() : store());
      const refusal = await this.#client.ask(send, this.#stream).catch((error: Error) => error);
      // Another owner may have taken over while the response was in flight.
      this.#refusal = refusal ?? (this.#isOurs ? undefined : stale());
      if (this.#refusal !== undefined) {
        for (const { reject } of [...group, ...this.#pending.splice(0)]) reject(this.#refusal);
        break;
      }
      for (const { resolve } of group) {
        resolve(this.#durable as LogIndex);
        this.#durable += 1;
      }
    }
    // Cleared in the same turn, so that no entry queued after the last check is left behind.
    this.#sending = undefined;
  }

  async confirm(): Promise<void> {
    if (this.#refusal !== undefined) throw this.#refusal;
    const isOurs = await this.#client.ask(() => this.#isOurs, this.#stream);
    if (!isOurs) throw stale();
  }

  async *read(from: LogIndex): AsyncGenerator<LogEntry> {
    yield* await this.#client.ask(() => between(this.#stream, from, this.#durable));
  }

  async trim(upTo: LogIndex): Promise<void> {
    await this.#client.ask(() => {
      if (this.#isOurs) this.#client.trim(this.#name, this.#stream, upTo);
    });
  }

  async close(): Promise<void> {
    await this.#sending;
  }
}

class Follower implements LogFollower {
  readonly #client: NatsClient;
  readonly #stream: Stream;
  #isOpen = true;
  #end = (): void => {};
  readonly #closed = new Promise<void>((resolve) => {
    this.#end = resolve;
  });

  constructor(client: NatsClient, stream: Stream) {
    this.#client = client;
    this.#stream = stream;
  }

  async *entries(from: LogIndex): AsyncGenerator<LogEntry> {
    for (let next: number = from; this.#isOpen;) {
      await Promise.race([this.#stream.grown(next), this.#closed]);
      if (!this.#isOpen) return;
      // Metadata followers check whether their stream exists.
      if (this.#stream.end === next) await this.#client.ask(() => {}, this.#stream);
      const found = await this.#client.ask(() => between(this.#stream, next, this.#stream.end));
      for (const entry of found) {
        if (!this.#isOpen) return;
        yield entry;
      }
      next += found.length;
    }
  }

  expect(): void {}

  async bounds() {
    if (!this.#isOpen) throw new LogClosed('the follower is closed');
    const { first, end } = await this.#client.ask(() => {
      const { first, end } = this.#stream;
      return { first, end };
    });
    return { first: first as LogIndex, durable: end as LogIndex };
  }

  async close(): Promise<void> {
    this.#isOpen = false;
    this.#end();
  }
}

function between(stream: Stream, from: number, until: number): readonly LogEntry[] {
  return Array.from({ length: Math.max(0, until - from) }, (_, at) => stream.at(from + at));
}

function settled<T>(work: () => T): { readonly value: T } | { readonly error: unknown } {
  try {
    return { value: work() };
  } catch (error) {
    return { error };
  }
}

const gone = () => new LogIncomplete('of rows', 'its NATS streams are gone');
const full = () => new ServiceError('ThrottlingException', 'The NATS servers have no room.');
const failed = () => new LogFailed('the log could not be written: timeout');
const stale = () => new StaleWriter('the log has another owner');
