/** `tessera backup restore` and `verify`: everything that was stored at a point in time. */
import { resolve } from 'node:path';
import {
  BackupDamaged,
  type RestoreDestination,
  type RestoreSummary,
  restore,
} from '../../backup/api.ts';
import type { LogIndex } from '../../base/brand.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { createLogger } from '../../host/logger.ts';
import { OWN_COMMAND } from '../../host/process/own-command.ts';
import {
  candidatesFor,
  isoTime,
  MACHINE,
  type OpenBackup,
  pointOf,
  type SelectedPoint,
  selectPoint,
} from '../../server/backup/open-backup.ts';
import { newCluster } from '../../server/backup/restored-cluster.ts';
import { contentsOf, newDataDirectory } from '../../server/backup/restored-directory.ts';
import { checkedConfig } from '../checked-config.ts';
import type { RestoreFlags } from '../flags.ts';
import { countText, sizeText } from '../inspect/text.ts';
import { flagsByName } from '../setting-flags.ts';
import { Progress, rowsText } from '../transfer/progress.ts';
import { writeOut } from '../write-out.ts';
import { readBackup, usageError, withTemporaryDirectory } from './open.ts';
import { describePoint, requestOf } from './restore-point.ts';
import { refuseUnusedRestoreFlags } from './unused-flags.ts';

export async function restoreBackup(target: string, flags: RestoreFlags): Promise<void> {
  const { into, intoCluster } = flags;
  await readBackup(target, flags, async (backup) => {
    refuseUnusedRestoreFlags(flags);
    try {
      if (into !== undefined) return await restoreDirectory(backup, into, flags);
      if (intoCluster) return await restoreCluster(backup, flags);
      const { restoreTables } = await import('./restore-table.ts');
      await restoreTables(backup, flags);
    } catch (error) {
      if (!(error instanceof BackupDamaged)) throw error;
      const hint = flags.acceptLoss
        ? 'try an earlier time with --at'
        : '--accept-loss restores the rest, and lists what is missing';
      throw new BackupDamaged(`${error.message}\n${hint}`);
    }
  });
}

/** If several timelines could be meant, all of them are verified. */
export async function verifyBackup(target: string, flags: RestoreFlags): Promise<void> {
  await readBackup(target, flags, async (backup) => {
    for (const candidate of candidatesFor(backup, requestOf(flags))) {
      const selected = await pointOf(backup, candidate);
      const { fallback } = selected.point;
      if (fallback)
        throw new BackupDamaged(`${fallback}\na restore would use an earlier checkpoint`);
      const summary = await withTemporaryDirectory((directory) =>
        restoreWithProgress(selected, discarding(directory)),
      );
      await writeOut(
        `whole: ${summaryText(summary, selected)}\n${describePoint(backup, selected)}`,
      );
    }
  });
}

async function restoreDirectory(backup: OpenBackup, path: string, flags: RestoreFlags) {
  const dataDir = resolve(path);
  const contents = await contentsOf(dataDir);
  if (contents !== 'empty' && contents !== 'interrupted') {
    throw usageError(`${dataDir} is not empty; a backup is restored into a new directory`);
  }
  const selected = await selectPoint(backup, requestOf(flags));
  const into = await newDataDirectory(dataDir, {
    identity: selected.identity,
    logger: newLogger(),
  });
  const summary = await restoreWithProgress(selected, into).finally(() => into.close());
  await writeOut(
    `${verbOf(summary)} ${summaryText(summary, selected)} into ${dataDir}\n` +
      describePoint(backup, selected, summary.losses) +
      scheduledText(summary) +
      `start a server on it: ${OWN_COMMAND} serve --data ${path}\n`,
  );
}

/** The flags are those of any member. */
async function restoreCluster(backup: OpenBackup, flags: RestoreFlags): Promise<void> {
  const { data: _, ...settings } = flags;
  const config = checkedConfig(flagsByName(settings));
  const selected = await selectPoint(backup, requestOf(flags));
  const { identity } = selected;
  const summary = await withTemporaryDirectory(async (scratch) => {
    const into = await newCluster({ config, scratch, identity, logger: newLogger() });
    return await restoreWithProgress(selected, into).finally(() => into.close());
  });
  await writeOut(
    `${verbOf(summary)} ${summaryText(summary, selected)} into the cluster\n` +
      describePoint(backup, selected, summary.losses) +
      scheduledText(summary) +
      'start its members, with the access keys that they had\n',
  );
}

/** A copy that is only a drill would notify the same receivers as the original. */
function scheduledText({ enabledQueries, runningRules }: RestoreSummary): string {
  const jobs = [
    enabledQueries === 1 ? '1 scheduled query' : `${enabledQueries} scheduled queries`,
    runningRules === 1 ? '1 alert or recording rule' : `${runningRules} alerts and recording rules`,
  ].filter((text) => !text.startsWith('0 '));
  if (jobs.length === 0) return '';
  return `note: once started, the copy runs ${jobs.join(' and ')} and sends notifications like the original\n`;
}

async function restoreWithProgress(
  selected: SelectedPoint,
  into: RestoreDestination,
): Promise<RestoreSummary> {
  let progress: Progress | undefined;
  const onProgress = (bytes: number, totalBytes: number): void => {
    progress ??= new Progress('reading', totalBytes);
    progress.add({ bytes });
  };
  return await restore({ ...MACHINE, ...selected, into, onProgress }).finally(() =>
    progress?.end(),
  );
}

function newLogger() {
  return createLogger({ level: 'warn', format: 'pretty' });
}

/** Returns a destination that accepts everything and keeps nothing. */
function discarding(stagingDir: string): RestoreDestination {
  return {
    stagingDir,
    takeObject: (_, staged) => nodeDisk.remove(staged),
    takeFile: (_, staged) => nodeDisk.remove(staged),
    openLog: async () => ({ append: async () => 0 as LogIndex, close: async () => {} }),
    commit: async () => {},
  };
}

function verbOf({ losses }: RestoreSummary): string {
  return losses.length === 0 ? 'restored' : 'partly restored';
}

function summaryText(summary: RestoreSummary, { point }: SelectedPoint): string {
  const { tables, rows, objects, bytes, files } = summary;
  return [
    countText(tables, 'table'),
    rowsText(rows),
    `${countText(objects, 'object')} of ${sizeText(bytes)}`,
    ...(files === 0 ? [] : [countText(files, 'bucket file')]),
    `as of ${isoTime(point.atMs)}`,
  ].join(', ');
}
