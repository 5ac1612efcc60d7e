/**
 * Assigns the lines of a chart to its axes. A percentage plotted against byte counts would look
 * flat, so measures with a different unit or a very different magnitude use the right axis.
 */
import { bytesText } from '../texts.ts';

export type Unit = '%' | 'bytes' | '°C' | 'ms' | 's' | undefined;

export interface Measure {
  readonly name: string;
  /** The mean absolute value. */
  readonly size: number;
}

/** Patterns that infer a unit from the words in a column name. */
const UNITS: readonly (readonly [RegExp, Unit])[] = [
  [/(^|_)(percent|pct|utili[sz]ation|humidity)(_|$)/i, '%'],
  [/(^|_)bytes?(_|$)/i, 'bytes'],
  [/(^|_)(celsius|degc)(_|$)/i, '°C'],
  [/_(ms|millis|milliseconds)$/i, 'ms'],
  [/_(s|secs|seconds)$/i, 's'],
];
/** Measures without units share an axis unless their magnitudes have a gap of this factor. */
const APART = 20;

export function unitOf(measure: string): Unit {
  return UNITS.find(([pattern]) => pattern.test(measure))?.[1];
}

/** Returns the names of the measures on the right axis. The first measure is always on the left. */
export function rightMeasures(measures: readonly Measure[]): ReadonlySet<string> {
  const [first] = measures;
  if (first === undefined) return new Set();
  const units = new Set(measures.map(({ name }) => unitOf(name)));
  const areKnown = !units.has(undefined);
  if (units.size === 1 && areKnown) return new Set();
  const isRight =
    units.size === 2 && areKnown
      ? ({ name }: Measure) => unitOf(name) !== unitOf(first.name)
      : bySize(measures, first);
  return new Set(measures.filter(isRight).map(({ name }) => name));
}

/** Splits the measures at the largest gap in magnitude, if that gap is at least APART. */
function bySize(measures: readonly Measure[], first: Measure): (measure: Measure) => boolean {
  const sizes = measures
    .map(({ size }) => size)
    .filter((size) => size > 0)
    .sort((a, b) => a - b);
  let [widest, limit] = [APART, 0];
  for (const [at, size] of sizes.entries()) {
    const ratio = size / (sizes[at - 1] ?? size);
    if (ratio < widest) continue;
    [widest, limit] = [ratio, size];
  }
  const isLarge = ({ size }: Measure) => size >= limit;
  return limit === 0 ? () => false : (measure) => isLarge(measure) !== isLarge(first);
}

const LARGE = 1_000_000;
const plain = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 6 });
const compact = new Intl.NumberFormat('en-US', {
  notation: 'compact',
  maximumSignificantDigits: 4,
});

/** Formats a value for an axis tick or a tooltip. */
export function valueText(value: number, unit: Unit): string {
  if (unit === 'bytes' && Math.abs(value) >= 1000) return bytesText(value);
  const number =
    Math.abs(value) >= LARGE ? compact.format(value).replace('B', 'G') : plain.format(value);
  return unit === undefined ? number : `${number} ${unit === 'bytes' ? 'B' : unit}`;
}
