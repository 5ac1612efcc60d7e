/**
 * Looks for signs that a data folder was used before, when a log is not there: a backup that was
 * restored without some of the files must not be taken for a new installation.
 *
 * A first start makes the metadata log before all files that are looked for here, and the log of
 * rows before the metadata get their first record.
 */
import { type Disk, ifMissing } from '../host/disk.ts';
import { logDirOf, magneticDirOf, shardLogName } from './data-directory.ts';

/** The first sign of metadata among the files of a data folder, apart from objects, if any. */
export async function traceInDirectory(disk: Disk, dataDir: string): Promise<string | undefined> {
  const logs = await namesIn(disk, logDirOf(dataDir));
  const rows = logs.find((name) => name.startsWith(shardLogName(0).slice(0, -1)));
  if (rows !== undefined) return `there is a log of rows (${rows})`;
  const magnetic = await namesIn(disk, magneticDirOf(dataDir));
  // A member of a cluster also has `files` there, and keeps its logs elsewhere.
  if (!magnetic.includes('drafts') || magnetic.includes('files')) return undefined;
  return `a server has worked in ${dataDir} before`;
}

async function namesIn(disk: Disk, folder: string): Promise<readonly string[]> {
  const entries = (await disk.list(folder).catch(ifMissing)) ?? [];
  return entries.map(({ name }) => name);
}
