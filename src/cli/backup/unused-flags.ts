/**
 * `create` and `restore` take all flags of a member, so that its command line can describe a
 * cluster. Without a cluster, most of them would do nothing, and are refused.
 */
import type { CreateBackupFlags, RestoreFlags } from '../flags.ts';
import { flagsByName } from '../setting-flags.ts';
import { usageError } from './open.ts';

const OF_TARGET = [
  'backup-endpoint',
  'backup-access-key',
  'backup-secret-key',
  'backup-key',
  'region',
];
const OF_POINT = ['at', 'timeline', 'chain', 'accept-loss'];
const OF_TABLES = ['as', 'account', 'endpoint'];
const DESTINATIONS = ['into', 'into-cluster', 'table', 'database'];

/** Throws CommandError. */
export function refuseUnusedRestoreFlags(flags: RestoreFlags): void {
  const given = namesOf(flags);
  const [destination, ...others] = DESTINATIONS.filter((name) => given.includes(name));
  if (destination === undefined || others.length > 0) {
    throw usageError(
      'give one of --into DIRECTORY and --into-cluster, which restore everything, or of ' +
        '--table and --database, which restore into a running server',
    );
  }
  const isWhole = destination.startsWith('into');
  const misplaced = isWhole && OF_TABLES.find((name) => given.includes(name));
  if (misplaced) throw usageError(`--${misplaced} is for --table and --database`);
  if (flags.intoCluster) return;
  const used = [destination, ...OF_TARGET, ...OF_POINT, ...(isWhole ? [] : [...OF_TABLES, 'data'])];
  refuseOthers(given, used, `with --${destination}`);
}

/** For the snapshot of a data directory. Throws CommandError. */
export function refuseUnusedCreateFlags(flags: CreateBackupFlags): void {
  refuseOthers(namesOf(flags), [...OF_TARGET, 'data'], 'on the snapshot of a data directory');
}

function refuseOthers(given: readonly string[], used: readonly string[], where: string): void {
  const unused = given.find((name) => !used.includes(name));
  if (unused !== undefined) throw usageError(`--${unused} has no effect ${where}; leave it out`);
}

function namesOf(flags: RestoreFlags | CreateBackupFlags): readonly string[] {
  return Object.keys(flagsByName(flags as Record<string, string>));
}
