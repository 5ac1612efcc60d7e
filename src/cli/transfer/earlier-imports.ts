/** Compares the files of `tessera import` with what the table has imported before, and reports on that. */
import type { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import type { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  type FileStore,
  type ImportTable,
  locationOf,
  type OverlapChoice,
  type Recognized,
  type RecognizedFile,
  recognizeFiles,
  skippedRows,
} from '../../import/send/api.ts';
import { callOperation } from '../call-operation.ts';
import type { TableName } from '../demo/write.ts';
import type { ImportPlan } from './import-state.ts';
import { Progress, rowsText } from './progress.ts';
import { rowsOf } from './target-table.ts';

const FILES_LISTED_MAX = 10;

export function importTable(
  target: TableName,
  clients: { readonly write: TimestreamWriteClient; readonly query: TimestreamQueryClient },
): ImportTable {
  return {
    ...target,
    query: (sql) => rowsOf(clients.query, sql),
    call: (operation, request) =>
      callOperation(clients.write, operation, Buffer.from(JSON.stringify(request))),
  };
}

/** Resolves with undefined if the table appends no rows. Throws as recognizeFiles() does. */
export async function recognize(
  store: FileStore,
  { files, mapping, load = '' }: ImportPlan & { readonly load?: string | undefined },
  { table, overlap }: { readonly table: ImportTable; readonly overlap: OverlapChoice },
): Promise<Recognized | undefined> {
  let progress: Progress | undefined;
  const onBytes = (bytes: number): void => {
    progress ??= new Progress(
      'comparing',
      sumOf(files, (file) => file.bytes),
    );
    progress.add({ bytes });
  };
  const options = { files, mapping, table, load, ...overlap, onBytes };
  const recognized = await recognizeFiles(store, options).finally(() => progress?.end());
  if (recognized === undefined) return undefined;
  const notes = recognized.flatMap((each, at) => noteOn(each, locationOf(files[at]!)));
  for (const note of notes.slice(0, FILES_LISTED_MAX)) process.stderr.write(`${note}\n`);
  if (notes.length > FILES_LISTED_MAX)
    process.stderr.write(`skipped rows of ${notes.length - FILES_LISTED_MAX} more files\n`);
  return { table, files: recognized };
}

function noteOn(file: RecognizedFile, location: string): readonly string[] {
  const rows = skippedRows([file]);
  if (rows === 0) return [];
  const unfinished = file.completesLine
    ? ', and whose last line was unfinished then and stays as it was stored'
    : '';
  return [
    `skipped ${rowsText(rows)} of ${location}, which was imported before${unfinished} ` +
      `(override with --replace-import ${file.continues})`,
  ];
}
