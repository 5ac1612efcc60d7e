/**
 * Parses the blocks of an import in worker threads. A thread is started only while all others are
 * busy, so an import that waits for its server uses few of them.
 */
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { post } from '../../host/threads/thread-messages.ts';
import {
  type Block,
  type BlockFormat,
  type BlockParsers,
  localParsers,
  type ParsedBlock,
} from '../../import/send/api.ts';
import type { ParseRequest } from './parse-thread.ts';

/** The first bytes are parsed in the main thread, which takes less time than starting another. */
const LOCAL_BYTES = 4 * 1024 * 1024;
/** The main thread cannot read, sign and send the blocks of more threads than this. */
const THREADS_MAX = 8;
/** One block is parsed while the next one waits, so that a thread is never idle. */
const BLOCKS_PER_THREAD = 2;

export class ParseThreads implements BlockParsers {
  /** One core is left to the main thread. */
  readonly #threadsMax = Math.min(THREADS_MAX, availableParallelism() - 1);
  readonly concurrency = Math.max(1, BLOCKS_PER_THREAD * this.#threadsMax);
  readonly #local = localParsers();
  readonly #threads: ParseThread[] = [];
  #bytes = 0;

  parse(format: BlockFormat, block: Block): Promise<ParsedBlock | undefined> {
    this.#bytes += block.bytes.length;
    const isLocal = this.#bytes <= LOCAL_BYTES || this.#threadsMax === 0;
    return (isLocal ? this.#local : this.#leastBusy()).parse(format, block);
  }

  async close(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.close()));
  }

  #leastBusy(): ParseThread {
    const threads = this.#threads;
    if (threads.length < this.#threadsMax && threads.every(({ blocks }) => blocks > 0)) {
      threads.push(new ParseThread());
    }
    return threads.reduce((best, thread) => (thread.blocks < best.blocks ? thread : best));
  }
}

interface PendingResult {
  readonly resolve: (parsed: ParsedBlock | undefined) => void;
  readonly reject: (error: Error) => void;
}

class ParseThread {
  readonly #worker = new Worker(new URL('./parse-thread.js', import.meta.url), { name: 'parse' });
  readonly #pending: PendingResult[] = [];
  #format: BlockFormat | undefined;
  #failure: Error | undefined;

  constructor() {
    this.#worker.on('message', (parsed) => this.#pending.shift()?.resolve(parsed));
    this.#worker.on('error', (error: Error) => {
      this.#failure = error;
      for (const { reject } of this.#pending.splice(0)) reject(error);
    });
  }

  /** The number of blocks in progress. */
  get blocks(): number {
    return this.#pending.length;
  }

  parse(format: BlockFormat, block: Block): Promise<ParsedBlock | undefined> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const request: ParseRequest = { format: format === this.#format ? undefined : format, block };
    this.#format = format;
    post(this.#worker, request);
    return new Promise((resolve, reject) => this.#pending.push({ resolve, reject }));
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }
}
