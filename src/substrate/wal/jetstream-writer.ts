/**
 * Sends the owner's batches to the lanes of its log and tracks which are durable.
 *
 *   queue ─► in flight, in order ──► the lane in use ──► ledger ─► durable, in order
 *                   └── late ──────► the other lane ───┘
 *
 * Batching uses no timer. The first entry of an idle log is sent at the end of the current event
 * loop turn. Entries added while a batch is in flight form the next batch, which is sent once the
 * previous one is durable or it is large enough.
 *
 * If nothing becomes durable for a while, the oldest batch is sent to the other lane as a probe,
 * and the rest follow only after a response. With two zones down, no lane can store messages, and
 * resending every batch would exhaust a server's memory. Duplicates are harmless
 * (jetstream-lane.ts).
 */
import type { LogIndex } from '../../base/brand.ts';
import { LOG_FLIGHT_BYTES_MAX, LOG_MESSAGE_BYTES_AIM } from '../../base/limits/substrate.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import { chainAfter, encodeMessage, endOf, type Waypoint } from './jetstream-format.ts';
import { LAG_MS, type Lane, readMessage } from './jetstream-lane.ts';
import { LaneLedger } from './jetstream-ledger.ts';
import type { AppendQueue, QueuedBatch } from './jetstream-queue.ts';
import { StaleWriter } from './log.ts';

/** Minimum timeout before trying the other lane: twice the worst latency of a busy cluster. */
const LATE_MS_MIN = 400;
/**
 * After slow responses the timeout is twice their latency, up to this limit, because resending
 * would slow an overloaded cluster further.
 */
const LATE_MS_MAX = 20_000;
/** The timeout doubles with each failed probe, up to this limit. */
const PROBE_MS_MAX = 3200;
/** Per-batch decay factor of the recent peak latency. */
const LATENCY_DECAY = 0.9;
const WATCH_MS = 50;

interface InFlightBatch {
  readonly batch: QueuedBatch;
  readonly number: number;
  readonly chain: number;
  readonly takenMs: number;
  /**
   * The lane to which it was sent last, and the time; undefined when the message may have been
   * lost.
   */
  lane: number | undefined;
  sentMs: number;
  /** Whether the ledger has confirmed a stored copy of the batch. */
  stored: boolean;
}

/** The beginning of an entry and of its batch. */
export type Boundary = Pick<Waypoint, 'number' | 'index' | 'chain'>;

export interface WriterOptions {
  readonly lanes: readonly Lane[];
  /** Positions of this owner's fences, by lane. */
  readonly fences: readonly number[];
  readonly epoch: number;
  /** Where the log continues: the number of the first batch, and the index of its first entry. */
  readonly start: Boundary;
  readonly queue: AppendQueue;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The oldest entry that the log keeps. */
  kept(): LogIndex;
  /** Called when a batch and all batches before it are durable. */
  onDurable(batch: QueuedBatch, tookMs: number): void;
  /** Called when no more batches will be sent. Returns the error for the waiting callers. */
  onEnd(cause: Error): Error;
}

export class LaneWriter {
  readonly #options: WriterOptions;
  readonly #ledgers: readonly LaneLedger[];
  /** Batches that are not durable yet, oldest first, without gaps. */
  readonly #inFlight: InFlightBatch[] = [];
  #inFlightBytes = 0;
  /** Number of the next batch. */
  #number: number;
  #chain: number;
  /** The last boundary before which everything is durable. */
  #boundary: Boundary;
  #lane = 0;
  /** Whether only the oldest batch is being sent, to probe the current lane. */
  #isProbing = false;
  #lateMs = LATE_MS_MIN;
  /** The decaying maximum of recent batch latencies. */
  #peakLatencyMs = 0;
  /** Whether the last append to the current lane failed. */
  #hasLaneFailed = false;
  /**
   * The last time when a batch became durable, was sent to an idle log, or was tried on another
   * lane.
   */
  #lastActivityMs = 0;
  #stopWatch: (() => void) | undefined;
  readonly #lanesFillingGaps = new Set<number>();
  #ended = false;

  constructor(options: WriterOptions) {
    this.#options = options;
    this.#ledgers = options.fences.map((fence) => new LaneLedger(fence));
    this.#number = options.start.number;
    this.#chain = options.start.chain;
    this.#boundary = options.start;
  }

  /** The last boundary between entries before which everything is durable. */
  get boundary(): Boundary {
    return this.#boundary;
  }

  get isIdle(): boolean {
    return this.#inFlight.length === 0;
  }

