/** Creates the memory budget of a server, and adds the consumers that live in shared memory. */
import { MEMORY_STORE_PRESSURE_SHARE } from '../base/limits/memory.ts';
import type { Config } from '../host/config/config.ts';
import { HeapTuner } from '../host/memory/heap-tuning.ts';
import { cacheInHeap, MemoryBudget, type MemoryConsumers } from '../host/memory/memory-budget.ts';
import { systemMemory } from '../host/memory/process-memory.ts';
import { seriesCacheBytes, seriesCaches } from '../host/memory/series-cache-limits.ts';
import { ThreadMemoryTable } from '../host/memory/thread-memory.ts';
import { systemTimers } from '../host/timers.ts';
import { bodyBufferBytes } from '../http/body-buffers.ts';
import type { MemoryStore } from '../memory/api.ts';
import { type LastValueCache, type ObjectCache, ZONE_MAPS } from '../scan/api.ts';
import { requestThreadsOf } from './request-threads/request-threads.ts';

const SEALING_THREADS = 1;

/** Call it before any thread is started. The budget is watched for as long as the process runs. */
export function openMemoryBudget(config: Config): MemoryBudget {
  const { processBytesMax: limitBytes, queryWorkers } = config;
  const budget = new MemoryBudget({
    limitBytes,
    process: systemMemory,
    threads: new ThreadMemoryTable(limitBytes),
    heap: new HeapTuner(limitBytes, queryWorkers + requestThreadsOf(config) + SEALING_THREADS),
    timers: systemTimers,
  });
  budget.add({ name: 'request_bodies', bytes: bodyBufferBytes, isInHeap: true });
  budget.add({
    name: 'series_cache',
    bytes: seriesCacheBytes,
    isInHeap: true,
    evict: () => seriesCaches.clear(),
  });
  budget.add(cacheInHeap('zone_map_cache', ZONE_MAPS));
  budget.watch();
  return budget;
}

/** The memory store, the caches of rows and remote rows take their blocks from the same slabs. */
export function addSlabConsumers(
  budget: MemoryConsumers,
  memory: MemoryStore,
  cache: ObjectCache,
  lastValues?: LastValueCache,
): void {
  // The indexes of tiles are outside the slabs, and must not be counted as heap again.
  budget.add({ name: 'memory_store', bytes: () => memory.usage().heapBytes, isInHeap: true });
  budget.add({
    name: 'memory_store',
    bytes() {
      const { usedBytes, heapBytes } = memory.usage();
      return usedBytes - heapBytes;
    },
    onPressure: (pressure) =>
      memory.scaleLimit(pressure === 'sustained' ? MEMORY_STORE_PRESSURE_SHARE : 1),
  });
  budget.add({
    name: 'object_cache',
    bytes: () => cache.bytes - cache.columns.bytes,
    onPressure: (pressure) => cache.setPressure(pressure),
    evict: () => cache.clear(),
  });
  budget.add({ name: 'column_cache', bytes: () => cache.columns.bytes });
  const lastValueBytes = (): number => lastValues?.bytes ?? 0;
  budget.add({ name: 'last_value_cache', bytes: lastValueBytes, evict: () => lastValues?.clear() });
  budget.add({
    name: 'remote_rows',
    bytes: () => Math.max(0, memory.usage().remoteBytes - cache.bytes - lastValueBytes()),
  });
  budget.add({
    name: 'free_slabs',
    bytes() {
      const { reservedBytes, usedBytes, remoteBytes, heapBytes } = memory.usage();
      return Math.max(0, reservedBytes + heapBytes - usedBytes - remoteBytes);
    },
  });
}
