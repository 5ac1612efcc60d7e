/**
 * Starts and stops the background work of a process. Components start in the order in which they
 * were added, and stop in the reverse order, so each may rely on those before it. A process stops
 * in stages, between which it answers its last requests and completes its backup.
 *
 * DuckDB may compute for an hour in an uninterruptible thread, while an init system waits for the
 * process to exit. A component that does not stop in time is therefore abandoned, and the
 * remaining ones are not stopped. No data is lost: the next start performs crash recovery.
 */
import type { Logger } from '../host/logger.ts';
import { systemTimers, type Timers } from '../host/timers.ts';

/** The time that all components of one stage have together. */
const STOP_MS_MAX = 1500;

/**
 * `watchers` stop at once, `work` when no more requests are running, and `resources`, which the
 * work uses, last.
 */
export type Stage = 'watchers' | 'work' | 'resources';

export interface Supervised {
  /** Absent if the component runs from its creation on. */
  start?(): unknown;
  stop(): unknown;
}

export class Supervisor {
  readonly #logger: Pick<Logger, 'warn'>;
  readonly #timers: Pick<Timers, 'after'>;
  readonly #components: { stage: Stage; name: string; component: Supervised }[] = [];
  #started = 0;

  constructor(logger: Pick<Logger, 'warn'>, timers: Pick<Timers, 'after'> = systemTimers) {
    this.#logger = logger;
    this.#timers = timers;
  }

  /** `name` is for the log. Returns the component. */
  add<Component extends Supervised>(stage: Stage, name: string, component: Component): Component {
    this.#components.push({ stage, name, component });
    return component;
  }

  /** Starts the components that have been added since the last call, one after the other. */
  async start(): Promise<void> {
    while (this.#started < this.#components.length)
      await this.#components[this.#started++]!.component.start?.();
  }

  /** Resolves with whether all components of the stage have stopped in time. */
  async stop(stage: Stage): Promise<boolean> {
    let cancel = (): void => {};
    const late = new Promise<'late'>((resolve) => {
      cancel = this.#timers.after(STOP_MS_MAX, () => resolve('late'));
    });
    const components = this.#components.filter((each) => each.stage === stage).reverse();
    for (const { name: part, component } of components) {
      const stopped = (async () => void (await component.stop()))().catch((err: unknown) =>
        this.#logger.warn({ part, err }, 'a component failed to stop'),
      );
      if ((await Promise.race([stopped, late])) !== 'late') continue;
      this.#logger.warn({ part }, 'a component did not stop in time; exiting anyway');
      return false;
    }
    cancel();
    return true;
  }
}
