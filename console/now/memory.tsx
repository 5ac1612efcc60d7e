/** Lists the consumers of the server's memory budget, largest first. */
import { type FactColumn, FactTable } from '../fact-table.tsx';
import { bytesText } from '../texts.ts';
import { type Reading, valueAt } from './metrics.ts';

const METRIC = 'tessera_memory_consumer_bytes';
/** Smaller consumers are hidden. */
const BYTES_MIN = 1024 * 1024;

const LABELS: Readonly<Record<string, string>> = {
  runtime: 'Code and runtime',
  memory_store: 'Rows in the memory store',
  object_cache: 'Object cache',
  last_value_cache: 'Last-value cache',
  remote_rows: 'Rows from other members',
  free_slabs: 'Free space for rows',
  summary_cache: 'Summary caches',
  zone_map_cache: 'Zone maps',
  ordinal_cache: 'Ordinals of strings',
  overlap_cache: 'Time ranges of series',
  block_cache: 'Block cache',
  manifest_cache: 'Manifest cache',
  plan_cache: 'Plan cache',
  series_cache: 'Series cache',
  open_results: 'Open results',
  request_bodies: 'Request bodies',
  query_engine: 'DuckDB of query workers',
  sealing_engine: 'DuckDB of the sealing thread',
  main_heap: 'Heap of the main thread',
  request_heap: 'Heaps of request threads',
  query_heap: 'Heaps of query workers',
  sealing_heap: 'Heap of the sealing thread',
};

interface Consumer {
  readonly label: string;
  readonly bytes: number;
}

const COLUMNS: readonly FactColumn<Consumer>[] = [
  { head: 'Consumer', kind: 'name', cell: ({ label }) => label },
  { head: 'Size', kind: 'number', cell: ({ bytes }) => bytesText(bytes) },
];

export function Memory({ now }: { now: Reading }) {
  const consumers = Object.entries(LABELS)
    .map(([name, label]) => ({ label, bytes: valueAt(now, `${METRIC}{consumer="${name}"}`) }))
    .filter(({ bytes }) => bytes >= BYTES_MIN)
    .sort((a, b) => b.bytes - a.bytes);
  if (consumers.length === 0) return null;
  return (
    <>
      <h2>Memory</h2>
      <p class="hint">
        {bytesText(valueAt(now, 'tessera_process_resident_memory_bytes'))} resident, of a limit of{' '}
        {bytesText(valueAt(now, 'tessera_memory_budget_bytes'))}. The consumers add up to{' '}
        {bytesText(valueAt(now, METRIC))}.
      </p>
      <FactTable rows={consumers} keyOf={({ label }) => label} columns={COLUMNS} />
    </>
  );
}
