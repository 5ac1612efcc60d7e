/**
 * The import of files, as the command line and the console share it: what the files are, which
 * records their rows become, and what the server says of each.
 */
export { type Batch, type Fault, type ImportPosition, importBatches } from './batches.ts';
export { FileFault, type FileStore, type OpenFile } from './file-store.ts';
export { findClash } from './find-clash.ts';
export { openSources, openTable, type SourceHints } from './open-source.ts';
export { type PartOutcome, RowSender, type Sent } from './row-sender.ts';
export { fileNames, withFileNames } from './several-files.ts';
export { locationOf, type SourceFile } from './source-file.ts';
export { type Survey, surveyFiles } from './survey.ts';
export { surveyMapping } from './survey-mapping.ts';
export { type DoneRows, writeBatches } from './write-batches.ts';
