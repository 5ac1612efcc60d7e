/** Formats the results of `bench/history.ts` as a table and as JSON. */
import { differenceOf, type Rows } from './answers.ts';
import type { HistoryQuestion } from './questions.ts';

export interface AskedQuestion {
  readonly rows: Rows;
  readonly medianMs: number;
}

/** The query results of one system, or of one state of a system. */
export interface Answered {
  readonly name: string;
  /**
   * Set if the data was incomplete (during the load or after a DELETE), so results are not
   * compared.
   */
  readonly isPartial?: true;
  /** Absent if this entry reuses the rows that were loaded for another entry. */
  readonly load?: { readonly rowsPerSecond: number; readonly diskBytes: number };
  /** Results by query name. */
  readonly asked: ReadonlyMap<string, AskedQuestion>;
}

export interface HistoryResult {
  readonly machine: string;
  readonly rows: number;
  readonly questions: readonly HistoryQuestion[];
  /** The reference that all other results are compared with. */
  readonly tessera: Answered;
  readonly others: readonly Answered[];
  /** Undefined if ClickHouse was skipped or chdb could not be installed. */
  readonly clickHouse: Answered | undefined;
}

const NAME_WIDTH = 60;
const CELL_WIDTH = 22;

export function printHistory(result: HistoryResult): void {
  const systems = systemsOf(result);
  const line = (name: string, cells: readonly string[]): void =>
    console.log(name.padEnd(NAME_WIDTH) + cells.map((cell) => cell.padStart(CELL_WIDTH)).join(''));
  line('median ms', [...systems.map(({ name }) => name), 'tessera / clickhouse']);
  for (const { name } of result.questions) {
    const rows = result.tessera.asked.get(name)?.rows.length;
    const times = systems.map(({ asked }) => textOf(asked.get(name)?.medianMs, 1));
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
  const questions = result.questions.map(({ name }) => [
    name,
    {
      rows: result.tessera.asked.get(name)?.rows.length,
      median_ms: Object.fromEntries(
        systemsOf(result).map((system) => [system.name, system.asked.get(name)?.medianMs]),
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
    questions: Object.fromEntries(questions),
    loads: Object.fromEntries(loads),
    differences: differencesOf(result),
  };
}

/** Returns one message for each result that differs from Tessera's. */
export function differencesOf(result: HistoryResult): readonly string[] {
  const { questions, tessera } = result;
  const whole = systemsOf(result).filter(({ isPartial }) => !isPartial);
  return whole.flatMap(({ name: system, asked }) =>
    questions.flatMap((question) => {
      const rows = (answers: Answered['asked']): Rows => answers.get(question.name)?.rows ?? [];
      const difference = differenceOf(question, rows(tessera.asked), rows(asked));
      return difference === undefined ? [] : [`${question.name}: ${system} has ${difference}`];
    }),
  );
}

function systemsOf({ tessera, others, clickHouse }: HistoryResult): readonly Answered[] {
  return [tessera, ...others, ...(clickHouse === undefined ? [] : [clickHouse])];
}

function ratioOf({ tessera, clickHouse }: HistoryResult, question: string): number | undefined {
  const theirs = clickHouse?.asked.get(question)?.medianMs;
  const ours = tessera.asked.get(question)?.medianMs;
  return theirs === undefined || ours === undefined ? undefined : ours / theirs;
}

function textOf(value: number | undefined, digits: number): string {
  return value?.toFixed(digits) ?? '-';
}
