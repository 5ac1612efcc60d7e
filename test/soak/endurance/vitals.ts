/** The figures that must stop growing once retention has set in, as totals of all processes. */
import { sumOf } from '../../../src/base/numbers/arithmetic.ts';
import type { Deployment, Part } from './deployment.ts';
import { DAY_MS, type Fleet } from './fleet.ts';

export type Vitals = Awaited<ReturnType<typeof takeVitals>>;

/**
 * How much each may grow for each process, beyond GROWTH_MAX. Latencies are only reported, and so
 * is the backup, which expires by the system clock.
 */
const SLACK = {
  residentMb: 0,
  heapMb: 10,
  slabsMb: 17,
  descriptors: 10,
  // The WAL is deleted in segments of this size.
  diskMb: 64,
  tiles: 5,
  objects: 10,
  backlog: 5,
} as const;
const GROWTH_MAX = 1.2;
const CONSUMER = /^tessera_memory_consumer_bytes\{consumer="(\w+)"\} (.+)$/gm;

export async function takeVitals(deployment: Deployment, fleet: Fleet) {
  const processes = [...deployment.servers(), ...deployment.workers()];
  const pages = processes.map(async ({ url }) => (await fetch(`${url}/metrics`)).text());
  const lines = (await Promise.all(pages)).flatMap((page) => page.split('\n'));
  const total = (name: string) =>
    sumOf(lines, (line) => (line.startsWith(`${name} `) ? Number(line.split(' ')[1]) : 0));
  const stored = await deployment.stored();
  const consumers = consumersIn(lines.join('\n'));
  return {
    day: Math.floor((fleet.nowMs - fleet.startMs) / DAY_MS),
    residentMb: megabytes(total('tessera_process_resident_memory_bytes')),
    heapMb: megabytes(total('tessera_nodejs_heap_size_used_bytes')),
    slabsMb: megabytes(total('tessera_memory_reserved_bytes')),
    descriptors: total('tessera_process_open_fds'),
    diskMb: megabytes(sumOf(stored, ([, bytes]) => bytes)),
    backupMb: megabytes(await deployment.backupBytes()),
    tiles: total('tessera_tiles'),
    objects: total('tessera_magnetic_objects'),
    backlog: total('tessera_tile_work_due') + total('tessera_views_stale'),
    writeMs: Math.round(median(fleet.latenciesMs.write.splice(0))),
    queryMs: Math.round(median(fleet.latenciesMs.query.splice(0))),
    retilings: total('tessera_tile_work_seconds_count{kind="retile"}'),
    fragmentBytes: total('tessera_query_fragments_received_bytes_total'),
    ...breakdown('memory', consumers),
    ...breakdown('disk', stored),
  };
}

/** Returns the consumers of memory in a page of metrics. */
export function consumersIn(page: string): readonly Part[] {
  return [...page.matchAll(CONSUMER)].map(([, name, bytes]) => [name!, Number(bytes)]);
}

/** Adds up the parts of each name, in megabytes. They show where a total has grown. */
function breakdown(total: string, parts: readonly Part[]): Record<`${string}: ${string}`, number> {
  const bytesOf = (name: string) => sumOf(parts, ([each, bytes]) => (each === name ? bytes : 0));
  return Object.fromEntries(parts.map(([name]) => [`${total}: ${name}`, megabytes(bytesOf(name))]));
}

function megabytes(bytes: number): number {
  return Math.round(bytes / 1e5) / 10;
}

export function mediansOf(samples: readonly Vitals[]): Vitals {
  const names = Object.keys(samples[0]!) as (keyof Vitals)[];
  const medians = names.map((name) => [name, median(samples.map((sample) => sample[name] ?? 0))]);
  return Object.fromEntries(medians);
}

/** Returns the names of the figures that have grown too much. */
export function grown(start: Vitals, end: Vitals, processes: number): readonly string[] {
  const names = Object.keys(SLACK) as (keyof typeof SLACK)[];
  return names.filter((name) => !(end[name] <= start[name] * GROWTH_MAX + SLACK[name] * processes));
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!;
}
