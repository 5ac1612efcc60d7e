/** The figures that must stop growing once retention has set in, as totals of all servers. */
import { sumOf } from '../../../src/base/arithmetic.ts';
import type { Deployment } from './deployment.ts';
import { DAY_MS, type Fleet } from './fleet.ts';

export type Vitals = Awaited<ReturnType<typeof takeVitals>>;

/**
 * How much each may grow for each server, beyond GROWTH_MAX. Latencies are only reported, and so is
 * the backup, which expires by the system clock.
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

export async function takeVitals(deployment: Deployment, fleet: Fleet) {
  const pages = deployment.servers().map(async ({ url }) => (await fetch(`${url}/metrics`)).text());
  const lines = (await Promise.all(pages)).flatMap((page) => page.split('\n'));
  const total = (name: string) =>
    sumOf(lines, (line) => (line.startsWith(`${name} `) ? Number(line.split(' ')[1]) : 0));
  const megabytes = (bytes: number) => Math.round(bytes / 1e6);
  return {
    day: Math.floor((fleet.nowMs - fleet.startMs) / DAY_MS),
    residentMb: megabytes(total('tessera_process_resident_memory_bytes')),
    heapMb: megabytes(total('tessera_nodejs_heap_size_used_bytes')),
    slabsMb: megabytes(total('tessera_memory_reserved_bytes')),
    engineMb: megabytes(total('tessera_memory_consumer_bytes{consumer="query_engine"}')),
    descriptors: total('tessera_process_open_fds'),
    diskMb: megabytes(await deployment.storedBytes()),
    backupMb: megabytes(await deployment.backupBytes()),
    tiles: total('tessera_tiles'),
    objects: total('tessera_magnetic_objects'),
    backlog: total('tessera_tile_work_due') + total('tessera_views_stale'),
    writeMs: Math.round(median(fleet.latenciesMs.write.splice(0))),
    queryMs: Math.round(median(fleet.latenciesMs.query.splice(0))),
    retilings: total('tessera_tile_work_seconds_count{kind="retile"}'),
  };
}

export function mediansOf(samples: readonly Vitals[]): Vitals {
  const names = Object.keys(samples[0]!) as (keyof Vitals)[];
  const medians = names.map((name) => [name, median(samples.map((sample) => sample[name]))]);
  return Object.fromEntries(medians);
}

/** Returns the names of the figures that have grown too much. */
export function grown(start: Vitals, end: Vitals, servers: number): readonly string[] {
  const names = Object.keys(SLACK) as (keyof typeof SLACK)[];
  return names.filter((name) => !(end[name] <= start[name] * GROWTH_MAX + SLACK[name] * servers));
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!;
}
