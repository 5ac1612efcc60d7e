/** Public API of this directory: the NATS connection, a cluster's storage and transport. */
export {
  connectNats,
  type NatsConnection,
  type NatsOptions,
  type NatsSecurity,
} from './connect.ts';
export { type ListenOptions, listen, streamSequenceOf } from './listen.ts';
export { SERVER_UNRESPONSIVE } from './monitoring.ts';
export { removeOldest } from './remove-oldest.ts';
export { NatsSilent, retryJetStream } from './retry-jetstream.ts';
export { withSecondOpinion } from './second-opinion.ts';
export {
  makeStream,
  type StreamServers,
  type StreamSpec,
  serversOf,
  streamExists,
  streamInfo,
  streamNames,
} from './streams.ts';
export { type ServerState, type ServersState, STATE_UNKNOWN } from './watch-servers.ts';
