/**
 * Simulates the faults of JetStream streams in virtual time, when servers fail, hang and return:
 * messages and answers are lost, or arrive late and out of order, and the server that answers may
 * lag behind the others. A stored message keeps its position. Only the nearby server may be wrong
 * for a while, and announce a message that was lost.
 */
import { setImmediate } from 'node:timers/promises';
import type { Clock } from '../../../src/host/clock.ts';
import type { Random } from '../../../src/host/random.ts';
import type { Timers } from '../../../src/host/timers.ts';
import type { Lane, LaneView, StoredMessage } from '../../../src/substrate/wal/jetstream-lane.ts';
import type { RepublishingLane } from '../../../src/substrate/wal/jetstream-lane-cache.ts';

/** A clock that advances as soon as no task can continue without waiting. */
export class VirtualTime implements Clock, Timers {
  #nowMs = 0;
  #order = 0;
  readonly #due = new Map<number, { readonly atMs: number; readonly callback: () => void }>();

  nowMs(): number {
    return this.#nowMs;
  }

  elapsedMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, callback: () => void): () => void {
    const id = this.#order++;
    this.#due.set(id, { atMs: this.#nowMs + delayMs, callback });
    return () => this.#due.delete(id);
  }

  every(periodMs: number, callback: () => void): () => void {
    let stop = (): void => {};
    const again = (): void => {
      stop = this.after(periodMs, () => {
        again();
        callback();
      });
    };
    again();
    return () => stop();
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /** Advances the time until the promise settles. Throws when this takes longer than `limitMs`. */
  async until<T>(outcome: Promise<T>, limitMs: number): Promise<T> {
    const settled = { is: false };
    const settle = () => {
      settled.is = true;
    };
    outcome.then(settle, settle);
    const endMs = this.#nowMs + limitMs;
    while (!settled.is) {
      // It waits twice, because an append itself waits for one turn.
      await setImmediate();
      await setImmediate();
      if (!settled.is) this.#step(endMs);
    }
    return outcome;
  }

  #step(endMs: number): void {
    let next: number | undefined;
    for (const [id, { atMs }] of this.#due) {
      if (next === undefined || atMs < this.#due.get(next)!.atMs) next = id;
    }
    const due = next === undefined ? undefined : this.#due.get(next)!;
    if (due === undefined || due.atMs > endMs) throw new Error('nothing happens any more');
    this.#due.delete(next!);
    this.#nowMs = Math.max(this.#nowMs, due.atMs);
    due.callback();
  }
}

export class FaultyLane implements Lane, RepublishingLane {
  readonly name: string;
  readonly leader: LaneView;
  readonly #time: VirtualTime;
  readonly #random: Random;
  readonly #listeners = new Set<(message: StoredMessage) => void>();
  /** Messages, each with the time at which the slowest server has it. */
  #messages: { readonly message: StoredMessage; readonly everywhereMs: number }[] = [];
  #last = 0;
  /** A message that only the nearby server has, and the time until which it has it. */
  #phantom: { readonly message: StoredMessage; readonly untilMs: number } | undefined;
  /** Probability of a fault, in percent. */
  faults = 0;

  constructor(name: string, time: VirtualTime, random: Random) {
    this.name = name;
    this.#time = time;
    this.#random = random;
    this.leader = {
      name,
      next: (position) => this.#ask(() => firstFrom(this.#stored(), position)),
      newest: () => this.#ask(() => this.#stored().at(-1)),
    };
  }

  async append(bytes: Uint8Array, withinMs: number): Promise<number> {
    const copy = new Uint8Array(bytes);
    await this.#travel();
    if (this.#fails()) {
      const untilMs = this.#time.nowMs() + this.#random.integer(2000);
      this.#phantom = { message: { position: this.#last + 1, bytes: copy }, untilMs };
      void this.#announce(this.#phantom.message);
      throw new Error('no responders');
    }
    if (this.#fails()) {
      // The message appears after its sender has stopped waiting, or never.
      if (this.#random.integer(2) === 0) {
        this.#time.after(this.#random.integer(5000), () => this.#store(copy));
      }
      await this.#time.sleep(withinMs);
      throw new Error('timeout');
    }
    const position = this.#store(copy);
    await this.#travel();
    if (!this.#fails()) return position;
    await this.#time.sleep(withinMs);
    throw new Error('timeout');
  }

  next(position: number): Promise<StoredMessage | undefined> {
    return this.#ask(() => firstFrom(this.#seen(), position));
  }

  newest(): Promise<StoredMessage | undefined> {
    return this.#ask(() => this.#seen().at(-1));
  }

  async end(): Promise<number> {
    await this.#travel();
    return this.#last;
  }

  onStored(callback: (message: StoredMessage) => void): () => void {
    this.#listeners.add(callback);
    return () => this.#listeners.delete(callback);
  }

  async purge(position: number): Promise<void> {
    await this.#travel();
    this.#messages = this.#messages.filter(({ message }) => message.position > position);
  }

  /** Removes all messages. The next one gets this position. */
  lose(next: number): void {
    this.#messages = [];
    this.#last = next - 1;
  }

  async #ask<T>(answer: () => T): Promise<T> {
    await this.#travel();
    const found = answer();
    await this.#travel();
    return found;
  }

  #stored(): StoredMessage[] {
    return this.#messages.map(({ message }) => message);
  }

  #store(bytes: Uint8Array): number {
    this.#last += 1;
    const everywhereMs = this.#time.nowMs() + this.#random.integer(this.faults > 0 ? 50 : 2);
    const message = { position: this.#last, bytes };
    this.#messages.push({ message, everywhereMs });
    void this.#announce(message);
    return message.position;
  }

  /** Announces the message to each listener separately, and to some not at all. */
  async #announce(message: StoredMessage): Promise<void> {
    const tell = async (listener: (message: StoredMessage) => void): Promise<void> => {
      await this.#travel();
      if (!this.#fails() && this.#listeners.has(listener)) listener(message);
    };
    await Promise.all([...this.#listeners].map(tell));
  }

  /** The messages as the answering server has them. */
  #seen(): StoredMessage[] {
    const { message, untilMs = 0 } = this.#phantom ?? {};
    if (message !== undefined && this.#time.nowMs() < untilMs) {
      const before = this.#stored().filter(({ position }) => position < message.position);
      const after = this.#stored().slice(before.length);
      const moved = after.map(({ position, bytes }) => ({ position: position + 1, bytes }));
      return [...before, message, ...moved];
    }
    const isSlow = this.#random.integer(2) === 0;
    const missing = this.#messages.findIndex(
      ({ everywhereMs }) => isSlow && everywhereMs > this.#time.nowMs(),
    );
    return missing < 0 ? this.#stored() : this.#stored().slice(0, missing);
  }

  #fails(): boolean {
    return this.#random.integer(100) < this.faults;
  }

  async #travel(): Promise<void> {
    const slow = this.#fails() ? this.#random.integer(300) : 0;
    await this.#time.sleep(1 + this.#random.integer(3) + slow);
  }
}

function firstFrom(
  messages: readonly StoredMessage[],
  position: number,
): StoredMessage | undefined {
  return messages.find((message) => message.position >= position);
}
