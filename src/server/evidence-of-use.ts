/**
 * When a log is missing, looks for evidence that the data directory was used before. A partially
 * restored directory must not be mistaken for a new installation.
 *
 * The first start creates the metadata log before any of the files checked here, and the WAL before
 * the first metadata record.
 */
import { type Disk, ifMissing } from '../host/disk.ts';
import { logDirOf, magneticDirOf, shardLogName } from './data-directory.ts';

/** Returns the first evidence that the directory once had metadata. Data files are not checked. */
export async function evidenceOfUse(disk: Disk, dataDir: string): Promise<string | undefined> {
  const logs = await namesIn(disk, logDirOf(dataDir));
  const rows = logs.find((name) => name.startsWith(shardLogName(0).slice(0, -1)));
  if (rows !== undefined) return `there is a log of rows (${rows})`;
  const magnetic = await namesIn(disk, magneticDirOf(dataDir));
  // A member of a cluster also has `files` there, and keeps its logs elsewhere.
  if (!magnetic.includes('drafts') || magnetic.includes('files')) return undefined;
  return `a server has worked in ${dataDir} before`;
}

async function namesIn(disk: Disk, directory: string): Promise<readonly string[]> {
  const entries = (await disk.list(directory).catch(ifMissing)) ?? [];
  return entries.map(({ name }) => name);
}
