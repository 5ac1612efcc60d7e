/**
 * Stores a file's S3 metadata as JSON in a sidecar file:
 *
 *     results/rows.csv
 *     results/.about/rows.csv    {"version":1,"bytes":512,"modifiedMs":1797393807000,
 *                                 "etag":"9a0364b9e99bb480dd25e1f0284c8555",
 *                                 "headers":{"content-type":"text/csv"}}
 *
 * A sidecar is valid only while the size and mtime it records match the file. If the file was
 * created or changed externally, its ETag is derived from its size and mtime. That ETag has the
 * multipart format, so clients do not mistake it for the MD5 of the content.
 */
import { createHash } from 'node:crypto';
import {
  type Disk,
  type DiskFile,
  ifMissing,
  parentDirectory,
  readWhole,
} from '../../host/files/disk.ts';

/** Headers that S3 stores with a file, keyed by lower-case name. */
export type FileHeaders = Readonly<Record<string, string>>;

export interface FileMetadata {
  /** Without quotation marks. */
  readonly etag: string;
  readonly bytes: number;
  readonly modifiedMs: number;
  readonly headers: FileHeaders;
}

interface Sidecar extends FileMetadata {
  /** If present, it is reported as `modifiedMs`. */
  readonly originalMs?: number | undefined;
}

const VERSION = 1;
const NO_HEADERS: FileHeaders = {};

export function sidecarPath(path: string): string {
  return `${parentDirectory(path)}/.about${path.slice(path.lastIndexOf('/'))}`;
}

export function encodeSidecar(metadata: Sidecar): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ version: VERSION, ...metadata }));
}

export async function readFileMetadata(
  disk: Disk,
  path: string,
  file: DiskFile,
): Promise<FileMetadata> {
  const [bytes, modifiedMs] = [await file.size(), await file.modifiedMs()];
  const stored = await readSidecar(disk, sidecarPath(path));
  if (stored?.bytes === bytes && stored.modifiedMs === modifiedMs)
    return { ...stored, modifiedMs: stored.originalMs ?? modifiedMs };
  const digest = createHash('md5').update(`${bytes} ${modifiedMs}`).digest('hex');
  return { etag: `${digest}-1`, bytes, modifiedMs, headers: NO_HEADERS };
}

async function readSidecar(disk: Disk, path: string): Promise<Sidecar | undefined> {
  const text = await readWhole(disk, path).catch(ifMissing);
  if (text === undefined) return undefined;
  try {
    const metadata = JSON.parse(new TextDecoder().decode(text)) as Sidecar & {
      version: number;
    };
    return metadata.version === VERSION ? metadata : undefined;
  } catch (error) {
    // The sidecar was torn by a power loss before the put was acknowledged, or edited externally.
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
