/**
 * Recognises files written by UNLOAD and recovers their column metadata:
 *
 *   climate/results/room=north/<query id>_<uuid>.gz     partition columns are in the directory names
 *   climate/<query id>_<uuid>_metadata.json             the names of all columns
 */
import type { Buckets } from '../../substrate/buckets/api.ts';

export interface UnloadedFile {
  /** The columns of the file, in their order. */
  readonly columns: readonly string[];
  /** Columns that have one value in the whole file; undefined for none. */
  readonly fixed: ReadonlyMap<string, string | undefined>;
}

type ReadingBuckets = Pick<Buckets, 'list' | 'read'>;

const RESULT = /^(.*?)results\/((?:[^/]+=[^/]*\/)*)([^/]+)_[0-9a-f-]{36}\.(?:csv|gz)$/;
const METADATA = '_metadata.json';
/** Hive's name for the NULL partition. */
const NO_VALUE = '__HIVE_DEFAULT_PARTITION__';
const BACKSLASH = 0x5c;
const QUOTE = 0x22;

/** Undefined for any other file, and if there is nothing that describes its columns. */
export async function unloadedFile(
  buckets: ReadingBuckets,
  bucket: string,
  key: string,
): Promise<UnloadedFile | undefined> {
  const [, directory, partitions = '', queryId] = RESULT.exec(key) ?? [];
  if (queryId === undefined) return undefined;
  for await (const { key: other } of buckets.list(bucket, `${directory}${queryId}_`)) {
    if (!other.endsWith(METADATA)) continue;
    const columns = namesIn(await textOf(buckets.read(bucket, other)));
    const fixed = partitionsIn(partitions);
    return columns && { columns: columns.filter((name) => !fixed.has(name)), fixed };
  }
  return undefined;
}

function namesIn(text: string): readonly string[] | undefined {
  try {
    const { ColumnInfo } = JSON.parse(text) as { ColumnInfo?: readonly { Name?: string }[] };
    return ColumnInfo?.map(({ Name = '' }) => Name);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function partitionsIn(directories: string): UnloadedFile['fixed'] {
  const parts = directories.split('/').filter((part) => part !== '');
  return new Map(
    parts.map((part) => {
      const at = part.indexOf('=');
      const [name = '', value] = [part.slice(0, at), part.slice(at + 1)].map(decodeURIComponent);
      return [name, value === NO_VALUE ? undefined : value];
    }),
  );
}

/**
 * Finds out whether a backslash escapes characters, which is how UNLOAD does it unless it is told
 * to double quotes. Then each backslash stands before a quote or another backslash.
 */
export async function escapesByBackslash(content: AsyncIterable<Uint8Array>): Promise<boolean> {
  let isAfter = false;
  let hasAny = false;
  for await (const chunk of content) {
    for (let at = isAfter ? 0 : chunk.indexOf(BACKSLASH); at >= 0 && at < chunk.length;) {
      if (isAfter) {
        if (chunk[at] !== BACKSLASH && chunk[at] !== QUOTE) return false;
        isAfter = false;
        hasAny = true;
        at = chunk.indexOf(BACKSLASH, at + 1);
      } else {
        isAfter = true;
        at += 1;
      }
    }
  }
  return hasAny && !isAfter;
}

async function textOf(content: AsyncIterable<Uint8Array>): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of content) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}
