/**
 * Finds the series of one object in the order of their rows. Each series is one run of rows.
 *
 * The order is read from the file. It cannot be worked out from the table's sort order, which may
 * have been unknown when the object was written. Key columns are read one at a time, so the memory
 * that this takes does not depend on their number.
 */
import { type VectorView, viewOf } from '../../engine/api.ts';
import type { KeyColumn } from '../format/object-layout.ts';
import type { ObjectReader } from './object-reader.ts';

export interface ObjectSeries {
  /** The dimensions that are not NULL, in the order in which they were requested. */
  readonly dimensions: readonly { readonly id: number; readonly value: string }[];
  readonly measureName: string;
  readonly rows: number;
}

/** Returns the columns that identify a series with these dimensions. */
export function keyColumnsOf(dimensions: readonly number[]): readonly KeyColumn[] {
  const keys = dimensions.map((dimensionId): KeyColumn => ({ kind: 'dimension', dimensionId }));
  return [...keys, { kind: 'measure-name' }];
}

/** Returns the position of each series' first row, followed by the number of rows. */
export async function seriesStarts(
  file: ObjectReader,
  keys: readonly KeyColumn[],
): Promise<Int32Array> {
  const isStart = new Uint8Array(file.rows + 1);
  isStart[0] = 1;
  isStart[file.rows] = 1;
  for (const key of keys) await markChanges(file, key, isStart);
  let count = 0;
  for (let row = 0; row < isStart.length; row++) count += isStart[row]!;
  const starts = new Int32Array(count);
  for (let row = 0, series = 0; row < isStart.length; row++) {
    if (isStart[row] === 1) starts[series++] = row;
  }
  return starts;
}

/** Marks the rows in which the column has another value than in the row before. */
async function markChanges(file: ObjectReader, key: KeyColumn, isStart: Uint8Array): Promise<void> {
  const withValues = new Set(file.groupsWith(key));
  let previous: string | null = null;
  for (const group of file.groups) {
    if (!withValues.has(group)) {
      if (previous !== null) isStart[group.from] = 1;
      previous = null;
      continue;
    }
    const values = viewOf(await file.read(group, key), 'varchar');
    for (let row = 0; row < values.rows; row = runEnd(values, row)) {
      const text: string | null = values.isNull(row) ? null : values.text(row);
      if (text !== previous) isStart[group.from + row] = 1;
      previous = text;
    }
  }
}

/** Returns the next row that may have another value. */
export function runEnd(values: Extract<VectorView, { kind: 'varchar' }>, row: number): number {
  const { rows, allValid, encoded } = values;
  let end = row + 1;
  if (values.isNull(row)) while (end < rows && values.isNull(end)) end++;
  else if (encoded !== undefined) {
    const { indexes } = encoded;
    const index = indexes[row];
    while (end < rows && indexes[end] === index && (allValid || !values.isNull(end))) end++;
  }
  return end;
}

/**
 * Calls back with the value of a key column in the rows at these ascending positions, unless it is
 * NULL. `at` is the index of the position.
 */
export async function readKeyAt(
  file: ObjectReader,
  { key, positions }: { readonly key: KeyColumn; readonly positions: Int32Array },
  visit: (at: number, text: string) => void,
): Promise<void> {
  let at = 0;
  for (const group of file.groupsWith(key)) {
    while (at < positions.length && positions[at]! < group.from) at++;
    if (at === positions.length || positions[at]! >= group.until) continue;
    const values = viewOf(await file.read(group, key), 'varchar');
    for (; at < positions.length && positions[at]! < group.until; at++) {
      const row = positions[at]! - group.from;
      if (!values.isNull(row)) visit(at, values.text(row));
    }
  }
}

/**
 * Lists the series of an object with these dimensions, or only those with the ascending numbers
 * `chosen`. `starts` is computed if it is omitted.
 */
export async function readSeries(
  file: ObjectReader,
  dimensions: readonly number[],
  starts?: Int32Array,
  chosen?: Int32Array,
): Promise<readonly ObjectSeries[]> {
  const keys = keyColumnsOf(dimensions);
  const bounds = starts ?? (await seriesStarts(file, keys));
  const positions = chosen?.map((series) => bounds[series]!) ?? bounds.subarray(0, -1);
  const series = Array.from(positions, (from, at) => ({
    dimensions: [] as { id: number; value: string }[],
    measureName: '',
    rows: bounds[(chosen?.[at] ?? at) + 1]! - from,
  }));
  for (const key of keys) {
    await readKeyAt(file, { key, positions }, (at, value) => {
      if (key.kind === 'dimension') series[at]!.dimensions.push({ id: key.dimensionId, value });
      else series[at]!.measureName = value;
    });
  }
  return series;
}
