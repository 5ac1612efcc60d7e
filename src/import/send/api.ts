/**
 * File import, shared by the CLI and the console: detects formats, converts rows to records, and
 * reports each row's outcome.
 */

export { AmbiguousLines } from '../detect/ambiguous-lines.ts';
export { openSources, openTable, type SourceHints, whyNoTable } from '../detect/open-source.ts';
export { partitionsOf } from '../detect/partitions.ts';
export { locationOf, type SourceFile } from '../detect/source-file.ts';
export type { ImportTable } from '../history/import-table.ts';
export { OverlappingFiles } from '../history/overlapping-files.ts';
export {
  type OverlapChoice,
  type RecognizedFile,
  recognizeFiles,
  skippedRows,
} from '../history/recognize-files.ts';
export type { BlockTally, TallyFormat } from '../infer/block-tallier.ts';
export { type Survey, surveyFiles } from '../infer/survey.ts';
export { surveyMapping } from '../infer/survey-mapping.ts';
export type { Block } from '../read/csv-blocks.ts';
export { describeIgnored } from '../read/describe-ignored.ts';
export { FileError, type FileStore, type OpenFile } from '../read/file-store.ts';
export { columnsOf, scanMappedFiles } from '../read/mapped-files.ts';
export { fileNames, withFileNames } from '../read/several-files.ts';
export type { Batch, ImportPosition, RejectedRow } from './batch.ts';
export { type BatchSource, importBatches } from './batches.ts';
export type { BlockFormat, ParsedBlock } from './block-parser.ts';
export { type BlockParsers, localParsers } from './block-parsers.ts';
export { findClash } from './find-clash.ts';
export { RowSource } from './found-rows.ts';
export { type BatchOutcome, RowSender, type SenderOptions, type Sent } from './row-sender.ts';
export { RowStream, StreamEnded } from './row-stream.ts';
export { type Recognized, sendImport } from './send-import.ts';
export type { DoneRows } from './write-batches.ts';
