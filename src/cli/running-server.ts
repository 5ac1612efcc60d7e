/**
 * Lets commands find the server that runs on a data directory. While it runs, a file holds its URL
 * and an access key.
 *
 *   <data>/running.json             { "url": "http://127.0.0.1:8453", "accessKey": { … },
 *                                     "certificate": "<SHA-256>",
 *                                     "pid": 4711, "startedAt": "…", "space": "…" }
 *   <tmp>/tessera-user-<id>/<hash>  the same, of a server that keeps its data in memory
 *
 * Only the owner can read the file. One left behind by a killed server is ignored, because its
 * process no longer exists.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import type { Config } from '../host/config/config.ts';
import type { AccessKey } from '../host/credentials.ts';
import { replaceFile } from '../host/files/replace-file.ts';
import type { Logger } from '../host/logger.ts';
import { type ProcessIdentity, systemProcesses } from '../host/process/process-table.ts';
import type { OwnCertificate } from '../host/tls/certificate.ts';

export interface RunningServer {
  readonly url: string;
  /** Absent when the server accepts any key. */
  readonly accessKey?: AccessKey | undefined;
  /** The fingerprint of the server's certificate; absent for plain HTTP. */
  readonly certificate?: string | undefined;
}

/** What is announced of a server. Its certificate may be renewed while it runs. */
export interface ServerToAnnounce extends Pick<RunningServer, 'url' | 'accessKey'> {
  readonly certificate: OwnCertificate | undefined;
}

type Announcement = RunningServer & ProcessIdentity;

const OWNER_ONLY = 0o600;
const OWNER_ONLY_DIRECTORY = 0o700;

/** Writes the file. Returns a function that removes it, to be called before the server stops. */
export function announceServer(
  { dataDir, inMemory }: Pick<Config, 'dataDir' | 'inMemory'>,
  { url, accessKey, certificate: own }: ServerToAnnounce,
  logger: Logger,
): () => void {
  const file = inMemory ? fileInMemory(dataDir) : fileInDirectory(dataDir);
  const self = systemProcesses.self();
  let isWithdrawn = false;
  const announce = (): void => {
    const certificate = own?.current().own.fingerprint256;
    const text = `${JSON.stringify({ url, accessKey, certificate, ...self })}\n`;
    try {
      if (inMemory) mkdirSync(dirname(file), { recursive: true, mode: OWNER_ONLY_DIRECTORY });
      if (!isWithdrawn) replaceFile(file, text, OWNER_ONLY);
    } catch (err) {
      // The server works without the file; the disk may be full or, in a container, read-only.
      logger.warn({ err }, 'local commands cannot discover this server; pass --endpoint to them');
    }
  };
  announce();
  own?.onRenewal(announce);
  return () => {
    isWithdrawn = true;
    if (read(file)?.pid === self.pid) rmSync(file, { force: true });
  };
}

/**
 * The server that was started for this folder and still runs, or the first one of several cells.
 */
export function findRunningServer(dataDir: string): RunningServer | undefined {
  const firstCell = join(dataDir, 'cells', 'cell1');
  return [fileInDirectory(dataDir), fileInDirectory(firstCell), ownFileInMemory(dataDir)]
    .map(read)
    .find((found) => found !== undefined && systemProcesses.verdict(found) !== 'dead');
}

function fileInDirectory(dataDir: string): string {
  return join(resolve(dataDir), 'running.json');
}

function fileInMemory(dataDir: string): string {
  const name = createHash('sha256').update(resolve(dataDir)).digest('hex').slice(0, 32);
  return join(tmpdir(), `tessera-user-${userId() ?? ''}`, name);
}

/**
 * The file of an in-memory server. The temporary directory is world-writable, so only files owned
 * by this user are trusted.
 */
function ownFileInMemory(dataDir: string): string {
  const file = fileInMemory(dataDir);
  const owner = statSync(file, { throwIfNoEntry: false })?.uid;
  return userId() === undefined || owner === userId() ? file : '';
}

/** Undefined on Windows, where each user has a temporary folder. */
function userId(): number | undefined {
  return process.getuid?.();
}

/** Undefined when there is no file, or none that this user can read. */
function read(file: string): Announcement | undefined {
  try {
    const found = JSON.parse(readFileSync(file, 'utf8')) as Partial<Announcement> | null;
    return typeof found?.url === 'string' ? (found as Announcement) : undefined;
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    const isNone = error instanceof SyntaxError || ['ENOENT', 'ENOTDIR', 'EACCES'].includes(code);
    if (isNone) return undefined;
    throw error;
  }
}
