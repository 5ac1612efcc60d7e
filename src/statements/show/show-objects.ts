/**
 * Answers SHOW OBJECTS from the tile index: the objects of each tile, in the order of their series
 * keys. Tiles in manifests are left out.
 *
 *   series        NULL for a small object with few series
 *   series_keys   the leading key columns, up to the first that has more than one value
 *   retiled       whether re-tiling has written the object
 *   pruned        whether a query with the statement's condition skips it; NULL without one
 */

import { validation } from '../../base/errors.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { AccountState, TableEntry } from '../../catalog/api.ts';
import type { FixedResult } from '../../query/execute/api.ts';
import { columnsOf } from '../../query/execute/api.ts';
import { formatTimestamp } from '../../query/functions/api.ts';
import {
  canHold,
  MEASURE_NAME_ID,
  overlap,
  spaceRangesOf,
  type Tile,
  type TileObject,
  UNSPLIT,
  WHOLE_PLANE,
  withBase,
} from '../../tiles/api.ts';

const COLUMNS = columnsOf({
  tile: 'bigint',
  object: 'varchar',
  oldest: 'timestamp',
  newest: 'timestamp',
  rows: 'bigint',
  bytes: 'bigint',
  series: 'bigint',
  series_keys: 'varchar',
  retiled: 'boolean',
  pruned: 'boolean',
});

interface Condition {
  readonly column: string;
  readonly value: string;
}

interface KeyColumn {
  readonly id: number;
  readonly name: string;
}

type Bounds = readonly (readonly [name: string, min: string, max: string])[];

export function showObjects(
  { tiles }: AccountState,
  table: TableEntry,
  where: Condition | undefined,
): FixedResult {
  const keys = keyColumns(table);
  const isPruned = where && pruning(table, keys, where);
  const rows = tiles.entries(table.id).tiles.flatMap((tile) =>
    tile.objects
      .map((object) => ({ object, bounds: boundsOf(object, keys) }))
      .sort((a, b) => compareBounds(a.bounds, b.bounds))
      .map(({ object, bounds }) => [
        String(tile.id),
        object.key,
        formatTimestamp(object.minTime),
        formatTimestamp(object.maxTime),
        String(object.rows),
        String(sumOf(withBase(object), ({ bytes }) => bytes)),
        object.series ? String(object.series.count) : null,
        boundsText(bounds),
        String((object.series?.slot ?? UNSPLIT) !== UNSPLIT),
        isPruned ? String(isPruned(tile, object)) : null,
      ]),
  );
  return { columns: COLUMNS, rows };
}

/** Returns the key columns in the sort order of objects, which begins with the partition key. */
function keyColumns(table: TableEntry): readonly KeyColumn[] {
  const first = partitionKeyId(table) ?? MEASURE_NAME_ID;
  const dimensions = table.schema.columns
    .flatMap((column) =>
      column.kind === 'dimension' ? [{ id: column.dimensionId, name: column.name }] : [],
    )
    .sort((a, b) => a.id - b.id);
  const all = [...dimensions, { id: MEASURE_NAME_ID, name: 'measure_name' }];
  return all.sort((a, b) => Number(b.id === first) - Number(a.id === first));
}

/** Undefined if the key is a dimension that no record has had. */
function partitionKeyId({ partitionKey, schema }: TableEntry): number | undefined {
  return partitionKey.kind === 'measure' ? MEASURE_NAME_ID : schema.dimensionId(partitionKey.name);
}

function pruning(table: TableEntry, keys: readonly KeyColumn[], { column, value }: Condition) {
  const key =
    keys.find(({ name }) => name === column) ??
    keys.find(({ name }) => name.toLowerCase() === column.toLowerCase());
  if (key === undefined)
    throw validation(`SHOW OBJECTS takes a dimension or measure_name, and ${column} is neither.`);
  const predicate = {
    fromTime: WHOLE_PLANE.timeLo,
    untilTime: WHOLE_PLANE.timeHi,
    ...(key.id === MEASURE_NAME_ID
      ? { measureNames: [value] }
      : { dimensions: new Map([[key.id, [value]]]) }),
  };
  const [space] = key.id === partitionKeyId(table) ? spaceRangesOf([value]) : [];
  return ({ rectangle }: Tile, object: TileObject): boolean =>
    !(overlap(rectangle, { ...WHOLE_PLANE, ...space }) && canHold(object, predicate));
}

function boundsOf(object: TileObject, keys: readonly KeyColumn[]): Bounds {
  const bounds: Bounds[number][] = [];
  for (const { id, name } of keys) {
    if (id !== MEASURE_NAME_ID && !object.dimensions.includes(id)) continue;
    const listed = id === MEASURE_NAME_ID ? object.measureNames : object.dimensionValues.get(id);
    const range = object.series?.ranges.find(([each]) => each === id);
    const values = listed?.toSorted() ?? (range ? [range[1], range[2]] : []);
    const [min, max] = [values[0], values.at(-1)];
    if (min === undefined || max === undefined) break;
    bounds.push([name, min, max]);
    if (min !== max) break;
  }
  return bounds;
}

function compareBounds(a: Bounds, b: Bounds): number {
  const [left, right] = [a.flat(), b.flat()];
  for (const [at, text] of left.entries()) {
    const other = right[at] ?? '';
    if (text !== other) return text < other ? -1 : 1;
  }
  return left.length - right.length;
}

function boundsText(bounds: Bounds): string | null {
  const texts = bounds.map(([name, min, max]) =>
    min === max ? `${name} ${min}` : `${name} ${min} to ${max}`,
  );
  return texts.join(', ') || null;
}
