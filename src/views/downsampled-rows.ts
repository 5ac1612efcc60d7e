/**
 * Turns downsampled series into tiles. A metric becomes a measure name, and a label a dimension.
 */

import type { Steps } from '../base/concurrency/steps.ts';
import { LABELS_PER_TABLE_MAX } from '../base/limits/write.ts';
import { sumOf } from '../base/numbers/arithmetic.ts';
import {
  DOWNSAMPLED_FIELDS,
  DOWNSAMPLED_ROW_CELLS,
  type DownsampledSeries,
} from '../base/rows/downsampling.ts';
import { NAME_LABEL, OTHER_LABELS } from '../base/rows/metric-names.ts';
import {
  ATTRIBUTE_COLUMN_FIRST,
  dimensionNameError,
  type SchemaAdditions,
  type TableEntry,
} from '../catalog/api.ts';
import { SealedTile, type TileImage } from '../memory/api.ts';
import { entriesOf } from '../promql/api.ts';

interface KeyedSeries {
  readonly measureName: string;
  readonly dimensions: readonly (readonly [name: string, value: string])[];
  /** The rows that have not been taken. */
  cells: Float64Array;
}

const COLUMNS = DOWNSAMPLED_FIELDS.map((_, at) => ({
  id: ATTRIBUTE_COLUMN_FIRST + at,
  type: 'double' as const,
}));
const SERIES_PER_STEP = 1000;

export class DownsampledRows {
  readonly #series: KeyedSeries[] = [];

  /** Infinite once all rows have been taken. */
  get firstMs(): number {
    return this.#series.reduce((first, { cells }) => Math.min(first, cells[0] ?? first), Infinity);
  }

  /** Returns the names that the view's schema must have. */
  *add(all: readonly DownsampledSeries[]): Steps<SchemaAdditions> {
    const names = new Map<string, Set<string>>();
    for (const series of all) {
      const keyed = keyedOf(series);
      const own = names.get(keyed.measureName) ?? new Set();
      for (const [name] of keyed.dimensions) own.add(name);
      names.set(keyed.measureName, own);
      if (this.#series.push(keyed) % SERIES_PER_STEP === 0) yield;
    }
    const measures = [...names].map(([name, own]) => ({
      name,
      type: 'multi' as const,
      dimensions: [...own],
    }));
    return { measures, attributes: [], dimensionsMax: LABELS_PER_TABLE_MAX };
  }

  /** Removes the rows up to this time, and returns them. */
  *take({ id: table, schema }: TableEntry, toMs: number): Steps<TileImage> {
    const taken = this.#series.flatMap((series) => {
      const { measureName, cells } = series;
      let rows = 0;
      while (cells[rows * DOWNSAMPLED_ROW_CELLS]! <= toMs) rows++;
      series.cells = cells.subarray(rows * DOWNSAMPLED_ROW_CELLS);
      const dimensions = series.dimensions.map(([name, value]) => ({
        id: schema.dimensionId(name)!,
        name,
        value,
      }));
      return rows === 0 ? [] : { definition: { measureName, dimensions }, rows, cells };
    });
    yield;
    const tile = new SealedTile(table, COLUMNS);
    tile.begin(taken);
    const all = { from: 0, until: sumOf(taken, ({ rows }) => rows) };
    const valid = { rows: all.until, allValid: true, isNull: () => false };
    const doubles = new Float64Array(all.until);
    const gather = (cell: number): void => {
      let at = 0;
      for (const { rows, cells } of taken)
        for (let row = 0; row < rows; row++)
          doubles[at++] = cells[row * DOWNSAMPLED_ROW_CELLS + cell]!;
    };
    const bigints = new BigInt64Array(all.until).fill(1n);
    const integers = { ...valid, kind: 'bigint', cells32: new Int32Array(bigints.buffer) } as const;
    tile.fill('version', integers, all);
    gather(0);
    for (let row = 0; row < all.until; row++) bigints[row] = BigInt(doubles[row]!) * 1_000_000n;
    tile.fill('time', integers, all);
    for (const [at, { id }] of COLUMNS.entries()) {
      yield;
      gather(1 + at);
      tile.fill(id, { ...valid, kind: 'double', doubles }, all);
    }
    return tile.image();
  }
}

function keyedOf({ labels, cells }: DownsampledSeries): KeyedSeries {
  const [dimensions, others]: [[string, string][], [string, string][]] = [[], []];
  let measureName = '';
  for (const [name, value] of entriesOf(labels)) {
    const isValid = name !== OTHER_LABELS && name[0] !== '$' && !dimensionNameError(name, 'store');
    if (name === NAME_LABEL) measureName = value;
    else (isValid ? dimensions : others).push([name, value]);
  }
  if (others.length > 0)
    dimensions.push([OTHER_LABELS, JSON.stringify(Object.fromEntries(others))]);
  return { measureName, dimensions, cells };
}
