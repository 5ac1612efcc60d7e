/** The errors of this directory. Their messages are complete explanations for the operator. */
import { UnusableDependency } from '../base/unusable-dependency.ts';

/** A file of a backup is missing or damaged, or was written by a newer release. */
export class BackupDamaged extends Error {
  override readonly name = 'BackupDamaged';
}

/**
 * The repository must not be used with these settings: it belongs to another database, or needs
 * another passphrase. Retrying does not help.
 */
export class RepositoryMismatch extends UnusableDependency {
  override readonly name = 'RepositoryMismatch';
}

/** The repository has been emptied, replaced or re-encrypted since it was opened. */
export class RepositoryChanged extends Error {
  override readonly name = 'RepositoryChanged';
}

/** Turns BackupDamaged into undefined: `await read().catch(ifDamaged)`. */
export function ifDamaged(error: unknown): undefined {
  if (!(error instanceof BackupDamaged)) throw error;
}
