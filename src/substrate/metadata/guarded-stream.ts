/**
 * A guarded (compare-and-append) log shared by the processes of a cluster, stored in a JetStream
 * stream with one replica in each of three zones.
 *
 * The stream accepts every message, and readers decide which messages are entries
 * (stream-entries.ts). JetStream can reject a message by its expected last sequence, but its
 * replicas do not always agree on which messages were rejected (docs/decisions, 0011).
 *
 * For the same reason, a replica may hold a message that the others never accepted. Readers detect
 * this divergence and make that replica step down as leader. So they do if it has lost a message.
 *
 *   append    publish until acknowledged, read all earlier messages, then check whether this
 *             one became the entry
 *   follow    the stream republishes stored messages. A leader change can drop some, so gaps
 *             are fetched and the stream's last sequence is polled
 */

import {
  type JetStreamClient,
  type JetStreamManager,
  jetstream,
  jetstreamManager,
  type StreamState,
} from '@nats-io/jetstream';
import { headers, type MsgHdrs } from '@nats-io/transport-node';
import { assertDefined } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import {
  METADATA_FOLLOW_CHECK_MS,
  METADATA_KEPT_RECORDS,
  NATS_ATTEMPT_MS_MAX,
} from '../../base/limits/substrate.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { systemClock } from '../../host/clock.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers } from '../../host/timers.ts';
import {
  listen,
  makeStream,
  type NatsConnection,
  NatsSilent,
  removeOldest,
  retryJetStream,
  type StreamServers,
  serversOf,
  streamExists,
  streamInfo,
  streamSequenceOf,
  withSecondOpinion,
} from '../nats/api.ts';
import { type LogEntry, LogTrimmed } from '../wal/api.ts';
import type { GuardedLog } from './metadata.ts';
import { ReplicaDiverged, StreamEntries, type StreamMessage } from './stream-entries.ts';

const POSITION = 'Tessera-Position';
const APPEND = 'Tessera-Append';
const AFTER = 'Tessera-After';
/** Several step-downs may be needed: the same leader is re-elected if no other is ready. */
const LEADERS_TRIED_MAX = 6;
/** Typical duration of a leader election. */
const LEADER_CHANGE_MS = 500;
/** A leader that lacks one of its messages for this long has lost part of a file. */
const GAP_MS = 1000;
/** Concurrent message fetches during a bulk read, chosen for the best throughput. */
const READ_AHEAD = 16;
/** Maximum number of republished messages buffered while earlier ones are missing. */
const BUFFERED_MAX = 64;
/** Messages removed per purge. A purge of this size delays appends by a few milliseconds. */
const TRIM_STEP = 200;
const TRIM_PAUSE_MS = 20;
/**
 * The winner of a race learns the new end of the stream first and would win the next race too. For
 * fairness, it backs off for the duration of this many appends after another process lost.
 */
const APPENDS_WAITED = 2;

export interface GuardedStreamOptions {
  /** Distinguishes the logs on these NATS servers; [a-z0-9-]. */
  readonly name: string;
  /** Number of entries retained before the truncation point, for lagging followers. */
  readonly keptRecords?: number;
  /** Entries from this index on are not truncated, because they are not backed up yet. */
  readonly keptFrom?: () => number;
  /** Called with the server whose replica lacks a message. */
  readonly onGap?: (stream: string, server: string | undefined) => void;
}

/** Creates the stream if it is new, and reads it. */
export async function openGuardedStream(
  connection: NatsConnection,
  options: GuardedStreamOptions,
): Promise<GuardedLog> {
  const settings = { timeout: NATS_ATTEMPT_MS_MAX, checkAPI: false };
  const manager = await jetstreamManager(withSecondOpinion(connection), settings);
  const {
    name,
    keptRecords = METADATA_KEPT_RECORDS,
    keptFrom = () => Number.POSITIVE_INFINITY,
    onGap = () => {},
  } = options;
  const deps = { connection, manager, name, keptRecords, keptFrom, onGap };
  for (let tries = 1; ; tries++) {
    const stream = new GuardedStream(deps);
    try {
      await stream.open();
      return stream;
    } catch (error) {
      if (!(error instanceof ReplicaDiverged) || tries === LEADERS_TRIED_MAX) throw error;
      await stream.changeLeader();
    }
  }
}

/** Returns the servers that host the stream. Servers are named after their zones. */
export async function guardedStreamServers(
  connection: NatsConnection,
  name: string,
): Promise<StreamServers> {
  return serversOf(await streamInfo(connection, streamOf(name)));
}

function streamOf(name: string): string {
  return `tessera-${name}`;
}

