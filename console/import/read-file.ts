/**
 * Reads dropped files in two passes, as `tessera import` reads files on disk: one to infer their
 * columns, and one to send their rows.
 */
import { type IgnoredInput, type InnerFile, isPacked, unpackFile } from '../../src/import/api.ts';
import {
  FileError,
  type FileStore,
  openSources,
  partitionsOf,
  type SourceHints,
  type Survey,
  surveyFiles,
  whyNoTable,
} from '../../src/import/send/api.ts';
import { zoneName } from '../times.ts';

export interface DroppedFiles extends Survey {
  readonly store: FileStore;
}

/** For each table that came out of an archive, the archive's entries that are no tables. */
const ignoredEntries = new WeakMap<File, readonly IgnoredInput[]>();

/** Returns each table of an archive or workbook as a separate file. Other files are unchanged. */
export async function tablesIn(file: File): Promise<readonly File[]> {
  if (!isPacked(new Uint8Array(await file.slice(0, 16).arrayBuffer()))) return [file];
  try {
    const tables: File[] = [];
    const ignored: IgnoredInput[] = [];
    for (const { name, chunks, fieldTypes } of await unpackFile(file, ignored)) {
      const parts: BlobPart[] = [];
      for await (const chunk of chunks()) parts.push(chunk as BlobPart);
      const isPartitioned = Object.keys(partitionsOf(name)).length > 0;
      const table = new File(parts, isPartitioned ? name : name.replace(/^.*\//, ''));
      ignoredEntries.set(table, ignored);
      tables.push(Object.assign(table, { fieldTypes }));
    }
    return tables.length > 0 ? tables : [file];
  } catch {
    // The import dialog will report that the file cannot be read.
    return [file];
  }
}

/** Throws an Error with a user-facing message if a file cannot be parsed. */
export async function readFiles(
  files: readonly File[],
  hints: SourceHints = {},
): Promise<DroppedFiles> {
  const filesByPath = withOwnNames(files);
  const store = storeOf(filesByPath);
  const ignored = [...new Set(files.flatMap((file) => ignoredEntries.get(file) ?? []))];
  const opened = await Promise.all(
    [...filesByPath].map(async ([path, file]) => {
      const isEntry = files.length > 1 && ignoredEntries.has(file);
      const reason =
        isEntry && path === file.name ? await whyNoTable(store, { path }, {}) : undefined;
      if (reason === undefined) return await openSources(store, { path }, hints, ignored);
      ignored.push({ location: path, reason });
      return [];
    }),
  );
  // The dialog offers the browser's time zone for timestamps that have none.
  const survey = await surveyFiles(store, opened.flat(), { zone: zoneName('local') });
  if (survey.rows > 0) return { store, ...survey, ignored: [...ignored, ...survey.ignored] };
  throw new Error(`${[...filesByPath.keys()].join(', ')}: there are no rows.`);
}

/** Makes the names unique, because files from different directories can share a name. */
function withOwnNames(files: readonly File[]): ReadonlyMap<string, File> {
  const filesByPath = new Map<string, File>();
  for (const file of files) {
    let name = file.name;
    for (let copy = 2; filesByPath.has(name); copy++) name = `${file.name} (${copy})`;
    filesByPath.set(name, file);
  }
  return filesByPath;
}

function storeOf(files: ReadonlyMap<string, File>): FileStore {
  return {
    async open(path) {
      const file = files.get(path);
      if (file === undefined) throw new FileError(`${path} no longer exists.`);
      const { size, lastModified: modifiedMs } = file;
      const { fieldTypes } = file as Pick<InnerFile, 'fieldTypes'>;
      return {
        name: path,
        size,
        modifiedMs,
        fieldTypes,
        slice: (from, until) => file.slice(from, until),
      };
    },
    async *gunzip(packed) {
      const chunks = packed[Symbol.asyncIterator]();
      const stored = new ReadableStream<Uint8Array>({
        async pull(controller) {
          const { done, value } = await chunks.next();
          if (done) controller.close();
          else controller.enqueue(value);
        },
      });
      const unpacked = stored.pipeThrough(new DecompressionStream('gzip') as never);
      const reader = (unpacked as ReadableStream<Uint8Array>).getReader();
      try {
        for (;;) {
          const { done, value } = await reader.read();
          if (done) return;
          yield value;
        }
      } finally {
        void reader.cancel().catch(() => {});
      }
    },
  };
}
