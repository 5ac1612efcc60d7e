/**
 * A keyed mutex: tasks with the same key run serially, and tasks with different keys concurrently.
 */
export class Turns {
  /** The most recently queued task for each active key. */
  readonly #last = new Map<string, Promise<unknown>>();

  /** Runs the task after all earlier tasks with this key have settled. */
  async take<T>(key: string, task: () => Promise<T>): Promise<T> {
    const before = this.#last.get(key);
    const running = (async () => {
      // An earlier task's error is reported to its own caller.
      await before?.catch(() => {});
      return await task();
    })();
    this.#last.set(key, running);
    try {
      return await running;
    } finally {
      if (this.#last.get(key) === running) this.#last.delete(key);
    }
  }
}
