/** Public API of this directory: the write-ahead log interface (log.ts) and its implementations. */

export { InMemoryLogs } from './in-memory-log.ts';
export { JetStreamLogs, type JetStreamLogsOptions } from './jetstream-logs.ts';
export { LocalLogs } from './local-logs.ts';
export type {
  FollowedLogs,
  Log,
  LogBounds,
  LogEntry,
  LogFlush,
  LogFollower,
  LogLoss,
  LogObserver,
  LogRecovery,
  Logs,
  OpenLogOptions,
  SharedLog,
} from './log.ts';
export {
  LogClosed,
  LogCorruption,
  LogDiverged,
  LogFailed,
  LogIncomplete,
  LogTooNew,
  LogTrimmed,
  StaleWriter,
} from './log.ts';
export { entryBytes } from './log-format.ts';
export { logMetrics } from './metrics.ts';
export { lossOf } from './salvage.ts';
export {
  examineLog,
  missingFrom,
  readLogBounds,
  readStoredLog,
  type StoredError,
  type StoredLog,
} from './stored-log.ts';
