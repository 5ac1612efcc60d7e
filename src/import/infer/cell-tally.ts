/**
 * Counts the cells of a column from their bytes, which is ten times as fast as a ColumnProfile
 * reads strings, and can be done in any thread. It knows only a few plain kinds of cell:
 *
 *     1234    -1234    12.5    1.234    2026-12-18 08:00:00    pump-17
 *
 * All other cells, and the first one of each kind, are handed to the profile as they are. So a
 * tally only ever adds to the counts of what the profile has seen itself.
 */

import { RepeatedField } from '../../base/bytes/byte-ranges.ts';
import { type ClockCounts, ClockNumbers } from '../time/clock-numbers.ts';
import { isPlainTime } from '../time/plain-time.ts';
import { DistinctCount, hashOfBytes } from './distinct-count.ts';

/** What a profile does not need to see any more (ColumnProfile.tallyRules). */
export interface TallyRules {
  readonly countsNumbers: boolean;
  /** Whether a cell that begins with a letter is just another string. */
  readonly countsWords: boolean;
}

/** Plain data. */
export interface ColumnTally {
  integers: number;
  /** Numbers whose point can only be a decimal point, and those in which it may separate thousands. */
  decimals: number;
  ambiguous: number;
  times: number;
  words: number;
  hasFraction: boolean;
  smallest: number;
  largest: number;
  largestPlain: number;
  longest: number;
  steps: number;
  lastInteger: number;
  readonly clock: ClockCounts;
  /** Those of DistinctCount that no earlier tally of the same counter has had. */
  readonly hashes: number[];
  /** The other cells in the order of their first lines, each with the number of its occurrences. */
  readonly others: { readonly text: string | number; readonly line: number; count: number }[];
}

/** The kinds of cell, as bits. Each is evidence of something else. */
const [INTEGER, NEGATIVE, FRACTION, WHOLE, AMBIGUOUS, LOCAL_TIME, ZONED_TIME] = [
  1, 2, 4, 8, 16, 32, 64,
] as const;
const [MINUS, POINT, ZERO, LETTER_A, LETTER_Z] = [0x2d, 0x2e, 0x30, 0x61, 0x7a] as const;
const LOWER_CASE = 0x20;
const DIGITS_MAX = 15;
/** Numbers from here downwards may be markers such as -999. */
const SENTINEL_MAX = -99;
/** Up to this length, a word may be a marker such as `null`. */
const MARKER_LENGTH_MAX = 4;
const TIME_LENGTH_MIN = 19;
const OTHERS_COMPARED_MAX = 64;
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

export class CellTally {
  readonly #rules: TallyRules;
  readonly #distinct = new DistinctCount();
  #clock = new ClockNumbers();
  #tally = emptyTally(this.#clock);
  #kinds = 0;
  #lastHash = -1;
  readonly #lastTime = new RepeatedField();
  #hasZone = false;
  /** Some of the other cells, by their hashes. */
  readonly #others = new Map<
    number,
    { readonly bytes: Uint8Array; readonly cell: { count: number } }
  >();

  constructor(rules: TallyRules) {
    this.#rules = rules;
  }

  /** Returns the cells that have been added since the last call. */
  take(): ColumnTally {
    const tally = this.#tally;
    this.#clock = new ClockNumbers();
    this.#tally = emptyTally(this.#clock);
    this.#kinds = 0;
    this.#others.clear();
    this.#lastTime.forget();
    return tally;
  }

  add(bytes: Uint8Array, start: number, end: number, line: number): void {
    const letter = bytes[start]! | LOWER_CASE;
    const isWord = end > start && letter >= LETTER_A && letter <= LETTER_Z;
    const tally = this.#tally;
    let isCounted: boolean;
    if (isWord) {
      isCounted = this.#rules.countsWords && end - start > MARKER_LENGTH_MAX;
      if (isCounted) tally.words++;
    } else if (end - start >= TIME_LENGTH_MIN) isCounted = this.#addTime(bytes, start, end);
    else isCounted = this.#rules.countsNumbers && this.#addNumber(bytes, start, end);
    if (!isCounted) {
      this.#addOther(bytes, start, end, line);
      return;
    }
    if (isWord) this.addHash(hashOfBytes(bytes, start, end));
    if (end - start > tally.longest) tally.longest = end - start;
  }

  /** Hands a cell to the profile. */
  addCell(text: string | number, line: number, count = 1): void {
    const last = this.#tally.others.at(-1);
    if (last?.text === text) last.count += count;
    else this.#tally.others.push({ text, line, count });
  }

