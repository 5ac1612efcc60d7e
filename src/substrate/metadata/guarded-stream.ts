/**
 * A guarded log that the processes of a cluster share. It is a JetStream stream with a replica in
 * each of three zones.
 *
 * The stream accepts every message, and its readers decide which messages are entries
 * (stream-entries.ts). JetStream can refuse a message that expects another end of the stream, but
 * its replicas do not always agree on the refused messages (docs/decisions, 0011).
 *
 * For the same reason a replica may have a message that the others never accepted. Readers notice
 * this, and make this replica's server give up the leadership.
 *
 *   append    send the message until it is acknowledged, read all before it, and check whether
 *             this one became the entry
 *   follow    the stream republishes stored messages. Some are lost when its leader changes, so
 *             missing ones are read, and the stream is asked for its end at intervals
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
  isStreamThere,
  listen,
  makeStream,
  type NatsConnection,
  NatsSilent,
  placeInStream,
  removeOldest,
  type StreamServers,
  serversOf,
  streamInfo,
  untilAnswered,
  withSecondOpinion,
} from '../nats/api.ts';
import { type LogEntry, LogTrimmed } from '../wal/api.ts';
import type { GuardedLog } from './metadata.ts';
import { ReplicaDiffers, StreamEntries, type StreamMessage } from './stream-entries.ts';

const POSITION = 'Tessera-Position';
const APPEND = 'Tessera-Append';
const AFTER = 'Tessera-After';
/**
 * Leaders are changed several times, because the next one may be the same if no other was ready.
 */
const LEADERS_TRIED_MAX = 6;
/** Time after which another server usually leads the stream. */
const LEADER_CHANGE_MS = 500;
/** Messages requested at once when many are read, which a leader answers fastest. */
const READ_AHEAD = 16;
/** Republished messages that are kept until the ones before them arrive. */
const TOLD_MAX = 64;
/** Messages removed at once. A purge delays appends, and one of this size by some milliseconds. */
const TRIM_STEP = 200;
const TRIM_PAUSE_MS = 20;
/**
 * The winner of a race knows the new end of the stream first, and would also win the next race.
 * After another process has lost, it therefore waits for the duration of this number of appends.
 */
const APPENDS_WAITED = 2;

export interface GuardedStreamOptions {
  /** Distinguishes the logs on these NATS servers; [a-z0-9-]. */
  readonly name: string;
  /** Number of trimmed entries that are kept for followers which are behind. */
  readonly keptRecords?: number;
  /** Entries from this index on are not trimmed, because a backup lacks them. */
  readonly keptFrom?: () => number;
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
  } = options;
  const parts = { connection, manager, name, keptRecords, keptFrom };
  for (let tries = 1; ; tries++) {
    const stream = new GuardedStream(parts);
    try {
      await stream.open();
      return stream;
    } catch (error) {
      if (!(error instanceof ReplicaDiffers) || tries === LEADERS_TRIED_MAX) throw error;
      await stream.changeLeader();
    }
  }
}

/** The servers that have the stream, which are named after their zones. */
export async function guardedStreamServers(
  connection: NatsConnection,
  name: string,
): Promise<StreamServers> {
  return serversOf(await streamInfo(connection, streamOf(name)));
}

function streamOf(name: string): string {
  return `tessera-${name}`;
}

interface Parts extends Required<GuardedStreamOptions> {
  readonly connection: NatsConnection;
  readonly manager: JetStreamManager;
}

