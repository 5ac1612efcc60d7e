/**
 * Generates the benchmark data set: hosts with ten tags report ten CPU measures every ten seconds.
 * The values are deterministic.
 */
import { Walks } from '../walks.ts';

export const MEASURES = [
  'usage_user',
  'usage_system',
  'usage_idle',
  'usage_nice',
  'usage_iowait',
  'usage_irq',
  'usage_softirq',
  'usage_steal',
  'usage_guest',
  'usage_guest_nice',
] as const;

export const TAGS = [
  'hostname',
  'region',
  'datacenter',
  'rack',
  'os',
  'arch',
  'team',
  'service',
  'service_version',
  'service_environment',
] as const;

/** The reporting interval of TSBS. A DataScope can override it. */
const INTERVAL_MS = 10_000;
/** Exclusive end of the data: the benchmark's start time, rounded down to the hour. */
export const END_MS = Math.floor(Date.now() / 3_600_000) * 3_600_000;

export interface DataScope {
  readonly hosts: number;
  readonly hours: number;
  /** Time between two rows of a host; ten seconds when absent. */
  readonly intervalMs?: number;
}

export interface CpuRow {
  /** Zero-based index of the host. */
  readonly host: number;
  readonly timeMs: number;
  /** Integers from 0 to 100, in the order of MEASURES. */
  readonly values: readonly number[];
}

export function rowCount({ hosts, hours, intervalMs = INTERVAL_MS }: DataScope): number {
  return hosts * hours * (3_600_000 / intervalMs);
}

/** Yields all rows in time order. They end at END_MS unless `fromMs` sets their start. */
export function* cpuRows(
  { hosts, hours, intervalMs = INTERVAL_MS }: DataScope,
  fromMs = END_MS - hours * 3_600_000,
): Generator<CpuRow> {
  const untilMs = fromMs + hours * 3_600_000;
  const walks = new Walks(hosts * MEASURES.length);
  for (let timeMs = fromMs; timeMs < untilMs; timeMs += intervalMs) {
    for (let host = 0; host < hosts; host++) {
      const values = MEASURES.map((_, at) => percent(walks.next(host * MEASURES.length + at)));
      yield { host, timeMs, values };
    }
  }
}

/** Yields rows with the same timestamps, ordered by host and then by time. */
export function* cpuRowsByHost(scope: DataScope, fromMs: number): Generator<CpuRow> {
  for (let host = 0; host < scope.hosts; host++) {
    for (const row of cpuRows({ ...scope, hosts: 1 }, fromMs)) yield { ...row, host };
  }
}

export function hostName(host: number): string {
  return `host_${host}`;
}

/** The values of a host's tags, in the order of TAGS. */
export function tagsOf(host: number): readonly string[] {
  return TAGS.map((name, at) => (at === 0 ? hostName(host) : `${name}-${(host * (at + 3)) % 17}`));
}

/** Maps a random walk into the range 0 to 100 by reflecting it at both bounds. */
function percent(walk: number): number {
  const turn = ((walk % 200) + 200) % 200;
  return turn > 100 ? 200 - turn : turn;
}
