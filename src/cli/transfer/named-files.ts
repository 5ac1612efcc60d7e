/** Opens the inputs that an import names: files, parts of archives, directories and standard input. */
import { createWriteStream, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type IgnoredInput, whyIgnored } from '../../import/api.ts';
import {
  openSources,
  type SourceFile,
  type SourceHints,
  whyNoTable,
} from '../../import/send/api.ts';
import type { InputEntry, InputFiles } from './input-files.ts';

const INPUT = '-';
/** Files that an import itself writes. */
const OWN_FILES = /\.(?:rejected\.csv|import\.json)$/;
/** Copies, and files that are still being written, whose rows other files have or will have. */
const COPIES = /(?:\.(?:bak|orig|tmp|temp|part|partial|crdownload|swp)|~)$/i;

/** Opens the tables of a file. The end of the path may select one within an archive. */
export async function openFile(
  inputs: InputFiles,
  argument: string,
  hints: SourceHints,
  ignored: IgnoredInput[],
): Promise<readonly SourceFile[]> {
  for (let path = dirname(argument); dirname(path) !== path; path = dirname(path)) {
    const kind = inputs.kindOf(path);
    const inner = argument.slice(path.length + 1);
    if (kind === 'file') return await openSources(inputs, { path, inner }, hints, ignored);
    if (kind !== undefined) break;
  }
  return await openSources(inputs, { path: argument }, hints, ignored);
}

/** Opens the files below a directory that have rows, and appends all others to `ignored`. */
export async function openDirectory(
  inputs: InputFiles,
  directory: string,
  hints: SourceHints,
  ignored: IgnoredInput[],
): Promise<readonly SourceFile[]> {
  const opened: SourceFile[] = [];
  for (const entry of inputs.entriesOf(directory)) {
    const { name, path, kind } = entry;
    const reason = kind === 'directory' ? whyIgnored(name) : await whyNotRead(inputs, entry, hints);
    if (reason !== undefined) ignored.push({ location: path, reason });
    else if (kind === 'file') opened.push(...(await openSources(inputs, { path }, hints, ignored)));
    else opened.push(...(await openDirectory(inputs, path, hints, ignored)));
  }
  return opened;
}

async function whyNotRead(
  inputs: InputFiles,
  { name, path, kind, bytes }: InputEntry,
  hints: SourceHints,
): Promise<string | undefined> {
  if (kind !== 'file') return 'not a regular file';
  if (OWN_FILES.test(path)) return 'written by an earlier import';
  if (COPIES.test(path)) return 'a backup or a temporary file';
  return whyIgnored(name, bytes) ?? (await whyNoTable(inputs, { path }, hints));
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
