/**
 * Simulated time. It advances only when no work is left at the current instant:
 *
 *   a timer fires ─► callbacks and promises run ─► the engine does its work ─► the next timer
 *
 * A run therefore depends only on its seed, and an idle hour costs only the work of its timers.
 */
import { nextTurn } from '../../../src/host/timers.ts';
import { START_MS } from '../../support/components/new-catalog.ts';

interface Alarm {
  readonly atMs: number;
  /** Timers with the same deadline fire in the order in which they were set. */
  readonly order: number;
  ring: (() => void) | undefined;
}

/** Engine work, which may take several turns. */
interface Job {
  isOver: boolean;
  endTurn: () => void;
}

export class SimTime {
  #nowMs = 0;
  #order = 0;
  /** A min-heap of timers by deadline. */
  readonly #alarms: Alarm[] = [];
  /** Work queued for the engine. */
  readonly #work: (() => Promise<void>)[] = [];
  #running: Job | undefined;
  /** The total idle time that was skipped. */
  leaptMs = 0;

  /** The time that was simulated. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** The true time of day. */
  get dayMs(): number {
    return START_MS + this.leaptMs + this.#nowMs;
  }

  /** Calls back after a time, unless the returned function is called first. */
  after(delayMs: number, ring: () => void): () => void {
    // Clients put the time into their statements, so it stays a whole number.
    const atMs = this.#nowMs + Math.max(0, Math.ceil(delayMs));
    const alarm: Alarm = { atMs, order: ++this.#order, ring };
    push(this.#alarms, alarm);
    return () => {
      alarm.ring = undefined;
    };
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /**
   * Runs engine work once everything else is idle, with time stopped. Work runs serially, because
   * the engine's threads would finish it in any order.
   */
  during<T>(work: () => Promise<T>): Promise<T> {
    const job: Job = { isOver: false, endTurn: () => {} };
    return this.#turnOf(job)
      .then(work)
      .finally(() => {
        job.isOver = true;
        job.endTurn();
      });
  }

  /** Lets time pass while the running engine work waits. It then goes on in a turn of its own. */
  async aside<T>(wait: () => Promise<T>): Promise<T> {
    const job = this.#running;
    if (job === undefined) return await wait();
    job.endTurn();
    try {
      return await wait();
    } finally {
      await this.#turnOf(job);
    }
  }

  #turnOf(job: Job): Promise<void> {
    return new Promise((begin) => {
      this.#work.push(async () => {
        begin();
        if (job.isOver) return;
        this.#running = job;
        await new Promise<void>((end) => {
          job.endTurn = end;
        });
        this.#running = undefined;
      });
    });
  }

  /** Advances time until `work` settles, and returns its result. */
  async until<T>(work: Promise<T>, limitMs: number): Promise<T> {
    let isOver = false;
    const end = (): void => {
      isOver = true;
    };
    work.then(end, end);
    const untilMs = this.#nowMs + limitMs;
    await this.#calm();
    while (!isOver) {
      const nextMs = this.#alarms[0]?.atMs ?? Number.POSITIVE_INFINITY;
      if (nextMs > untilMs) throw new Error(`not done after ${limitMs} ms, at ${this.#nowMs} ms`);
      if (this.#ringUntil(nextMs)) await this.#calm();
    }
    return await work;
  }

  /** Fires all timers of the next instant. Returns false if they were all cancelled. */
  #ringUntil(nextMs: number): boolean {
    let hasRung = false;
    while ((this.#alarms[0]?.atMs ?? Number.POSITIVE_INFINITY) <= nextMs) {
      const { ring } = pop(this.#alarms)!;
      if (ring === undefined) continue;
      this.#nowMs = nextMs;
      hasRung = true;
      ring();
    }
    return hasRung;
  }

  /** Resolves when no work is left at the current instant. */
  async #calm(): Promise<void> {
    for (;;) {
      await nextTurn();
      if (process.getActiveResourcesInfo().includes('Immediate')) continue;
      const work = this.#work.shift();
      if (work === undefined) return;
      await work();
    }
  }
}

function isBefore(a: Alarm, b: Alarm): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

function push(heap: Alarm[], alarm: Alarm): void {
  let at = heap.length;
  while (at > 0) {
    const parent = (at - 1) >> 1;
    if (!isBefore(alarm, heap[parent]!)) break;
    heap[at] = heap[parent]!;
    at = parent;
  }
  heap[at] = alarm;
}

function pop(heap: Alarm[]): Alarm | undefined {
  const [first] = heap;
  const last = heap.pop();
  if (last === undefined || heap.length === 0) return first;
  let at = 0;
  for (;;) {
    let child = 2 * at + 1;
    if (child >= heap.length) break;
    if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child += 1;
    if (!isBefore(heap[child]!, last)) break;
    heap[at] = heap[child]!;
    at = child;
  }
  heap[at] = last;
  return first;
}
