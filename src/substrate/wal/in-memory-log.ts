/**
 * In-memory logs, for --in-memory and tests. They behave like other logs but do not survive the
 * process. InMemoryLogs owns the entries, so a test can restart the components that use them.
 */
import { assert } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import { LOG_ENTRY_BYTES_MAX } from '../../base/limits/substrate.ts';
import { checkLogName } from './local-logs.ts';
import {
  type FollowedLogs,
  type LogBounds,
  LogClosed,
  type LogEntry,
  type LogFollower,
  type LogObserver,
  LogTrimmed,
  type OpenLogOptions,
  type SharedLog,
  StaleWriter,
} from './log.ts';

interface Store {
  readonly entries: Uint8Array[];
  first: number;
  /** Epoch of the newest owner; -1 when there has been none. */
  epoch: number;
  readonly followers: Set<InMemoryFollower>;
}

export class InMemoryLogs implements FollowedLogs {
  readonly #stores = new Map<string, Store>();
  readonly #observer: LogObserver;

  constructor(observer: LogObserver = {}) {
    this.#observer = observer;
  }

  async open(name: string, _options: OpenLogOptions): Promise<SharedLog> {
    const store = this.#store(name);
    store.epoch += 1;
    return new InMemoryLog(name, store, this.#observer);
  }

  async follow(name: string): Promise<LogFollower> {
    return new InMemoryFollower(name, this.#store(name));
  }

  async list(): Promise<readonly string[]> {
    const opened = [...this.#stores].filter(([, { epoch }]) => epoch >= 0);
    return opened.map(([name]) => name).sort((a, b) => (a < b ? -1 : 1));
  }

  #store(name: string): Store {
    checkLogName(name);
    const existing = this.#stores.get(name);
    if (existing !== undefined) return existing;
    const store: Store = { entries: [], first: 0, epoch: -1, followers: new Set() };
    this.#stores.set(name, store);
    return store;
  }
}

class InMemoryLog implements SharedLog {
  readonly #name: string;
  readonly #store: Store;
  readonly #observer: LogObserver;
  readonly #epoch: number;
  #closed: boolean = false;

  constructor(name: string, store: Store, observer: LogObserver) {
    this.#name = name;
    this.#store = store;
    this.#observer = observer;
    this.#epoch = store.epoch;
  }

  get next(): LogIndex {
    return (this.#store.first + this.#store.entries.length) as LogIndex;
  }

  get durable(): LogIndex {
    return this.next;
  }

  get first(): LogIndex {
    return this.#store.first as LogIndex;
  }

  async append(entry: Uint8Array): Promise<LogIndex> {
    this.#requireOwner();
    assert(entry.length <= LOG_ENTRY_BYTES_MAX, `a log entry of ${entry.length} bytes`);
    const index = this.next;
    this.#store.entries.push(entry.slice());
    for (const follower of this.#store.followers) follower.wake();
    const { first, durable } = this;
    const flush = { log: this.#name, first, durable, entries: 1, bytes: entry.length, syncMs: 0 };
    this.#observer.flushed?.(flush);
    return index;
  }

  async confirm(): Promise<void> {
    this.#requireOwner();
  }

  read(from: LogIndex): AsyncIterable<LogEntry> {
    return this.#readUntil(from, this.next);
  }

  async trim(upTo: LogIndex): Promise<void> {
    assert(upTo <= this.next, `trim(${upTo}) of a log that ends at ${this.next}`);
    if (upTo <= this.#store.first) return;
    this.#store.entries.splice(0, upTo - this.#store.first);
    this.#store.first = upTo;
  }

  async close(): Promise<void> {
    this.#closed = true;
  }

  #requireOwner(): void {
    if (this.#store.epoch !== this.#epoch) throw new StaleWriter(`${this.#name} has a newer owner`);
    if (this.#closed) throw new LogClosed(`the log ${this.#name} is closed`);
  }

  async *#readUntil(from: number, until: number): AsyncGenerator<LogEntry> {
    for (let index = from; index < until; index++) yield entryAt(this.#store, index);
  }
}

class InMemoryFollower implements LogFollower {
  readonly #name: string;
  readonly #store: Store;
  /** Functions that wake readers which have read all entries. */
  readonly #waiting: (() => void)[] = [];
  #closed: boolean = false;

  constructor(name: string, store: Store) {
    this.#name = name;
    this.#store = store;
    store.followers.add(this);
  }

  async *entries(from: LogIndex): AsyncGenerator<LogEntry> {
    for (let index: number = from; !this.#closed;) {
      if (index < this.#store.first + this.#store.entries.length) {
        yield entryAt(this.#store, index);
        index += 1;
      } else {
        await new Promise<void>((resolve) => this.#waiting.push(resolve));
      }
    }
  }

  /** Nothing to do: all entries are in this process. */
  expect(): void {}

  async bounds(): Promise<LogBounds> {
    if (this.#closed) throw new LogClosed(`this follower of the log ${this.#name} is closed`);
    const { first, entries } = this.#store;
    return { first: first as LogIndex, durable: (first + entries.length) as LogIndex };
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#store.followers.delete(this);
    this.wake();
  }

  /** Wakes the readers, because the log has grown or the follower is closed. */
  wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

function entryAt(store: Store, index: number): LogEntry {
  const payload = store.entries[index - store.first];
  if (payload === undefined) {
    throw new LogTrimmed(`entry ${index} is trimmed away; the log begins with ${store.first}`);
  }
  return { index: index as LogIndex, payload: payload.slice() };
}
