/** Public API of this directory: the NATS connection, a cluster's storage and transport. */
export {
  connectNats,
  type NatsConnection,
  type NatsOptions,
  type NatsSecurity,
} from './connect.ts';
export { type ListenOptions, listen, placeInStream } from './listen.ts';
export { SERVER_SILENT } from './monitoring.ts';
export { removeOldest } from './remove-oldest.ts';
export { withSecondOpinion } from './second-opinion.ts';
export {
  isStreamThere,
  type KeptStream,
  makeStream,
  type StreamServers,
  serversOf,
  streamInfo,
} from './streams.ts';
export { NatsSilent, untilAnswered } from './until-answered.ts';
export { type ServerState, type ServersState, STATE_UNKNOWN } from './watch-servers.ts';
