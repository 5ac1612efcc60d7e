/**
 * Ends the parts of a server one after the other, within a second and a half in all.
 *
 * DuckDB may compute for an hour in a thread that nobody can interrupt, and a supervisor waits for
 * the process. So parts that do not stop in time, and those after them, end with the process. That
 * loses nothing: the next start does as after a crash.
 */
import type { Logger } from '../host/logger.ts';
import { systemTimers, type Timers } from '../host/timers.ts';

const STOP_MS_MAX = 1500;

/** Functions that stop each part, under the part's name for the log. */
export type ComponentsToStop = Readonly<Record<string, () => Promise<unknown>>>;

/** Resolves with whether all parts have stopped in time. */
export async function stopInOrder(
  parts: ComponentsToStop,
  logger: Logger,
  timers: Timers = systemTimers,
): Promise<boolean> {
  let cancel = (): void => {};
  const late = new Promise<'late'>((resolve) => {
    cancel = timers.after(STOP_MS_MAX, () => resolve('late'));
  });
  for (const [part, stop] of Object.entries(parts)) {
    const stopped = stop().catch((err: unknown) =>
      logger.warn({ part, err }, 'a part failed to stop'),
    );
    if ((await Promise.race([stopped, late])) !== 'late') continue;
    logger.warn({ part }, 'a part does not stop in time; ending without it');
    return false;
  }
  cancel();
  return true;
}