class GuardedStream implements GuardedLog {
  readonly isShared = true;
  readonly #parts: Parts;
  readonly #client: JetStreamClient;
  readonly #stream: string;
  readonly #subject: string;
  readonly #writer = Buffer.from(systemRandom.bytes(8)).toString('hex');
  readonly #entries = new StreamEntries();
  /** Republished messages by sequence, which need not be read. */
  readonly #told = new Map<number, StreamMessage>();
  /** Settles after the last queued reading. */
  #reading: Promise<unknown> = Promise.resolve();
  #wake = () => {};
  #appends = 0;
  /** Duration of this process's last append, if it became the entry. */
  #wonMs = 0;
  /** Whether another process has lost a race since then. */
  #outran = false;
  #open = true;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#client = jetstream(parts.connection, { timeout: NATS_ATTEMPT_MS_MAX });
    this.#stream = streamOf(parts.name);
    this.#subject = `tessera.log.${parts.name}`;
  }

  get first(): LogIndex {
    return this.#entries.first;
  }

  async open(): Promise<void> {
    const { connection, manager } = this.#parts;
    const stream = {
      name: this.#stream,
      subject: this.#subject,
      announced: this.#feed,
      isReadDirectly: false,
    };
    if (!(await isStreamThere(connection, stream))) await makeStream(manager, stream);
    await this.catchUp();
  }

  async changeLeader(): Promise<void> {
    const { connection } = this.#parts;
    const request = `$JS.API.STREAM.LEADER.STEPDOWN.${this.#stream}`;
    await untilAnswered(`change the leader of ${this.#stream}`, () =>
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
    const stop = listen(this.#parts.connection, { subject: this.#feed }, (message) => {
      newest = placeInStream(message);
      this.#tell(decode(newest, message.headers, message.data));
      this.#wake();
    });
    try {
      let next = this.#entries.next;
      while (this.#open) {
        const told = newest > this.#entries.sequence || (await this.#isWoken());
        await (told ? this.#readTo(newest) : this.catchUp()).catch(passSilence);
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
    const { connection, manager, keptRecords, keptFrom } = this.#parts;
    const needless = areAllCurrent ? upTo : upTo - keptRecords;
    const target = Math.min(needless, this.#entries.next - 1, keptFrom());
    const sequenceOf = (entry: number) =>
      assertDefined(this.#entries.at(entry as LogIndex), `entry ${entry}`).sequence;
    for (let entry: number = this.first; entry < target && this.#open; ) {
      const first = sequenceOf(entry);
      entry = Math.min(entry + TRIM_STEP, target);
      const kept = sequenceOf(entry);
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
    return `tessera.feed.${this.#parts.name}`;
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

  /** Resolves when the message is in the stream, and all messages before it have been judged. */
  async #send(message: Omit<StreamMessage, 'sequence'>): Promise<void> {
    const header = headers();
    header.set(POSITION, String(message.position));
    header.set(APPEND, message.append);
    header.set(AFTER, message.after);
    const { seq: sequence } = await untilAnswered(`append to ${this.#stream}`, () =>
      this.#client.publish(this.#subject, message.payload, { headers: header }),
    );
    this.#tell({ ...message, sequence });
    await this.#readTo(sequence);
  }

  #tell(message: StreamMessage): void {
    if (message.sequence <= this.#entries.sequence) return;
    this.#told.set(message.sequence, message);
    for (const oldest of this.#told.keys()) {
      if (this.#told.size <= TOLD_MAX) break;
      this.#told.delete(oldest);
    }
  }

  /** Judges the messages up to this one, after those that are already being read. */
  async #readTo(last: number): Promise<void> {
    const reading = this.#reading.then(() => this.#readOn(last));
    // The caller gets the error, and the next reading tries again.
    this.#reading = reading.catch(() => {});
    await reading;
  }

  async #readOn(last: number): Promise<void> {
    while (this.#entries.sequence < last) {
      const from = this.#entries.sequence + 1;
      const count = Math.min(READ_AHEAD, last + 1 - from);
      const messages = Array.from({ length: count }, async (_, at) => {
        return this.#told.get(from + at) ?? (await this.#message(from + at));
      });
      for (const message of await Promise.all(messages)) {
        this.#told.delete(message.sequence);
        const isLate = !this.#entries.add(message);
        if (isLate && !message.append.startsWith(this.#writer)) this.#outran = true;
      }
    }
  }

  /** Reads a message that the stream has, or had. */
  async #message(sequence: number): Promise<StreamMessage> {
    const { manager } = this.#parts;
    return await untilAnswered(`read ${this.#stream}`, async () => {
      const message = await manager.streams.getMessage(this.#stream, { seq: sequence });
      if (message !== null) return decode(sequence, message.header, message.data);
      if ((await this.#state()).first_seq <= sequence) return 'not yet';
      throw new LogTrimmed(`message ${sequence} of ${this.#stream} has been trimmed away`);
    });
  }

  async #state(): Promise<StreamState> {
    const info = await streamInfo(this.#parts.connection, this.#stream);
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

/** Ignores that the servers are silent, because a follower asks again later. */
function passSilence(error: unknown): void {
  if (!(error instanceof NatsSilent)) throw error;
}
