/**
 * Parses row timestamps according to a mapping: from one column, from date and time-of-day columns,
 * or from separate date components. Another column may hold the time zone.
 *
 * When DST ends, an hour repeats. The row order resolves the ambiguity: in an ascending series, a
 * time is the first occurrence until the clock jumps back, and the second after that. Rows must
 * therefore be read in order.
 */

import { type TimeZone, UTC } from '../../base/time/time-zone.ts';
import type { CellStyle } from '../send/cell-value.ts';
import { hyphenMeaning, isCounted, readClockCell } from './clock-column.ts';
import type { DatePart, RepeatedHour, TimeColumn } from './time-mapping.ts';
import {
  inZone,
  type ParsedWallClock,
  type ReadTime,
  type RowTime,
  type WallClockTime,
} from './time-text.ts';
import { wallClockReader } from './time-value.ts';
import { zoneReader } from './zone-column.ts';

const DAY_SECONDS = 86_400;
const HOUR_SECONDS = 3600;

type Cells = readonly (string | null)[];

export class RowTimes {
  readonly #time: TimeColumn;
  readonly #style: CellStyle;
  readonly #at: number;
  readonly #clock: number;
  readonly #startClock: number;
  readonly #parts: readonly (readonly [DatePart, number])[];
  readonly #read: (text: string) => RowTime;
  readonly #columns: readonly string[];
  /** The index of the zone column, or -1 until a row contains it. */
  #zoneAt = -1;
  readonly #readZone: (text: string) => TimeZone | undefined;

  constructor(time: TimeColumn, columns: readonly string[], style: CellStyle) {
    this.#time = time;
    this.#style = style;
    this.#at = columns.indexOf(time.column);
    this.#clock = time.clock === undefined ? -1 : columns.indexOf(time.clock);
    this.#startClock = time.startClock === undefined ? -1 : columns.indexOf(time.startClock);
    const parts = Object.entries(time.parts ?? {}) as [DatePart, string][];
    this.#parts = parts.map(([part, column]) => [part, columns.indexOf(column)]);
    this.#read = wallClockReader(time.format, style, hyphenMeaning(time.clockFormat));
    this.#columns = columns;
    this.#readZone = zoneReader(time);
  }

