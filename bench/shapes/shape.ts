/** Draws the shape of a table from a seed. Every shape stays within the documented write limits. */
import {
  ATTRIBUTES_PER_TABLE_MAX,
  DIMENSIONS_PER_TABLE_MAX,
  MEASURE_NAMES_PER_TABLE_MAX,
  MEASURE_VALUE_BYTES_MAX,
  MEASURES_PER_RECORD_MAX,
  SERIES_BYTES_MAX,
} from '../../src/base/limits/write.ts';
import { Random } from '../lib/random.ts';

export interface Shape {
  /** Measure columns of the table, besides the sequence number that every row has. */
  readonly width: number;
  readonly valuesPerRow: number;
  /** Number of distinct combinations of measure columns. */
  readonly fieldSets: number;
  /** Share of the measure columns that hold strings. */
  readonly stringShare: number;
  readonly stringBytesMax: number;
  /** Number of distinct strings in a column. */
  readonly distinctStrings: number;
  /** Dimension columns of the table, besides the id that every series has. */
  readonly dimensions: number;
  readonly dimensionsPerSeries: number;
  readonly dimensionBytes: number;
  /** Number of series that receive rows at any one time. */
  readonly cardinality: number;
  /** Probability that a row replaces the oldest active series with a new one. */
  readonly churn: number;
  readonly measureNames: number;
  /** If set, the run writes this many rows instead of a multiple of the memory limit. */
  readonly rows?: number;
}

/** Bytes that are set aside for a number, a name or the series id when limits are divided up. */
const FIELD_BYTES = 8;
const UNLIMITED = 2 ** 30;

export const PRESETS: Readonly<Record<string, Shape>> = {
  churn: {
    width: 1,
    valuesPerRow: 1,
    fieldSets: 1,
    stringShare: 0,
    stringBytesMax: 1,
    distinctStrings: 1,
    dimensions: 2,
    dimensionsPerSeries: 2,
    dimensionBytes: 12,
    cardinality: 1,
    churn: 1,
    measureNames: 1,
    rows: 10_000_000,
  },
};

export function randomShape(seed: number): Shape {
  const random = new Random(seed);
  // Failures cluster at the limits, so a quarter of the draws take the maximum.
  const upTo = (max: number): number => (random.chance(0.25) ? max : random.magnitude(1, max));
  const width = upTo(ATTRIBUTES_PER_TABLE_MAX - 1);
  const valuesPerRow = random.magnitude(1, Math.min(width, MEASURES_PER_RECORD_MAX - 1));
  const dimensions = upTo(DIMENSIONS_PER_TABLE_MAX - 1);
  const dimensionsPerSeries = random.magnitude(1, dimensions);
  const seriesBytes = SERIES_BYTES_MAX - 2 * FIELD_BYTES;
  return {
    width,
    valuesPerRow,
    fieldSets: random.of([1, random.magnitude(2, 1000), UNLIMITED]),
    stringShare: random.of([0, 0.1, 0.5, 1]),
    stringBytesMax: upTo(Math.floor((MEASURE_VALUE_BYTES_MAX - FIELD_BYTES) / valuesPerRow)),
    distinctStrings: random.of([10, 10_000, UNLIMITED]),
    dimensions,
    dimensionsPerSeries,
    dimensionBytes: upTo(Math.floor(seriesBytes / dimensionsPerSeries) - FIELD_BYTES),
    cardinality: random.magnitude(1, 1_000_000),
    churn: random.of([0, 0.001, 0.1, 1]),
    measureNames: upTo(MEASURE_NAMES_PER_TABLE_MAX),
  };
}

export function describeShape(shape: Shape): string {
  const count = (value: number): string => (value === UNLIMITED ? 'unlimited' : String(value));
  return (
    `${shape.valuesPerRow} of ${shape.width} columns in ${count(shape.fieldSets)} combinations, ` +
    `${shape.stringShare * 100} % strings of up to ${shape.stringBytesMax} B ` +
    `(${count(shape.distinctStrings)} distinct), ` +
    `${shape.dimensionsPerSeries} of ${shape.dimensions} dimensions of ${shape.dimensionBytes} B, ` +
    `${shape.cardinality} active series, churn ${shape.churn}, ${shape.measureNames} measure names`
  );
}
