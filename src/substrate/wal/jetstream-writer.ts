/**
 * Sends an owner's batches to the lanes of its log, and finds out which are durable.
 *
 *   queue ─► in flight, in order ──► the lane in use ──► ledger ─► durable, in order
 *                   └── late ──────► the other lane ───┘
 *
 * No timer delays entries to group them. The first entry of an idle log is sent at the end of the
 * current turn. Entries that are added while a batch is in flight form the next one, which is sent
 * when the earlier batch is durable, or when it is large enough.
 *
 * If nothing becomes durable for a while, the oldest batch is sent to the other lane, and the other
 * batches follow only after an answer. When two zones are down, no lane can store messages, and
 * repeating all batches would fill a server's memory. Copies of a batch do no harm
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

/** Time after which the other lane is tried: twice as long as a busy cluster takes at worst. */
const LATE_MS_MIN = 400;
/**
 * After slow answers the time is twice as long as these took, up to this limit, because repeated
 * batches would make an overloaded cluster slower.
 */
const LATE_MS_MAX = 20_000;
/** The time doubles with each unsuccessful try, up to this limit. */
const TRY_MS_MAX = 3200;
/** Factor by which the memory of slow answers fades with each batch. */
const FORGET = 0.9;
const WATCH_MS = 50;

interface Sent {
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
  /** Whether a stored copy of the batch counts. */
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
  readonly #flight: Sent[] = [];
  #flightBytes = 0;
  /** Number of the next batch. */
  #number: number;
  #chain: number;
  /** The last boundary before which everything is durable. */
  #boundary: Boundary;
  #lane = 0;
  /** Whether only the oldest batch is being sent, to find out whether the lane in use answers. */
  #trying = false;
  #lateMs = LATE_MS_MIN;
  /** The longest time that recent batches took. */
  #usualMs = 0;
  /** Whether the lane in use has answered that it cannot store messages. */
  #refused = false;
  /**
   * The last time when a batch became durable, was sent to an idle log, or was tried on another
   * lane.
   */
  #stirredMs = 0;
  #stopWatch: (() => void) | undefined;
  readonly #examined = new Set<number>();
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
    return this.#flight.length === 0;
  }

  /** Sends queued entries, if it is time to do so. */
  pump(): void {
    const { queue, clock, epoch } = this.#options;
    while (!this.#ended && !this.#trying && !queue.isEmpty) {
      const isWorthIt =
        queue.bytes >= LOG_MESSAGE_BYTES_AIM && this.#flightBytes < LOG_FLIGHT_BYTES_MAX;
      if (!this.isIdle && !isWorthIt) return;
      const takenMs = clock.elapsedMs();
      if (this.isIdle) this.#watch(takenMs);
      const batch = queue.take();
      const [number, chain] = [this.#number, this.#chain];
      const place = { number, chain, lane: this.#lane };
      const sent = { batch, ...place, takenMs, sentMs: takenMs, stored: false };
      this.#number += 1;
      this.#chain = chainAfter({ ...batch, number, chain, epoch });
      this.#flight.push(sent);
      this.#flightBytes += batch.bytes;
      this.#send(sent);
    }
  }

  /** Ends the writer, because the log is closed, has a newer owner, or cannot be read. */
  end(cause: Error): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#stopWatch?.();
    const refusal = this.#options.onEnd(cause);
    for (const { batch } of this.#flight.splice(0)) {
      for (const waiter of batch.waiters) waiter.reject(refusal);
    }
  }

  /**
   * Sends the oldest batch again, after a loss of the connection in which batches may have been
   * lost.
   */
  sendAgain(): void {
    for (const sent of this.#flight) sent.lane = undefined;
    this.#lateMs = LATE_MS_MIN;
    const [oldest] = this.#flight;
    if (oldest !== undefined && !this.#ended) this.#try(oldest);
  }

  #send(sent: Sent): void {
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
      (position) => this.#note(lane, position, sent.number),
      () => {
        // This does not apply if the batch has been sent again in the meantime.
        if (sent.sentMs === sentMs && !sent.stored) this.#refused = true;
      },
    );
  }

  #note(lane: number, position: number, number: number | undefined): void {
    const ledger = this.#ledgers[lane]!;
    for (const counting of ledger.note(position, number)) {
      const sent = this.#flight[counting - (this.#flight[0]?.number ?? 0)];
      if (sent?.number === counting) sent.stored = true;
    }
    if (this.#flight[0]?.stored === true) this.#advance(lane);
    if (ledger.gap !== undefined) void this.#examine(lane);
  }

  /** Removes the oldest batches that are durable, because this lane has stored one of them. */
  #advance(lane: number): void {
    const nowMs = this.#options.clock.elapsedMs();
    for (let oldest = this.#flight[0]; oldest?.stored === true; oldest = this.#flight[0]) {
      this.#flight.shift();
      this.#flightBytes -= oldest.batch.bytes;
      if (oldest.batch.kind !== 'piece') {
        const chain = this.#flight[0]?.chain ?? this.#chain;
        this.#boundary = { number: oldest.number + 1, index: endOf(oldest.batch), chain };
      }
      this.#usualMs = Math.max(FORGET * this.#usualMs, nowMs - oldest.sentMs);
      this.#options.onDurable(oldest.batch, nowMs - oldest.takenMs);
      for (const waiter of oldest.batch.waiters) waiter.resolve();
    }
    this.#stirredMs = nowMs;
    this.#lateMs = Math.max(LATE_MS_MIN, Math.min(2 * this.#usualMs, LATE_MS_MAX));
    this.#refused = false;
    if (this.#trying) {
      this.#trying = false;
      this.#lane = lane;
      for (const sent of this.#flight) if (!sent.stored && sent.lane !== lane) this.#send(sent);
    }
    if (this.isIdle) this.#stopWatch?.();
    this.pump();
  }

  #watch(nowMs: number): void {
    this.#stirredMs = nowMs;
    this.#stopWatch?.();
    this.#stopWatch = this.#options.timers.every(WATCH_MS, () => this.#tryOtherLane());
  }

  /** Sends the oldest batch to the other lane, if it has taken too long. */
  #tryOtherLane(): void {
    const { clock, lanes } = this.#options;
    const oldest = this.#flight[0];
    const nowMs = clock.elapsedMs();
    const lateMs = this.#refused ? this.#lateMs / 4 : this.#lateMs;
    if (oldest === undefined || nowMs - this.#stirredMs < lateMs) return;
    if (this.#trying) this.#lateMs = Math.max(this.#lateMs, Math.min(2 * this.#lateMs, TRY_MS_MAX));
    this.#lane = (this.#lane + 1) % lanes.length;
    this.#try(oldest);
  }

  /** Sends only the oldest batch, to find out whether the lane answers. */
  #try(oldest: Sent): void {
    this.#stirredMs = this.#options.clock.elapsedMs();
    this.#refused = false;
    this.#trying = true;
    this.#send(oldest);
  }

  /**
   * Reads messages between our own ones, whose contents are unknown or for which no answer came.
   */
  async #examine(lane: number): Promise<void> {
    if (this.#examined.has(lane)) return;
    this.#examined.add(lane);
    const { lanes, timers, epoch } = this.#options;
    const ledger = this.#ledgers[lane]!;
    try {
      for (let gap = ledger.gap; gap !== undefined && !this.#ended; gap = ledger.gap) {
        // Silent servers are asked again, because they may return.
        const found = await lanes[lane]!.leader.next(gap).catch(() => undefined);
        if (found === undefined) {
          await timers.sleep(LAG_MS);
          continue;
        }
        const message = readMessage(lanes[lane]!, found);
        // Only a newer owner could have trimmed messages that this owner does not know.
        if (message.epoch > epoch || found.position > gap) {
          this.end(new StaleWriter(`${lanes[lane]!.name} has a newer owner`));
          return;
        }
        const isOurs = message.kind !== 'fence' && message.epoch === epoch;
        this.#note(lane, gap, isOurs ? message.number : undefined);
      }
    } catch (error) {
      this.end(error instanceof Error ? error : new Error(String(error)));
    } finally {
      this.#examined.delete(lane);
    }
  }
}
