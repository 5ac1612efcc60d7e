/**
 * Machines and processes in simulated time. A machine has a clock, which can be skewed, and
 * outlives its processes. A process can be killed or paused.
 */
import type { Clock } from '../../../src/host/clock.ts';
import type { Timers } from '../../../src/host/timers.ts';
import type { SimTime } from './sim-time.ts';

/** Periodic timers fire at multiples of this, which leaves fewer instants to simulate. */
const EVERY_MS = 10;

export class SimMachine {
  readonly #time: SimTime;
  /** The clock's offset from the true time at `#setMs`. */
  #aheadMs = 0;
  #setMs = 0;
  /** The drift rate: how much faster the clock runs than true time. */
  #haste = 0;

  constructor(time: SimTime) {
    this.#time = time;
  }

  /** The clock's offset from the true time, negative if it is behind. */
  get aheadMs(): number {
    return this.#aheadMs + this.#haste * (this.#time.nowMs - this.#setMs);
  }

  setClock({ aheadMs, haste }: { readonly aheadMs: number; readonly haste: number }): void {
    this.#aheadMs = aheadMs;
    this.#haste = haste;
    this.#setMs = this.#time.nowMs;
  }
}

export class SimProcess {
  readonly #time: SimTime;
  readonly #machine: SimMachine;
  readonly #ends = new Set<() => void>();
  #isAlive = true;
  #awakeMs = 0;

  constructor(time: SimTime, machine = new SimMachine(time)) {
    this.#time = time;
    this.#machine = machine;
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  /** After this its timers never fire, and the promises it awaits never settle. */
  kill(): void {
    this.#isAlive = false;
    for (const end of this.#ends) end();
    this.#ends.clear();
  }

  /** Calls back when the process is killed, unless the returned function is called first. */
  onEnd(callback: () => void): () => void {
    this.#ends.add(callback);
    return () => this.#ends.delete(callback);
  }

  /** Pauses the process, as if it were starved of CPU time. */
  pause(forMs: number): void {
    this.#awakeMs = this.#time.nowMs + forMs;
  }

  /** Calls back once the process is not paused; never after it has exited. */
  wake(callback: () => void): void {
    if (!this.#isAlive) return;
    const leftMs = this.#awakeMs - this.#time.nowMs;
    if (leftMs > 0) this.#time.after(leftMs, () => this.wake(callback));
    else callback();
  }

  /** Settles like `work`, once the process is not paused; never after it has exited. */
  hear<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      work.then(
        (value) => this.wake(() => resolve(value)),
        (error) => this.wake(() => reject(error)),
      );
    });
  }

  readonly timers: Timers = {
    after: (delayMs, callback) => {
      let isCancelled = false;
      const ring = (): void => {
        if (!isCancelled) callback();
      };
      const cancel = this.#time.after(delayMs, () => this.wake(ring));
      return () => {
        isCancelled = true;
        cancel();
      };
    },
    every: (periodMs, callback) => {
      let cancel = (): void => {};
      let isCancelled = false;
      const again = (): void => {
        if (isCancelled) return;
        const lateMs = (this.#time.nowMs + periodMs) % EVERY_MS;
        cancel = this.timers.after(periodMs + (lateMs > 0 ? EVERY_MS - lateMs : 0), () => {
          again();
          callback();
        });
      };
      again();
      return () => {
        isCancelled = true;
        cancel();
      };
    },
    sleep: (delayMs) => new Promise((resolve) => this.timers.after(delayMs, resolve)),
  };

  /** The machine's clock. Skipped hours do not count as elapsed. */
  readonly clock: Clock = {
    nowMs: () => this.#time.dayMs + this.#machine.aheadMs,
    elapsedMs: () => this.#time.nowMs,
  };

  /** The machine's clock, with skipped hours counted as elapsed. */
  readonly longClock: Clock = {
    nowMs: () => this.clock.nowMs(),
    elapsedMs: () => this.#time.leaptMs + this.#time.nowMs,
  };
}