  /** Counts an integer of at most 15 digits. Returns false if the profile has to see it. */
  addInteger(value: number): boolean {
    const tally = this.#tally;
    const isStep = value === tally.lastInteger + 1;
    if (value >= 0) tally.lastInteger = value;
    if (!this.#rules.countsNumbers || !this.#isKnown(value < 0 ? NEGATIVE : INTEGER, value))
      return false;
    tally.integers++;
    if (value >= 0 && isStep) tally.steps++;
    if (value > tally.largestPlain) tally.largestPlain = value;
    this.#clock.addInteger(value);
    return true;
  }

  /** The same for a number with so many `digits` after its point, which spell `fraction`. */
  addDecimal(value: number, digits: number, fraction: number): boolean {
    const isAmbiguous = digits === 3 && Math.abs(value) >= 1 && Math.abs(value) < 1000;
    const kind = isAmbiguous ? AMBIGUOUS : fraction === 0 ? WHOLE : FRACTION;
    if (!this.#rules.countsNumbers || !this.#isKnown(kind, value)) return false;
    const tally = this.#tally;
    if (isAmbiguous) tally.ambiguous++;
    else tally.decimals++;
    if (fraction !== 0) tally.hasFraction = true;
    this.#clock.addDecimal(value, digits, fraction);
    return true;
  }

  /** The same for a timestamp. */
  addTime(hasZone: boolean): boolean {
    if (!this.#isKnown(hasZone ? ZONED_TIME : LOCAL_TIME)) return false;
    this.#tally.times++;
    return true;
  }

  /** Counts a cell among the distinct ones. */
  addHash(hash: number): void {
    if (hash !== this.#lastHash && this.#distinct.addHash(hash)) this.#tally.hashes.push(hash);
    this.#lastHash = hash;
  }

  /** Whether the profile gets an earlier cell of this kind. If so, the value widens the range. */
  #isKnown(kind: number, value = Number.NaN): boolean {
    if (value <= SENTINEL_MAX && String(value).startsWith('-99')) return false;
    const isKnown = (this.#kinds & kind) !== 0;
    this.#kinds |= kind;
    const tally = this.#tally;
    if (isKnown && value < tally.smallest) tally.smallest = value;
    if (isKnown && value > tally.largest) tally.largest = value;
    return isKnown;
  }

  #addTime(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#lastTime.repeats(bytes, start, end)) return this.addTime(this.#hasZone);
    if (!isPlainTime(bytes, start, end)) {
      this.#lastTime.forget();
      return false;
    }
    this.#hasZone =
      bytes[end - 1]! > ZERO + 9 ||
      (end - start > TIME_LENGTH_MIN + 5 && bytes[end - 3]! > ZERO + 9);
    this.addHash(hashOfBytes(bytes, start, end));
    return this.addTime(this.#hasZone);
  }

  #addNumber(bytes: Uint8Array, start: number, end: number): boolean {
    const first = bytes[start] === MINUS ? start + 1 : start;
    let digits = 0;
    let fraction = 0;
    let scale = 1;
    let point = -1;
    for (let at = first; at < end; at++) {
      const digit = bytes[at]! - ZERO;
      if (digit >= 0 && digit <= 9) {
        digits = 10 * digits + digit;
        if (point < 0) continue;
        fraction = 10 * fraction + digit;
        scale *= 10;
      } else if (bytes[at] === POINT && point < 0) point = at;
      else return false;
    }
    const wholeDigits = (point < 0 ? end : point) - first;
    const isPadded = wholeDigits > 1 && bytes[first] === ZERO;
    const isNegativeZero = first > start && digits === 0;
    if (
      wholeDigits < 1 ||
      isPadded ||
      isNegativeZero ||
      point === end - 1 ||
      end - first > DIGITS_MAX
    )
      return false;
    const value = (first > start ? -digits : digits) / scale;
    const isCounted =
      point < 0 ? this.addInteger(value) : this.addDecimal(value, end - point - 1, fraction);
    // Fractions are never identifiers.
    if (isCounted && fraction === 0) this.addHash(hashOfBytes(bytes, start, end));
    return isCounted;
  }

  #addOther(bytes: Uint8Array, start: number, end: number, line: number): void {
    const hash = hashOfBytes(bytes, start, end);
    const known = this.#others.get(hash);
    let same = 0;
    while (start + same < end && known?.bytes[same] === bytes[start + same]) same++;
    if (same === end - start && same === known?.bytes.length) {
      known.cell.count++;
      return;
    }
    const cell = { text: utf8.decode(bytes.subarray(start, end)), line, count: 1 };
    this.#tally.others.push(cell);
    if (this.#others.size < OTHERS_COMPARED_MAX)
      this.#others.set(hash, { bytes: bytes.slice(start, end), cell });
  }
}

function emptyTally(clock: ClockCounts): ColumnTally {
  return {
    integers: 0,
    decimals: 0,
    ambiguous: 0,
    times: 0,
    words: 0,
    hasFraction: false,
    smallest: Number.POSITIVE_INFINITY,
    largest: Number.NEGATIVE_INFINITY,
    largestPlain: 0,
    longest: 0,
    steps: 0,
    lastInteger: Number.NaN,
    clock,
    hashes: [],
    others: [],
  };
}
