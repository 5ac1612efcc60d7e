/** Runs asynchronous work for many items with bounded concurrency. */

/**
 * After a failure no further work starts. The first error is thrown only when all running work has
 * ended, so that the caller can safely clean up.
 */
export async function forEachLimited<T>(
  items: Iterable<T>,
  concurrency: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  const iterator = items[Symbol.iterator]();
  const errors: unknown[] = [];
  const drain = async (): Promise<void> => {
    for (let next = iterator.next(); !next.done && errors.length === 0; next = iterator.next()) {
      await work(next.value).catch((error: unknown) => errors.push(error));
    }
  };
  await Promise.all(Array.from({ length: concurrency }, drain));
  if (errors.length > 0) throw errors[0];
}
