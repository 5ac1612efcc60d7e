/**
 * Turns a query into a scheduled query: each run computes the latest whole bins,
 * and its columns become time, dimensions and measures of a table beside the one that it reads.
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
  /** Columns of `measures` whose values are whole numbers. */
  readonly integers: readonly string[];
  /** Whether a column measure_name tells the measures apart. */
  readonly isNamed: boolean;
}

export const DEFAULT_SCHEDULE = 'rate(1 hour)';
/** Bins of a table that stays; those of a chart may be of seconds. */
const BIN_MS_MIN = 60_000;
/** The window before it is fitted to the bins of the statement. */
const HOUR = windowCondition(BIN_MS_MIN, 3_600_000);

/** Undefined if the result has no times or no numbers, so that no table could take it. */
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
    // A record needs a dimension.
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
