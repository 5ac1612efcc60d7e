/**
 * Tracks which time-of-day formats a column's numbers fit: 1430, 143000, 14.30, or a fraction of a
 * day. The format is chosen later, from the column name and all its values.
 */
const DAY_SECONDS = 86_400;

/** What is left of a ClockNumbers when it is sent to another thread. */
export type ClockCounts = Pick<
  ClockNumbers,
  'pairs' | 'triples' | 'dotted' | 'fractions' | 'hasMinutes' | 'isOpen'
>;

export class ClockNumbers {
  /** The number of values that fit each format. */
  pairs = 0;
  triples = 0;
  dotted = 0;
  fractions = 0;
  /** The width of zero-padded numbers. */
  padded = 0;
  /** Whether the digits after the point can only be minutes. */
  hasMinutes = false;

  /** False once a value has ruled out all formats. */
  isOpen = true;

  add(text: string, value: number): void {
    if (!this.#admits(value)) return;
    const [, fraction] = text.split(/[.,]/);
    if (fraction !== undefined) this.addDecimal(value, fraction.length, Number(fraction));
    else {
      if (text.length > 1 && text.startsWith('0')) this.padded = text.length;
      this.addInteger(value);
    }
  }

  /** Adds a number that is written without a decimal mark or leading zeros. */
  addInteger(value: number): void {
    if (!this.#admits(value)) return;
    if (value <= 2400 && value % 100 < 60) this.pairs++;
    if (value % 100 < 60 && Math.floor(value / 100) % 100 < 60) this.triples++;
    if (value <= 24) this.dotted++;
    if (value === 0 || value === 1) this.fractions++;
  }

  /** Adds a number with so many `digits` after its decimal mark, which spell `fraction`. */
  addDecimal(value: number, digits: number, fraction: number): void {
    if (!this.#admits(value)) return;
    const minutes = digits === 1 ? 10 * fraction : fraction;
    if (digits < 3 && value <= 24 && minutes < 60) {
      this.dotted++;
      if (digits === 0 || minutes % 25 !== 0) this.hasMinutes = true;
    }
    if (value < 1 && isPartOfDay(value, digits)) this.fractions++;
  }

  /** Adds the numbers that another one has counted. */
  addAll(other: ClockCounts): void {
    if (!this.isOpen) return;
    this.isOpen = other.isOpen;
    this.hasMinutes ||= other.hasMinutes;
    for (const name of ['pairs', 'triples', 'dotted', 'fractions'] as const)
      this[name] += other[name];
  }

  #admits(value: number): boolean {
    this.isOpen &&= value >= 0 && value <= 240_000 && (value <= 24 || Number.isInteger(value));
    return this.isOpen;
  }
}

/** Whether a fraction of a day is a whole minute or second, within the precision of its digits. */
function isPartOfDay(value: number, digits: number): boolean {
  const minutes = value * 1440;
  const error = digits > 3 ? 720 * 10 ** -digits : 0;
  if (Math.abs(minutes - Math.round(minutes)) <= error + 1e-9) return true;
  const seconds = value * DAY_SECONDS;
  return digits > 6 && Math.abs(seconds - Math.round(seconds)) < 0.01;
}
