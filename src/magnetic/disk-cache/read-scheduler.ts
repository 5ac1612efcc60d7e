/**
 * Schedules all ranged reads that a process sends to the object store.
 *
 *     query A      ● ● ● ● ● ●   waiting: ○ ○ ○ ○ ○      ● in flight
 *     query B      ●
 *     background                 waiting: ○ ○
 *
 * The bytes in flight are limited, and no requester gets them all. Free capacity goes to the query
 * that has the least, and to background work only if no query can use it. Several requesters may
 * wait for one read. It is dropped, or aborted, when the last of them is cancelled.
 */
import {
  RANGE_BACKGROUND_SHARE_MAX,
  RANGE_BYTES_IN_FLIGHT_MAX,
  RANGE_QUERY_SHARE_MAX,
  RANGE_WEIGHT_BYTES_MIN,
} from '../../base/limits/range-reads.ts';
import type { MagneticMetrics } from '../metrics.ts';
import { HedgedReads, type HedgedReadsOptions } from './hedged-reads.ts';
import { ReadCancelled, type Requester } from './requester.ts';

export interface ReadSchedulerOptions extends HedgedReadsOptions {
  readonly metrics: Pick<MagneticMetrics, 'storeReads' | 'storeWaitSeconds' | 'bytesFetched'>;
}

/** A range that some requesters wait for. */
export class RangeRead {
  readonly key: string;
  readonly offset: number;
  readonly bytes: number;
  /** Takes the response. Its memory counts as in flight until this resolves. */
  readonly store: (bytes: Uint8Array) => Promise<void>;
  readonly waiters = new Set<(outcome: Promise<boolean>) => void>();
  /** Present once it has been sent. */
  controller: AbortController | undefined;
  /** Whether it has ended or lost all its waiters. Nobody may wait for it any more. */
  isOver = false;

  constructor(key: string, [from, until]: readonly [number, number], store: RangeRead['store']) {
    this.key = key;
    this.offset = from;
    this.bytes = until - from;
    this.store = store;
  }
}

/** The state of a requester that has reads outstanding. */
interface Line {
  readonly requester: Requester;
  readonly queue: RangeRead[];
  readonly sinceMs: number;
  waits: number;
  bytesInFlight: number;
}

export class ReadScheduler {
  readonly #options: ReadSchedulerOptions;
  readonly #reads: HedgedReads;
  readonly #lines = new Map<Requester, Line>();
  readonly #inFlight = { all: 0, background: 0 };

  constructor(options: ReadSchedulerOptions) {
    this.#options = options;
    this.#reads = new HedgedReads(options);
  }

  /**
   * Resolves when the range has been stored, or with false if the object does not exist. Rejects
   * with ReadCancelled, or with the error of the store.
   */
  async wait(read: RangeRead, requester: Requester): Promise<boolean> {
    const line = this.#lineOf(requester);
    let forget = (): void => {};
    line.waits += 1;
    try {
      return await new Promise<boolean>((resolve, reject) => {
        const leave = (): void => {
          read.waiters.delete(resolve);
          read.isOver ||= read.waiters.size === 0;
          if (read.isOver) read.controller?.abort();
          reject(new ReadCancelled('the reader has been cancelled'));
        };
        if (requester.isCancelled) return leave();
        read.waiters.add(resolve);
        forget = requester.onCancel(leave);
        line.queue.push(read);
        this.#admit();
      });
    } finally {
      forget();
      line.waits -= 1;
      if (line.waits === 0) this.#close(line);
    }
  }

  #lineOf(requester: Requester): Line {
    const sinceMs = this.#options.clock.elapsedMs();
    const line = this.#lines.get(requester) ?? {
      requester,
      queue: [],
      sinceMs,
      waits: 0,
      bytesInFlight: 0,
    };
    this.#lines.set(requester, line);
    return line;
  }

  #close({ requester, sinceMs }: Line): void {
    const { clock, metrics } = this.#options;
    const ms = Math.max(0, clock.elapsedMs() - sinceMs);
    this.#lines.delete(requester);
    requester.traffic.waitMs += ms;
    metrics.storeWaitSeconds.inc({ priority: priorityOf(requester) }, ms / 1000);
  }

  #admit(): void {
    for (let line = this.#next(); line !== undefined; line = this.#next()) {
      const read = line.queue.shift()!;
      if (!read.isOver && read.controller === undefined) void this.#run(read, line);
    }
  }

  #next(): Line | undefined {
    if (this.#inFlight.all >= RANGE_BYTES_IN_FLIGHT_MAX) return undefined;
    let next: Line | undefined;
    for (const line of this.#lines.values()) {
      if (this.#isOpen(line) && (next === undefined || rankOf(line) < rankOf(next))) next = line;
    }
    return next;
  }

  #isOpen({ requester, queue, bytesInFlight }: Line): boolean {
    if (queue.length === 0 || requester.isCancelled) return false;
    return requester.isBackground
      ? this.#inFlight.background < RANGE_BYTES_IN_FLIGHT_MAX * RANGE_BACKGROUND_SHARE_MAX
      : bytesInFlight < RANGE_BYTES_IN_FLIGHT_MAX * RANGE_QUERY_SHARE_MAX;
  }

  async #run(read: RangeRead, line: Line): Promise<void> {
    const count = (bytes: number): void => {
      line.bytesInFlight += bytes;
      this.#inFlight.all += bytes;
      if (line.requester.isBackground) this.#inFlight.background += bytes;
    };
    const weight = Math.max(read.bytes, RANGE_WEIGHT_BYTES_MIN);
    count(weight);
    const outcome = this.#fetch(read, line.requester);
    await outcome.catch(() => {});
    read.isOver = true;
    for (const settle of read.waiters) settle(outcome);
    count(-weight);
    this.#admit();
  }

  async #fetch(read: RangeRead, requester: Requester): Promise<boolean> {
    const { metrics } = this.#options;
    const { key, offset, bytes } = read;
    const onSent = (isRepeat: boolean): void => {
      requester.traffic.requests += 1;
      metrics.storeReads.inc({
        priority: priorityOf(requester),
        attempt: isRepeat ? 'repeat' : 'first',
      });
    };
    read.controller = new AbortController();
    const body = await this.#reads.read({ key, offset, bytes, onSent }, read.controller.signal);
    if (body === undefined) return false;
    requester.traffic.bytes += body.length;
    metrics.bytesFetched.inc(body.length);
    await read.store(body.subarray(0, bytes));
    return true;
  }
}

/** The line with the lowest rank is served first. */
function rankOf({ requester, bytesInFlight }: Line): number {
  return bytesInFlight + (requester.isBackground ? 2 * RANGE_BYTES_IN_FLIGHT_MAX : 0);
}

function priorityOf({ isBackground }: Requester): string {
  return isBackground ? 'background' : 'query';
}
