/** Resolves import inputs that are not plain file names: directories and standard input. */
import { createWriteStream, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';

const INPUT = '-';
/** Endings of files that may have rows. The last one stands for files that are packed. */
const ENDINGS = /\.(?:csv|tsv|tab|txt|dat|json|jsonl|ndjson|lp|line|parquet|xlsx|zip|gz|zst)$/i;

/** Files that an import itself writes. */
const OWN_FILES = /\.(?:rejected\.csv|import\.json)$/;

/** Recursively lists the data files in a directory, skipping hidden ones. */
export function filesWithRows(directory: string): readonly string[] {
  return readdirSync(directory, { withFileTypes: true })
    .filter(({ name }) => !name.startsWith('.'))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const path = join(directory, entry.name);
      if (entry.isDirectory()) return filesWithRows(path);
      return ENDINGS.test(entry.name) && !OWN_FILES.test(entry.name) ? [path] : [];
    });
}

/** Keeps the standard input in a file for as long as it is imported, as it is read twice. */
export async function withInput<Result>(
  paths: readonly string[],
  use: (paths: readonly string[]) => Promise<Result>,
): Promise<Result> {
  if (!paths.includes(INPUT)) return await use(paths);
  const directory = mkdtempSync(join(tmpdir(), 'tessera-import-'));
  try {
    const file = join(directory, 'input');
    await pipeline(process.stdin, createWriteStream(file));
    return await use(paths.map((path) => (path === INPUT ? file : path)));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
