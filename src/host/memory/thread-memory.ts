/**
 * Connects worker threads to the memory budget (memory-budget.ts) through a table in shared memory,
 * which every thread inherits from the main thread.
 *
 *   main ── requests to reclaim (one counter each) ──► thread
 *   main ◄── heap, engine and cache bytes (one slot per thread) ──── thread
 *
 * Threads poll the table, so the figures of a thread that is busy in JavaScript may be outdated.
 */
import { getEnvironmentData, setEnvironmentData, threadId } from 'node:worker_threads';
import {
  GARBAGE_COLLECTED_SHARES_MIN,
  MEMORY_CHECK_MS,
  MEMORY_THREADS_MAX,
} from '../../base/limits/memory.ts';
import { THREAD_CACHES } from '../metrics/cache-counts.ts';
import { collectGarbageAfter } from './garbage-collection.ts';
import { systemMemory } from './process-memory.ts';

const KINDS = ['request', 'query', 'sealing'] as const;
/** Ways to reclaim memory. Each includes the ones before it. */
const RECLAIMS = ['trim', 'collect', 'evict'] as const;
const TABLE_KEY = 'tessera.threadMemory';
/** A slot has the fields of ThreadUsage, in their order. */
const SLOT_FIELDS = 3 + THREAD_CACHES.length;

export type Reclaim = (typeof RECLAIMS)[number];

export interface ThreadUsage {
  readonly kind: (typeof KINDS)[number];
  /** The JavaScript heap and its buffers, including the caches. */
  readonly heapBytes: number;
  readonly engineBytes: number;
  /** In the order of THREAD_CACHES. */
  readonly cacheBytes: readonly number[];
}

interface SharedTable {
  readonly limitBytes: number;
  readonly requests: Int32Array;
  /** The id of the thread that uses each slot, or 0. */
  readonly owners: Int32Array;
  readonly slots: Float64Array;
}

/** The main thread's side. It covers the threads that are started after it has been created. */
export class ThreadMemoryTable {
  readonly #table: SharedTable;

  constructor(limitBytes: number) {
    const owners = new Int32Array(new SharedArrayBuffer(4 * MEMORY_THREADS_MAX));
    const slots = new Float64Array(new SharedArrayBuffer(8 * SLOT_FIELDS * MEMORY_THREADS_MAX));
    const requests = new Int32Array(new SharedArrayBuffer(4 * RECLAIMS.length));
    this.#table = { limitBytes, requests, owners, slots };
    setEnvironmentData(TABLE_KEY, this.#table);
    process.on('worker', (worker) => {
      const id = worker.threadId;
      worker.once('exit', () => {
        const slot = id > 0 ? owners.indexOf(id) : -1;
        if (slot < 0) return;
        slots.fill(0, slot * SLOT_FIELDS, (slot + 1) * SLOT_FIELDS);
        Atomics.store(owners, slot, 0);
      });
    });
  }

  usage(): readonly ThreadUsage[] {
    const { owners, slots } = this.#table;
    const threads: ThreadUsage[] = [];
    for (let slot = 0; slot < owners.length; slot++) {
      if (owners[slot] === 0) continue;
      const fields = slots.subarray(slot * SLOT_FIELDS, (slot + 1) * SLOT_FIELDS);
      const [kind = 0, heapBytes = 0, engineBytes = 0, ...cacheBytes] = fields;
      threads.push({ kind: KINDS[kind] ?? 'request', heapBytes, engineBytes, cacheBytes });
    }
    return threads;
  }

  request(reclaim: Reclaim): void {
    for (let at = RECLAIMS.indexOf(reclaim); at >= 0; at--)
      Atomics.add(this.#table.requests, at, 1);
  }
}

/** The memory limit of the process, in any thread. It is infinite outside a server. */
export function processMemoryLimit(): number {
  return sharedTable()?.limitBytes ?? Number.POSITIVE_INFINITY;
}

/** What a thread holds besides its heap. */
export interface ThreadConsumers {
  readonly engine?: {
    usedBytes(): number;
    releaseMemory(): void;
  };
  readonly caches?: Partial<Record<(typeof THREAD_CACHES)[number], Cache>>;
}

export interface Cache {
  readonly bytes: number;
  clear(): void;
}

/** Reports the calling thread's memory until the thread ends, and reclaims memory on request. */
export function joinMemoryBudget(
  kind: ThreadUsage['kind'],
  { engine, caches: named }: ThreadConsumers = {},
): void {
  const table = sharedTable();
  if (table === undefined) return;
  const { requests, owners, slots } = table;
  const slot = owners.findIndex((_, at) => Atomics.compareExchange(owners, at, 0, threadId) === 0);
  const handled = requests.slice();
  const caches = THREAD_CACHES.map((name) => named?.[name]);
  const poll = (): void => {
    const [trims, collects, evicts] = RECLAIMS.map((_, at) => {
      const before = handled[at];
      handled[at] = Atomics.load(requests, at);
      return handled[at] !== before;
    });
    if (evicts) for (const cache of caches) cache?.clear();
    if (collects) collectGarbageAfter(table.limitBytes * GARBAGE_COLLECTED_SHARES_MIN.worker);
    if (trims) engine?.releaseMemory();
    const bytes = [
      systemMemory.heapBytes(),
      engine?.usedBytes() ?? 0,
      ...caches.map((cache) => cache?.bytes ?? 0),
    ];
    if (slot >= 0) slots.set([KINDS.indexOf(kind), ...bytes], slot * SLOT_FIELDS);
  };
  poll();
  setInterval(poll, MEMORY_CHECK_MS).unref();
}

function sharedTable(): SharedTable | undefined {
  return getEnvironmentData(TABLE_KEY) as SharedTable | undefined;
}
