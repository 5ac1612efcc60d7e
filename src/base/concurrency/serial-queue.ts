/** Queues that run asynchronous tasks one at a time, in the order in which they were added. */

export class SerialQueue {
  #last: Promise<void> = Promise.resolve();
  #length = 0;

  /** Whether no task is running or waiting. */
  get isIdle(): boolean {
    return this.#length === 0;
  }

  /**
   * Runs the task after all earlier ones have settled. Its error goes to this caller alone, and
   * does not affect later tasks.
   */
  run<T>(task: () => Promise<T>): Promise<T> {
    this.#length += 1;
    const result = this.#last.then(task);
    const finish = (): void => {
      this.#length -= 1;
    };
    this.#last = result.then(finish, finish);
    return result;
  }

  /** Resolves when the tasks that have been added so far have settled. */
  drained(): Promise<void> {
    return this.#last;
  }
}

/** Runs tasks with the same key serially, and tasks with different keys concurrently. */
export class KeyedQueue {
  readonly #queues = new Map<string, SerialQueue>();

  async run<T>(key: string, task: () => Promise<T>): Promise<T> {
    const queue = this.#queues.get(key) ?? new SerialQueue();
    this.#queues.set(key, queue);
    try {
      return await queue.run(task);
    } finally {
      if (queue.isIdle) this.#queues.delete(key);
    }
  }
}
