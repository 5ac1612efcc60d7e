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

import { type TimeZone, UTC } from '../../base/time/time-zone.ts';
import { zoneNamed } from '../../base/time/zone-name.ts';
import type { Question } from '../infer/guess-types.ts';
import type { TimedMapping } from '../infer/mapping.ts';
import type { KeptRow } from '../infer/table-profile.ts';
import type { CellStyle } from '../send/cell-value.ts';
import { RowTimes } from './row-times.ts';
import type { RepeatedHour } from './time-mapping.ts';

interface TimedRow {
  readonly line: number;
  readonly text: string;
  /** The local time, in seconds. */
  readonly local: number;
  readonly zone: TimeZone;
  /** All values of the row. */
  readonly cells: string;
}

type Series = readonly TimedRow[];

const DAY_SECONDS = 86_400;
const HOUR_SECONDS = 3600;

/** Returns a question for the user, or the row order that resolves ambiguous local times. */
export function checkSeriesTimes(
  mapping: TimedMapping,
  rows: readonly KeptRow[],
): Question | RepeatedHour | undefined {
  const { time } = mapping;
  const files = [...new Set(rows.map(({ columns }) => columns))].map((columns) => {
    const own = rows.filter((row) => row.columns === columns);
    return seriesOf(mapping, columns, own);
  });
  const all = files.flat();
  const missing = time.clock === undefined ? missingClock(mapping, all) : undefined;
  if (missing !== undefined) return missing;
  if (time.repeated !== undefined) return undefined;
  const order = orderOf(all);
  for (const series of all) {
    const open = openHour(series, order);
    if (open === undefined) continue;
    const { zone } = open;
    const winter = offsetText(open.local - (zone.toUtc(open.local, true) ?? open.local));
    const why =
      `This time came twice in ${zone.name}, as clocks were put back, and the order of the rows does ` +
      `not tell which one it is. If the clock of the file was not put back, its zone is ${winter}.`;
    const { line, text } = open;
    const choices = ['first', 'second'];
    return { about: 'repeated', column: time.column, place: { line, text }, why, choices };
  }
  // The sample has the rows around a repeated hour only for zones that were known in advance.
  const mayRepeat = time.zoneColumn !== undefined || all.flat().some(isRepeated);
  return order === 'falling' && mayRepeat ? order : undefined;
}

function isRepeated({ zone, local }: TimedRow): boolean {
  return zone.isRepeated?.(local) === true;
}

/** Groups the rows by series, skipping those whose timestamp is invalid or has a UTC offset. */
function seriesOf(
  { time, dimensions, measureName, decimal = '.' }: TimedMapping,
  columns: readonly string[],
  rows: readonly KeptRow[],
): readonly Series[] {
  const fileZone = (time.zone === undefined ? UTC : zoneNamed(time.zone)) ?? UTC;
  const style: CellStyle = { decimal, zone: UTC, isExact: false };
  const times = new RowTimes(time, columns, style);
  const names = [...Object.values(dimensions), measureName].flatMap((from) => {
    const column = typeof from === 'string' ? from : 'column' in from ? from.column : undefined;
    return column === undefined ? [] : [columns.indexOf(column)];
  });
  const series = new Map<string, TimedRow[]>();
  for (const { line, cells } of rows) {
    const parsed = times.shown(cells);
    if (!('seconds' in parsed) || parsed.offset !== undefined) continue;
    const key = JSON.stringify(names.map((at) => cells[at] ?? null));
    const own = series.get(key) ?? [];
    series.set(key, own);
    const text = times.textOf(cells);
    const { seconds, zone = fileZone } = parsed;
    own.push({ line, text, zone, local: seconds, cells: JSON.stringify(cells) });
  }
  return [...series.values()];
}

function missingClock({ time }: TimedMapping, all: readonly Series[]): Question | undefined {
  if (!all.every((series) => series.every(({ local }) => local % DAY_SECONDS === 0))) {
    return undefined;
  }
  for (const series of all) {
    const days = new Map<number, string>();
    for (const { line, text, local, cells } of series) {
      const known = days.get(local);
      days.set(local, cells);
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
      sum += Math.sign(series[at]!.local - series[at - 1]!.local);
    }
  }
  return sum < 0 ? 'falling' : 'rising';
}

/** Returns the first row of a series whose ambiguous time cannot be resolved. */
function openHour(series: Series, order: 'rising' | 'falling'): TimedRow | undefined {
  const hours = new Map<number, TimedRow[]>();
  for (const row of series) {
    if (!isRepeated(row)) continue;
    const day = Math.floor(row.local / DAY_SECONDS);
    const hour = hours.get(day);
    if (hour === undefined) hours.set(day, [row]);
    else hour.push(row);
  }
  if (hours.size === 0) return undefined;
  const forward = order === 'rising' ? 1 : -1;
  const isMixed = isUnordered(series, forward);
  for (const rows of hours.values()) {
    const steps = rows.slice(1).map(({ local }, at) => forward * (local - rows[at]!.local));
    const turns = steps.filter((step) => step <= 0);
    const isSure = turns.length === 1 && (turns[0] !== 0 || isHourly(series, rows[0]!));
    if (!isSure || isMixed) return rows[0];
  }
  return undefined;
}

/** Whether the series has a row for the hour before or after this one. */
function isHourly(series: Series, { local }: TimedRow): boolean {
  return series.some((row) => Math.abs(row.local - local) === HOUR_SECONDS);
}

/** Whether the series is also out of order outside the repeated hour. */
function isUnordered(series: Series, forward: number): boolean {
  const sure = series.filter((row) => !isRepeated(row));
  return sure.some(({ local }, at) => at > 0 && forward * (local - sure[at - 1]!.local) < 0);
}

function offsetText(seconds: number): string {
  const size = Math.abs(seconds) / 60;
  const digits = (value: number) => String(value).padStart(2, '0');
  return `${seconds < 0 ? '-' : '+'}${digits(Math.floor(size / 60))}:${digits(size % 60)}`;
}
