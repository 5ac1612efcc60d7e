/**
 * What S3 knows about a file beside its bytes, as JSON in a file of its own:
 *
 *     results/rows.csv
 *     results/.about/rows.csv    {"version":1,"bytes":512,"modifiedMs":1797393807000,
 *                                 "etag":"9a0364b9e99bb480dd25e1f0284c8555",
 *                                 "headers":{"content-type":"text/csv"}}
 *
 * A note counts only while length and time of the file are those that it names. For a file that was
 * changed or put there by other means, the ETag is made of its length and time. It has the form of
 * that of an upload in parts then, which no client takes for the MD5 of the content.
 */
import { createHash } from 'node:crypto';
import {
  type Disk,
  type DiskFile,
  ifMissing,
  parentDirectory,
  readWhole,
} from '../../host/disk.ts';

/** Headers that S3 stores with a file, by their names in lower case. */
export type FileHeaders = Readonly<Record<string, string>>;

export interface FileNote {
  /** Without quotation marks. */
  readonly etag: string;
  readonly bytes: number;
  readonly modifiedMs: number;
  readonly headers: FileHeaders;
}

const VERSION = 1;
const NO_HEADERS: FileHeaders = {};

export function notePath(path: string): string {
  return `${parentDirectory(path)}/.about${path.slice(path.lastIndexOf('/'))}`;
}

export function noteText(note: FileNote): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ version: VERSION, ...note }));
}

export async function noteOf(disk: Disk, path: string, file: DiskFile): Promise<FileNote> {
  const [bytes, modifiedMs] = [await file.size(), await file.modifiedMs()];
  const kept = await readNote(disk, notePath(path));
  if (kept?.bytes === bytes && kept.modifiedMs === modifiedMs) return kept;
  const digest = createHash('md5').update(`${bytes} ${modifiedMs}`).digest('hex');
  return { etag: `${digest}-1`, bytes, modifiedMs, headers: NO_HEADERS };
}

async function readNote(disk: Disk, path: string): Promise<FileNote | undefined> {
  const text = await readWhole(disk, path).catch(ifMissing);
  if (text === undefined) return undefined;
  try {
    const note = JSON.parse(new TextDecoder().decode(text)) as FileNote & { version: number };
    return note.version === VERSION ? note : undefined;
  } catch (error) {
    // The note was damaged by a power cut before its put was acknowledged, or by somebody else.
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
