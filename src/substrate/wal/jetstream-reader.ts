/**
 * Reads the entries of a log from its lanes in order, beginning at any index.
 *
 * It requests messages one by one, several ahead, and stores nothing on the servers. If a server
 * fails, the next request goes to another one, so the reader cannot hang, or skip messages
 * unnoticed. A jump in the positions of a lane means that the lane has been trimmed; then the
 * reader searches for its place again.
 *
 * Servers can be wrong: a leader that was suspended and has returned may have messages at other
 * positions for a second, or messages that no other server has (seen with nats-server 2.9.10). If a
 * batch is missing because of this, the reader searches for it at the leaders. If it has read a
 * batch that should not exist, the chain of the next batch does not fit, or a newer owner does not
 * know the batch (LogDiverged).
 */
import type { LogIndex } from '../../base/brand.ts';
import { LOG_MESSAGE_BYTES_MAX } from '../../base/limits/substrate.ts';
import { type Batch, chainAfter, type LaneMessage, type Waypoint } from './jetstream-format.ts';
import { type LaneView, type ReadLane, readMessage, type StoredMessage } from './jetstream-lane.ts';
import { LaneMerge } from './jetstream-merge.ts';
import { findWaypoint } from './jetstream-waypoint.ts';
import { LogCorruption, LogDiverged, type LogEntry, LogTrimmed } from './log.ts';

/**
 * Number of messages requested at once: enough to keep the connection busy. They take at most as
 * much memory as two large messages.
 */
const AHEAD_MAX = 16;
const AHEAD_BYTES_MAX = 2 * LOG_MESSAGE_BYTES_MAX;
/**
 * Number of failed searches after which the cause must be more than a short delay of the server.
 */
const LOOKS_MAX = 20;
/** The same number when it is known that there are more entries. */
const EXPECTED_LOOKS_MAX = 2;

/** Thrown when the messages after the last one were trimmed. */
export class LaneJump extends Error {}

export class LaneReader {
  readonly #lane: LaneView;
  #position: number;
  #ahead: Promise<StoredMessage | undefined>[] = [];
  #aheadMax = 1;

  /** Begins after `position`. */
  constructor(lane: LaneView, position: number) {
    this.#lane = lane;
    this.#position = position;
  }

  /** Position of the message that was read last. */
  get position(): number {
    return this.#position;
  }

  /** The next message; undefined when there is none yet. Throws LaneJump. */
  async take(): Promise<LaneMessage | undefined> {
    while (this.#ahead.length < this.#aheadMax) {
      const message = this.#lane.next(this.#position + 1 + this.#ahead.length);
      message.catch(() => {}); // The error is handled when this message's turn comes.
      this.#ahead.push(message);
    }
    const ahead = this.#ahead;
    // The messages ahead are dropped unless this one has arrived.
    this.#ahead = [];
    const found = await ahead[0];
    if (found?.position !== this.#position + 1) {
      this.#aheadMax = 1;
      if (found !== undefined) throw new LaneJump();
      return undefined;
    }
    this.#ahead = ahead.slice(1);
    this.#position = found.position;
    const fitting = Math.floor(AHEAD_BYTES_MAX / found.bytes.length);
    this.#aheadMax = Math.max(1, Math.min(2 * this.#aheadMax, AHEAD_MAX, fitting));
    return readMessage(this.#lane, found);
  }
}

export class EntryReader {
  readonly #lanes: readonly ReadLane[];
  /** The servers from which the lanes are read at the moment. */
  #views: readonly LaneView[];
  /** Index of the next entry. */
  #next: LogIndex;
  #course: { readonly merge: LaneMerge; readonly readers: readonly LaneReader[] } | undefined;
  /** Index of the lane that had the last message, which is asked first. */
  #lately = 0;
  /** Number of searches without a result since the last entry. */
  #looks = 0;
  /** Entries below this index are known to exist. */
  #expected = 0 as LogIndex;
  /** Whether a leader has a batch that was not found here. */
  #isBehind = false;
  /** Set when a leader has a different batch than the one read last. */
  #divergence: LogDiverged | undefined;
  /** What must be true of the next batch, from whichever server it comes. */
  #following: Pick<Batch, 'number' | 'chain' | 'epoch'> | undefined;
  #pieces: { readonly epoch: number; readonly parts: Uint8Array[] } | undefined;

  constructor(lanes: readonly ReadLane[], from: LogIndex) {
    this.#lanes = lanes;
    this.#views = lanes;
    this.#next = from;
  }

