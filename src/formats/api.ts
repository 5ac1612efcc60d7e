/** The public API of the file format readers and writers. Readers accept bytes from any source. */

export { ArrowReader } from './arrow-reader.ts';
export type { BuiltRecord } from './built-record.ts';
export { encodingByName } from './code-page.ts';
export {
  type ColumnDecision,
  describeIgnoredCells,
  describeSources,
  flagValue,
} from './column-decision.ts';
export type { SourceColumn } from './column-profile.ts';
export { type ColumnBatch, UNNAMED } from './columns/column-format.ts';
export { type BatchColumn, ColumnReader, recordsOf } from './columns/column-reader.ts';
export { type CsvFormat, CsvReader } from './csv-reader.ts';
export { FILE_KINDS, type FileKind, isParquet, otherFile } from './file-kind.ts';
export { whyIgnored } from './file-names.ts';
export type { ExplainedMapping, Guess } from './guess-mapping.ts';
export { lacksZone } from './guess-time.ts';
export { looksNumeric, type Question } from './guess-types.ts';
export {
  type Mapping,
  type MeasureColumn,
  mappedColumns,
  mappingError,
  type NamedOrFixed,
} from './mapping.ts';
export { type MappingHints, type TableColumn, withFormerNames } from './mapping-input.ts';
export { newWorkbook, type WorkbookWriter } from './new-workbook.ts';
export { isPacked, unpackFile } from './packed-file.ts';
export {
  type ColumnHead,
  csvLine,
  distinctNames,
  isNumberType,
  jsonObjects,
  markdownHead,
  markdownLine,
  type TextRow,
} from './row-text.ts';
export type { IgnoredInput, InnerFile, RowReader, SourceRow, StoredFile } from './rows.ts';
export {
  escapeFormula,
  formulaCount,
  pastedValue,
  spreadsheetLine,
  startsLikeFormula,
} from './spreadsheet-text.ts';
export { type FoundEncoding, TextDecoding } from './text-encoding.ts';
export {
  CLOCK_FORMATS,
  type ClockFormat,
  type RepeatedHour,
  TIME_FORMATS,
  type TimeFormat,
  timeNotes,
} from './time-mapping.ts';
export { readNanos, readTime } from './time-text.ts';
export { type TimeZone, timeZone, UTC } from './time-zone.ts';
export { ExcelLimitError } from './workbook-writer/excel-limit-error.ts';
export { fixedZone, zoneNamed } from './zone-name.ts';
