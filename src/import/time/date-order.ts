/**
 * Infers the order of day, month and year in dates like 01/02/03 from all the dates in a column.
 * One invalid date rules an order out. With two-digit years, the component with the fewest distinct
 * values is taken as the year.
 *
 * Dates without separators are checked the same way, because 2026110113 could also be epoch
 * seconds.
 */
import type { SampleCell } from '../read/rows.ts';
import { type DateOrder, readWallClockTime } from './time-text.ts';

export const DATE_ORDERS = ['dmy', 'mdy', 'ymd'] as const;

const NUMBERS = /^(\d{1,2})([-/.])(\d{1,2})\2(\d{4}|\d{2})(?!\d)/;

export class DateOrders {
  /** The first date whose meaning depends on the order. */
  first: SampleCell | undefined;
  /** The first date that excludes each order. */
  readonly excluding: Partial<Record<DateOrder, SampleCell>> = {};
  readonly #firstParts = new Set<string>();
  readonly #lastParts = new Set<string>();

  /** Returns an order in which the date is valid, or undefined if the order does not matter. */
  add(text: string, line: number): DateOrder | undefined {
    const [, first = '', separator, second = '', third = ''] = NUMBERS.exec(text) ?? [];
    if (first === '') return undefined;
    const isShort = third.length === 2;
    // A date such as 02/02 is the same in either order, provided that the year is unambiguous.
    if (first === second && !isShort) return separator === '.' ? 'dmy' : undefined;
    const place = { line, text };
    this.first ??= place;
    if (isShort) {
      this.#firstParts.add(first);
      this.#lastParts.add(third);
    }
    const allows: Readonly<Record<DateOrder, boolean>> = {
      dmy: isDay(first) && isMonth(second),
      // With dots, the day always comes first.
      mdy: separator !== '.' && isMonth(first) && isDay(second),
      ymd: separator !== '.' && isShort && isMonth(second) && isDay(third),
    };
    const allowed = DATE_ORDERS.find((order) => allows[order]);
    if (allowed === undefined) return 'dmy';
    for (const order of DATE_ORDERS) if (!allows[order]) this.excluding[order] ??= place;
    return allowed;
  }

  /** The orders that fit all dates. */
  get possible(): readonly DateOrder[] {
    const left = DATE_ORDERS.filter((order) => this.excluding[order] === undefined);
    if (!left.includes('ymd') || left.length === 1) return left;
    const [first, last] = [this.#firstParts.size, this.#lastParts.size];
    if (first > 2 * last) return left.filter((order) => order !== 'ymd');
    return last > 2 * first ? ['ymd'] : left;
  }
}

/** The formats of a digits-only date: a four-digit year first, or an order of digit pairs. */
export type DigitsForm = 'iso' | DateOrder;
const DIGITS_FORMS: readonly DigitsForm[] = ['iso', 'ymd', 'dmy', 'mdy'];

/** Digits-only dates with an optional time of day, distinguished by their length. */
// Earlier years count only for plain dates, because with an hour they look like current Unix times.
const LONG = /^((?:19|20)\d\d|189\d|1[78]\d\d(?=\d{4}$))(\d\d)(\d\d)(\d{2}|\d{4}|\d{6}|\d{9})?$/;
const SHORT = /^(\d\d)(\d\d)(\d\d)(\d{4}|\d{6})?$/;
const YEAR_LAST = /^(\d\d)(\d\d)((?:19|20)\d\d)$/;

/** Tracks the digits-only date formats that fit all numbers of a column. */
export class DigitDates {
  forms: readonly DigitsForm[] = DIGITS_FORMS;
  /** Whether no value has a time of day. */
  isDays = true;

  /** Adds a value. Returns its local time if it starts with a four-digit year. */
  add(text: string): number | undefined {
    if (this.forms.length === 0) return undefined;
    this.forms = text.length < 6 ? [] : this.forms.filter((form) => this.#allows(form, text));
    if (this.forms[0] !== 'iso') return undefined;
    const wallClock = readWallClockTime(text, undefined);
    return 'fault' in wallClock ? undefined : wallClock.seconds;
  }

  #allows(form: DigitsForm, text: string): boolean {
    const found = form === 'iso' ? LONG.exec(text) : (SHORT.exec(text) ?? YEAR_LAST.exec(text));
    if (found === null) return false;
    const [, first = '', second = '', third = '', clock = ''] = found;
    if (clock !== '') this.isDays = false;
    const [month, day] = {
      iso: [second, third],
      ymd: [second, third],
      dmy: [second, first],
      mdy: [first, second],
    }[form] as [string, string];
    return isMonth(month) && isDay(day) && isClock(clock);
  }
}

function isMonth(text: string): boolean {
  return Number(text) >= 1 && Number(text) <= 12;
}

function isDay(text: string): boolean {
  return Number(text) >= 1 && Number(text) <= 31;
}

function isClock(digits: string): boolean {
  const pairs = digits.slice(0, 6).match(/\d\d/g) ?? [];
  return pairs.every((pair, at) => Number(pair) < (at === 0 ? 25 : 60));
}
