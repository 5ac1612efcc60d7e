/**
 * Collects the statistics of a written object for the tile index: all of TileObject except the
 * file's key, size and checksum.
 */

import { assert } from '../../base/assert.ts';
import type { Nanos } from '../../base/brand.ts';
import {
  OBJECT_DIMENSIONS_LISTED_MAX,
  OBJECT_VALUES_LISTED_BYTES_MAX,
  OBJECT_VALUES_LISTED_MAX,
} from '../../base/limits/store.ts';
import { viewOf } from '../../engine/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { ObjectReader } from '../read/object-reader.ts';
import { runEnd } from '../read/object-series.ts';
import { INT64_MAX, INT64_MIN } from './int64-range.ts';
import type { KeyColumn, ObjectLayout } from './object-layout.ts';

export type ObjectContents = Omit<TileObject, 'key' | 'bytes' | 'crc32'>;

/**
 * The layout has at least the columns of the file, which must have a row. `listedCharsMax` limits
 * the listed values of all dimensions together.
 */
export async function objectContents(
  file: ObjectReader,
  layout: ObjectLayout,
  listedCharsMax = Number.POSITIVE_INFINITY,
): Promise<ObjectContents> {
  assert(file.rows > 0, 'an object has rows');
  const present = layout
    .map(({ holds }) => holds)
    .filter((held) => file.groupsWith(held).length > 0);
  const dimensions = present.flatMap((held) => (held.kind === 'dimension' ? held.dimensionId : []));
  const dimensionValues = new Map<number, readonly string[]>();
  let charsLeft = listedCharsMax;
  for (const dimensionId of dimensions) {
    if (dimensionValues.size === OBJECT_DIMENSIONS_LISTED_MAX) break;
    const values = await listedValues(file, { kind: 'dimension', dimensionId });
    const chars = JSON.stringify(values ?? []).length;
    if (values === undefined || chars > charsLeft) continue;
    charsLeft -= chars;
    dimensionValues.set(dimensionId, values);
  }
  return {
    rows: file.rows,
    ...(await timeRangeOf(file)),
    dimensions,
    columns: present.flatMap((held) => (held.kind === 'measure' ? held.columnId : [])),
    measureNames: await listedValues(file, { kind: 'measure-name' }),
    dimensionValues,
  };
}

async function timeRangeOf(
  file: ObjectReader,
): Promise<Pick<ObjectContents, 'minTime' | 'maxTime'>> {
  const range = BigInt64Array.of(INT64_MAX, INT64_MIN);
  for (const group of file.groups) {
    const { bigints: times } = viewOf(await file.read(group, { kind: 'time' }), 'bigint');
    for (let row = 0; row < times.length; row++) {
      if (times[row]! < range[0]!) range[0] = times[row]!;
      if (times[row]! > range[1]!) range[1] = times[row]!;
    }
  }
  return { minTime: range[0] as Nanos, maxTime: range[1] as Nanos };
}

/** Returns the distinct values in ascending order, or undefined if they are too many or too long. */
async function listedValues(
  file: ObjectReader,
  key: KeyColumn,
): Promise<readonly string[] | undefined> {
  const distinct = new Set<string>();
  for (const group of file.groupsWith(key)) {
    const values = viewOf(await file.read(group, key), 'varchar');
    for (let row = 0; row < values.rows; row = runEnd(values, row)) {
      if (values.isNull(row)) continue;
      if (distinct.add(values.text(row)).size > OBJECT_VALUES_LISTED_MAX) return undefined;
    }
  }
  const sorted = [...distinct].sort();
  const bytes = sorted.reduce((sum, value) => sum + Buffer.byteLength(value), 0);
  return bytes <= OBJECT_VALUES_LISTED_BYTES_MAX ? sorted : undefined;
}
