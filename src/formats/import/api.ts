/**
 * File import, shared by the CLI and the console: detects formats, converts rows to records, and
 * reports each row's outcome.
 */
export type { Batch, ImportPosition, RejectedRow } from './batch.ts';
export { importBatches } from './batches.ts';
export { type BlockParsers, localParsers } from './block-batches.ts';
export { type Block, type BlockFormat, BlockParser, type ParsedBlock } from './block-parser.ts';
export { describeIgnored } from './describe-ignored.ts';
export { FileError, type FileStore, type OpenFile } from './file-store.ts';
export { findClash } from './find-clash.ts';
export { columnsOf, scanMappedFiles } from './mapped-files.ts';
export { openSources, openTable, type SourceHints, whyNoTable } from './open-source.ts';
export { partitionsOf } from './partitions.ts';
export { type BatchOutcome, RowSender, type Sent } from './row-sender.ts';
export { fileNames, withFileNames } from './several-files.ts';
export { locationOf, type SourceFile } from './source-file.ts';
export { type Survey, surveyFiles } from './survey.ts';
export { surveyMapping } from './survey-mapping.ts';
export { type DoneRows, writeBatches } from './write-batches.ts';