  /** Returns the row's timestamp as written, for error messages. */
  textOf(cells: Cells): string {
    const positions = [this.#at, ...this.#parts.map(([, at]) => at), this.#clock];
    return positions.flatMap((at) => cells[at] ?? []).join(' ');
  }

  shown(cells: Cells): RowTime {
    const time = this.#wallClockOf(cells);
    const { zoneColumn } = this.#time;
    if (zoneColumn === undefined || !('seconds' in time) || time.offset !== undefined) return time;
    if (this.#zoneAt < 0) this.#zoneAt = this.#columns.indexOf(zoneColumn);
    const text = cells[this.#zoneAt] ?? '';
    if (text === '') {
      const fault = `has no time zone in column ${zoneColumn}`;
      return this.#time.zone === undefined ? { fault } : time;
    }
    const zone = this.#readZone(text);
    if (zone !== undefined) return { seconds: time.seconds, fraction: time.fraction, zone };
    return { fault: `has an unknown or ambiguous time zone in column ${zoneColumn}` };
  }

  #wallClockOf(cells: Cells): RowTime {
    const date = cells[this.#at] ?? '';
    const day = this.#time.parts === undefined ? this.#read(date) : this.#dayOf(cells, date);
    if (this.#clock < 0 || !('seconds' in day)) return day;
    const text = cells[this.#clock] ?? '';
    // Do not default to midnight, which the file does not state.
    if (text === '') return { fault: 'has no time of the day' };
    const clock = readClockCell(text, this.#time.clockFormat ?? 'text', this.#style.decimal);
    if ('fault' in clock) return clock;
    if (isCounted(this.#time.clockFormat)) return hourOfDay(day, clock, this.#style);
    const days = this.#startClock >= 0 && this.#passesMidnight(cells, clock) ? 1 : 0;
    return { ...clock, seconds: day.seconds + days * DAY_SECONDS + clock.seconds };
  }

  /** When DST ends, an interval can end up to an hour before its start on the same day. */
  #passesMidnight(cells: Cells, end: WallClockTime): boolean {
    const { clockFormat = 'text' } = this.#time;
    const start = readClockCell(cells[this.#startClock] ?? '', clockFormat, this.#style.decimal);
    return 'seconds' in start && start.seconds - end.seconds > HOUR_SECONDS;
  }

  #dayOf(cells: Cells, yearText: string): ParsedWallClock {
    const year = Number(yearText);
    const parts = new Map(this.#parts.map(([part, at]) => [part, cells[at] ?? '']));
    const values = [...parts.values()].map(Number);
    if (yearText === '' || [year, ...values].some((value) => !Number.isInteger(value))) {
      return { fault: 'is no date' };
    }
    const of = (part: DatePart, absent: number) => Number(parts.get(part) ?? absent);
    const full = year < 70 ? 2000 + year : year < 100 ? 1900 + year : year;
    const month = of('month', 1);
    const day = of('day', of('dayOfYear', 1));
    const midnight = new Date(Date.UTC(full, month - 1, day));
    const isSound = parts.has('dayOfYear') || midnight.getUTCDate() === day;
    if (!isSound || midnight.getUTCFullYear() !== full) {
      return { fault: 'is no day of the calendar' };
    }
    const seconds = midnight.getTime() / 1000 + of('minute', 0) * 60 + of('second', 0);
    return { seconds, fraction: '', isDay: !parts.has('minute') };
  }
}

/** Adds elapsed time to local midnight, regardless of any DST change in between. */
function hourOfDay(day: WallClockTime, { seconds }: WallClockTime, { zone }: CellStyle): RowTime {
  const midnight = zone.toUtc(day.seconds, false);
  const next = zone.toUtc(day.seconds + DAY_SECONDS, false);
  if (midnight === undefined || next === undefined)
    return { fault: 'is in a day without midnight' };
  if (midnight + seconds >= next) return { fault: `is no hour of this day in ${zone.name}` };
  return inZone({ seconds: midnight + seconds, fraction: '' }, UTC);
}

interface SeriesHour {
  last: number;
  hasTurned: boolean;
}

/** Ambiguous times further apart than this belong to different DST changes. */
const APART_SECONDS = 12 * 3600;
const SERIES_MAX = 1_000_000;

/** Resolves ambiguous local times from the preceding rows of the same series. */
export class RepeatedHours {
  readonly #order: RepeatedHour;
  readonly #series = new Map<string, SeriesHour>();

  constructor(order: RepeatedHour = 'rising') {
    this.#order = order;
  }

  /** Whether the time is the second occurrence; undefined if there are too many series to track. */
  isSecond(series: string, { seconds }: WallClockTime): boolean | undefined {
    const order = this.#order;
    if (order === 'first' || order === 'second') return order === 'second';
    const isRising = order === 'rising';
    const known = this.#series.get(series);
    if (known === undefined || Math.abs(seconds - known.last) > APART_SECONDS) {
      if (this.#series.size >= SERIES_MAX) return undefined;
      this.#series.set(series, { last: seconds, hasTurned: false });
      return !isRising;
    }
    const goesOn = isRising ? seconds > known.last : seconds < known.last;
    if (!goesOn) known.hasTurned = true;
    known.last = seconds;
    return known.hasTurned === isRising;
  }
}

/** Converts a time to UTC. `isSecond` is called only for ambiguous local times. */
export function toUtc(
  time: RowTime,
  style: CellStyle,
  isSecond: (wallClock: WallClockTime) => boolean | undefined,
): ReadTime {
  if ('nanos' in time || 'fault' in time) return time;
  const zone = time.zone ?? style.zone;
  const isRepeated = time.offset === undefined && zone.isRepeated?.(time.seconds) === true;
  const second = isRepeated && isSecond(time);
  if (second === undefined) return { fault: `comes twice in ${zone.name}, in too many series` };
  return inZone(time, zone, second);
}
