/** Formats the results of all systems as a table and as JSON. */
import type {
  IngestResult,
  QueryResult,
  QueryTypeResult,
  ThroughputResult,
} from '../lib/tsbs/measure.ts';
import { isSame } from '../lib/tsbs/system.ts';

export interface Measured {
  readonly name: string;
  readonly version: string;
  /** Absent if this entry reuses the rows that were loaded for another entry. */
  readonly ingest?: IngestResult;
  /** Absent for a system that was only loaded. */
  readonly bytesPerValue?: number;
  readonly queries: ReadonlyMap<string, QueryTypeResult>;
  /** Results of queries right after a restart. Empty if they were not measured. */
  readonly cold: ReadonlyMap<string, QueryTypeResult>;
  readonly throughput: readonly ThroughputResult[];
}

export interface Comparison {
  readonly machine: string;
  /**
   * The first entry is the reference for comparing timings and results with the other databases.
   */
  readonly tessera: readonly [Measured, ...Measured[]];
  readonly peers: readonly Measured[];
  readonly skipped: readonly { readonly name: string; readonly reason: string }[];
}

/** `queries` run back to back; each query in `cold` runs right after a restart. */
const PHASES = ['queries', 'cold'] as const;
type Phase = (typeof PHASES)[number];

interface QueryKey {
  readonly phase: Phase;
  readonly name: string;
}

const NAME_WIDTH = 28;
const CELL_WIDTH = 25;

export function printComparison(comparison: Comparison): void {
  const { tessera, peers, skipped } = comparison;
  const all = [...tessera, ...peers];
  const line = (name: string, cell: (measured: Measured) => string, end = ''): void => {
    const cells = all.map((measured) => cell(measured).padStart(CELL_WIDTH)).join(' ');
    console.log(`${name.padEnd(NAME_WIDTH)}${cells} ${end}`.trimEnd());
  };
  const hasPeers = peers.length > 0;
  line('', ({ name, version }) => `${name} ${version}`.slice(0, CELL_WIDTH));
  line('rows; median/p95/CPU ms', () => '', hasPeers ? 'ratio   CPU' : '');
  for (const phase of PHASES) {
    if (phase === 'cold' && tessera[0].cold.size > 0) line('each after a restart', () => '');
    for (const [name, result] of tessera[0][phase]) {
      const cell = (measured: Measured): string => queryText(comparison, measured, { phase, name });
      const ratios = (['median_ms', 'cpu_ms'] as const).map((figure) =>
        ratioText(queryRatio(comparison, { phase, name }, figure)),
      );
      line(`${name} ${rowsOf(result)}`, cell, ratios.join(' '));
    }
  }
  const best = (of: (measured: Measured) => number | undefined, end: 'least' | 'most'): string =>
    ratioText(ratio(tessera[0], peers, { of, end }));
  const rowsPerSecond = (m: Measured): number | undefined => m.ingest?.rows_per_s;
  const rowsPerCpu = (m: Measured): number | undefined => m.ingest?.rows_per_cpu_s;
  line('rows/s', (m) => numberText(rowsPerSecond(m)), best(rowsPerSecond, 'most'));
  line('rows/server-CPU-s', (m) => numberText(rowsPerCpu(m)), best(rowsPerCpu, 'most'));
  const size = (m: Measured): number | undefined => m.bytesPerValue;
  line('bytes/value on disk', (m) => size(m)?.toFixed(3) ?? '-', best(size, 'least'));
  for (const [at, { connections }] of tessera[0].throughput.entries()) {
    const rate = (m: Measured): number | undefined => m.throughput[at]?.queries_per_s;
    line(
      `1-1-1, ${connections} connections`,
      (m) => {
        const cpu = m.throughput[at]?.cpu_ms.toFixed(2);
        return cpu === undefined ? '-' : `${rate(m)}/s, ${cpu} CPU ms`;
      },
      best(rate, 'most'),
    );
  }
  for (const measured of hasPeers ? tessera.filter(({ name }) => name.endsWith('Arrow')) : []) {
    for (const name of measured.queries.keys()) {
      const value = queryRatio(comparison, { phase: 'queries', name }, 'median_ms', measured);
      console.log(`${name}, ratio of ${measured.name}: ${ratioText(value)}`);
    }
  }
  for (const text of differences(comparison)) console.log(`≠ ${text}`);
  for (const { name, reason } of skipped) console.log(`skipped: ${name}: ${reason}`);
}

