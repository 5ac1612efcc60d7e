/**
 * Retries JetStream requests that got a stale "no leader" response. A request is answered by the
 * stream's leader, and also by any server that thinks there is no leader. A server that was
 * partitioned may think so for half a minute after rejoining (seen with nats-server 2.9.10), and
 * responds to nearby clients faster than the leader. Such a response is therefore accepted only if
 * no other follows.
 */
import type { Msg, NatsConnection } from '@nats-io/transport-node';

/** How long to wait for other responses. A leader responds within milliseconds. */
const OTHERS_MS_MAX = 200;
/** Maximum size of a "no leader" response. */
const NO_LEADER_BYTES_MAX = 500;

/** Wraps a connection with this retry, for use by the JetStream manager. */
export function withSecondOpinion(connection: NatsConnection): NatsConnection {
  const request: NatsConnection['request'] = async (subject, payload, options) => {
    const first = await connection.request(subject, payload, options);
    if (!isNoLeaderResponse(first)) return first;
    const timing = { strategy: 'timer', maxWait: OTHERS_MS_MAX } as const;
    for await (const other of await connection.requestMany(subject, payload, timing)) {
      if (!isNoLeaderResponse(other)) return other;
    }
    return first;
  };
  return Object.create(connection, { request: { value: request } }) as NatsConnection;
}

function isNoLeaderResponse({ data }: Msg): boolean {
  if (data.length > NO_LEADER_BYTES_MAX) return false;
  return Buffer.from(data.buffer, data.byteOffset, data.length).includes('"code":503');
}
