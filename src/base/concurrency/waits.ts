/**
 * Work that may have to wait, and that is synchronous whenever it does not. The generator yields a
 * promise for each thing that it needs, so the usual case costs no turn of the event loop, and
 * nothing can change between two steps that have no yield between them.
 */
export type Waits<T> = Generator<Promise<unknown>, T, unknown>;

/** `yield* waitFor(promise)` is to such work what `await promise` is to an async function. */
export function* waitFor<T>(promise: Promise<T>): Waits<T> {
  return (yield promise) as T;
}

/** Returns work that has its result already. */
export function* done<T>(result: T): Waits<T> {
  yield* [];
  return result;
}

/** Returns a promise only if the work has to wait. Until then, it throws like any function. */
export function runWaits<T>(work: Waits<T>): T | Promise<T> {
  const first = work.next();
  return first.done ? first.value : resumed(work, first.value);
}

async function resumed<T>(work: Waits<T>, first: Promise<unknown>): Promise<T> {
  for (let needed = first; ;) {
    const step = await needed.then(
      (value) => work.next(value),
      (error: unknown) => work.throw(error),
    );
    if (step.done) return step.value;
    needed = step.value;
  }
}
