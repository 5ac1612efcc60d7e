/**
 * A lane backed by a JetStream stream with one replica in each of three zones.
 *
 * Any replica serves reads, usually the one in the reader's zone, even while the stream has no
 * leader. The stream republishes every message it stores.
 *
 * A server that has lost part of a file does not notice it. Only the oldest messages are ever
 * removed, so a message that is missing between two others reveals such a gap.
 */
import {
  JetStreamApiError,
  type JetStreamManager,
  jetstreamManager,
  type StreamInfo,
} from '@nats-io/jetstream';
import { RequestError } from '@nats-io/transport-node';
import { NATS_ATTEMPT_MS_MAX } from '../../base/limits/substrate.ts';
import { systemTimers } from '../../host/timers.ts';
import {
  listen,
  makeStream,
  type NatsConnection,
  removeOldest,
  retryJetStream,
  type StreamServers,
  type StreamSpec,
  serversOf,
  streamExists,
  streamInfo,
  streamSequenceOf,
} from '../nats/api.ts';
import type { Lane, LaneView, StoredMessage } from './jetstream-lane.ts';
import type { RepublishingLane } from './jetstream-lane-cache.ts';
import { LogCorruption, type LogObserver } from './log.ts';

const BAD_REQUEST = 10003;
const STREAM_NOT_FOUND = 10059;
/** Time after which a slow read is taken as a sign that the stream may not exist. */
const MISSING_MS = 200;
/** Number of messages removed at once. Removing three thousand delayed writes by 200 ms. */
const PURGE_STEP = 200;
/** Leaders that are asked for a missing message, and the time that each gets to be elected. */
const GAP_ELECTIONS_MAX = 6;
const ELECTION_MS = 1000;

type Query = { seq: number; next_by_subj: string } | { last_by_subj: string };

interface ApiReply {
  readonly error?: { readonly description: string; readonly err_code?: number };
}

interface PublishAck extends ApiReply {
  readonly seq?: number;
}

export interface StreamLaneOptions {
  readonly connection: NatsConnection;
  /** Name of the lane and of its stream. */
  readonly name: string;
  readonly onGap?: LogObserver['gap'] | undefined;
}

export class StreamLane implements Lane, RepublishingLane {
  readonly name: string;
  readonly leader: LaneView;
  readonly #connection: NatsConnection;
  readonly #manager: JetStreamManager;
  readonly #onGap: StreamLaneOptions['onGap'];
  /** The change of the leader for which all reads that have met its gap are waiting. */
  #election: Promise<void> | undefined;

  private constructor({ connection, name, onGap }: StreamLaneOptions, manager: JetStreamManager) {
    this.name = name;
    this.#connection = connection;
    this.#manager = manager;
    this.#onGap = onGap;
    this.leader = {
      name,
      next: (position) => this.#nextAtLeader(position),
      newest: () => this.#readLeader({ last_by_subj: this.#subject }),
    };
  }

  /** The stream need not exist yet. */
  static async of(options: StreamLaneOptions): Promise<StreamLane> {
    const settings = { timeout: NATS_ATTEMPT_MS_MAX, checkAPI: false };
    return new StreamLane(options, await jetstreamManager(options.connection, settings));
  }

  async append(message: Uint8Array, withinMs: number): Promise<number> {
    const options = { timeout: withinMs };
    const reply = await this.#connection.request(this.#subject, message, options);
    const { seq, error } = reply.json<PublishAck>();
    if (seq === undefined || error !== undefined) {
      throw new RequestError(`${this.name} has not stored a message: ${error?.description}`);
    }
    return seq;
  }

  async next(position: number): Promise<StoredMessage | undefined> {
    const found = await nextOrGap(position, (seq) =>
      this.#read({ seq, next_by_subj: this.#subject }),
    );
    if (found !== 'gap') return found;
    const message = await this.#nextAtLeader(position);
    if (message?.position === position) this.#onGap?.(this.name, undefined);
    return message;
  }

  newest(): Promise<StoredMessage | undefined> {
    return this.#read({ last_by_subj: this.#subject });
  }

