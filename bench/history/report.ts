/** Formats the results of `bench/history.ts` as a table and as JSON. */
import { differenceOf, type Rows } from '../lib/compare-results.ts';
import type { HistoryQuery } from './queries.ts';

export interface MeasuredQuery {
  readonly rows: Rows;
  readonly medianMs: number;
}

/** The query results of one system, or of one state of a system. */
export interface SystemResults {
  readonly name: string;
  /**
   * Set if the data was incomplete (during the load or after a DELETE), so results are not
   * compared.
   */
  readonly isPartial?: true;
  /** Absent if this entry reuses the rows that were loaded for another entry. */
  readonly load?: { readonly rowsPerSecond: number; readonly diskBytes: number };
  /** Results by query name. */
  readonly results: ReadonlyMap<string, MeasuredQuery>;
}

export interface HistoryResult {
  readonly machine: string;
  readonly rows: number;
  readonly queries: readonly HistoryQuery[];
  /** The reference that all other results are compared with. */
  readonly tessera: SystemResults;
  readonly others: readonly SystemResults[];
  /** Undefined if ClickHouse was skipped or chdb could not be installed. */
  readonly clickHouse: SystemResults | undefined;
}

const NAME_WIDTH = 60;
const CELL_WIDTH = 22;

export function printHistory(result: HistoryResult): void {
  const systems = systemsOf(result);
  const line = (name: string, cells: readonly string[]): void =>
    console.log(name.padEnd(NAME_WIDTH) + cells.map((cell) => cell.padStart(CELL_WIDTH)).join(''));
  line('median ms', [...systems.map(({ name }) => name), 'tessera / clickhouse']);
  for (const { name } of result.queries) {
    const rows = result.tessera.results.get(name)?.rows.length;
    const times = systems.map(({ results }) => textOf(results.get(name)?.medianMs, 1));
    line(`${name} (${rows} rows)`, [...times, textOf(ratioOf(result, name), 2)]);
  }
  const loads = systems.map(({ load }) => load);
  const rates = loads.map((load) => textOf(load?.rowsPerSecond, 0));
  const sizes = loads.map((load) => textOf(load && load.diskBytes / 1e6, 1));
  line('rows/s written', rates);
  line('MB on disk', sizes);
  for (const text of differencesOf(result)) console.log(`≠ ${text}`);
}

export function historyJson(result: HistoryResult): object {
  const queries = result.queries.map(({ name }) => [
    name,
    {
      rows: result.tessera.results.get(name)?.rows.length,
      median_ms: Object.fromEntries(
        systemsOf(result).map((system) => [system.name, system.results.get(name)?.medianMs]),
      ),
      ratio: ratioOf(result, name),
    },
  ]);
  const loads = systemsOf(result).flatMap(({ name, load }) =>
    load === undefined
      ? []
      : [[name, { rows_per_s: Math.round(load.rowsPerSecond), disk_bytes: load.diskBytes }]],
  );
  return {
    machine: result.machine,
    rows: result.rows,
    questions: Object.fromEntries(queries),
    loads: Object.fromEntries(loads),
    differences: differencesOf(result),
  };
}

/** Returns one message for each result that differs from Tessera's. */
export function differencesOf(result: HistoryResult): readonly string[] {
  const { queries, tessera } = result;
  const whole = systemsOf(result).filter(({ isPartial }) => !isPartial);
  return whole.flatMap(({ name: system, results }) =>
    queries.flatMap((query) => {
      const rows = (byName: SystemResults['results']): Rows => byName.get(query.name)?.rows ?? [];
      const difference = differenceOf(query, rows(tessera.results), rows(results));
      return difference === undefined ? [] : [`${query.name}: ${system} has ${difference}`];
    }),
  );
}

function systemsOf({ tessera, others, clickHouse }: HistoryResult): readonly SystemResults[] {
  return [tessera, ...others, ...(clickHouse === undefined ? [] : [clickHouse])];
}

function ratioOf({ tessera, clickHouse }: HistoryResult, query: string): number | undefined {
  const theirs = clickHouse?.results.get(query)?.medianMs;
  const ours = tessera.results.get(query)?.medianMs;
  return theirs === undefined || ours === undefined ? undefined : ours / theirs;
}

function textOf(value: number | undefined, digits: number): string {
  return value?.toFixed(digits) ?? '-';
}
