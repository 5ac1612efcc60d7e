/**
 * Timers, through an interface that tests can replace. Except for `sleep`, they do not keep the
 * process alive.
 */
import type { Steps } from '../base/concurrency/steps.ts';

export interface Timers {
  /** Calls back once after `delayMs`, unless the returned function is called first. */
  after(delayMs: number, callback: () => void): () => void;
  /** Calls back every `periodMs` until the returned function is called. */
  every(periodMs: number, callback: () => void): () => void;
  /** Resolves after `delayMs`. The process stays alive until then. */
  sleep(delayMs: number): Promise<void>;
}

const LATE = Symbol('late');

/** Settles like `running`, or like `late` on timeout. A timeout does not cancel `running`. */
export async function within<T, Late>(
  timers: Pick<Timers, 'after'>,
  { limitMs, late }: { readonly limitMs: number; readonly late: () => Late },
  running: Promise<T>,
): Promise<T | Late> {
  let cancel = (): void => {};
  const isLate = new Promise<typeof LATE>((resolve) => {
    cancel = timers.after(limitMs, () => resolve(LATE));
  });
  const first = await Promise.race([running, isLate]).finally(cancel);
  return first === LATE ? late() : first;
}

/** Like AbortSignal.timeout(), but by these timers. */
export function abortAfter(timers: Pick<Timers, 'after'>, delayMs: number): AbortSignal {
  const controller = new AbortController();
  timers.after(delayMs, () => controller.abort(new DOMException('time is up', 'TimeoutError')));
  return controller.signal;
}

export const systemTimers: Timers = {
  after(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    timer.unref();
    return () => clearTimeout(timer);
  },
  every(periodMs, callback) {
    const timer = setInterval(callback, periodMs);
    timer.unref();
    return () => clearInterval(timer);
  },
  sleep: (delayMs) => new Promise((resolve) => setTimeout(resolve, delayMs)),
};

/** Yields to the event loop, so that messages and timers are handled during long work. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}

/** Runs the steps, and yields to the event loop between them. */
export async function runInTurns<T>(steps: Steps<T>): Promise<T> {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
    await nextTurn();
  }
}