interface GuardedStreamDeps extends Required<GuardedStreamOptions> {
  readonly connection: NatsConnection;
  readonly manager: JetStreamManager;
}

class GuardedStream implements GuardedLog {
  readonly isShared = true;
  readonly #deps: GuardedStreamDeps;
  readonly #client: JetStreamClient;
  readonly #stream: string;
  readonly #subject: string;
  readonly #writer = Buffer.from(systemRandom.bytes(8)).toString('hex');
  readonly #entries = new StreamEntries();
  /** Republished messages by sequence, buffered to avoid fetching them. */
  readonly #buffered = new Map<number, StreamMessage>();
  readonly #reads = new SerialQueue();
  #election: Promise<void> | undefined;
  #wake = () => {};
  #appends = 0;
  /** Duration of this process's last append, if it became the entry. */
  #wonMs = 0;
  /** Whether another process has lost a race since then. */
  #outran = false;
  #open = true;

  constructor(deps: GuardedStreamDeps) {
    this.#deps = deps;
    this.#client = jetstream(deps.connection, { timeout: NATS_ATTEMPT_MS_MAX });
    this.#stream = streamOf(deps.name);
    this.#subject = `tessera.log.${deps.name}`;
  }

  get first(): LogIndex {
    return this.#entries.first;
  }

  async open(): Promise<void> {
    const { connection, manager } = this.#deps;
    const stream = {
      name: this.#stream,
      subject: this.#subject,
      announced: this.#feed,
      isReadDirectly: false,
    };
    if (!(await streamExists(connection, stream))) await makeStream(manager, stream);
    await this.catchUp();
  }

  async changeLeader(): Promise<void> {
    const { connection } = this.#deps;
    const request = `$JS.API.STREAM.LEADER.STEPDOWN.${this.#stream}`;
    await retryJetStream(`change the leader of ${this.#stream}`, () =>
      connection.request(request, undefined, { timeout: NATS_ATTEMPT_MS_MAX }),
    );
    await systemTimers.sleep(LEADER_CHANGE_MS);
  }

