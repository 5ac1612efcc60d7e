/**
 * Unpivots a table that has a row for each day and a column for each time of day, as meters and
 * energy markets write it:
 *
 *   meter,date,00:00,00:30          meter,date,time_of_day,value
 *   a,2026-12-18,1.5,2.5       ─►   a,2026-12-18,00:00,1.5
 *                                   a,2026-12-18,00:30,2.5
 *
 * Numbered columns (`H1` to `H24`, `HH1` to `HH48`) become a column of numbers. What those mean is
 * decided, or asked, as for any other file (clock-numbers.ts).
 */

import { distinctNames } from '../../codecs/text/api.ts';
import type { RowReader, SourceRow } from '../read/rows.ts';
import { kindOf, type SampleRow } from './csv-cells.ts';

export interface TimeSlots {
  /** The name of the column that receives the times of day or their numbers. */
  readonly column: 'time_of_day' | 'hour' | 'period';
  /** What precedes the number in the name of a numbered column. */
  readonly prefix?: string;
  /** Whether `00:00` is the last column, and so is the end of the day. */
  readonly endsAtMidnight?: boolean;
}

/** A time of day, or an interval, which is stored with its start. */
const CLOCK =
  /^(\d\d?:\d\d(?::\d\d)?(?: ?[ap]m)?)(?: ?(?:-|–|to|bis) ?\d\d?:\d\d(?::\d\d)?(?: ?[ap]m)?)?(?: ?(?:h|uhr))?$/i;
const NUMBERED = /^((?:hh?|he|hr|hour|hora|stunde|qh?|sp|p|period|interval)?[ _-]?)(\d{1,3})$/i;
const CLOCKS_MIN = 3;
/** The number of hours, half-hours and quarter-hours in a day, and in the day on which DST ends. */
const SLOT_COUNTS = [24, 25, 48, 50, 96, 100];
const DAILY = /total|(?<![a-z])sum|gesamt/i;

export function findTimeSlots(
  columns: readonly string[],
  body: readonly SampleRow[],
): TimeSlots | undefined {
  const slots = clockSlots(columns) ?? numberedSlots(columns);
  if (slots === undefined) return undefined;
  const cells = (body[0]?.cells ?? []).filter(
    (_, at) => slotOf(columns[at] ?? '', slots) === undefined,
  );
  // Rows that have a time of day of their own are not days.
  const hasClock = body.some((row) =>
    row.cells.some(
      (cell) => /\d:\d\d/.test(cell) && !/\b0?0:00(?::00)?(?![:\d])/.test(cell.replace('T', ' ')),
    ),
  );
  const hasDate = cells.some(
    (cell) => kindOf(cell) === 'time' || /^(?:19|20)\d\d(?:[01]\d[0-3]\d)?$/.test(cell),
  );
  return hasDate && !hasClock ? slots : undefined;
}

function clockSlots(columns: readonly string[]): TimeSlots | undefined {
  const clocks = columns.flatMap((name) => CLOCK.exec(name)?.[1] ?? []);
  if (clocks.length < CLOCKS_MIN) return undefined;
  return { column: 'time_of_day', endsAtMidnight: isMidnight(clocks.at(-1)!) };
}

function numberedSlots(columns: readonly string[]): TimeSlots | undefined {
  const found = columns.map((name) => NUMBERED.exec(name)).filter((match) => match !== null);
  const [, prefix = '', first] = found[0] ?? [];
  const isSequence = found.every(
    ([, own, number], at) => own === prefix && Number(number) === Number(first) + at,
  );
  const isHours = found.length <= 25;
  if (!isSequence || !SLOT_COUNTS.includes(found.length)) return undefined;
  const startsDay = Number(first) === 1 || (isHours && Number(first) === 0);
  return startsDay ? { column: isHours ? 'hour' : 'period', prefix } : undefined;
}

function isMidnight(clock: string): boolean {
  return /^(?:0?0:00(?::00)?|12:00(?::00)? ?am)$/i.test(clock);
}

/** Returns the time of day or the number that a column stands for, if any. */
export function slotOf(name: string, { prefix, endsAtMidnight }: TimeSlots): string | undefined {
  if (prefix !== undefined) {
    const [, own, number] = NUMBERED.exec(name) ?? [];
    return own === prefix ? String(Number(number)) : undefined;
  }
  // The columns of the hour that DST repeats have a suffix, which made their names distinct.
  const clock = CLOCK.exec(name.replace(/_2$/, ''))?.[1];
  return clock !== undefined && endsAtMidnight && isMidnight(clock) ? '24:00' : clock;
}

export class UnpivotedRows implements RowReader {
  readonly columns: string[];
  readonly #source: RowReader;
  readonly #slots: TimeSlots;
  /** For each source column: its time of day, or its index in `columns`. */
  readonly #targets: (string | number)[] = [];
  /** The index of the time of day in `columns`. The value follows it. */
  readonly #slotAt: number;
  /** The remaining rows of the current line, last first. */
  #rows: SourceRow[] = [];

  constructor(source: RowReader, slots: TimeSlots) {
    this.#source = source;
    this.#slots = slots;
    this.columns = [];
    this.#addColumns();
    this.#slotAt = this.columns.length;
    this.columns.push(...distinctNames([...this.columns, slots.column, 'value']).slice(-2));
  }

  get ignored() {
    return this.#source.ignored;
  }

  get laterColumns() {
    return this.#source.laterColumns;
  }

  add(chunk: Uint8Array): void {
    this.#source.add(chunk);
  }

  end(): void {
    this.#source.end();
  }

  next(): SourceRow | undefined {
    if (this.#rows.length > 0) return this.#rows.pop();
    const row = this.#source.next();
    if (row === undefined || row.fault !== undefined) return row;
    this.#addColumns();
    this.#rows = this.#unpivot(row).reverse();
    return this.#rows.pop();
  }

  #addColumns(): void {
    for (const name of this.#source.columns.slice(this.#targets.length)) {
      this.#targets.push(slotOf(name, this.#slots) ?? this.columns.push(name) - 1);
    }
  }

  #unpivot({ line, cells }: SourceRow): SourceRow[] {
    const first = new Array<string | null>(this.columns.length).fill(null);
    const values: (readonly [string, string | null])[] = [];
    for (const [at, target] of this.#targets.entries()) {
      const cell = cells[at] ?? null;
      if (typeof target === 'number') first[target] = cell;
      else if (cell !== null) values.push([target, cell]);
    }
    // A day without values still yields a row, so that it is counted.
    if (values.length === 0)
      values.push([this.#targets.find((each) => typeof each === 'string')!, null]);
    // The total of a day is stored once, so that sums over it are right.
    const others = first.map((cell, at) =>
      DAILY.test(this.columns[at]!) && /^-?\d/.test(cell ?? '') ? null : cell,
    );
    return values.map((pair, at) => ({
      line,
      cells: (at === 0 ? first : others).toSpliced(this.#slotAt, 2, ...pair),
    }));
  }
}
