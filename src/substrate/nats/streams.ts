/**
 * Creates and validates the JetStream streams that store a cluster's data.
 *
 * Several servers may respond to a stream info request. One that was partitioned, suspended or just
 * restarted responds quickly, but may report a stale last sequence or no stream at all. A response
 * is therefore accepted only from a leader that has recently heard from a majority of the replicas,
 * because then no other leader can exist. A stream is considered missing when no server reports it
 * for a while.
 */
import {
  JetStreamApiError,
  type JetStreamManager,
  jetstreamManager,
  type StreamConfig,
  type StreamInfo,
} from '@nats-io/jetstream';
import { NATS_LEADER_HEARD_MS_MAX, NATS_MISSING_MS } from '../../base/limits/cluster.ts';
import { NATS_ATTEMPT_MS_MAX, NATS_PAYLOAD_BYTES_MIN } from '../../base/limits/substrate.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { systemClock } from '../../host/clock.ts';
import type { NatsConnection } from './connect.ts';
import { retryJetStream } from './retry-jetstream.ts';

/** There is one replica in each of three zones. */
const REPLICAS = 3;
const NANOS_PER_MS = 1e6;
/**
 * How long to collect responses. A leader responds within milliseconds; the wait doubles on each
 * retry in case the servers are busy.
 */
const RESPONSE_MS_MIN = 250;
const RESPONSE_MS_MAX = 1000;
/** The interval of a leader's heartbeats. */
const HEARD_MS_MAX = 1000;
const STREAM_NOT_FOUND = 10059;
const STREAM_NAME_IN_USE = 10058;

type InfoResponse = StreamInfo & { readonly error?: { readonly err_code: number } };

/** The stream as its leader describes it; undefined when it does not exist. */
export function streamInfo(
  connection: NatsConnection,
  name: string,
): Promise<StreamInfo | undefined> {
  let missingMs: number | undefined;
  let waitMs = RESPONSE_MS_MIN;
  return retryJetStream(`describe the stream ${name}`, async () => {
    const response = await requestInfo(connection, name, waitMs);
    waitMs = Math.min(2 * waitMs, RESPONSE_MS_MAX);
    if (response !== 'missing') {
      missingMs = undefined;
      return response;
    }
    const nowMs = systemClock.elapsedMs();
    missingMs ??= nowMs;
    return nowMs - missingMs < NATS_MISSING_MS ? 'not yet' : undefined;
  });
}

async function requestInfo(
  connection: NatsConnection,
  name: string,
  maxWait: number,
): Promise<StreamInfo | 'missing' | 'not yet'> {
  const subject = `$JS.API.STREAM.INFO.${name}`;
  const timing = { strategy: 'timer', maxWait } as const;
  for await (const message of await connection.requestMany(subject, undefined, timing)) {
    const response = message.json<InfoResponse>();
    if (response.error?.err_code === STREAM_NOT_FOUND) return 'missing';
    if (response.error === undefined && isLeading(response)) return response;
  }
  return 'not yet';
}

function isLeading({ cluster }: StreamInfo): boolean {
  if (cluster === undefined) return true; // The server is not part of a cluster.
  if (!cluster.leader) return false;
  const replicas = cluster.replicas ?? [];
  // `active` is 0 for a replica that has never been in contact.
  const heard = replicas.filter(
    ({ active }) => active > 0 && active < NATS_LEADER_HEARD_MS_MAX * NANOS_PER_MS,
  );
  return 2 * (heard.length + 1) > replicas.length + 1;
}

export async function streamNames(connection: NatsConnection): Promise<readonly string[]> {
  const manager = await jetstreamManager(connection, {
    timeout: NATS_ATTEMPT_MS_MAX,
    checkAPI: false,
  });
  return await retryJetStream('list the streams', async () => {
    const names: string[] = [];
    for await (const name of manager.streams.names()) names.push(name);
    return names;
  });
}

/** The names of the servers that host a stream. */
export interface StreamServers {
  readonly leader: string | undefined;
  /** Servers that could take over at once. */
  readonly ready: readonly string[];
  /** Those of them that have answered within the last second. */
  readonly heard?: readonly string[];
  /** Servers that are offline or lagging. */
  readonly behind: readonly string[];
}

