/**
 * Tracks which time-of-day formats a column's numbers fit: 1430, 143000, 14.30, or a fraction of a
 * day. The format is chosen later, from the column name and all its values.
 */
const DAY_SECONDS = 86_400;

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
    if (!this.isOpen) return;
    if (!(value >= 0 && value <= 240_000) || (value > 24 && !Number.isInteger(value))) {
      this.isOpen = false;
      return;
    }
    if (!text.includes('.') && !text.includes(',')) {
      if (text.length > 1 && text.startsWith('0')) this.padded = text.length;
      if (value <= 2400 && value % 100 < 60) this.pairs++;
      if (value <= 240_000 && value % 100 < 60 && Math.floor(value / 100) % 100 < 60) {
        this.triples++;
      }
      if (value <= 24) this.dotted++;
      if (value === 0 || value === 1) this.fractions++;
      return;
    }
    const [, fraction = ''] = text.split(/[.,]/);
    if (fraction.length < 3 && value <= 24 && Number(fraction.padEnd(2, '0')) < 60) {
      this.dotted++;
      if (!/^(?:00?|25|50?)$/.test(fraction)) this.hasMinutes = true;
    }
    if (value < 1 && isPartOfDay(value, fraction.length)) this.fractions++;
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
