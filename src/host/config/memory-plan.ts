/**
 * Budgets the memory of the process. The server's fixed overhead is subtracted first, and
 * percentage settings refer to the rest:
 *
 *   memory-limit ─┬─ the server itself: threads, requests, memory held by allocators
 *                 ├─ request threads, each with its own heap
 *                 ├─ sealing, without which no rows leave the memory store
 *                 └─ rest ─┬─ memory store   50 %
 *                          ├─ queries        25 %
 *                          ├─ object cache   10 %, plus half of the memory store's free space
 *                          └─ untracked memory, and more for sealing
 *
 * host/memory/memory-budget.ts measures what the components really hold while the server runs.
 */
import {
  DIVIDED_MEMORY_SHARE_MIN,
  PROCESS_MEMORY_BYTES_MIN,
  REPLAY_MEMORY_STORE_FACTOR,
  SEAL_ENGINE_BYTES_MIN,
  SERVER_MEMORY_BYTES,
} from '../../base/limits/memory.ts';
import {
  CPUS_WITHOUT_REQUEST_THREADS,
  MEMORY_BYTES_PER_REQUEST_THREAD,
  REQUEST_THREADS_DEFAULT_MAX,
} from '../../base/limits/requests.ts';
import { SEAL_MEMORY_BYTES_MIN } from '../../base/limits/write.ts';

/** Memory budget of each component, in bytes. */
export interface MemoryPlan {
  readonly processBytesMax: number;
  readonly memoryStoreBytesMax: number;
  readonly queryMemoryBytesMax: number;
  readonly objectCacheBytesMax: number;
  /** Whether the object cache may also borrow free space of the memory store. */
  readonly objectCacheGrows: boolean;
  readonly sealMemoryBytesMax: number;
  readonly requestThreadsBytes: number;
}

/** Returns the most request threads that a server starts on a machine with this many CPUs. */
export function requestThreadCount(
  setting: number | 'auto',
  processBytesMax: number,
  cpus: number,
): number {
  if (setting !== 'auto') return setting;
  const affordable = Math.floor(processBytesMax / MEMORY_BYTES_PER_REQUEST_THREAD);
  const spareCpus = Math.max(0, cpus - CPUS_WITHOUT_REQUEST_THREADS);
  return Math.min(spareCpus, affordable, REQUEST_THREADS_DEFAULT_MAX);
}

/** The bytes to which settings in percent refer. */
export function dividedBytes(
  processBytesMax: number,
  servers: number,
  requestThreadsBytes: number,
): number {
  const fixedBytes = servers * (SERVER_MEMORY_BYTES + SEAL_ENGINE_BYTES_MIN) + requestThreadsBytes;
  return Math.max(processBytesMax - fixedBytes, processBytesMax * DIVIDED_MEMORY_SHARE_MIN);
}

/** The memory limit at which the memory store has this size by default. */
export function memoryLimitFor(storeBytes: number): number {
  return SERVER_MEMORY_BYTES + SEAL_ENGINE_BYTES_MIN + 2 * storeBytes;
}

/** Memory of the DuckDB instance that seals tiles, which queries do not use. */
export function sealMemoryBytes(dividedBytesMax: number, queryBytesMax: number): number {
  const preferred = Math.max(SEAL_MEMORY_BYTES_MIN, Math.floor(queryBytesMax / 4));
  return Math.max(SEAL_ENGINE_BYTES_MIN, Math.min(preferred, Math.floor(dividedBytesMax / 10)));
}

/**
 * Returns an error message with the required size if the memory limit is too low, else undefined.
 */
export function memoryRefusal(processBytesMax: number, servers: number): string | undefined {
  const bytesMin = servers * PROCESS_MEMORY_BYTES_MIN;
  if (processBytesMax >= bytesMin) return undefined;
  return (
    `memory-limit is ${megabytes(processBytesMax)}, of what this machine or container has; ` +
    `${servers > 1 ? `${servers} cells need` : 'a server needs'} at least ${megabytes(bytesMin)}`
  );
}

/**
 * Returns an error message if replayed rows that cannot be divided have outgrown the process. They
 * may exceed the memory store, because no query runs yet.
 */
export function replayRefusal(plan: MemoryPlan, rowBytes: number): string | undefined {
  const spareBytes = plan.processBytesMax - SERVER_MEMORY_BYTES - plan.sealMemoryBytesMax;
  if (rowBytes <= Math.max(spareBytes, REPLAY_MEMORY_STORE_FACTOR * plan.memoryStoreBytesMax))
    return undefined;
  return (
    `one tile has more than ${megabytes(rowBytes)} of rows in the WAL, which do not fit into a ` +
    `memory-limit of ${megabytes(plan.processBytesMax)}; nothing is lost: start once with the ` +
    `earlier memory-limit and --memory-store-limit ${Math.floor(plan.memoryStoreBytesMax / 2 ** 20)}M, ` +
    'which moves them to the magnetic store'
  );
}

/** A warning when the settings add up to more memory than there is; undefined when they do not. */
export function memoryWarning(plan: MemoryPlan): string | undefined {
  const neededBytes = usedBytes(plan);
  if (neededBytes <= plan.processBytesMax) return undefined;
  return (
    `the memory limits add up to ${megabytes(neededBytes)} including the server's overhead, ` +
    `and memory-limit is ${megabytes(plan.processBytesMax)}: the process may be killed; ` +
    'lower them, or raise memory-limit'
  );
}

/** Bytes that the whole process has to stay below. */
export function plannedBytes(plan: MemoryPlan): number {
  return Math.min(plan.processBytesMax, usedBytes(plan));
}

/** Memory of the whole process when every component uses its full budget. */
function usedBytes(plan: MemoryPlan): number {
  return (
    SERVER_MEMORY_BYTES +
    plan.requestThreadsBytes +
    plan.memoryStoreBytesMax +
    plan.queryMemoryBytesMax +
    plan.objectCacheBytesMax +
    plan.sealMemoryBytesMax
  );
}

/** The memory budgets, formatted for the startup log. */
export function memoryShares(plan: MemoryPlan): Readonly<Record<string, string>> {
  return {
    process: megabytes(plannedBytes(plan)),
    server: megabytes(SERVER_MEMORY_BYTES),
    requestThreads: megabytes(plan.requestThreadsBytes),
    memoryStore: megabytes(plan.memoryStoreBytesMax),
    queries: megabytes(plan.queryMemoryBytesMax),
    objectCache: megabytes(plan.objectCacheBytesMax),
    sealing: megabytes(plan.sealMemoryBytesMax),
  };
}

function megabytes(bytes: number): string {
  return `${Math.floor(bytes / 2 ** 20)} MB`;
}
