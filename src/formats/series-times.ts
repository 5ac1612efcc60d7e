/**
 * Checks the timestamps of whole series before a mapping is used, and asks the user about
 * ambiguities:
 *
 *   several rows of a series on one day      with date-only times, the time of day is missing
 *   a repeated DST hour                      if the row order does not resolve it
 *
 * The order resolves it if a series passes through the hour, jumps back, and passes through it
 * again:
 *
 *   01:45  02:00  02:15  02:30  02:45  02:00  02:15  …      its times rise, and turn once
 */
import type { CellStyle } from './cell-value.ts';
import type { Question } from './guess-types.ts';
import type { Mapping } from './mapping.ts';
import { RowTimes } from './row-times.ts';
import type { KeptRow } from './table-profile.ts';
import type { RepeatedHour } from './time-mapping.ts';
import { UTC } from './time-zone.ts';
import { zoneNamed } from './zone-name.ts';

interface TimedRow {
  readonly line: number;
  readonly text: string;
  /** The local time, in seconds. */
  readonly shown: number;
  /** All values of the row. */
  readonly cells: string;
}

type Series = readonly TimedRow[];

const DAY_SECONDS = 86_400;
const HOUR_SECONDS = 3600;

/** Returns a question for the user, or the row order that resolves ambiguous local times. */
export function checkSeriesTimes(
  mapping: Mapping,
  rows: readonly KeptRow[],
): Question | RepeatedHour | undefined {
  const { time } = mapping;
  const zone = (time.zone === undefined ? UTC : zoneNamed(time.zone)) ?? UTC;
  const files = [...new Set(rows.map(({ columns }) => columns))].map((columns) => {
    const own = rows.filter((row) => row.columns === columns);
    return seriesOf(mapping, columns, own);
  });
  const all = files.flat();
  const missing = time.clock === undefined ? missingClock(mapping, all) : undefined;
  if (missing !== undefined) return missing;
  if (time.repeated !== undefined) return undefined;
  const isRepeated = (shown: number) => zone.isRepeated?.(shown) === true;
  const order = orderOf(all);
  for (const series of all) {
    const open = openHour(series, order, isRepeated);
    if (open === undefined) continue;
    const winter = offsetText(open.shown - (zone.toUtc(open.shown, true) ?? open.shown));
    const why =
      `This time came twice in ${zone.name}, as clocks were put back, and the order of the rows does ` +
      `not tell which one it is. If the clock of the file was not put back, its zone is ${winter}.`;
    const { line, text } = open;
    const choices = ['first', 'second'];
    return { about: 'repeated', column: time.column, place: { line, text }, why, choices };
  }
  return order === 'falling' && all.flat().some(({ shown }) => isRepeated(shown))
    ? order
    : undefined;
}

/** Groups the rows by series, skipping those whose timestamp is invalid or has its own zone. */
function seriesOf(
  { time, dimensions, measureName, decimal = '.' }: Mapping,
  columns: readonly string[],
  rows: readonly KeptRow[],
): readonly Series[] {
  const style: CellStyle = { decimal, zone: UTC, isExact: false };
  const times = new RowTimes(time, columns, style);
  const names = [...Object.values(dimensions), measureName].flatMap((from) => {
    const column = typeof from === 'string' ? from : 'column' in from ? from.column : undefined;
    return column === undefined ? [] : [columns.indexOf(column)];
  });
  const series = new Map<string, TimedRow[]>();
  for (const { line, cells } of rows) {
    const shown = times.shown(cells);
    if (!('seconds' in shown) || shown.offset !== undefined) continue;
    const key = JSON.stringify(names.map((at) => cells[at] ?? null));
    const own = series.get(key) ?? [];
    series.set(key, own);
    const text = times.textOf(cells);
    own.push({ line, text, shown: shown.seconds, cells: JSON.stringify(cells) });
  }
  return [...series.values()];
}

function missingClock({ time }: Mapping, all: readonly Series[]): Question | undefined {
  if (!all.every((series) => series.every(({ shown }) => shown % DAY_SECONDS === 0))) {
    return undefined;
  }
  for (const series of all) {
    const days = new Map<number, string>();
    for (const { line, text, shown, cells } of series) {
      const known = days.get(shown);
      days.set(shown, cells);
      if (known === undefined || known === cells) continue;
      const why =
        `Line ${line} has another row of the same series for ${text}, and no column is known to have ` +
        'the time of the day. Say --time and its name, or --dimensions and what tells the rows apart.';
      return { about: 'columns', column: time.column, place: { line, text }, why, choices: [] };
    }
  }
  return undefined;
}

/** Returns whether timestamps within a series mostly ascend or descend. */
function orderOf(all: readonly Series[]): 'rising' | 'falling' {
  let sum = 0;
  for (const series of all) {
    for (let at = 1; at < series.length; at++) {
      sum += Math.sign(series[at]!.shown - series[at - 1]!.shown);
    }
  }
  return sum < 0 ? 'falling' : 'rising';
}

/** Returns the first row of a series whose ambiguous time cannot be resolved. */
function openHour(
  series: Series,
  order: 'rising' | 'falling',
  isRepeated: (shown: number) => boolean,
): TimedRow | undefined {
  const hours = new Map<number, TimedRow[]>();
  for (const row of series) {
    if (!isRepeated(row.shown)) continue;
    const day = Math.floor(row.shown / DAY_SECONDS);
    const hour = hours.get(day);
    if (hour === undefined) hours.set(day, [row]);
    else hour.push(row);
  }
  if (hours.size === 0) return undefined;
  const forward = order === 'rising' ? 1 : -1;
  const isMixed = isUnordered(series, forward, isRepeated);
  for (const rows of hours.values()) {
    const steps = rows.slice(1).map(({ shown }, at) => forward * (shown - rows[at]!.shown));
    const turns = steps.filter((step) => step <= 0);
    const isSure = turns.length === 1 && (turns[0] !== 0 || isHourly(series, rows[0]!));
    if (!isSure || isMixed) return rows[0];
  }
  return undefined;
}

/** Whether the series has a row for the hour before or after this one. */
function isHourly(series: Series, { shown }: TimedRow): boolean {
  return series.some((row) => Math.abs(row.shown - shown) === HOUR_SECONDS);
}

/** Whether the series is also out of order outside the repeated hour. */
function isUnordered(
  series: Series,
  forward: number,
  isRepeated: (shown: number) => boolean,
): boolean {
  const sure = series.filter(({ shown }) => !isRepeated(shown));
  return sure.some(({ shown }, at) => at > 0 && forward * (shown - sure[at - 1]!.shown) < 0);
}

function offsetText(seconds: number): string {
  const size = Math.abs(seconds) / 60;
  const digits = (value: number) => String(value).padStart(2, '0');
  return `${seconds < 0 ? '-' : '+'}${digits(Math.floor(size / 60))}:${digits(size % 60)}`;
}