export function serversOf(stream: StreamInfo | undefined): StreamServers {
  const { leader, replicas = [] } = stream?.cluster ?? {};
  const isReady = ({ current, offline }: (typeof replicas)[number]) => current && !offline;
  return {
    leader,
    ready: replicas.filter(isReady).map(({ name }) => name),
    heard: replicas
      .filter((replica) => isReady(replica) && replica.active < HEARD_MS_MAX * NANOS_PER_MS)
      .map(({ name }) => name),
    behind: replicas.filter((replica) => !isReady(replica)).map(({ name }) => name),
  };
}

export interface StreamSpec {
  readonly name: string;
  readonly subject: string;
  /** The subject on which the stream republishes its messages. */
  readonly announced: string;
  /** Whether all replicas serve reads (direct get), or only the leader. */
  readonly isReadDirectly: boolean;
  /** The first sequence number. Values other than 1 require nats-server 2.10. */
  readonly first?: number;
}

/**
 * Whether the stream exists. Settings that operators have changed are accepted, unless the stream
 * would lose messages or delay readers; then UnusableDependency is thrown.
 */
export async function streamExists(
  connection: NatsConnection,
  stream: StreamSpec,
): Promise<boolean> {
  const found = await streamInfo(connection, stream.name);
  if (found !== undefined) validateConfig(found.config, stream);
  return found !== undefined;
}

/** Creates a missing stream. Idempotent. */
export async function makeStream(manager: JetStreamManager, stream: StreamSpec): Promise<void> {
  const { name, subject, announced, isReadDirectly, first = 1 } = stream;
  await retryJetStream(`create the stream ${name}`, async () => {
    try {
      await manager.streams.add({
        name,
        subjects: [subject],
        storage: 'file',
        num_replicas: REPLICAS,
        republish: { src: subject, dest: announced },
        ...(isReadDirectly && { allow_direct: true }),
        ...(first > 1 && { first_seq: first }),
      });
    } catch (error) {
      // Another process has created the stream in the meantime, with other settings.
      if (!(error instanceof JetStreamApiError && error.code === STREAM_NAME_IN_USE)) throw error;
    }
  });
}

/** Throws UnusableDependency, which names the first unsuitable setting. */
function validateConfig(config: StreamConfig, stream: StreamSpec): void {
  const { name, subject, announced, isReadDirectly } = stream;
  const { max_msg_size: largest = -1, republish } = config;
  const limits = ['max_msgs', 'max_bytes', 'max_age', 'max_msgs_per_subject'] as const;
  // With `discard: new`, a full stream rejects new messages and keeps the old ones.
  const isKept = (setting: string) => setting === 'max_bytes' && config.discard === 'new';
  const limit = limits.find((setting) => (config[setting] ?? 0) > 0 && !isKept(setting));
  const checks: readonly (readonly [unknown, string])[] = [
    [limit !== undefined, `${limit} is set, which can discard rows; remove that limit`],
    [config.retention !== 'limits', 'its retention must be limits, or rows can be lost'],
    [
      config.num_replicas < REPLICAS,
      `it must have ${REPLICAS} replicas to survive the loss of a zone`,
    ],
    [config.storage !== 'file', 'its storage must be file, or a restart empties it'],
    [config.sealed, 'it is sealed and accepts no more messages'],
    [config.deny_purge, 'deny_purge must be off, or the stream grows without bound'],
    [config.no_ack, 'no_ack must be off, so that stored messages are acknowledged'],
    [`${config.subjects}` !== subject, `its only subject must be ${subject}`],
    [config.mirror ?? config.sources?.length, 'it must not mirror or source other streams'],
    [config.subject_transform, 'it must not have a subject_transform'],
    [largest > 0 && largest < NATS_PAYLOAD_BYTES_MIN, 'max_msg_size is too small for large writes'],
    [republish?.dest !== announced, `it must republish ${subject} to ${announced}`],
    [republish?.headers_only, 'it must republish whole messages, not only their headers'],
    [isReadDirectly && !config.allow_direct, 'allow_direct must be on, or it cannot be read'],
  ];
  const failed = checks.find(([isViolated]) => isViolated);
  if (failed !== undefined)
    throw new UnusableDependency(`the NATS stream ${name} was changed: ${failed[1]}`);
}
