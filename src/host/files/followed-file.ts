/**
 * Watches small files that are replaced while the process runs, by polling them every second.
 *
 * It compares contents, because file events and modification times are unreliable for files that
 * are replaced, mounted from a ConfigMap, or on a network disk.
 *
 * A change is reported only when two consecutive reads agree. Related files can therefore be
 * replaced one after the other, and a half-written file is not mistaken for a corrupt one.
 */
import { BackgroundTask } from '../background-task.ts';
import type { Timers } from '../timers.ts';
import { type Disk, readWhole } from './disk.ts';

export interface FollowedFilesOptions {
  readonly disk: Disk;
  readonly timers: Timers;
  readonly paths: readonly string[];
  /** Reads a file that is not on the disk. */
  readonly read?: (path: string) => Promise<string>;
  /** The texts that were read last, in the order of the paths. */
  readonly texts: readonly string[];
  /** Called when a text has changed, and when all files can be read again. */
  readonly changed: (texts: readonly string[]) => void;
  /** Called when a file cannot be read; only once until all can be read again. */
  readonly failed: (error: unknown) => void;
}

const POLL_MS = 1000;

export async function readText(disk: Disk, path: string): Promise<string> {
  return new TextDecoder().decode(await readWhole(disk, path));
}

/** Returns a function that stops watching. */
export function followFiles(options: FollowedFilesOptions): () => void {
  const { disk, paths, changed, failed } = options;
  let reported = options.texts.join('\0');
  let seen = reported;
  const poll = async (): Promise<void> => {
    const reading = Promise.all(paths.map((path) => options.read?.(path) ?? readText(disk, path)));
    const found = await reading.catch((error: Error) => error);
    const now = found instanceof Error ? found.message : found.join('\0');
    const isSettled = now === seen;
    seen = now;
    if (!isSettled || now === reported) return;
    reported = now;
    if (found instanceof Error) failed(found);
    else changed(found);
  };
  const task = new BackgroundTask({
    timers: options.timers,
    intervalMs: POLL_MS,
    run: poll,
  }).start();
  return () => void task.stop();
}
