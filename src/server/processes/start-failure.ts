/**
 * Turns a startup error into one sentence that says what the operator can do about it.
 *
 * Only failures that an operator can fix are translated: an unavailable port or address, an
 * unusable or locked data directory, corruption, unreadable credentials. Any other error is a bug
 * in Tessera and keeps its stack trace.
 */
import { BackupDamaged } from '../../backup/api.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { InvalidCells } from '../../cells/api.ts';
import type { Config } from '../../host/config/config.ts';
import { InvalidCredentials } from '../../host/credentials.ts';
import { DirectoryLocked } from '../../host/files/directory-lock.ts';
import { InvalidCertificate } from '../../host/tls/certificate.ts';
import { MalformedEntry } from '../../memory/api.ts';
import { MetadataDamaged, UnknownRecord } from '../../substrate/metadata/api.ts';
import { LogCorruption, LogIncomplete, LogTooNew } from '../../substrate/wal/api.ts';

/** The server cannot start; the message says what the operator can do about it. */
export class StartFailure extends Error {
  override readonly name = 'StartFailure';
}

export type StartSettings = Pick<Config, 'host' | 'port' | 'dataDir' | 'inMemory'>;

const FULL = new Set(['ENOSPC', 'EDQUOT']);
const DENIED = new Set(['EACCES', 'EPERM']);
/** Error codes for a file where a directory is expected, or vice versa. */
const MISPLACED = new Set(['EEXIST', 'ENOTDIR', 'EISDIR']);
const EXPLAINED = [
  BackupDamaged,
  DirectoryLocked,
  InvalidCells,
  InvalidCertificate,
  InvalidCredentials,
  LogTooNew,
  UnusableDependency,
  UnknownRecord,
];
/** Errors that mean that stored data are lost or damaged. */
const LOSSES = [LogCorruption, LogIncomplete, MalformedEntry, MetadataDamaged];

/** Returns a StartFailure if the operator can fix the error, and otherwise the error itself. */
export function explainStart(error: unknown, settings: StartSettings): unknown {
  if (!(error instanceof Error)) return error;
  if (EXPLAINED.some((kind) => error instanceof kind)) return new StartFailure(error.message);
  if (LOSSES.some((kind) => error instanceof kind)) {
    return new StartFailure(
      `${error.message}; restore the data from a backup, or start with --accept-loss to continue ` +
        'with what is left',
    );
  }
  const { code, syscall } = error as NodeJS.ErrnoException;
  if (code === undefined || syscall === undefined) return error;
  if (syscall === 'listen' || syscall === 'getaddrinfo') {
    return new StartFailure(listenText(code, settings));
  }
  if (settings.inMemory) return error;
  return new StartFailure(
    `the data directory ${settings.dataDir} cannot be used: ${error.message}; ` +
      `${remedyFor(code)}choose another directory with --data`,
  );
}

function remedyFor(code: string): string {
  if (FULL.has(code)) return 'free some space, or ';
  if (DENIED.has(code)) return 'let the user of this process read and write all of it, or ';
  if (MISPLACED.has(code)) return 'restore what was there from a backup, or ';
  return '';
}

function listenText(code: string, { host, port }: StartSettings): string {
  switch (code) {
    case 'EADDRINUSE':
      return `port ${port} of ${host} is in use; stop what uses it, or choose another with --port`;
    case 'EACCES':
      return `port ${port} of ${host} may not be used (${code}); choose another with --port`;
    default:
      return `cannot listen on ${host} (${code}); choose an address of this machine with --host`;
  }
}
