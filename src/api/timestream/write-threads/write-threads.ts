/**
 * Threads that verify and decode WriteRecords requests. The main thread keeps only the work that
 * must be serial: placing rows and appending them to the WAL.
 *
 *   body ──copy──► slot ──► thread: signature, columns ──► the same slot ──► ingest
 *
 * The main thread decodes a request itself if all threads are busy or serve other accounts, if the
 * request is small, very large or the only one, and while a thread is starting. A thread crash
 * therefore only costs time.
 */
import { Worker } from 'node:worker_threads';
import { assertDefined } from '../../../base/assert.ts';
import { ServiceError } from '../../../base/errors.ts';
import {
  WRITE_THREAD_BODY_BYTES_MAX,
  WRITE_THREAD_BODY_BYTES_MIN,
  WRITE_THREAD_SLOTS_MAX,
  WRITE_THREAD_WAITING_MAX,
} from '../../../base/limits/write.ts';
import { KeyedQueue } from '../../../base/serial-queue.ts';
import { Shares } from '../../../base/shares.ts';
import type { Logger } from '../../../host/logger.ts';
import { seriesCaches } from '../../../host/series-cache-limits.ts';
import { post } from '../../../host/thread-messages.ts';
import type { WriteThreadCounter } from '../../../http/metrics.ts';
import type { Principal, SecretLookup, SignedRequest } from '../../../http/sigv4/sigv4.ts';
import type { DecodedWrite } from '../../../ingest/api.ts';
import {
  CLEAR_CACHES,
  type ClaimedKey,
  type DecodeOrder,
  type DecodeResult,
  type WriteThreadSettings,
} from './protocol.ts';
import { RequestSlot } from './request-slot.ts';
import { WordReader } from './words.ts';

export interface WriteThreadsOptions {
  readonly threads: number;
  /** Secrets of access keys; undefined when requests need no signature. */
  readonly secretOf: SecretLookup | undefined;
  readonly logger: Logger;
  readonly requests: WriteThreadCounter;
  /** An alternative thread entry point, for tests. */
  readonly module?: URL;
}

/** A request with a valid signature. */
export interface CheckedWrite {
  readonly principal: Principal | undefined;
  /** The decoded body; undefined when the main thread has to read it. */
  readonly decoded: DecodedWrite | undefined;
  /** Call once `decoded` is no longer read. */
  release(): void;
}

export class WriteThreads {
  readonly #threads: readonly WriteThread[];
  readonly #requests: WriteThreadCounter;
  /** An account's requests proceed in arrival order. */
  readonly #queue = new KeyedQueue();
  /** Requests that are being checked, by account. */
  readonly #checking = new Shares(Number.POSITIVE_INFINITY);

  constructor(options: WriteThreadsOptions) {
    const { threads, secretOf } = options;
    const settings = { verifies: secretOf !== undefined, cacheBytesMax: seriesCaches.limitBytes };
    this.#threads = Array.from({ length: threads }, () => new WriteThread(settings, options));
    this.#requests = options.requests;
  }

  /**
   * Returns or resolves with undefined if the main thread must decode the request. Throws the
   * errors of SignatureVerifier.verify().
   */
  check(request: SignedRequest, accountId: string): Promise<CheckedWrite | undefined> | undefined {
    const { length } = request.body;
    if (length < WRITE_THREAD_BODY_BYTES_MIN || length > WRITE_THREAD_BODY_BYTES_MAX) {
      return undefined;
    }
    if (this.#checking.total > 0 && this.#checking.of(accountId) === 0) return undefined;
    let free: WriteThread | undefined;
    for (const thread of this.#threads) {
      thread.start();
      if (free === undefined || thread.waiting < free.waiting) free = thread;
    }
    if (free === undefined) return undefined;
    const checking = free.check(request);
    this.#requests.inc({ by: checking === undefined ? 'main' : 'thread' });
    return checking && this.#inTurn(checking, accountId);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.stop()));
  }

  /** Rows out of order take longer to store. */
  async #inTurn<T>(checking: Promise<T>, accountId: string): Promise<T> {
    this.#checking.take(accountId);
    try {
      const [checked] = await Promise.all([
        checking,
        this.#queue.run(accountId, async () => void (await checking)),
      ]);
      return checked;
    } finally {
      this.#checking.giveBack(accountId);
    }
  }
}

const CREDENTIAL = /\bCredential=(\w+)\//;

