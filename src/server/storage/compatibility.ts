/**
 * Decides which earlier releases may still open the data, and makes all others refuse it.
 *
 * Each release has a RECORDS_FORMAT. The metadata is *marked* with the highest format that all
 * members support, by a record that releases with a lower one do not know. From format 11 on,
 * nothing of a format is written before its mark, so a release that can start on the data can also
 * read it.
 *
 * `--compatible-with` keeps a rollback possible. The process then counts as a member of that
 * release, so the mark waits, like everything else that waits for the end of a rolling upgrade.
 */
import {
  type Catalog,
  formatOfRelease,
  RECORDS_FORMAT,
  releaseOfFormat,
} from '../../catalog/api.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { HELD_BACK } from '../../host/config/earlier-releases.ts';
import { VERSION } from '../../host/process/version.ts';
import type { ServerDeps } from '../deps.ts';
import { compatibilityGauge } from '../metrics.ts';
import type { Rows } from './rows.ts';

/** How often a member checks whether the older members have been upgraded. */
const MARK_POLL_MS = 1000;

/** Reports the setting, and returns the RECORDS_FORMAT that this process advertises and writes. */
export function announceRecordsFormat(
  { config, logger, registry }: ServerDeps,
  { state: { markedFormat } }: Catalog,
): number {
  const gauge = compatibilityGauge(registry);
  const { compatibleWith: release } = config;
  if (release === undefined) return RECORDS_FORMAT;
  if (markedFormat > formatOfRelease(release)) {
    gauge.set({ release }, 0);
    const marked = `the data is already marked for ${releaseOf(markedFormat)}`;
    logger.warn({ release }, `compatible-with comes too late: ${marked}, so ${release} refuses it`);
    return markedFormat;
  }
  gauge.set({ release }, 1);
  logger.warn({ release }, `compatible-with is set: ${HELD_BACK[release]}`);
  return formatOfRelease(release);
}

/**
 * Marks the data as far as the members allow, and again whenever an older one has been upgraded.
 * Resolves after the first attempt, with the task that repeats it if there is one.
 */
export async function startMarking(
  { config, logger, platform: { timers } }: ServerDeps,
  { catalog, rows }: { readonly catalog: Catalog; readonly rows: Rows },
): Promise<Pick<BackgroundTask, 'stop'> | undefined> {
  const mark = async (): Promise<void> => {
    if (catalog.state.markedFormat >= RECORDS_FORMAT) return;
    const format = await rows.commonFormat();
    if (!(await catalog.markFormat(format)) || config.inMemory) return;
    const release = releaseOf(format);
    const what = config.cluster ? 'the cluster' : 'the data directory';
    logger.info(
      { release },
      `marked ${what} for ${release}; earlier releases refuse it from now on`,
    );
  };
  if (config.cluster === undefined) {
    await mark();
    return undefined;
  }
  const onError = (err: unknown) => logger.warn({ err }, 'failed to mark the cluster as upgraded');
  await mark().catch(onError);
  return new BackgroundTask({ timers, intervalMs: MARK_POLL_MS, run: mark, onError }).start();
}

function releaseOf(format: number): string {
  return releaseOfFormat(format) ?? VERSION;
}
