/**
 * In-memory logs whose ownership changes during appends. Appends become durable in order, a few
 * turns after the call. When another owner opens the log, a random prefix of the appends in flight
 * is still stored. The previous owner gets StaleWriter for all of them, as when an acknowledgement
 * is lost.
 */
import type { LogIndex } from '../../../src/base/brand.ts';
import type { Random } from '../../../src/host/random.ts';
import {
  type FollowedLogs,
  InMemoryLogs,
  type Log,
  type LogEntry,
  type LogFollower,
  type SharedLog,
  StaleWriter,
} from '../../../src/substrate/wal/api.ts';
import { nextTurn } from '../models/memory-model.ts';

export class ContestedLogs implements FollowedLogs {
  readonly #logs = new InMemoryLogs();
  readonly #owners = new Map<string, ContestedLog>();
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  async open(name: string, options: { readonly writer: string }): Promise<SharedLog> {
    this.#owners.get(name)?.lose();
    const log = new ContestedLog(await this.#logs.open(name, options), this.#random);
    this.#owners.get(name)?.lose();
    this.#owners.set(name, log);
    return log;
  }

  follow(name: string): Promise<LogFollower> {
    return this.#logs.follow(name);
  }

  list(): Promise<readonly string[]> {
    return this.#logs.list();
  }
}

interface Pending {
  readonly entry: Uint8Array;
  readonly resolve: (index: LogIndex) => void;
  readonly reject: (error: Error) => void;
}

class ContestedLog implements SharedLog {
  readonly #log: Log;
  readonly #random: Random;
  readonly #pending: Pending[] = [];
  #durable: number;
  #isFlushing = false;
  #isLost = false;

  constructor(log: Log, random: Random) {
    this.#log = log;
    this.#random = random;
    this.#durable = log.durable;
  }

  get first(): LogIndex {
    return this.#log.first;
  }

  get durable(): LogIndex {
    return this.#durable as LogIndex;
  }

  get next(): LogIndex {
    return (this.#durable + this.#pending.length) as LogIndex;
  }

  append(entry: Uint8Array): Promise<LogIndex> {
    if (this.#isLost) return Promise.reject(hasOther());
    return new Promise((resolve, reject) => {
      this.#pending.push({ entry: entry.slice(), resolve, reject });
      if (!this.#isFlushing) void this.#flush();
    });
  }

  async confirm(): Promise<void> {
    if (this.#isLost) throw hasOther();
  }

  read(from: LogIndex): AsyncIterable<LogEntry> {
    return this.#readUntil(from, this.#durable);
  }

  /** Like a log of segments, it may keep some of the entries. */
  trim(upTo: LogIndex): Promise<void> {
    const kept = upTo < this.#log.durable ? this.#random.integer(8) : 0;
    return this.#log.trim(Math.max(0, upTo - kept) as LogIndex);
  }

  async close(): Promise<void> {}

  lose(): void {
    if (this.#isLost) return;
    this.#isLost = true;
    const pending = this.#pending.splice(0);
    const landed = this.#random.integer(pending.length + 1);
    for (const { entry } of pending.slice(0, landed)) void this.#log.append(entry);
    for (const { reject } of pending) reject(new StaleWriter('the log has been taken over'));
  }

  async *#readUntil(from: LogIndex, until: number): AsyncGenerator<LogEntry> {
    for await (const entry of this.#log.read(from)) {
      if (entry.index >= until) return;
      yield entry;
    }
  }

  async #flush(): Promise<void> {
    this.#isFlushing = true;
    while (this.#pending.length > 0) {
      for (let turns = this.#random.integer(4); turns > 0; turns--) await nextTurn();
      const group = this.#pending.splice(0, 1 + this.#random.integer(this.#pending.length));
      for (const { entry, resolve } of group) {
        void this.#log.append(entry);
        resolve(this.#durable as LogIndex);
        this.#durable += 1;
      }
    }
    this.#isFlushing = false;
  }
}

function hasOther(): StaleWriter {
  return new StaleWriter('the log has another owner');
}