/** Undefined for a key that does not exist, and for unusual requests. */
function claimedKey(header = '', secretOf: SecretLookup): ClaimedKey | undefined {
  const [, id] = CREDENTIAL.exec(header) ?? [];
  const secret = id === undefined ? undefined : secretOf(id);
  return id === undefined || secret === undefined ? undefined : { id, secret };
}

interface Waiting {
  readonly slot: RequestSlot;
  /** The words that were current when the request was sent, to which its result refers. */
  readonly words: WordReader;
  readonly bodyBytes: number;
  readonly resolve: (checked: CheckedWrite | undefined) => void;
  readonly reject: (error: ServiceError) => void;
}

class WriteThread {
  readonly #settings: WriteThreadSettings;
  readonly #options: WriteThreadsOptions;
  #worker: Worker | undefined;
  #isReady = false;
  #words = new WordReader();
  /** Covers the thread's caches and their mirror in `#words`. */
  readonly #account = seriesCaches.open(() => {
    this.#words = new WordReader();
    if (this.#worker !== undefined) post<typeof CLEAR_CACHES>(this.#worker, CLEAR_CACHES);
  });
  #slots = 0;
  #spare: RequestSlot[] = [];
  readonly #waiting = new Map<number, Waiting>();

  constructor(settings: WriteThreadSettings, options: WriteThreadsOptions) {
    this.#settings = settings;
    this.#options = options;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  check({ body, ...head }: SignedRequest): Promise<CheckedWrite | undefined> | undefined {
    const worker = this.#worker;
    if (worker === undefined || !this.#isReady || this.waiting >= WRITE_THREAD_WAITING_MAX)
      return undefined;
    const { secretOf } = this.#options;
    const key = secretOf && claimedKey(head.headers['authorization'], secretOf);
    if (secretOf !== undefined && key === undefined) return undefined;
    const slot = this.#spare.pop() ?? this.#newSlot();
    if (slot === undefined) return undefined;
    const bodyBytes = body.length;
    const memory = slot.fill(body);
    return new Promise((resolve, reject) => {
      this.#waiting.set(slot.number, { slot, words: this.#words, bodyBytes, resolve, reject });
      post<DecodeOrder>(worker, { slotId: slot.number, memory, bodyBytes, head, key });
    });
  }

  /** Called for each request, so that the thread starts with the first, and again after a crash. */
  start(): void {
    this.#worker ??= this.#newWorker();
  }

  async stop(): Promise<void> {
    await this.#worker?.terminate();
  }

  #newSlot(): RequestSlot | undefined {
    return this.#slots < WRITE_THREAD_SLOTS_MAX ? new RequestSlot(this.#slots++) : undefined;
  }

  #newWorker(): Worker {
    const { module, logger } = this.#options;
    const worker = new Worker(module ?? new URL('./write-thread.js', import.meta.url), {
      workerData: this.#settings,
      name: 'writes',
    });
    worker.on('online', () => {
      this.#isReady = true;
    });
    worker.on('message', (result: DecodeResult) => this.#take(result));
    worker.on('error', (err) => logger.error({ err }, 'a write thread failed'));
    worker.on('exit', () => this.#forget());
    return worker;
  }

  /** Hands the thread's requests back to the main thread. The next request starts a new thread. */
  #forget(): void {
    const waiting = [...this.#waiting.values()];
    this.#worker = undefined;
    this.#isReady = false;
    this.#account.clear();
    this.#slots = 0;
    this.#spare = [];
    this.#waiting.clear();
    for (const { resolve } of waiting) resolve(undefined);
  }

  #take(result: DecodeResult): void {
    const { slot, words, bodyBytes, resolve, reject } = assertDefined(
      this.#waiting.get(result.slotId),
      'a write',
    );
    this.#waiting.delete(result.slotId);
    if (result.cachedBytes > 0) this.#account.charge(result.cachedBytes);
    const spare = this.#spare;
    const release = (): void => {
      slot.clear();
      spare.push(slot);
    };
    if (result.kind === 'refused') {
      release();
      reject(new ServiceError(result.name, result.message));
      return;
    }
    const { principal } = result;
    if (result.kind === 'unread') {
      resolve({ principal, decoded: undefined, release });
      return;
    }
    if (result.words !== undefined) words.learn(result.words, this.#account);
    resolve({ principal, decoded: slot.decoded(result, words, bodyBytes), release });
  }
}
