/**
 * LoadColumns streams, through which a client sends a large load in many requests. The server takes
 * each batch at once, and reports outcomes later, when the bulk writer has stored the rows:
 *
 *     client   open    batches 0 to 9, ask    batches 10 to 19, ask    …    ask as the last
 *     server           held; 0 rows done      held; 50,000 rows done        all rows done
 *
 * A stream exists only in the memory of one process. Rows that are held are not durable, so a
 * client whose stream is gone sends them again. Rows are stored only while the client keeps asking.
 * A client that has stopped can therefore undo its import without further rows arriving afterwards.
 */
import { ServiceError, validation } from '../../base/errors.ts';
import { INSERT_RETRY_MS_MAX, LOAD_ROWS_REJECTED_MAX } from '../../base/limits/batch-load.ts';
import {
  LOAD_STREAM_IDLE_MS,
  LOAD_STREAM_QUEUED_BYTES_MAX,
  LOAD_STREAM_WAIT_MS,
  LOAD_STREAMS_MAX,
} from '../../base/limits/bulk.ts';
import { BulkLoad, type LoadBatch, type LoadOptions } from '../../bulk/api.ts';
import { ColumnReader, readPositions } from '../../codecs/columns/api.ts';
import { Backoff } from '../../host/backoff.ts';
import { freeBytes } from '../../host/memory/garbage-collection.ts';
import { nextTurn, type Timers, within } from '../../host/timers.ts';
import { type Ingest, LoadStopped } from '../../ingest/api.ts';
import type { GivenColumns } from './load-columns.ts';
import { type Replacing, type ReplacingDeps, ReplacingLoad } from './replacing-load.ts';
import type { LoadTarget } from './request-writer.ts';

export interface LoadStreamsDeps extends ReplacingDeps {
  readonly ingest: Pick<Ingest, 'write'>;
  readonly excessBytes: () => number;
  readonly timers: Pick<Timers, 'sleep' | 'after'>;
}

/** A part of a request. One without rows opens the stream, or asks for its progress. */
export interface StreamPart extends GivenColumns {
  readonly stream: string;
  /** The number of batches with rows that precede it in the stream. */
  readonly sequence: number;
  /** The number of rejected rows that the client has received. */
  readonly received: number;
  /** Whether no further batches follow, so that all rows are stored now. */
  readonly isLast: boolean;
  /** Whether the client gives up, so that the rows that are not done are dropped now. */
  readonly isCancelled: boolean;
  /** Present in the first part of a stream that replaces earlier imports. */
  readonly replacing: Replacing | undefined;
}

/** Rows are counted from 0 through all batches of the stream. */
export interface StreamProgress {
  /** The rows before this one have their outcome, and their rejections have been sent. */
  readonly done: number;
  /** How many rows have been found to equal stored ones. */
  readonly repeated: number;
  /** The rejections after those that the client has received. */
  readonly rejected: readonly { readonly position: number; readonly reason: string }[];
  /** Whether the client has to ask again before it sends further batches, or before it ends. */
  readonly isBusy: boolean;
}

const RETRY_POLICY = { minDelayMs: 10, maxDelayMs: 1000, timeLimitMs: INSERT_RETRY_MS_MAX };
/** A client counts as present for this long after a response, while it prepares its next request. */
const PRESENT_MS = 100;
/** Rejections in one response. */
const REJECTED_SENT_MAX = 50_000;

export class LoadStreams {
  readonly #deps: LoadStreamsDeps;
  readonly #streams = new Map<string, LoadStream>();

  constructor(deps: LoadStreamsDeps) {
    this.#deps = deps;
  }

  /** Resolves with undefined for a batch with rows. Throws ServiceError, which ends the stream. */
  async take(part: StreamPart, target: LoadTarget): Promise<StreamProgress | undefined> {
    const key = JSON.stringify([target.table.id, part.stream]);
    const stream = this.#streams.get(key) ?? this.#open(key, part, target);
    try {
      if (part.isCancelled) throw streamIsGone();
      return await stream.take(part);
    } catch (error) {
      await stream.close();
      if (error instanceof LoadStopped)
        throw new ServiceError('ThrottlingException', error.message);
      throw error;
    }
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#streams.values()].map((stream) => stream.close()));
  }