  async end(): Promise<number> {
    return (await this.#info())?.state.last_seq ?? 0;
  }

  async purge(position: number): Promise<void> {
    let first = (await this.#info())?.state.first_seq ?? position + 1;
    while (first <= position) {
      const kept = Math.min(first + PURGE_STEP, position + 1);
      await removeOldest(this.#connection, this.#manager, { stream: this.name, first, kept });
      first = kept;
    }
  }

  /** Creates the missing stream. Its messages get positions from `first` on. */
  async make(first = 1): Promise<void> {
    await makeStream(this.#manager, { ...this.#stream, first });
  }

  /**
   * Whether the stream exists. Throws UnusableDependency when its settings were changed so that it
   * loses messages.
   */
  check(): Promise<boolean> {
    return streamExists(this.#connection, this.#stream);
  }

  onStored(callback: (message: StoredMessage) => void): () => void {
    return listen(this.#connection, { subject: this.#storedSubject }, (message) => {
      callback({ position: streamSequenceOf(message), bytes: message.data });
    });
  }

  async servers(): Promise<StreamServers> {
    return serversOf(await this.#info());
  }

  /** Makes the leader step down, in favour of the preferred server if it can. */
  async changeLeader(preferred?: string): Promise<void> {
    const subject = `$JS.API.STREAM.LEADER.STEPDOWN.${this.name}`;
    if (preferred !== undefined) {
      const body = JSON.stringify({ placement: { preferred } });
      const { error } = (await this.#connection.request(subject, body)).json<ApiReply>();
      // Servers before 2.11 refuse any request that has a body.
      if (error?.err_code !== BAD_REQUEST) return;
    }
    await this.#connection.request(subject);
  }

  get #subject(): string {
    return `tessera.lane.${this.name}`;
  }

  get #storedSubject(): string {
    return `tessera.stored.${this.name}`;
  }

  get #stream(): StreamSpec {
    const [subject, announced] = [this.#subject, this.#storedSubject];
    return { name: this.name, subject, announced, isReadDirectly: true };
  }

  async #nextAtLeader(position: number): Promise<StoredMessage | undefined> {
    for (let elections = 0; elections < GAP_ELECTIONS_MAX; elections++) {
      const found = await nextOrGap(position, (seq) =>
        this.#readLeader({ seq, next_by_subj: this.#subject }),
      );
      if (found !== 'gap') return found;
      this.#election ??= this.#replaceLeader().finally(() => {
        this.#election = undefined;
      });
      await this.#election;
    }
    throw new LogCorruption(
      { file: this.name, offset: position, index: -1 },
      'no replica has the message',
    );
  }

  async #replaceLeader(): Promise<void> {
    this.#onGap?.(this.name, (await this.servers()).leader);
    // Another process may have caused an election already.
    await this.changeLeader().catch(() => {});
    await systemTimers.sleep(ELECTION_MS);
  }

  #readLeader(query: Query): Promise<StoredMessage | undefined> {
    return retryJetStream(`read ${this.name}`, async () => {
      try {
        const found = await this.#manager.streams.getMessage(this.name, query);
        return found === null ? undefined : { position: found.seq, bytes: found.data };
      } catch (error) {
        if (isMissing(error)) return undefined;
        throw error;
      }
    });
  }

  #read(query: Query): Promise<StoredMessage | undefined> {
    return retryJetStream(`read ${this.name}`, async () => {
      const response = this.#manager.direct.getMessage(this.name, query);
      // A read of a nonexistent stream gets no response, so check its existence concurrently.
      let cancel = (): void => {};
      const missing = new Promise<null>((resolve) => {
        cancel = systemTimers.after(MISSING_MS, () => {
          const found = (info: StreamInfo | undefined) => info === undefined && resolve(null);
          this.#info().then(found, () => {}); // If this check fails, keep waiting for the read.
        });
      });
      const found = await Promise.race([response, missing]).finally(cancel);
      return found === null ? undefined : { position: found.seq, bytes: found.data };
    });
  }

  /** Undefined when the stream does not exist. */
  #info(): Promise<StreamInfo | undefined> {
    return streamInfo(this.#connection, this.name);
  }
}

async function nextOrGap(
  position: number,
  next: LaneView['next'],
): Promise<StoredMessage | undefined | 'gap'> {
  const found = await next(position);
  if (found === undefined || found.position === position || position <= 1) return found;
  return ((await next(1))?.position ?? position) < position ? 'gap' : found;
}

function isMissing(error: unknown): boolean {
  return error instanceof JetStreamApiError && error.code === STREAM_NOT_FOUND;
}
