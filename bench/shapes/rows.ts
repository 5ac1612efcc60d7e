/**
 * Generates the rows of a shape as WriteRecords bodies, and keeps a count and a checksum of every
 * column. Row number n has the time `start + n` microseconds and n as its measure `seq`.
 *
 * A checksum is the sum of each number, or of each string's length, times a weight that depends on
 * the row. It therefore also detects a value that ends up in the wrong row.
 */
import { RECORDS_PER_WRITE_MAX } from '../../src/base/limits/write.ts';
import { Random } from '../lib/random.ts';
import type { Shape } from './shape.ts';

export interface ColumnTally {
  readonly name: string;
  readonly type: 'BIGINT' | 'DOUBLE' | 'VARCHAR';
  count: number;
  checksum: number;
}

export const DATABASE = 'bench';
export const TABLE = 'shapes';
/** The weight of row n is `n % WEIGHTS + 1`. */
export const WEIGHTS = 97;
/** `seq` wraps around here, so that its checksum stays exact. This does not change the weight. */
const SEQUENCE_MODULUS = WEIGHTS * 1000;
/** Strings are slices of this much random text, which is too much for a compressor's window. */
const TEXT_BYTES = 2 ** 24;
const TEXT = randomText();

export class RowSource {
  rows = 0;
  readonly startMicros = (Date.now() - 10 * 60_000) * 1000;
  readonly #shape: Shape;
  readonly #random: Random;
  readonly #seq = newTally('seq', 'BIGINT');
  readonly #id = newTally('id', 'VARCHAR');
  readonly #measureName = newTally('measure_name', 'VARCHAR');
  readonly #dimensions: readonly ColumnTally[];
  readonly #measures: readonly ColumnTally[];
  #oldestSeries = 0;

  constructor(shape: Shape, seed: number) {
    this.#shape = shape;
    const random = new Random(seed);
    this.#random = random;
    this.#dimensions = Array.from({ length: shape.dimensions }, (_, at) =>
      newTally(`d${at}`, 'VARCHAR'),
    );
    this.#measures = Array.from({ length: shape.width }, (_, at) =>
      newTally(
        `m${at}`,
        random.chance(shape.stringShare) ? 'VARCHAR' : random.of(['BIGINT', 'DOUBLE'] as const),
      ),
    );
  }

  /** The columns that have a value so far. */
  get columns(): readonly ColumnTally[] {
    return [this.#seq, this.#id, this.#measureName, ...this.#dimensions, ...this.#measures].filter(
      ({ count }) => count > 0,
    );
  }

  nextBody(): string {
    const records = Array.from({ length: RECORDS_PER_WRITE_MAX }, () => this.#nextRecord());
    return (
      `{"DatabaseName":"${DATABASE}","TableName":"${TABLE}","CommonAttributes":` +
      `{"MeasureValueType":"MULTI","TimeUnit":"MICROSECONDS"},"Records":[${records.join(',')}]}`
    );
  }

  #nextRecord(): string {
    const { churn, cardinality, measureNames } = this.#shape;
    if (this.#random.chance(churn)) this.#oldestSeries++;
    const series = this.#oldestSeries + this.#random.whole(0, cardinality - 1);
    const name = this.#tallied(this.#measureName, `n${series % measureNames}`);
    const record =
      `{"Dimensions":[${this.#dimensionsOf(series)}],"MeasureName":"${name}",` +
      `"MeasureValues":[${this.#nextValues()}],"Time":"${this.startMicros + this.rows}"}`;
    this.rows++;
    return record;
  }

  #dimensionsOf(series: number): string {
    const { dimensionsPerSeries, dimensionBytes } = this.#shape;
    let json = `{"Name":"id","Value":"${this.#tallied(this.#id, `s${series}`)}"}`;
    for (const column of subset(this.#dimensions, dimensionsPerSeries, series)) {
      const value = textOf(hash(series) + json.length, dimensionBytes);
      json += `,{"Name":"${column.name}","Value":"${this.#tallied(column, value)}"}`;
    }
    return json;
  }

  #nextValues(): string {
    const { valuesPerRow, fieldSets, stringBytesMax, distinctStrings } = this.#shape;
    const random = this.#random;
    let json = `{"Name":"seq","Value":"${this.#tallied(this.#seq, this.rows % SEQUENCE_MODULUS)}","Type":"BIGINT"}`;
    for (const column of subset(this.#measures, valuesPerRow, random.whole(1, fieldSets))) {
      const key = random.whole(1, column.type === 'VARCHAR' ? distinctStrings : 10_000);
      const bytes = stringBytesMax - (key % Math.ceil(stringBytesMax / 2));
      const value = this.#tallied(column, column.type === 'VARCHAR' ? textOf(key, bytes) : key);
      json += `,{"Name":"${column.name}","Value":"${value}","Type":"${column.type}"}`;
    }
    return json;
  }

  #tallied<T extends string | number>(column: ColumnTally, value: T): T {
    const weight = (this.rows % WEIGHTS) + 1;
    column.count++;
    column.checksum += weight * (typeof value === 'string' ? value.length : Number(value));
    return value;
  }
}

function newTally(name: string, type: ColumnTally['type']): ColumnTally {
  return { name, type, count: 0, checksum: 0 };
}

/** Picks one item from each of `count` equal ranges. The same key gives the same items. */
function subset<T>(items: readonly T[], count: number, key: number): readonly T[] {
  const picked: T[] = [];
  for (let at = 0; at < count; at++) {
    const from = Math.floor((at * items.length) / count);
    const until = Math.floor(((at + 1) * items.length) / count);
    picked.push(items[from + (hash(hash(key) + at) % (until - from))] as T);
  }
  return picked;
}

function textOf(key: number, bytes: number): string {
  const from = hash(key) % (TEXT_BYTES - bytes);
  return TEXT.slice(from, from + bytes);
}

function hash(key: number): number {
  const mixed = Math.imul(key ^ (key >>> 16), 0x85ebca6b);
  const again = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (again ^ (again >>> 16)) >>> 0;
}

function randomText(): string {
  const words = new Uint32Array((TEXT_BYTES * 3) / 16).map((_, at) => hash(at + 1));
  return Buffer.from(words.buffer).toString('base64url');
}
