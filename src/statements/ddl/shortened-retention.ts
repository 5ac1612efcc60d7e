/**
 * Makes a shorter retention reversible, like the other deletions of SQL. The older rows disappear
 * from queries at once, but expiry deletes none of them for the hours of `--keep-deleted`.
 * Setting the former retention within that time brings them all back.
 *
 * The operation UpdateTable has no such pause, because in Timestream it is the way to delete rows.
 */

import { isShorterRetention, retentionHorizonMs, type TableEntry } from '../../catalog/api.ts';
import type { ChangeDeps } from '../sent-statement.ts';

/** Returns the length of the pause, which is 0 while a release that would ignore it may run. */
export function expiryPauseMs({ catalog, keepDeletedMs }: ChangeDeps): number {
  return catalog.compatibility.allows('paused-expiry') ? keepDeletedMs : 0;
}

/**
 * Returns a warning if the table now has a shorter retention than it had before the statement.
 * `before` is undefined if the statement is not about an existing table.
 */
export function retentionWarning(
  before: TableEntry | undefined,
  { catalog }: ChangeDeps,
): string | undefined {
  const after = before && catalog.tableById(before.id);
  if (!before || !after || !isShorterRetention(after.retention, before.retention)) return undefined;
  const { retention, updatedMs, expiryResumesMs = updatedMs } = after;
  const rows = `Rows from before ${minuteOf(retentionHorizonMs(retention, updatedMs))}`;
  return expiryResumesMs > updatedMs
    ? `${rows} are hidden now. They will be deleted at ${minuteOf(expiryResumesMs)}, unless you lengthen the retention again before then.`
    : `${rows} are being deleted for good.`;
}

function minuteOf(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}
