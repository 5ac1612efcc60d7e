/**
 * Generates the rows that every table of a differential run holds.
 *
 * The values are chosen so that a query has exactly one right result. No two rows have the same
 * time, so `max_by(x, time)` and `ORDER BY time` have no ties. The doubles of `d` and `e` are
 * multiples of 1/4, so their sums are exact in any order. Extreme values have columns of their own,
 * which the grammar compares and counts but never adds up. `odd` has NaN and infinity, and `lot` is
 * a random number by which queries take a part of the rows.
 */
import { Random } from '../fuzz/random.ts';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

export const DIMENSIONS = ['host', 'region'] as const;

/** The columns of multi-measure records, with their types in WriteRecords. */
export const MEASURES = {
  d: 'DOUBLE',
  e: 'DOUBLE',
  n: 'BIGINT',
  counter: 'BIGINT',
  s: 'VARCHAR',
  b: 'BOOLEAN',
  ts: 'TIMESTAMP',
  huge: 'DOUBLE',
  big: 'BIGINT',
  odd: 'DOUBLE',
  lot: 'BIGINT',
} as const;

export type MeasureName = keyof typeof MEASURES;

/** Returns a value as a batch of records holds it. A timestamp is given in milliseconds. */
export function typedValue(type: string, text: string): number | bigint | boolean | string {
  if (type === 'DOUBLE') return Number(text);
  if (type === 'BOOLEAN') return text === 'true';
  return type === 'VARCHAR' ? text : BigInt(text) * (type === 'TIMESTAMP' ? 1_000_000n : 1n);
}

export interface Row {
  readonly host: string;
  readonly region: string | undefined;
  readonly measureName: string;
  readonly timeMs: number;
  /** Timestamps are in milliseconds. */
  readonly measures: { readonly [name in MeasureName]?: string };
  /** The value of a single-measure record, which has no other measures. */
  readonly value?: string;
}

export interface Dataset {
  readonly rows: readonly Row[];
  /** The rows cover three spans. A span is as long as those of the summaries of their objects. */
  readonly spanMs: number;
  readonly startMs: number;
  readonly endMs: number;
}

export const STRINGS = [
  'idle',
  'busy',
  'Busy',
  'a%b',
  "it's",
  'größe',
  '😀',
  ' ',
  '10',
  '9',
  'https://a.example/x?q=idle',
  '{"a": "idle", "n": 10}',
];
export const HUGE_DOUBLES = [
  '1.7976931348623157e308',
  '-1e308',
  '4.9e-324',
  '-0.0',
  '0.0',
  '0.1',
  '9007199254740992',
];
export const BIG_INTEGERS = [
  '9223372036854775807',
  '-9223372036854775807',
  '9007199254740993',
  '9007199254740992',
  '4294967296',
  '-1',
  '0',
];

const ODD_DOUBLES = ['NaN', '1.5', '-2', '0', '7.25', 'NaN', '1.5', 'Infinity'];

/** An object gets a summary only if a series has about 200 rows in each span. */
const ROWS_PER_SPAN = 250;
const SPANS = 3;
/** The third span begins at the turn of a year, where all calendar units begin. */
const NEW_YEAR_MS = Date.UTC(2024, 0, 1);

const SERIES = [
  { host: 'a', region: 'eu', measureName: 'cpu' },
  { host: 'b', region: 'eu', measureName: 'cpu' },
  { host: 'c', region: undefined, measureName: 'cpu' },
  { host: 'a', region: 'us', measureName: 'load' },
] as const;

/** The further series of a fleet. Each has few rows, and so have all others then. */
const FLEET = Array.from({ length: 396 }, (_, at) => ({
  host: `h${at >> 1}`,
  region: ['eu', undefined, 'us', 'eu'][at % 4],
  measureName: 'cpu',
}));

/** Consecutive seeds give long series with three lengths of spans, and then a fleet. */
export const DATASET_KINDS = 4;

export function datasetOf(seed: number): Dataset {
  const random = new Random(seed);
  const spanMs = [HOUR_MS, 5 * MINUTE_MS, DAY_MS, HOUR_MS][seed % DATASET_KINDS] as number;
  const isFleet = seed % DATASET_KINDS === 3;
  const startMs = NEW_YEAR_MS - 2 * spanMs;
  const rows: Row[] = [];
  for (const [index, series] of [...SERIES, ...(isFleet ? FLEET : [])].entries()) {
    let counter = 0;
    for (let step = 0; step < SPANS * ROWS_PER_SPAN; step++) {
      const timeMs = startMs + (step * spanMs) / ROWS_PER_SPAN + index;
      counter = random.chance(0.02) ? 0 : counter + random.below(5);
      // Every series but the first has gaps.
      if (index > 0 && random.chance(0.05)) continue;
      if (isFleet && !random.chance(index < SERIES.length ? 0.1 : 0.009)) continue;
      if (series.measureName === 'load') {
        rows.push({ ...series, timeMs, measures: {}, value: String(random.below(40) / 4) });
      } else {
        const measures = { ...randomMeasures(random, timeMs, index), counter: String(counter) };
        rows.push({ ...series, timeMs, measures });
      }
    }
  }
  rows.sort((a, b) => a.timeMs - b.timeMs);
  return { rows, spanMs, startMs, endMs: startMs + SPANS * spanMs };
}

/** `d` is never NULL, the last series has no `e` at all, and other measures have scattered NULLs. */
function randomMeasures(random: Random, timeMs: number, series: number): Row['measures'] {
  const optional = {
    ...(series !== 2 && { e: String((random.below(41) - 20) / 4) }),
    n: String(random.below(21) - 5),
    s: random.pick(STRINGS),
    b: String(random.chance(0.7)),
    ts: String(timeMs - (timeMs % HOUR_MS) - random.below(3) * HOUR_MS),
    huge: random.pick(HUGE_DOUBLES),
    big: random.pick(BIG_INTEGERS),
    odd: random.pick(ODD_DOUBLES),
  };
  const present = Object.entries(optional).filter(() => random.chance(0.85));
  const [d, lot] = [String((random.below(400) - 40) / 4), String(random.below(600))];
  return { d, lot, ...Object.fromEntries(present) };
}