  /**
   * Returns more entries. Undefined means that there are none yet, although all entries below
   * `expected` are durable. Throws LogTrimmed or LogDiverged.
   */
  async take(expected = this.#expected): Promise<readonly LogEntry[] | undefined> {
    this.#expected = expected;
    if (this.#divergence !== undefined) throw this.#divergence;
    for (;;) {
      const batch = this.#course?.merge.take();
      if (batch === undefined) {
        if (!(await this.#readOn())) return undefined;
        continue;
      }
      this.#check(batch);
      const entries = this.#entriesOf(batch);
      if (entries.length === 0) continue;
      this.#looks = 0;
      return entries;
    }
  }

  /**
   * Whether all batches before this one have been read. Throws LogDiverged when others were read.
   */
  isAt({ number, chain }: Pick<Batch, 'number' | 'chain'>): boolean {
    if (this.#following === undefined || this.#following.number < number) return false;
    if (this.#following.number === number) this.#compare({ number, chain });
    return true;
  }

  async #readOn(): Promise<boolean> {
    this.#course ??= await this.#begin();
    const { merge, readers } = this.#course;
    const wanted = readers.map((_, lane) => lane).filter((lane) => merge.wants(lane));
    if (wanted.length === 0) {
      if (this.#isAtLeaders) throw this.#missing(merge.next);
      this.#turn();
      return true;
    }
    wanted.sort((a, b) => Number(b === this.#lately) - Number(a === this.#lately));
    try {
      for (const lane of wanted) {
        const message = await readers[lane]!.take();
        if (message === undefined) continue;
        this.#checkOwner(message);
        merge.accept(lane, message);
        this.#lately = lane;
        return true;
      }
      return this.#lookElsewhere(merge);
    } catch (error) {
      if (!(error instanceof LaneJump)) throw error;
      this.#course = undefined;
      return true;
    }
  }

  get #isAtLeaders(): boolean {
    return this.#views !== this.#lanes;
  }

  /**
   * Changes from the nearby servers to the leaders of the lanes, or back, and continues with the
   * next entry.
   */
  #turn(): void {
    this.#views = this.#isAtLeaders ? this.#lanes : this.#lanes.map(({ leader }) => leader);
    this.#course = undefined;
    this.#isBehind = false;
    this.#looks = 0;
  }

  /** Called when no more batches were found. Returns whether there may be more on other servers. */
  #lookElsewhere(merge: LaneMerge): boolean {
    if (this.#isAtLeaders) {
      this.#turn();
      return false;
    }
    this.#looks += 1;
    const looksMax = this.#next < this.#expected ? EXPECTED_LOOKS_MAX : LOOKS_MAX;
    if (this.#looks % looksMax !== 0) return false;
    if (!merge.misses && !this.#isBehind) {
      // This is not awaited, because a lane may have no leader for long.
      for (const lane of this.#lanes) {
        void this.#askLeader(lane, merge).catch((error: unknown) => {
          if (error instanceof LogDiverged) this.#divergence = error;
        });
      }
      return false;
    }
    this.#turn();
    return true;
  }

  async #askLeader({ leader }: ReadLane, merge: LaneMerge): Promise<void> {
    const newest = await leader.newest();
    const message = newest && readMessage(leader, newest);
    if (message === undefined || message.kind === 'fence') return;
    this.#isBehind ||= merge === this.#course?.merge && message.number >= merge.next;
    const number = message.number + 1;
    const isVoid = message.epoch < merge.opened;
    if (isVoid || number !== this.#following?.number) return;
    this.#compare({ number, chain: chainAfter(message) });
  }

  /** Throws LogDiverged when the batch does not follow the ones that were read. */
  #check(batch: Batch): void {
    const { number } = this.#following ?? batch;
    if (batch.number < number) return;
    // After a new search the reader may have passed over earlier batches without entries.
    if (batch.number === number) this.#compare(batch);
    const { epoch } = batch;
    this.#following = { number: batch.number + 1, chain: chainAfter(batch), epoch };
  }

  /** A new owner begins after all durable batches, so no later ones may have been read. */
  #checkOwner(message: LaneMessage): void {
    if (this.#following === undefined || message.kind === 'fence') return;
    const { epoch, number } = this.#following;
    if (message.epoch > epoch && message.number < number) throw this.#diverged(message.number + 1);
  }

  #compare({ number, chain }: Pick<Batch, 'number' | 'chain'>): void {
    if (this.#following === undefined || this.#following.chain === chain) return;
    throw this.#diverged(number);
  }

  #diverged(number: number): LogDiverged {
    const log = this.#lanes.map(({ name }) => name).join(' and ');
    return new LogDiverged(`${log} had another batch before number ${number} when it was read`);
  }

  async #begin(): Promise<{ merge: LaneMerge; readers: LaneReader[] }> {
    this.#pieces = undefined;
    const waypoints = await this.#waypoints().catch((error: unknown) => {
      // A server that was away may lack more messages than were trimmed.
      if (!(error instanceof LogTrimmed) || this.#isAtLeaders) throw error;
      this.#turn();
      return this.#waypoints();
    });
    const readers = this.#views.map((lane, at) => new LaneReader(lane, waypoints[at]!.position));
    return { merge: new LaneMerge(waypoints), readers };
  }

  /** The waypoint of each lane from which the next entry is reached. Throws LogTrimmed. */
  #waypoints(): Promise<readonly Waypoint[]> {
    return Promise.all(this.#views.map((lane) => findWaypoint(lane, this.#next)));
  }

  #entriesOf(batch: Batch): LogEntry[] {
    const payloads = this.#whole(batch);
    const entries: LogEntry[] = [];
    for (const [at, payload] of payloads.entries()) {
      const index = (batch.index + at) as LogIndex;
      if (index < this.#next) continue;
      entries.push({ index, payload });
      this.#next = (index + 1) as LogIndex;
    }
    return entries;
  }

  /**
   * Returns whole entries. Pieces are held back until the last one arrives, and dropped if their
   * owner did not finish.
   */
  #whole({ kind, epoch, entries }: Batch): readonly Uint8Array[] {
    const earlier = this.#pieces?.epoch === epoch ? this.#pieces.parts : [];
    this.#pieces = kind === 'piece' ? { epoch, parts: [...earlier, ...entries] } : undefined;
    if (kind === 'piece') return [];
    if (kind === 'entries') return entries;
    return [new Uint8Array(Buffer.concat([...earlier, ...entries]))];
  }

  #missing(number: number): LogCorruption {
    const where = { file: this.#lanes.map(({ name }) => name).join(' and '), offset: number };
    return new LogCorruption({ ...where, index: this.#next }, 'a durable batch is in no lane');
  }
}
