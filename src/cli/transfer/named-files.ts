/** Resolves import inputs that are not plain file names: directories and standard input. */
import { createWriteStream, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type IgnoredInput, whyIgnored } from '../../import/api.ts';
import { type SourceFile, type SourceHints, whyNoTable } from '../../import/send/api.ts';
import { localFiles, openFile } from './local-files.ts';

const INPUT = '-';
/** Files that an import itself writes. */
const OWN_FILES = /\.(?:rejected\.csv|import\.json)$/;
/** Copies, and files that are still being written, whose rows other files have or will have. */
const COPIES = /(?:\.(?:bak|orig|tmp|temp|part|partial|crdownload|swp)|~)$/i;

/** Opens the files below a directory that have rows, and appends all others to `ignored`. */
export async function openDirectory(
  directory: string,
  hints: SourceHints,
  ignored: IgnoredInput[],
): Promise<readonly SourceFile[]> {
  const opened: SourceFile[] = [];
  const entries = readdirSync(directory, { withFileTypes: true });
  for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const path = join(directory, entry.name);
    const reason = entry.isDirectory() ? whyIgnored(entry.name) : await whyNotRead(path, hints);
    if (reason !== undefined) ignored.push({ location: path, reason });
    else if (entry.isDirectory()) opened.push(...(await openDirectory(path, hints, ignored)));
    else opened.push(...(await openFile(path, hints, ignored)));
  }
  return opened;
}

async function whyNotRead(path: string, hints: SourceHints): Promise<string | undefined> {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (!stats?.isFile()) return 'not a regular file';
  if (OWN_FILES.test(path)) return 'written by an earlier import';
  if (COPIES.test(path)) return 'a backup or a temporary file';
  return whyIgnored(basename(path), stats.size) ?? (await whyNoTable(localFiles, { path }, hints));
}

/** Buffers standard input in a temporary file, because an import reads it twice. */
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
