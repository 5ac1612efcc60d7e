/**
 * Collects statistics about a column's values, cell by cell. Types are inferred later
 * (guess-types.ts), once all columns are known.
 *
 * For each kind of evidence, the first matching cell is kept for decisions and messages.
 */

import { cellOf, type DeclaredColumn, type SampleCell } from '../read/rows.ts';
import { ClockNumbers } from '../time/clock-numbers.ts';
import { DateOrders, DigitDates } from '../time/date-order.ts';
import { Intervals } from '../time/time-interval.ts';
import { CLOCK, MAYBE_TIME } from '../time/time-patterns.ts';
import { readPlainTime, readWallClockTime, type WallClockTime } from '../time/time-text.ts';
import { ZoneCells } from '../time/zone-cells.ts';
import type { ColumnTally, TallyRules } from './cell-tally.ts';
import { DistinctCount } from './distinct-count.ts';
import { mayLackDigits, readNumber, shortDecimal, shortInteger, toInteger } from './number-text.ts';
import { type Quantity, splitQuantity } from './quantity-text.ts';

/** Strings that mean a missing value in any column. The import guide lists all such markers. */
const MISSING =
  /^(?:|null|\\N|\(null\)|#N\/A|#NV|#(?:DIV\/0|VALUE|REF|NUM|NULL|WERT|BEZUG|ZAHL)!|#NAME\?)$/i;
/** Strings that mean a missing value in numeric, timestamp and boolean columns. */
const MISSING_NUMBER = /^(?:n\/?a|n\.a\.|nan|none|nil|undefined|missing|-{1,3}|\?|\.|\*+)$/i;
/** The same, but a column that has nothing else is a string column rather than an empty one. */
const MISSING_WORD = /^(?:unavailable|unknown)$/i;
/** Sentinels such as -999, which many programs write for a missing value. */
const MISSING_MARK = /^-9{2,}(?:[.,][09]+)?$/;
const BOOLEAN = /^(?:true|false|wahr|falsch)$/i;
const NAN = /^nan$/i;
const INFINITE = /^[-+]?inf(?:inity)?$/i;
/** A number whose point can only be a decimal point. */
const DECIMAL = /^-?(?:0\.[0-9]{1,15}|[1-9][0-9]*\.(?:[0-9]{1,2}|[0-9]{4,15}))$/;
/** A number whose point would be a thousands separator if the decimal mark were a comma. */
const EITHER = /^-?[1-9][0-9]{0,2}\.[0-9]{3}$/;
/** A leading zero, as in article numbers and postal codes, or in the output of data loggers. */
const PADDED = /^[-+]?0[0-9]/;
/** A code that looks like a number. Programs write exponents with a point or a sign. */
const CODE = /^[0-9]+E[0-9]+$/;
const LONG_INTEGER = /^-?[0-9]{19,}$/;
const MAYBE_NUMBER = /^[-+(−–.,']?\s?[0-9０-９.,]/;

/** Spreadsheets use scientific notation for numbers with 12 or more digits. */
const LONG_NUMBER = 1e11;
const SENTINEL_MAX = -99;

/** The number of distinct strings, and of units, whose occurrences are counted. */
export const TEXTS_MAX = 16;
const PLAIN_TEXTS_MAX = 1000;

const DAY_SECONDS = 86_400;
/** The range of spreadsheet serial dates from 1970 to 2100. */
export const SHEET_DAYS = { from: 25_569, until: 73_051 } as const;

/**
 * A column with at most this many distinct values counts as low-cardinality, whatever its row
 * count.
 */
const REPEATED_MIN = 50;

export function isMissing(text: string): boolean {
  if (text.length > 8) return false;
  const first = text.charCodeAt(0);
  // Fast path: most cells start with a digit or a sign, and no missing-value string does.
  return !(first >= PLUS && first <= NINE) && MISSING.test(text);
}

const PLUS = 0x2b;
const ZERO = 0x30;
const NINE = 0x39;

export function isMissingNumber(text: string): boolean {
  const first = text.charCodeAt(0);
  if (text.length > 13 || (first >= ZERO && first <= NINE)) return false;
  return MISSING.test(text) || MISSING_NUMBER.test(text) || MISSING_WORD.test(text);
}

/** Returns the number that a missing-value marker stands for, or NaN. */
export function markerNumber(text: string): number {
  return Number(text.replace(',', '.'));
}

export interface SourceColumn {
  readonly name: string;
  readonly profile: ColumnProfile;
  readonly declared?: DeclaredColumn | undefined;
}

/** The first cell with some value, and the number of such cells. */
export interface Occurrences extends SampleCell {
  count: number;
}

function countIn<Key>(counts: Map<Key, Occurrences>, key: Key, text: string, line: number): void {
  const known = counts.get(key);
  if (known === undefined) counts.set(key, { line, text, count: 1 });
  else known.count++;
}

export class ColumnProfile {
  first: SampleCell | undefined;
  /** The number of cells that have a value. */
  filled = 0;
  /** The number of cells that count as missing if the column is numeric. */
  doubtful = 0;
  /** How many of the doubtful cells are `NaN`, which does not occur in string columns. */
  nans = 0;
  /** How many of the doubtful cells are words that are valid values in a string column. */
  words = 0;
  /** The built-in missing-value markers that occur, in lower case, including the empty string. */
  markers = new Map<string, Occurrences>();
  /** Sentinels such as -999. They are excluded from `smallest`. */
  readonly sentinels = new Map<number, Occurrences>();
  booleans = 0;
  /** The number of cells that parse with each decimal mark. Most parse with both. */
  numbers = { '.': 0, ',': 0 };
  /** How many of the numbers are written without a fraction. */
  integers = { '.': 0, ',': 0 };
  /** The first number that requires each decimal mark, and the first that is ambiguous. */
  readonly marks: Partial<Record<'.' | ',' | 'any', SampleCell>> = {};
  /** The largest number that is written with digits only. */
  largestPlain = 0;
  /** Whether all numbers have integer values. */
  isWhole = true;
  /** Whether all integers are written as plain digits, unlike `1001.0` and `1e+05`. */
  isPlain = true;
  /** The first long number that a spreadsheet may have truncated to its leading digits. */
  shortened: SampleCell | undefined;
  /** The number of integers that exceed the previous one by exactly 1. */
  steps = 0;
  smallest = Number.POSITIVE_INFINITY;
  largest = Number.NEGATIVE_INFINITY;
  codes = 0;
  /** The number of numbers with a leading zero. */
  padded = 0;
  /** Whether an integer that is written out in full does not fit into 64 bits. */
  hasOversized = false;
  times = 0;
  clocks = 0;
  /** The number of dates without a time of day. */
  days = 0;
  /** How many of the dates are months, such as `1962-01`. */
  months = 0;
  readonly orders = new DateOrders();
  /** Track the date formats that the integers fit, and the time-of-day formats that numbers fit. */
  readonly digits = new DigitDates();
  readonly clockNumbers = new ClockNumbers();
  readonly intervals = new Intervals();
  readonly zones = new ZoneCells();
  /** The first timestamp without a time zone. */
  zoneless: SampleCell | undefined;
  /** Counts distinct values, except fractional numbers, which are never identifiers. */
  #distinct = new DistinctCount();
  longest = 0;
  /** The units of cells such as `12 ms`, and the profile of the numbers in these cells. */
  readonly units = new Map<string, Occurrences>();
  amounts: ColumnProfile | undefined;
  /** Whether one of these cells cannot be a label. */
  hasCertainUnit = false;
  /** The first cell that is not a number, timestamp or boolean. */
  text: SampleCell | undefined;
  /** The first few such strings that have no unit. */
  texts = new Map<string, Occurrences>();
  /** A cache of values known to be strings, each with its number and unit if it has them. */
  readonly #plainTexts = new Map<string, Quantity | null>();
  #last = Number.NaN;
  /** The rows of a fleet often share their timestamp. */
  #lastTime: { readonly text: string; readonly time: WallClockTime } | undefined;
  /** Whether a further fraction is no evidence for a decimal mark, and none against a type. */
  #hasOnlyRange = false;
  /**
   * The last cell as a local time in seconds, if it has a date and no time zone; otherwise
   * undefined.
   */
  shown: number | undefined;

  /** Whether the column has low cardinality. */
  get repeats(): boolean {
    return this.#distinct.count <= Math.max(REPEATED_MIN, this.filled / 2);
  }

  /** The approximate number of distinct values. */
  get distinct(): number {
    return this.#distinct.count;
  }

  /** The number of timestamp-like cells, if this is the time column. */
  get moments(): number {
    return Math.max(this.times, this.numbers['.']);
  }

  /** Whether almost all values are distinct. */
  get differs(): boolean {
    return this.#distinct.count > 0.9 * this.filled;
  }

  add(value: string | number, line: number): void {
    const isText = typeof value === 'string';
    if (!this.#hasOnlyRange || !this.#addFraction(isText ? shortDecimal(value) : value))
      this.#addText(cellOf(value)!, line);
    else if (isText && value.length > this.longest) this.longest = value.length;
  }

  /**
   * Returns the profile that the column would have if its cells with the user's missing-value
   * markers were empty. No cells may be added to it.
   */
  withMarkers(declared: readonly string[]): ColumnProfile {
    const lower = new Set(declared.map((marker) => marker.toLowerCase()));
    const isDeclared = ({ text }: SampleCell) => lower.has(text.toLowerCase());
    const copy = Object.assign(new ColumnProfile(), this as ColumnProfile);
    copy.#distinct = this.#distinct;
    copy.texts = new Map([...this.texts].filter(([, cells]) => !isDeclared(cells)));
    copy.markers = new Map(this.markers);
    for (const cells of [...this.texts.values(), ...this.markers.values()].filter(isDeclared)) {
      const { text, count } = cells;
      if (isMissing(text)) continue;
      if (this.texts.has(text)) copy.markers.set(text, cells);
      copy.filled -= count;
      if (isMissingNumber(text)) copy.doubtful -= count;
      if (NAN.test(text)) copy.nans -= count;
      if (MISSING_WORD.test(text)) copy.words -= count;
    }
    if (this.text && isDeclared(this.text))
      [copy.text] = [...copy.texts.values(), ...this.units.values()];
    // Numbers are not counted by value. Beside other numbers, a marker does not change the type.
    const ends = this.smallest > this.largest ? [] : [this.smallest, this.largest];
    const values = new Set([...ends, ...this.sentinels.keys()]);
    const marked = [...values].filter((value) => declared.map(markerNumber).includes(value));
    if (marked.length > 0 && marked.length === values.size && new Set(ends).size < 2) {
      copy.filled -= Math.max(this.numbers['.'], this.numbers[',']);
      copy.numbers = { '.': 0, ',': 0 };
      copy.integers = { '.': 0, ',': 0 };
    }
    return copy;
  }

  /** Which cells a CellTally may count for this column from now on. */
  get tallyRules(): TallyRules {
    const hasManyTexts = this.texts.size === TEXTS_MAX && this.zones.names === undefined;
    const hasOthers = this.times + this.booleans + this.doubtful + this.units.size > 0;
    const isText = hasManyTexts && !hasOthers && 2 * this.numbers['.'] < this.filled;
    return { countsNumbers: this.digits.forms.length === 0, countsWords: isText };
  }

  /** Adds the cells of later rows, whose lines count from `linesBefore`. */
  addTally(tally: ColumnTally, linesBefore: number): void {
    const { integers, decimals, ambiguous, times, words } = tally;
    for (const { text, line, count } of tally.others)
      for (let added = 0; added < count; added++) this.add(text, linesBefore + line);
    this.filled += integers + decimals + ambiguous + times + words;
    this.numbers['.'] += integers + decimals + ambiguous;
    this.numbers[','] += integers + ambiguous;
    this.integers['.'] += integers;
    this.integers[','] += integers + ambiguous;
    this.times += times;
    this.steps += tally.steps;
    this.isWhole &&= !tally.hasFraction;
    this.smallest = Math.min(this.smallest, tally.smallest);
    this.largest = Math.max(this.largest, tally.largest);
    this.largestPlain = Math.max(this.largestPlain, tally.largestPlain);
    this.longest = Math.max(this.longest, tally.longest);
    if (tally.lastInteger >= 0) this.#last = tally.lastInteger;
    this.clockNumbers.addAll(tally.clock);
    for (const hash of tally.hashes) this.#distinct.addHash(hash);
  }

  /** Counts a number that can change only the range. Returns false for any other. */
  #addFraction(value: number): boolean {
    if (!(value > SENTINEL_MAX && value < LONG_NUMBER) || Number.isInteger(value)) return false;
    this.filled++;
    this.numbers['.']++;
    this.shown = undefined;
    this.#widenRange(value);
    return true;
  }

  /** The most common kinds of cell come first. They exclude each other. */
  #addText(text: string, line: number): void {
    this.shown = undefined;
    const integer = shortInteger(text);
    if (integer >= 0) {
      this.#addInteger(integer, text, line);
      return;
    }
    const known = this.text === undefined ? undefined : this.#plainTexts.get(text);
    if (known !== undefined) {
      this.filled++;
      this.#takeText(text, line, known);
    } else if (text === this.#lastTime?.text) {
      this.filled++;
      this.#takeTime(this.#lastTime.time, text, line);
    } else if (isMissing(text)) countIn(this.markers, text.toLowerCase(), text, line);
    else this.#addNew(text, line);
  }

  #count(text: string, line: number): void {
    this.filled++;
    this.first ??= { line, text };
    if (text.length > this.longest) this.longest = text.length;
  }

  #addNew(text: string, line: number): void {
    this.#count(text, line);
    if (text.length < 20 && DECIMAL.test(text)) {
      this.numbers['.']++;
      this.marks['.'] ??= { line, text };
      const value = Number(text);
      if (Number.isInteger(value)) {
        this.#distinct.add(text);
        this.isPlain = false;
      }
      this.#widen(value, text, line);
      return;
    }
    this.#distinct.add(text);
    const time = readPlainTime(text);
    if (time !== undefined) {
      this.#lastTime = { text, time };
      this.#takeTime(time, text, line);
    } else if (EITHER.test(text)) this.#addEither({ line, text });
    else if (!this.#addNumber(text, line) && !this.#addOther(text, line)) {
      this.text ??= { line, text };
      const quantity = splitQuantity(text) ?? null;
      if (this.#plainTexts.size < PLAIN_TEXTS_MAX) this.#plainTexts.set(text, quantity);
      this.#takeText(text, line, quantity);
    }
  }

  #takeText(text: string, line: number, quantity: Quantity | null): void {
    const counts = quantity === null ? this.texts : this.units;
    const key = quantity === null ? text : quantity.unit;
    if (counts.size < TEXTS_MAX || counts.has(key)) countIn(counts, key, text, line);
    if (quantity === null) return;
    this.hasCertainUnit ||= quantity.isCertain;
    this.amounts ??= new ColumnProfile();
    this.amounts.add(quantity.amount, line);
  }

  #addEither(cell: SampleCell): void {
    this.numbers['.']++;
    this.numbers[',']++;
    this.integers[',']++;
    this.marks.any ??= cell;
    this.#widen(Number(cell.text), cell.text, cell.line);
  }

  #addInteger(value: number, text: string, line: number): void {
    this.#count(text, line);
    this.#distinct.add(text);
    this.numbers['.']++;
    this.numbers[',']++;
    this.integers['.']++;
    this.integers[',']++;
    if (value > this.largestPlain) this.largestPlain = value;
    if (value === this.#last + 1) this.steps++;
    this.#last = value;
    this.#widen(value, text, line);
  }

  #addNumber(text: string, line: number): boolean {
    if (!MAYBE_NUMBER.test(text)) return false;
    const point = readNumber(text, '.');
    const comma = readNumber(text, ',');
    if (point === undefined && comma === undefined) return false;
    if (CODE.test(text)) this.codes++;
    if (PADDED.test(text)) this.padded++;
    if (LONG_INTEGER.test(text) && toInteger(point ?? text) === undefined) this.hasOversized = true;
    for (const [mark, number] of [['.', point] as const, [',', comma] as const]) {
      if (number === undefined) continue;
      this.numbers[mark]++;
      if (!/[.e]/.test(number)) this.integers[mark]++;
    }
    if (point !== comma) {
      const kind = comma === undefined ? '.' : point === undefined ? ',' : 'any';
      this.marks[kind] ??= { line, text };
    }
    const value = Number(point ?? comma);
    if (text !== point) this.isPlain = false;
    if (value >= LONG_NUMBER && mayLackDigits(text)) this.shortened ??= { line, text };
    this.#widen(value, text, line);
    return true;
  }

  #widen(value: number, text: string, line: number): void {
    if (value <= SENTINEL_MAX && MISSING_MARK.test(text)) {
      countIn(this.sentinels, value, text, line);
      return;
    }
    if (!Number.isInteger(value)) this.isWhole = false;
    this.clockNumbers.add(text, value);
    this.shown = this.digits.add(text);
    const mayBeTime = this.clockNumbers.isOpen || this.digits.forms.length > 0;
    this.#hasOnlyRange = !this.isWhole && !mayBeTime && this.marks['.'] !== undefined;
    this.#widenRange(value);
  }

  #widenRange(value: number): void {
    if (value < this.smallest) this.smallest = value;
    if (value > this.largest) this.largest = value;
    if (value > SHEET_DAYS.from && value < SHEET_DAYS.until) {
      this.shown = Math.round((value - SHEET_DAYS.from) * DAY_SECONDS);
    }
  }

  #addOther(text: string, line: number): boolean {
    if (isMissingNumber(text)) {
      this.doubtful++;
      countIn(this.markers, text.toLowerCase(), text, line);
      if (NAN.test(text)) this.nans++;
      if (MISSING_WORD.test(text)) this.words++;
      return true;
    }
    if (INFINITE.test(text)) {
      // Infinity cannot be stored, but it still indicates a numeric column.
      this.numbers['.']++;
      this.numbers[',']++;
      return true;
    }
    if (BOOLEAN.test(text)) {
      this.booleans++;
      return true;
    }
    this.zones.add(text);
    const start = this.intervals.add(text, line);
    if (CLOCK.test(start)) {
      this.clocks++;
      return true;
    }
    return MAYBE_TIME.test(start) && this.#addTime(start, line);
  }

  #addTime(text: string, line: number): boolean {
    const read = readWallClockTime(text, this.orders.add(text, line));
    if ('fault' in read) return false;
    this.#takeTime(read, text, line);
    return true;
  }

  #takeTime({ isDay, isMonth, offset, seconds }: WallClockTime, text: string, line: number): void {
    this.times++;
    if (isDay) this.days++;
    if (isMonth) this.months++;
    if (offset !== undefined) return;
    this.shown = seconds;
    this.zoneless ??= { line, text };
  }
}
