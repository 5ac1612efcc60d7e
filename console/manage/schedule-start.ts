/**
 * Turns a query into a scheduled query. Each run computes the latest complete bins. The result
 * columns become the time, dimensions and measures of a table in the source table's database.
 */
import { tablesIn } from '../../src/query/edit/api.ts';
import { expandMacros, type MacroValues } from '../query/macros.ts';
import { withTimeCondition } from '../query/zoom.ts';
import { fitWindow, intervalText, windowCondition } from './schedule-window.ts';

interface ResultColumn {
  readonly name: string;
  readonly type: string;
  readonly isNumber: boolean;
}

export interface ScheduleStart {
  readonly name: string;
  readonly statement: string;
  readonly database: string;
  readonly table: string;
  readonly time: string;
  readonly dimensions: readonly string[];
  readonly measures: readonly string[];
  /** The columns in `measures` that hold integers. */
  readonly integers: readonly string[];
  /** Whether the result has a measure_name column. */
  readonly isNamed: boolean;
}

export const DEFAULT_SCHEDULE = 'rate(1 hour)';
/** Minimum bin width for the target table. A chart's bins may be only seconds wide. */
const BIN_MS_MIN = 60_000;
/** The initial time window, before it is aligned to the statement's bins. */
const HOUR = windowCondition(BIN_MS_MIN, 3_600_000);

/** Returns undefined if the result has no timestamp or numeric column, and so fits no table. */
export function scheduleStart(
  text: string,
  values: MacroValues,
  columns: readonly ResultColumn[],
): ScheduleStart | undefined {
  const time = columns.find(({ type }) => type === 'timestamp');
  const numbers = columns.filter(({ isNumber }) => isNumber);
  const [source] = tablesIn(text);
  const ofHour = text.includes('$__timeFilter')
    ? text.replaceAll('$__timeFilter', HOUR)
    : withTimeCondition(text, HOUR);
  if (!time || numbers.length === 0 || !source || ofHour === undefined) return undefined;
  const intervalMs = Math.ceil(values.intervalMs / BIN_MS_MIN) * BIN_MS_MIN;
  const bins = ofHour.replaceAll(/\$__interval(_ms)?\b/g, intervalText(intervalMs));
  const expanded = expandMacros(bins, { ...values, intervalMs });
  const sql = fitWindow(expanded.sql, DEFAULT_SCHEDULE, values.toMs).statement;
  const texts = columns.filter(({ type }) => type === 'varchar').map(({ name }) => name);
  const dimensions = texts.filter((each) => each !== 'measure_name');
  const isWhole = dimensions.length === 0;
  const name = `${source.table}_hourly`;
  return {
    name,
    // A record needs at least one dimension.
    statement: isWhole ? `SELECT *, 'all' AS series FROM (\n${sql}\n)` : sql,
    database: source.database,
    table: name,
    time: time.name,
    dimensions: isWhole ? ['series'] : dimensions,
    measures: numbers.map((column) => column.name),
    integers: numbers.filter(({ type }) => type !== 'double').map((column) => column.name),
    isNamed: texts.includes('measure_name'),
  };
}
