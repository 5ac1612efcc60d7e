/**
 * Surveys and converts the blocks of an import in worker threads. A thread is started only while
 * all others are busy, so an import that waits for its server uses few of them.
 */
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { tuneForBuffers } from '../../host/memory/heap-tuning.ts';
import { movableCopy, post } from '../../host/threads/thread-messages.ts';
import {
  type Block,
  type BlockFormat,
  type BlockParsers,
  type BlockTally,
  localParsers,
  type ParsedBlock,
  type TallyFormat,
} from '../../import/send/api.ts';
import type { ParseRequest } from './parse-thread.ts';

/** The first bytes are parsed in the main thread, which takes less time than starting another. */
const LOCAL_BYTES = 4 * 1024 * 1024;
/** The main thread cannot read, sign and send the blocks of more threads than this. */
const THREADS_MAX = 8;
/** One block is parsed while the next one waits, so that a thread is never idle. */
const BLOCKS_PER_THREAD = 2;

export class ParseThreads implements BlockParsers {
  /** The main thread only reads and sends, which does not need a core of its own. */
  readonly #threadsMax =
    availableParallelism() > 1 ? Math.min(THREADS_MAX, availableParallelism()) : 0;
  readonly concurrency = Math.max(1, BLOCKS_PER_THREAD * this.#threadsMax);
  readonly #local = localParsers();
  readonly #threads: ParseThread[] = [];
  #bytes = 0;

  constructor() {
    tuneForBuffers();
  }

  parse(format: BlockFormat, block: Block): Promise<ParsedBlock | undefined> {
    return this.#threadFor(block)?.run(format, block) ?? this.#local.parse(format, block);
  }

  tally(format: TallyFormat, block: Block): Promise<BlockTally | undefined> {
    return this.#threadFor(block)?.run(format, block) ?? this.#local.tally(format, block);
  }

  async close(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.close()));
  }

  /** Returns the least busy thread, or undefined for the main thread. */
  #threadFor({ bytes }: Block): ParseThread | undefined {
    this.#bytes += bytes.length;
    if (this.#bytes <= LOCAL_BYTES || this.#threadsMax === 0) return undefined;
    const threads = this.#threads;
    if (threads.length < this.#threadsMax && threads.every(({ blocks }) => blocks > 0)) {
      threads.push(new ParseThread());
    }
    return threads.reduce((best, thread) => (thread.blocks < best.blocks ? thread : best));
  }
}

interface PendingResult {
  readonly resolve: (result: never) => void;
  readonly reject: (error: Error) => void;
}

class ParseThread {
  readonly #worker = new Worker(new URL('./parse-thread.js', import.meta.url), { name: 'parse' });
  readonly #pending: PendingResult[] = [];
  #format: ParseRequest['format'];
  #failure: Error | undefined;

  constructor() {
    this.#worker.on('message', (result) => this.#pending.shift()?.resolve(result as never));
    this.#worker.on('error', (error: Error) => {
      this.#failure = error;
      for (const { reject } of this.#pending.splice(0)) reject(error);
    });
  }

  /** The number of blocks in progress. */
  get blocks(): number {
    return this.#pending.length;
  }

  run<Result>(format: BlockFormat | TallyFormat, block: Block): Promise<Result> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const bytes = movableCopy([block.bytes]);
    const request: ParseRequest = {
      format: format === this.#format ? undefined : format,
      block: { ...block, bytes },
    };
    this.#format = format;
    post(this.#worker, request, [bytes]);
    return new Promise((resolve, reject) => this.#pending.push({ resolve, reject }));
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }
}
