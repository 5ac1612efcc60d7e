/**
 * Reads a log's entries from its lanes in order, starting at any index.
 *
 * Messages are fetched individually with read-ahead, and no consumer state is kept on the servers.
 * If a server fails, the next request goes to another, so the reader can neither hang nor silently
 * skip messages. A jump in a lane's positions means that it was truncated, and the reader seeks
 * again.
 *
 * Replicas can diverge: a leader that resumes after a suspension may, for about a second, serve
 * messages at different positions, or messages that no other server has (seen with nats-server
 * 2.9.10). If a batch is missing as a result, the reader falls back to the leaders. If it has read
 * a batch that should not exist, either the next chain checksum mismatches or a newer owner does
 * not know the batch (LogDiverged).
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
/** Number of empty polls after which the cause must be more than brief replica lag. */
const EMPTY_POLLS_MAX = 20;
/** The same limit when more entries are known to exist. */
const EXPECTED_EMPTY_POLLS_MAX = 2;

/** Thrown when the messages following the last one read have been truncated. */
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
  /** The views currently being read: the nearby replicas or the leaders. */
  #views: readonly LaneView[];
  /** Index of the next entry. */
  #next: LogIndex;
  #cursor: { readonly merge: LaneMerge; readonly readers: readonly LaneReader[] } | undefined;
  /** The lane that had the last message, which is polled first. */
  #lastLane = 0;
  /** Number of empty polls since the last entry. */
  #emptyPolls = 0;
  /** Entries below this index are known to exist. */
  #expected = 0 as LogIndex;
  /** Whether a leader has a batch that was not found here. */
  #isBehind = false;
  /** Set when a leader has a different batch than the one read last. */
  #divergence: LogDiverged | undefined;
  /** What the next batch must match, whichever server it comes from. */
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
      const batch = this.#cursor?.merge.take();
      if (batch === undefined) {
        if (!(await this.#readMore())) return undefined;
        continue;
      }
      this.#check(batch);
      const entries = this.#entriesOf(batch);
      if (entries.length === 0) continue;
      this.#emptyPolls = 0;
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

  async #readMore(): Promise<boolean> {
    this.#cursor ??= await this.#begin();
    const { merge, readers } = this.#cursor;
    const candidates = readers.map((_, lane) => lane).filter((lane) => merge.wants(lane));
    if (candidates.length === 0) {
      if (this.#isAtLeaders) throw this.#missing(merge.next);
      this.#switchViews();
      return true;
    }
    candidates.sort((a, b) => Number(b === this.#lastLane) - Number(a === this.#lastLane));
    try {
      for (const lane of candidates) {
        const message = await readers[lane]!.take();
        if (message === undefined) continue;
        this.#checkOwner(message);
        merge.accept(lane, message);
        this.#lastLane = lane;
        return true;
      }
      return this.#fallBack(merge);
    } catch (error) {
      if (!(error instanceof LaneJump)) throw error;
      this.#cursor = undefined;
      return true;
    }
  }

  get #isAtLeaders(): boolean {
    return this.#views !== this.#lanes;
  }

  /** Switches between the nearby replicas and the lane leaders, resuming at the next entry. */
  #switchViews(): void {
    this.#views = this.#isAtLeaders ? this.#lanes : this.#lanes.map(({ leader }) => leader);
    this.#cursor = undefined;
    this.#isBehind = false;
    this.#emptyPolls = 0;
  }

  /** Called when no more batches were found. Returns whether there may be more on other servers. */
  #fallBack(merge: LaneMerge): boolean {
    if (this.#isAtLeaders) {
      this.#switchViews();
      return false;
    }
    this.#emptyPolls += 1;
    const pollsMax = this.#next < this.#expected ? EXPECTED_EMPTY_POLLS_MAX : EMPTY_POLLS_MAX;
    if (this.#emptyPolls % pollsMax !== 0) return false;
    if (!merge.misses && !this.#isBehind) {
      // Not awaited, because a lane may be leaderless for a long time.
      for (const lane of this.#lanes) {
        void this.#checkLeader(lane, merge).catch((error: unknown) => {
          if (error instanceof LogDiverged) this.#divergence = error;
        });
      }
      return false;
    }
    this.#switchViews();
    return true;
  }

  async #checkLeader({ leader }: ReadLane, merge: LaneMerge): Promise<void> {
    const newest = await leader.newest();
    const message = newest && readMessage(leader, newest);
    if (message === undefined || message.kind === 'fence') return;
    this.#isBehind ||= merge === this.#cursor?.merge && message.number >= merge.next;
    const number = message.number + 1;
    const isVoid = message.epoch < merge.opened;
    if (isVoid || number !== this.#following?.number) return;
    this.#compare({ number, chain: chainAfter(message) });
  }

  /** Throws LogDiverged when the batch does not follow the ones that were read. */
  #check(batch: Batch): void {
    const { number } = this.#following ?? batch;
    if (batch.number < number) return;
    // After seeking again, the reader may have skipped batches without entries.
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
      // A server that was offline may lack messages that were not truncated.
      if (!(error instanceof LogTrimmed) || this.#isAtLeaders) throw error;
      this.#switchViews();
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
    const payloads = this.#reassemble(batch);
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
  #reassemble({ kind, epoch, entries }: Batch): readonly Uint8Array[] {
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
