/** Formats the results of all systems as a table and as JSON. */
import type { AskedKind, IngestResult, QueryResult, ThroughputResult } from './measure.ts';
import { isSame } from './system.ts';

export interface Measured {
  readonly name: string;
  readonly version: string;
  /** Absent if this entry reuses the rows that were loaded for another entry. */
  readonly ingest?: IngestResult;
  /** Absent for a system that was only loaded. */
  readonly bytesPerValue?: number;
  readonly queries: ReadonlyMap<string, AskedKind>;
  /** Results of queries right after a restart. Empty if they were not measured. */
  readonly cold: ReadonlyMap<string, AskedKind>;
  readonly throughput: readonly ThroughputResult[];
}

export interface Comparison {
  readonly machine: string;
  /**
   * The first entry is the reference for comparing timings and results with the other databases.
   */
  readonly tessera: readonly [Measured, ...Measured[]];
  readonly peers: readonly Measured[];
  readonly leftOut: readonly { readonly name: string; readonly reason: string }[];
}

/** `queries` run back to back; each query in `cold` runs right after a restart. */
const PARTS = ['queries', 'cold'] as const;
type Part = (typeof PARTS)[number];

interface Asked {
  readonly part: Part;
  readonly name: string;
}

const NAME_WIDTH = 28;
const CELL_WIDTH = 25;

export function printComparison(comparison: Comparison): void {
  const { tessera, peers, leftOut } = comparison;
  const all = [...tessera, ...peers];
  const line = (name: string, cell: (measured: Measured) => string, end = ''): void => {
    const cells = all.map((measured) => cell(measured).padStart(CELL_WIDTH)).join(' ');
    console.log(`${name.padEnd(NAME_WIDTH)}${cells} ${end}`.trimEnd());
  };
  const hasPeers = peers.length > 0;
  line('', ({ name, version }) => `${name} ${version}`.slice(0, CELL_WIDTH));
  line('rows; median/p95/CPU ms', () => '', hasPeers ? 'ratio   CPU' : '');
  for (const part of PARTS) {
    if (part === 'cold' && tessera[0].cold.size > 0) line('each after a restart', () => '');
    for (const [name, asked] of tessera[0][part]) {
      const cell = (measured: Measured): string => queryText(comparison, measured, { part, name });
      const ratios = (['median_ms', 'cpu_ms'] as const).map((figure) =>
        ratioText(queryRatio(comparison, { part, name }, figure)),
      );
      line(`${name} ${rowsOf(asked)}`, cell, ratios.join(' '));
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
      `1-1-1, ${connections} connected`,
      (m) => {
        const cpu = m.throughput[at]?.cpu_ms.toFixed(2);
        return cpu === undefined ? '-' : `${rate(m)}/s, ${cpu} CPU ms`;
      },
      best(rate, 'most'),
    );
  }
  for (const text of differences(comparison)) console.log(`≠ ${text}`);
  for (const { name, reason } of leftOut) console.log(`left out: ${name}: ${reason}`);
}

function queryText(comparison: Comparison, measured: Measured, asked: Asked): string {
  const result = measured[asked.part].get(asked.name)?.result;
  if (result === undefined) return '-';
  const { median_ms, p95_ms, cpu_ms } = result;
  const text = [median_ms, p95_ms, cpu_ms].map((ms) => ms.toFixed(2)).join(' / ');
  return isRight(comparison, measured, asked) ? text : `≠ ${text}`;
}

export function comparisonJson(comparison: Comparison): object {
  const { machine, tessera, peers, leftOut } = comparison;
  const of = <T>(pick: (measured: Measured) => T): object => ({
    tessera: pick(tessera[0]),
    ...Object.fromEntries(tessera.slice(1).map((m) => [m.name, pick(m)])),
    peers: Object.fromEntries(peers.map((m) => [m.name, pick(m)])),
  });
  const queries = (part: Part): object =>
    Object.fromEntries(
      [...tessera[0][part]].map(([name, asked]) => [
        name,
        { rows: rowsOf(asked), ...of((m) => m[part].get(name)?.result) },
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
    left_out: leftOut,
  };
}

/** Mean number of rows per result. It is reported because an empty result would prove nothing. */
function rowsOf({ answers }: AskedKind): number {
  return Math.round(answers.reduce((sum, { rows }) => sum + rows, 0) / answers.length);
}

function isRight({ tessera }: Comparison, measured: Measured, { part, name }: Asked): boolean {
  const expected = tessera[0][part].get(name)?.answers ?? [];
  const answers = measured[part].get(name)?.answers ?? [];
  return answers.every((answer, run) => {
    const other = expected[run];
    return other !== undefined && isSame(answer, other);
  });
}

function differences(comparison: Comparison): readonly string[] {
  const { tessera, peers } = comparison;
  const texts: string[] = [];
  for (const measured of [...tessera.slice(1), ...peers]) {
    for (const part of PARTS) {
      for (const [name, { answers }] of measured[part]) {
        if (isRight(comparison, measured, { part, name })) continue;
        const expected = tessera[0][part].get(name)?.answers ?? [];
        const at = answers.findIndex((answer, run) => !isSame(answer, expected[run] ?? answer));
        const text = (answer = answers[at]): string => `${answer?.rows} rows, sum ${answer?.sum}`;
        const where = `${part} ${name}, run ${at + 1}`;
        texts.push(`${where}: ${measured.name} answers ${text()}; tessera ${text(expected[at])}`);
      }
    }
  }
  return texts;
}

function queryRatio(
  comparison: Comparison,
  asked: Asked,
  figure: keyof QueryResult,
): number | undefined {
  const { part, name } = asked;
  const right = comparison.peers.filter((measured) => isRight(comparison, measured, asked));
  const of = (measured: Measured): number | undefined => measured[part].get(name)?.result[figure];
  return ratio(comparison.tessera[0], right, { of, end: 'least' });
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
