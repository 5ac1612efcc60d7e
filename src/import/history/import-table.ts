/** The table of an import, and the requests that read and write its records of imports. */
import { IMPORT_FILES_AT_ONCE_MAX } from '../../base/limits/batch-load.ts';
import type { ImportRecord } from '../../base/rows/import-records.ts';

export interface ImportTable {
  readonly database: string;
  readonly table: string;
  /** Resolves with the rows of a result as text. NULL may be an empty string. */
  readonly query: (sql: string) => Promise<readonly (readonly (string | null)[])[]>;
  /** Calls an operation of the server, and resolves with its response. */
  readonly call: (operation: string, request: object) => Promise<unknown>;
}

/**
 * A record that is about to be stored. `follows` is the hash in the file's previous record, by
 * which the server notices that another import has continued the file meanwhile.
 */
export type NewRecord = ImportRecord & { readonly follows?: string | undefined };

export interface ListedImports {
  /** Absent if the server keeps none, as before release 0.7.0 and with `--compatible-with`. */
  readonly Imports?: readonly ImportRecord[];
  readonly IsAppendOnly?: boolean;
}

/** A request becomes one record of the metadata log, which holds a little less than a megabyte. */
const REQUEST_CHARS_MAX = 256 * 1024;

export async function listImports({ database, table, call }: ImportTable): Promise<ListedImports> {
  try {
    return (await call('ListImports', {
      DatabaseName: database,
      TableName: table,
    })) as ListedImports;
  } catch (error) {
    // Listing needs the permission to write. Without it, a dry run assumes no records.
    if (/^(?:UnknownOperation|AccessDenied)Exception$/.test((error as Error).name)) return {};
    throw error;
  }
}

export async function recordImports(
  { database, table, call }: ImportTable,
  member: 'Begun' | 'Progress',
  entries: readonly Pick<ImportRecord, 'file' | 'load' | 'stored'>[],
): Promise<void> {
  for (let from = 0, until = 0; from < entries.length; from = until) {
    let chars = 0;
    while (
      until < entries.length &&
      until - from < IMPORT_FILES_AT_ONCE_MAX &&
      chars < REQUEST_CHARS_MAX
    )
      chars += JSON.stringify(entries[until++]).length;
    const request = {
      DatabaseName: database,
      TableName: table,
      [member]: entries.slice(from, until),
    };
    await call('RecordImports', request);
  }
}
