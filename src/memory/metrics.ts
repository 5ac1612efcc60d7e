/** Every metric of the memory store. Gauges are read from the store when metrics are requested. */
import { Counter, Gauge, type Registry } from 'prom-client';
import type { MemoryUsage } from './contract.ts';

export interface MemoryMetrics {
  readonly rows: Counter;
  readonly waits: Counter;
  readonly chunksReplaced: Counter;
}

export function createMemoryMetrics(
  registry: Registry,
  usage: () => MemoryUsage,
  chunksReplaced: () => number,
): MemoryMetrics {
  const registers = [registry];
  const gauges: readonly (readonly [name: string, help: string, value: keyof MemoryUsage])[] = [
    ['rows', 'Rows in the memory store.', 'rows'],
    ['series', 'Time series known to the memory store.', 'series'],
    ['generations', 'Generations of hot rows in the memory store.', 'generations'],
    ['used_bytes', 'Memory of hot rows with their strings, series and indexes.', 'usedBytes'],
    ['pinned_bytes', 'Used bytes of replaced or sealed rows that queries still pin.', 'limboBytes'],
    ['cache_bytes', 'Cached objects and remote rows; not part of used bytes.', 'remoteBytes'],
    ['reserved_bytes', 'Shared memory allocated from the operating system.', 'reservedBytes'],
    ['limit_bytes', 'Used memory at which writes are throttled.', 'limitBytes'],
  ];
  for (const [name, help, value] of gauges) {
    new Gauge({
      name: `tessera_memory_${name}`,
      help,
      registers,
      collect() {
        this.set(usage()[value]);
      },
    });
  }
  let reported = 0;
  return {
    rows: new Counter({
      name: 'tessera_memory_rows_written_total',
      help: 'Rows accepted by the memory store, excluding duplicates.',
      registers,
    }),
    waits: new Counter({
      name: 'tessera_memory_waits_total',
      help: 'Writes that had to wait for rows of the same series that were in flight.',
      registers,
    }),
    chunksReplaced: new Counter({
      name: 'tessera_memory_chunks_replaced_total',
      help: 'Chunks rewritten for late rows and upserts.',
      registers,
      collect() {
        const replaced = chunksReplaced();
        this.inc(replaced - reported);
        reported = replaced;
      },
    }),
  };
}