  async appendAt(expected: LogIndex, payload: Uint8Array): Promise<'appended' | 'conflict'> {
    if (this.#outran) await systemTimers.sleep(APPENDS_WAITED * this.#wonMs);
    this.#outran = false;
    if (expected !== this.#entries.next) return 'conflict';
    const started = systemClock.elapsedMs();
    const append = `${this.#writer}-${this.#appends++}`;
    await this.#send({ position: expected, append, after: this.#entries.newest, payload });
    const won = this.#entries.at(expected)?.append === append;
    this.#wonMs = won ? systemClock.elapsedMs() - started : 0;
    return won ? 'appended' : 'conflict';
  }

  async *read(from: LogIndex): AsyncGenerator<LogEntry> {
    const until = this.#entries.next;
    for (let index = from; index < until; index = (index + 1) as LogIndex) {
      const entry = this.#entries.at(index);
      if (entry === undefined) {
        throw new LogTrimmed(`${this.#stream} begins with entry ${this.first}`);
      }
      const payload = entry.payload ?? (await this.#message(entry.sequence)).payload;
      yield { index, payload };
    }
  }

  async catchUp(): Promise<void> {
    const { first_seq: first, last_seq: last } = await this.#state();
    this.#entries.trimmed(first);
    await this.#readTo(last);
  }

  async *follow(): AsyncGenerator<LogIndex> {
    let newest = 0;
    const stop = listen(this.#deps.connection, { subject: this.#feed }, (message) => {
      newest = streamSequenceOf(message);
      this.#buffer(decode(newest, message.headers, message.data));
      this.#wake();
    });
    try {
      let next = this.#entries.next;
      while (this.#open) {
        const hasNews = newest > this.#entries.sequence || (await this.#isWoken());
        await (hasNews ? this.#readTo(newest) : this.catchUp()).catch(ignoreUnavailable);
        if (this.#entries.next === next) continue;
        next = this.#entries.next;
        yield next;
      }
    } finally {
      stop();
    }
  }

  async trim(upTo: LogIndex, { areAllCurrent = false } = {}): Promise<void> {
    // The last entry stays, because it determines the position of the next one.
    const { connection, manager, keptRecords, keptFrom } = this.#deps;
    const obsolete = areAllCurrent ? upTo : upTo - keptRecords;
    const target = Math.min(obsolete, this.#entries.next - 1, keptFrom());
    const sequenceOf = (entry: number) =>
      assertDefined(this.#entries.at(entry as LogIndex), `entry ${entry}`).sequence;
    // Another truncation, here or in another process, may advance the first entry meanwhile.
    while (this.first < target && this.#open) {
      const first = sequenceOf(this.first);
      const kept = sequenceOf(Math.min(this.first + TRIM_STEP, target));
      await removeOldest(connection, manager, { stream: this.#stream, first, kept });
      this.#entries.trimmed(kept);
      await systemTimers.sleep(TRIM_PAUSE_MS);
    }
  }

  async close(): Promise<void> {
    this.#open = false;
    this.#wake();
  }

  get #feed(): string {
    return `tessera.feed.${this.#deps.name}`;
  }

  /**
   * Resolves with true when there are new messages, and with false after some time without them.
   */
  async #isWoken(): Promise<boolean> {
    return await new Promise((resolve) => {
      const cancel = systemTimers.after(METADATA_FOLLOW_CHECK_MS, () => resolve(false));
      this.#wake = () => {
        cancel();
        resolve(true);
      };
    });
  }

  /** Resolves when the message is stored and all messages up to it have been processed. */
  async #send(message: Omit<StreamMessage, 'sequence'>): Promise<void> {
    const header = headers();
    header.set(POSITION, String(message.position));
    header.set(APPEND, message.append);
    header.set(AFTER, message.after);
    const { seq: sequence } = await retryJetStream(`append to ${this.#stream}`, () =>
      this.#client.publish(this.#subject, message.payload, { headers: header }),
    );
    this.#buffer({ ...message, sequence });
    await this.#readTo(sequence);
  }

  #buffer(message: StreamMessage): void {
    if (message.sequence <= this.#entries.sequence) return;
    this.#buffered.set(message.sequence, message);
    for (const oldest of this.#buffered.keys()) {
      if (this.#buffered.size <= BUFFERED_MAX) break;
      this.#buffered.delete(oldest);
    }
  }

  /** Processes the messages up to `last`, queued behind any read in progress. */
  #readTo(last: number): Promise<void> {
    return this.#reads.run(() => this.#readOn(last));
  }

  async #readOn(last: number): Promise<void> {
    while (this.#entries.sequence < last) {
      const from = this.#entries.sequence + 1;
      const count = Math.min(READ_AHEAD, last + 1 - from);
      const messages = Array.from({ length: count }, async (_, at) => {
        return this.#buffered.get(from + at) ?? (await this.#message(from + at));
      });
      for (const message of await Promise.all(messages)) {
        this.#buffered.delete(message.sequence);
        const isLate = !this.#entries.add(message);
        if (isLate && !message.append.startsWith(this.#writer)) this.#outran = true;
      }
    }
  }

  /** Fetches a message. Throws LogTrimmed if it has been truncated. */
  async #message(sequence: number): Promise<StreamMessage> {
    const { manager } = this.#deps;
    let missedMs: number | undefined;
    return await retryJetStream(`read ${this.#stream}`, async () => {
      const message = await manager.streams.getMessage(this.#stream, { seq: sequence });
      if (message !== null) return decode(sequence, message.header, message.data);
      const { first_seq: first, last_seq: last } = await this.#state();
      if (sequence < first)
        throw new LogTrimmed(`message ${sequence} of ${this.#stream} has been trimmed away`);
      if (sequence <= last) missedMs ??= systemClock.elapsedMs();
      if (missedMs !== undefined && systemClock.elapsedMs() - missedMs > GAP_MS) {
        missedMs = undefined;
        await this.#avoidGap();
      }
      return 'not yet';
    });
  }

  /** Has another replica lead, once for all the reads that have met the gap. */
  #avoidGap(): Promise<void> {
    const { connection, name, onGap } = this.#deps;
    this.#election ??= guardedStreamServers(connection, name)
      .then(({ leader }) => onGap(this.#stream, leader))
      .then(() => this.changeLeader())
      .finally(() => {
        this.#election = undefined;
      });
    return this.#election;
  }

  async #state(): Promise<StreamState> {
    const info = await streamInfo(this.#deps.connection, this.#stream);
    if (info === undefined) throw new UnusableDependency(`the NATS stream ${this.#stream} is gone`);
    return info.state;
  }
}

function decode(sequence: number, header: MsgHdrs | undefined, payload: Uint8Array): StreamMessage {
  const [position = '', append = '', after = ''] = [POSITION, APPEND, AFTER].map((name) =>
    header?.get(name),
  );
  return { sequence, position: Number(position) as LogIndex, append, after, payload };
}

/** Swallows NATS timeouts, because the follower polls again later. */
function ignoreUnavailable(error: unknown): void {
  if (!(error instanceof NatsSilent)) throw error;
}
