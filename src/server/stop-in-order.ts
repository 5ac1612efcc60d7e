/**
 * Stops the components of a server in order, within 1.5 seconds in total.
 *
 * DuckDB may compute for an hour in an uninterruptible thread, while a supervisor waits for the
 * process to exit. A component that does not stop in time is therefore abandoned, along with those
 * after it. No data is lost: the next start performs crash recovery.
 */
import type { Logger } from '../host/logger.ts';
import { systemTimers, type Timers } from '../host/timers.ts';

const STOP_MS_MAX = 1500;

/** The stop function of each component, keyed by its name for the log. */
export type ComponentsToStop = Readonly<Record<string, () => Promise<unknown>>>;

/** Resolves with whether all components stopped in time. */
export async function stopInOrder(
  components: ComponentsToStop,
  logger: Logger,
  timers: Timers = systemTimers,
): Promise<boolean> {
  let cancel = (): void => {};
  const late = new Promise<'late'>((resolve) => {
    cancel = timers.after(STOP_MS_MAX, () => resolve('late'));
  });
  for (const [part, stop] of Object.entries(components)) {
    const stopped = stop().catch((err: unknown) =>
      logger.warn({ part, err }, 'a component failed to stop'),
    );
    if ((await Promise.race([stopped, late])) !== 'late') continue;
    logger.warn({ part }, 'a component did not stop in time; exiting anyway');
    return false;
  }
  cancel();
  return true;
}