function queryText(comparison: Comparison, measured: Measured, key: QueryKey): string {
  const result = measured[key.phase].get(key.name)?.result;
  if (result === undefined) return '-';
  const { median_ms, p95_ms, cpu_ms } = result;
  const text = [median_ms, p95_ms, cpu_ms].map((ms) => ms.toFixed(2)).join(' / ');
  return isCorrect(comparison, measured, key) ? text : `≠ ${text}`;
}

export function comparisonJson(comparison: Comparison): object {
  const { machine, tessera, peers, skipped } = comparison;
  const of = <T>(pick: (measured: Measured) => T): object => ({
    tessera: pick(tessera[0]),
    ...Object.fromEntries(tessera.slice(1).map((m) => [m.name, pick(m)])),
    peers: Object.fromEntries(peers.map((m) => [m.name, pick(m)])),
  });
  const queries = (phase: Phase): object =>
    Object.fromEntries(
      [...tessera[0][phase]].map(([name, result]) => [
        name,
        { rows: rowsOf(result), ...of((m) => m[phase].get(name)?.result) },
      ]),
    );
  return {
    machine,
    versions: of((m) => m.version),
    queries: queries('queries'),
    cold: queries('cold'),
    ingest: of((m) => m.ingest),
    size: of((m) =>
      m.bytesPerValue === undefined ? undefined : { bytes_per_value: m.bytesPerValue },
    ),
    throughput: of((m) => m.throughput),
    differences: differences(comparison),
    left_out: skipped,
  };
}

/** Mean number of rows per result. It is reported because an empty result would prove nothing. */
function rowsOf({ digests }: QueryTypeResult): number {
  return Math.round(digests.reduce((sum, { rows }) => sum + rows, 0) / digests.length);
}

function isCorrect(
  { tessera }: Comparison,
  measured: Measured,
  { phase, name }: QueryKey,
): boolean {
  const expected = tessera[0][phase].get(name)?.digests ?? [];
  const digests = measured[phase].get(name)?.digests ?? [];
  return digests.every((digest, run) => {
    const other = expected[run];
    return other !== undefined && isSame(digest, other);
  });
}

export function differences(comparison: Comparison): readonly string[] {
  const { tessera, peers } = comparison;
  const texts: string[] = [];
  for (const measured of [...tessera.slice(1), ...peers]) {
    for (const phase of PHASES) {
      for (const [name, { digests }] of measured[phase]) {
        if (isCorrect(comparison, measured, { phase, name })) continue;
        const expected = tessera[0][phase].get(name)?.digests ?? [];
        const at = digests.findIndex((digest, run) => !isSame(digest, expected[run] ?? digest));
        const text = (digest = digests[at]): string => `${digest?.rows} rows, sum ${digest?.sum}`;
        const where = `${phase} ${name}, run ${at + 1}`;
        texts.push(`${where}: ${measured.name} returns ${text()}; tessera ${text(expected[at])}`);
      }
    }
  }
  return texts;
}

function queryRatio(
  comparison: Comparison,
  key: QueryKey,
  figure: keyof QueryResult,
  own = comparison.tessera[0],
): number | undefined {
  const { phase, name } = key;
  const right = comparison.peers.filter((measured) => isCorrect(comparison, measured, key));
  const of = (measured: Measured): number | undefined => measured[phase].get(name)?.result[figure];
  return ratio(own, right, { of, end: 'least' });
}

/** The ratio of Tessera's figure to the best one of the other databases. */
function ratio(
  tessera: Measured,
  peers: readonly Measured[],
  {
    of,
    end,
  }: {
    readonly of: (measured: Measured) => number | undefined;
    readonly end: 'least' | 'most';
  },
): number | undefined {
  const figures = peers.map(of).filter((figure) => figure !== undefined);
  const own = of(tessera);
  if (own === undefined || figures.length === 0) return undefined;
  return own / (end === 'least' ? Math.min(...figures) : Math.max(...figures));
}

function ratioText(value: number | undefined): string {
  // A best value below the clock's resolution is 0, which gives no ratio.
  return value === undefined || !Number.isFinite(value) ? '' : value.toFixed(2).padStart(5);
}

function numberText(value: number | undefined): string {
  return value === undefined ? '-' : String(value);
}
