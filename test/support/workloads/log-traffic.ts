/**
 * Appends to a log continuously, records the acknowledged entries, and checks that readers find
 * each of them once, at its index and in order.
 */
import { setTimeout } from 'node:timers/promises';
import type { LogIndex } from '../../../src/base/brand.ts';
import type { Log, LogEntry } from '../../../src/substrate/wal/api.ts';

const PERIOD_MS = 10;
const ENTRY_BYTES = 8192;

export class LogTraffic {
  readonly #writer: string;
  /** The acknowledged payloads by log index. */
  readonly #acknowledged = new Map<LogIndex, string>();
  #stopped = false;
  #done: Promise<unknown> = Promise.resolve();
  #answeredMs = 0;
  #stallMs = 0;
  /** The error with which the log rejected an entry. */
  #refusal: Error | undefined;

  /** `writer` is included in every entry, and must be unique among the writers of a log. */
  constructor(writer: string) {
    this.#writer = writer;
  }

  get acknowledged(): number {
    return this.#acknowledged.size;
  }

  get refusal(): Error | undefined {
    return this.#refusal;
  }

  /** Appends until stop() is called or the log rejects an entry. */
  start(log: Log): void {
    this.#stopped = false;
    this.#answeredMs = performance.now();
    this.#done = this.#appendTo(log);
  }

  /** Resolves when all appends are acknowledged or rejected. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#done;
  }

  /** The longest time without an acknowledgement since the last call. */
  takeStallMs(): number {
    const longest = Math.max(this.#stallMs, performance.now() - this.#answeredMs);
    this.#stallMs = 0;
    return longest;
  }

  /** Resolves when `count` more entries are acknowledged. */
  async more(count: number): Promise<void> {
    const enough = this.acknowledged + count;
    while (this.acknowledged < enough && this.#refusal === undefined) await setTimeout(PERIOD_MS);
  }

  /**
   * Returns the violations in `entries`, which start at index 0. Each entry acknowledged here must
   * appear once, at its index. Entries of other writers are allowed.
   */
  async faultsOf(entries: AsyncIterable<LogEntry>): Promise<string[]> {
    const missing = new Map(this.#acknowledged);
    const texts = new Set(missing.values());
    const faults: string[] = [];
    let next = 0;
    for await (const { index, payload } of entries) {
      if (index !== next) faults.push(`entry ${index} comes where ${next} should`);
      next = index + 1;
      const expected = missing.get(index);
      const found = textOf(payload);
      if (expected === undefined ? texts.has(found) : expected !== found) {
        faults.push(`entry ${index} is "${found}", not "${expected}"`);
      }
      missing.delete(index);
    }
    return [...faults, ...[...missing.keys()].map((index) => `entry ${index} is missing`)];
  }

  async #appendTo(log: Log): Promise<void> {
    const appends: Promise<void>[] = [];
    for (let count = 0; !this.#stopped && this.#refusal === undefined; count++) {
      const text = `${this.#writer} ${count}`;
      appends.push(
        log.append(Buffer.from(text.padEnd(ENTRY_BYTES))).then(
          (index) => this.#note(index, text),
          (error) => {
            this.#refusal ??= error;
          },
        ),
      );
      await setTimeout(PERIOD_MS);
    }
    await Promise.all(appends);
  }

  #note(index: LogIndex, text: string): void {
    const nowMs = performance.now();
    this.#stallMs = Math.max(this.#stallMs, nowMs - this.#answeredMs);
    this.#answeredMs = nowMs;
    this.#acknowledged.set(index, text);
  }
}

function textOf(payload: Uint8Array): string {
  return Buffer.from(payload).toString().trimEnd();
}
