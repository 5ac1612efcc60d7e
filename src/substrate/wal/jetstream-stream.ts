/**
 * A lane backed by a JetStream stream with one replica in each of three zones.
 *
 * Any replica serves reads, usually the one in the reader's zone, even while the stream has no
 * leader. The stream republishes every message it stores.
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

const STREAM_NOT_FOUND = 10059;
/** Time after which a slow read is taken as a sign that the stream may not exist. */
const MISSING_MS = 200;
/** Number of messages removed at once. Removing three thousand delayed writes by 200 ms. */
const PURGE_STEP = 200;

type Query = { seq: number; next_by_subj: string } | { last_by_subj: string };

interface PublishAck {
  readonly seq?: number;
  readonly error?: { readonly description: string };
}

export interface StreamLaneOptions {
  readonly connection: NatsConnection;
  /** Name of the lane and of its stream. */
  readonly name: string;
}

export class StreamLane implements Lane, RepublishingLane {
  readonly name: string;
  readonly leader: LaneView;
  readonly #connection: NatsConnection;
  readonly #manager: JetStreamManager;

  private constructor({ connection, name }: StreamLaneOptions, manager: JetStreamManager) {
    this.name = name;
    this.#connection = connection;
    this.#manager = manager;
    this.leader = {
      name,
      next: (position) => this.#readLeader({ seq: position, next_by_subj: this.#subject }),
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

  next(position: number): Promise<StoredMessage | undefined> {
    return this.#read({ seq: position, next_by_subj: this.#subject });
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

  /** Makes the leader step down in favour of any other server. */
  async changeLeader(): Promise<void> {
    await this.#connection.request(`$JS.API.STREAM.LEADER.STEPDOWN.${this.name}`);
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

function isMissing(error: unknown): boolean {
  return error instanceof JetStreamApiError && error.code === STREAM_NOT_FOUND;
}
