/** Public API of this directory: the metadata interface (metadata.ts) and its implementations. */

export {
  type GuardedStreamOptions,
  guardedStreamServers,
  openGuardedStream,
} from './guarded-stream.ts';
export type {
  GuardedLog,
  Metadata,
  MetadataModel,
  MetadataRecord,
  SnapshotCodec,
} from './metadata.ts';
export {
  MetadataContended,
  MetadataDamaged,
  OutcomeUnknown,
  RecordTooLarge,
  UnknownRecord,
} from './metadata.ts';
export { guardOwnLog, type OpenMetadataOptions, openMetadata } from './metadata-log.ts';
export type { StoredMetadata } from './read-metadata.ts';
export {
  type ReadMetadata,
  readMetadata,
  replayMetadata,
  retryWhileTruncated,
} from './read-metadata.ts';
export { decodeSnapshot, encodeSnapshot, parseRecord } from './record-codec.ts';
export {
  type LostMetadata,
  restartFromSnapshot,
  type SalvagedMetadata,
  salvageMetadata,
} from './salvage-metadata.ts';
