/**
 * The importer, which the command line and the console share. It accepts bytes from any source.
 *
 *   detect the kind and layout of a file ─► read its rows ─► infer columns and time ─► send batches
 */

export { type TimeZone, timeZone, UTC } from '../base/time/time-zone.ts';
export { zoneNamed } from '../base/time/zone-name.ts';
export { FILE_KINDS, type FileKind, isParquet, otherFile } from './detect/file-kind.ts';
export { whyIgnored } from './detect/file-names.ts';
export {
  type ColumnDecision,
  describeIgnoredCells,
  describeSources,
  flagValue,
} from './infer/column-decision.ts';
export type { SourceColumn } from './infer/column-profile.ts';
export type { ExplainedMapping, Guess } from './infer/guess-mapping.ts';
export { looksNumeric, type Question } from './infer/guess-types.ts';
export {
  type Mapping,
  type MeasureColumn,
  mappedColumns,
  mappingError,
  type NamedOrFixed,
} from './infer/mapping.ts';
export { type MappingHints, type TableColumn, withFormerNames } from './infer/mapping-input.ts';
export type { Survey } from './infer/survey.ts';
export { isPacked, unpackFile } from './read/archives/packed-file.ts';
export type { IgnoredInput, InnerFile, RowReader, SourceRow, StoredFile } from './read/rows.ts';
export {
  createTableStatement,
  isApiName,
  propertiesText,
  retentionFor,
  type TableOptions,
} from './send/new-table.ts';
export { lacksZone, NO_TIMES } from './time/guess-time.ts';
export {
  CLOCK_FORMATS,
  type ClockFormat,
  type RepeatedHour,
  TIME_FORMATS,
  type TimeFormat,
  timeNotes,
} from './time/time-mapping.ts';
export { readNanos, readTime } from './time/time-text.ts';
