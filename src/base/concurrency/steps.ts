/**
 * Synchronous work that can pause. The generator yields wherever it may be interrupted, so the same
 * code can run at once or over several turns of the event loop.
 */
export type Steps<T> = Generator<void, T, void>;

/** Runs all steps without a pause. */
export function runSteps<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}