  /** Sends queued entries, if it is time to do so. */
  pump(): void {
    const { queue, clock, epoch } = this.#options;
    while (!this.#ended && !this.#isProbing && !queue.isEmpty) {
      const isWorthIt =
        queue.bytes >= LOG_MESSAGE_BYTES_AIM && this.#inFlightBytes < LOG_FLIGHT_BYTES_MAX;
      if (!this.isIdle && !isWorthIt) return;
      const takenMs = clock.elapsedMs();
      if (this.isIdle) this.#watch(takenMs);
      const batch = queue.take();
      const [number, chain] = [this.#number, this.#chain];
      const slot = { number, chain, lane: this.#lane };
      const sent = { batch, ...slot, takenMs, sentMs: takenMs, stored: false };
      this.#number += 1;
      this.#chain = chainAfter({ ...batch, number, chain, epoch });
      this.#inFlight.push(sent);
      this.#inFlightBytes += batch.bytes;
      this.#send(sent);
    }
  }

  /** Ends the writer, because the log is closed, has a newer owner, or cannot be read. */
  end(cause: Error): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#stopWatch?.();
    const reason = this.#options.onEnd(cause);
    for (const { batch } of this.#inFlight.splice(0)) {
      for (const waiter of batch.waiters) waiter.reject(reason);
    }
  }

  /**
   * Sends the oldest batch again, after a loss of the connection in which batches may have been
   * lost.
   */
  sendAgain(): void {
    for (const sent of this.#inFlight) sent.lane = undefined;
    this.#lateMs = LATE_MS_MIN;
    const [oldest] = this.#inFlight;
    if (oldest !== undefined && !this.#ended) this.#probe(oldest);
  }

  #send(sent: InFlightBatch): void {
    const { lanes, epoch, kept, clock } = this.#options;
    const lane = this.#lane;
    sent.lane = lane;
    sent.sentMs = clock.elapsedMs();
    const { kind, index, entries } = sent.batch;
    const { number, chain } = sent;
    const waypoint = this.#ledgers[lane]!.waypoint({ ...this.#boundary, epoch, kept: kept() });
    const message = encodeMessage({ kind, epoch, waypoint, number, index, chain, entries });
    const { sentMs } = sent;
    lanes[lane]!.append(message, LATE_MS_MAX).then(
      (position) => this.#recordStored(lane, position, sent.number),
      () => {
        // This does not apply if the batch has been sent again in the meantime.
        if (sent.sentMs === sentMs && !sent.stored) this.#hasLaneFailed = true;
      },
    );
  }

  #recordStored(lane: number, position: number, number: number | undefined): void {
    const ledger = this.#ledgers[lane]!;
    for (const confirmed of ledger.note(position, number)) {
      const sent = this.#inFlight[confirmed - (this.#inFlight[0]?.number ?? 0)];
      if (sent?.number === confirmed) sent.stored = true;
    }
    if (this.#inFlight[0]?.stored === true) this.#advance(lane);
    if (ledger.gap !== undefined) void this.#fillGaps(lane);
  }

  /** Removes the oldest batches that are durable, because this lane has stored one of them. */
  #advance(lane: number): void {
    const nowMs = this.#options.clock.elapsedMs();
    for (let oldest = this.#inFlight[0]; oldest?.stored === true; oldest = this.#inFlight[0]) {
      this.#inFlight.shift();
      this.#inFlightBytes -= oldest.batch.bytes;
      if (oldest.batch.kind !== 'piece') {
        const chain = this.#inFlight[0]?.chain ?? this.#chain;
        this.#boundary = { number: oldest.number + 1, index: endOf(oldest.batch), chain };
      }
      this.#peakLatencyMs = Math.max(LATENCY_DECAY * this.#peakLatencyMs, nowMs - oldest.sentMs);
      this.#options.onDurable(oldest.batch, nowMs - oldest.takenMs);
      for (const waiter of oldest.batch.waiters) waiter.resolve();
    }
    this.#lastActivityMs = nowMs;
    this.#lateMs = Math.max(LATE_MS_MIN, Math.min(2 * this.#peakLatencyMs, LATE_MS_MAX));
    this.#hasLaneFailed = false;
    if (this.#isProbing) {
      this.#isProbing = false;
      this.#lane = lane;
      for (const sent of this.#inFlight) if (!sent.stored && sent.lane !== lane) this.#send(sent);
    }
    if (this.isIdle) this.#stopWatch?.();
    this.pump();
  }

  #watch(nowMs: number): void {
    this.#lastActivityMs = nowMs;
    this.#stopWatch?.();
    this.#stopWatch = this.#options.timers.every(WATCH_MS, () => this.#tryOtherLane());
  }

  /** Sends the oldest batch to the other lane, if it has taken too long. */
  #tryOtherLane(): void {
    const { clock, lanes } = this.#options;
    const oldest = this.#inFlight[0];
    const nowMs = clock.elapsedMs();
    const lateMs = this.#hasLaneFailed ? this.#lateMs / 4 : this.#lateMs;
    if (oldest === undefined || nowMs - this.#lastActivityMs < lateMs) return;
    if (this.#isProbing)
      this.#lateMs = Math.max(this.#lateMs, Math.min(2 * this.#lateMs, PROBE_MS_MAX));
    this.#lane = (this.#lane + 1) % lanes.length;
    this.#probe(oldest);
  }

  /** Sends only the oldest batch, to probe the lane. */
  #probe(oldest: InFlightBatch): void {
    this.#lastActivityMs = this.#options.clock.elapsedMs();
    this.#hasLaneFailed = false;
    this.#isProbing = true;
    this.#send(oldest);
  }

  /** Fetches the ledger's gaps: foreign messages, or our own whose acknowledgement was lost. */
  async #fillGaps(lane: number): Promise<void> {
    if (this.#lanesFillingGaps.has(lane)) return;
    this.#lanesFillingGaps.add(lane);
    const { lanes, timers, epoch } = this.#options;
    const ledger = this.#ledgers[lane]!;
    try {
      for (let gap = ledger.gap; gap !== undefined && !this.#ended; gap = ledger.gap) {
        // Retry on a timeout, because the servers may come back.
        const found = await lanes[lane]!.leader.next(gap).catch(() => undefined);
        if (found === undefined) {
          await timers.sleep(LAG_MS);
          continue;
        }
        const message = readMessage(lanes[lane]!, found);
        // Only a newer owner can have truncated messages that this owner has not seen.
        if (message.epoch > epoch || found.position > gap) {
          this.end(new StaleWriter(`${lanes[lane]!.name} has a newer owner`));
          return;
        }
        const isOurs = message.kind !== 'fence' && message.epoch === epoch;
        this.#recordStored(lane, gap, isOurs ? message.number : undefined);
      }
    } catch (error) {
      this.end(error instanceof Error ? error : new Error(String(error)));
    } finally {
      this.#lanesFillingGaps.delete(lane);
    }
  }
}