  #open(key: string, part: StreamPart, target: LoadTarget): LoadStream {
    if (part.sequence > 0 || part.bytes.length > 0) throw streamIsGone();
    // A finished stream is kept only in case its last response was lost.
    if (this.#streams.size === LOAD_STREAMS_MAX)
      void [...this.#streams.values()].find((each) => each.isFinished)?.close();
    if (this.#streams.size === LOAD_STREAMS_MAX)
      throw new ServiceError(
        'ThrottlingException',
        `${LOAD_STREAMS_MAX} streams are open already.`,
      );
    const stream = new LoadStream(this.#deps, part, target, () => this.#streams.delete(key));
    this.#streams.set(key, stream);
    return stream;
  }
}

class LoadStream {
  /** Whether all its batches have their outcome. */
  isFinished = false;
  /** Whether it has all its batches. */
  #isEnding = false;
  readonly #deps: LoadStreamsDeps;
  readonly #load: BulkLoad | ReplacingLoad;
  readonly #closing = new AbortController();
  readonly #onClosed: () => void;
  /** Settles when the load has taken all batches so far. It never rejects. */
  #queue: Promise<void> = Promise.resolve();
  #queuedBytes = 0;
  #sequence = 0;
  #done = 0;
  /** It lags behind while the rejections do not fit one response. */
  #reportedDone = 0;
  #repeated = 0;
  /** The rejections that the client has not confirmed. */
  readonly #rejected: StreamProgress['rejected'][number][] = [];
  /** The number of rejections that it has confirmed. */
  #received = 0;
  #requests = 0;
  #answeredMs = 0;
  #cancelExpiry = (): void => {};
  /** Each is called and removed at the next change of the stream's state. */
  #waiting: (() => void)[] = [];

  constructor(deps: LoadStreamsDeps, part: StreamPart, target: LoadTarget, onClosed: () => void) {
    const { signal } = this.#closing;
    this.#deps = deps;
    this.#onClosed = onClosed;
    const options: LoadOptions = {
      ...deps,
      accountId: target.accountId,
      database: target.database,
      table: target.table.name,
      version: part.version,
      settings: { load: part.load, isLoad: part.isHistory ?? false },
      backoff: new Backoff(RETRY_POLICY, { ...deps, signal }),
      signal,
      untilWanted: () => this.#until(() => this.#isWanted),
      onRejected: (reason, position) => this.#rejected.push({ position, reason }),
      onRepeated: (rows) => {
        this.#repeated += rows;
      },
      onDone: (rows) => {
        this.#done = rows;
      },
    };
    this.#load = part.replacing
      ? new ReplacingLoad(deps, { ...part.replacing, id: part.load, table: target.table }, options)
      : new BulkLoad(deps.bulkLoads, options);
  }

  async take(part: StreamPart): Promise<StreamProgress | undefined> {
    this.#closing.signal.throwIfAborted();
    if (part.sequence > this.#sequence) throw streamIsGone();
    this.#cancelExpiry();
    this.#requests++;
    try {
      if (part.bytes.length === 0) return await this.#progress(part);
      // An earlier number is that of a request that is sent again.
      if (part.sequence === this.#sequence) this.#add(part);
      return undefined;
    } finally {
      this.#answeredMs = this.#deps.clock.elapsedMs();
      if (--this.#requests === 0 && !this.#closing.signal.aborted)
        this.#cancelExpiry = this.#deps.timers.after(LOAD_STREAM_IDLE_MS, () => void this.close());
    }
  }

  async close(): Promise<void> {
    this.#fail(streamIsGone());
    this.#cancelExpiry();
    this.#onClosed();
    await this.#queue;
    await this.#load.close();
  }

  #add({ bytes, origin }: StreamPart): void {
    if (this.#isEnding) throw validation('The stream has had its last batch.');
    if (this.#queuedBytes > 2 * LOAD_STREAM_QUEUED_BYTES_MAX)
      throw validation('The stream is busy. Ask for its progress until it takes further batches.');
    // The memory of the request is reused after its response.
    const copy = Buffer.allocUnsafeSlow(bytes.length);
    copy.set(bytes);
    this.#sequence++;
    this.#queuedBytes += copy.length;
    this.#enqueue(async () => {
      await this.#until(() => this.#rejected.length < LOAD_ROWS_REJECTED_MAX);
      await this.#load.add(await batchOf(copy, origin));
      this.#queuedBytes -= copy.length;
      freeBytes(copy);
    });
  }

  async #progress({ received, isLast }: StreamPart): Promise<StreamProgress> {
    const isNewer = received > this.#received;
    if (isNewer) this.#received += this.#rejected.splice(0, received - this.#received).length;
    if (isLast && !this.#isEnding) {
      this.#isEnding = true;
      this.#enqueue(async () => {
        await this.#load.flush();
        await this.#load.close();
        this.isFinished = true;
      });
    }
    this.#wake();
    const isBusy = () =>
      isLast ? !this.isFinished : this.#queuedBytes > LOAD_STREAM_QUEUED_BYTES_MAX;
    const limit = { limitMs: LOAD_STREAM_WAIT_MS, late: () => {} };
    await within(
      this.#deps.timers,
      limit,
      this.#until(() => !isBusy() || this.#rejected.length >= REJECTED_SENT_MAX),
    );
    const rejected = this.#rejected.slice(0, REJECTED_SENT_MAX);
    if (rejected.length === this.#rejected.length) this.#reportedDone = this.#done;
    return { done: this.#reportedDone, repeated: this.#repeated, rejected, isBusy: isBusy() };
  }

  get #isWanted(): boolean {
    const isPresent =
      this.#requests > 0 || this.#deps.clock.elapsedMs() - this.#answeredMs < PRESENT_MS;
    return isPresent && this.#rejected.length < LOAD_ROWS_REJECTED_MAX;
  }

  #enqueue(step: () => Promise<void>): void {
    this.#queue = this.#queue
      .then(() => this.#closing.signal.throwIfAborted())
      .then(step)
      .then(
        () => this.#wake(),
        (error: unknown) => this.#fail(error),
      );
  }

  /** Rejects if the stream has ended. */
  async #until(isMet: () => boolean): Promise<void> {
    for (this.#closing.signal.throwIfAborted(); !isMet(); this.#closing.signal.throwIfAborted())
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  #fail(error: unknown): void {
    this.#closing.abort(error);
    this.#wake();
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

async function batchOf(bytes: Uint8Array, origin: GivenColumns['origin']): Promise<LoadBatch> {
  const reader = await ColumnReader.open(bytes, nextTurn);
  const positions = origin && readPositions(origin.Positions, reader.rows);
  if (positions === undefined)
    throw validation(
      'A batch of a stream needs an Origin, and Positions with one number for each row.',
    );
  const { Origin, Source: source, IsKnown: isKnownOrigin = true } = origin!;
  return { reader, origin: Origin, source, isKnownOrigin, positions };
}

function streamIsGone(): ServiceError {
  const text =
    'The stream is not open on this server. Send the rows that are not done in a new one.';
  return new ServiceError('ConflictException', text);
}
