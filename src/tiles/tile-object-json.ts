/**
 * The JSON encoding of a tile's object, in metadata records and snapshots:
 *
 *     [1, key, rows, bytes, CRC-32, first time, last time - first time,
 *      dimension ids, column ids, measure names or null, (dimension id, its values)…]
 *
 *     time   decimal string      span   a number if that is exact, otherwise a decimal string
 *
 *     [2, key, rows, bytes, CRC-32, base]     a deletion list; its base is an object of version 1
 *
 * The values of the pseudo-dimension -1 are the summary's span length and the ids of the large
 * columns. Older versions either treat it as a dimension that no table has, or read
 * only its first value. The pseudo-dimension 99999 has the facts about the series, 99998 the
 * location of the series index and then the digest of the series, and 99997 the location of the
 * tail. Versions that do not know one of them keep it as a dimension that no table has.
 *
 * A list is written inline or, in a snapshot, as an index into a table of lists, because most
 * objects of a table have the same columns.
 */

import { assert } from '../base/assert.ts';
import type { Nanos } from '../base/brand.ts';
import { seriesFactsFromText, seriesFactsToText } from './series-facts.ts';
import type { DeletedRows } from './tile.ts';
import { type LargeColumn, type ObjectTail, type TileObject, thinned } from './tile-object.ts';

type NumbersJson = readonly number[] | number;
type TextsJson = readonly string[] | number;

export type TileObjectJson = PlainObjectJson | ThinnedObjectJson;

type ThinnedObjectJson = readonly [
  version: 2,
  key: string,
  rows: number,
  bytes: number,
  crc32: number,
  base: TileObjectJson,
];

type PlainObjectJson = readonly [
  version: 1,
  key: string,
  rows: number,
  bytes: number,
  crc32: number,
  minTime: string,
  span: number | string,
  dimensions: NumbersJson,
  columns: NumbersJson,
  measureNames: TextsJson | null,
  ...dimensionValues: TextsJson[],
];

/** Turns lists into JSON. */
export interface ListWriter {
  numbers(list: readonly number[]): NumbersJson;
  texts(list: readonly string[]): TextsJson;
}

/** Returns the lists that a ListWriter has turned into JSON. */
export interface ListReader {
  numbers(json: NumbersJson): readonly number[];
  texts(json: TextsJson): readonly string[];
}

/** Deleted rows: when they were deleted, the object that has them, and the id of the mutation. */
export type DeletedRowsJson = readonly [atMs: number, object: TileObjectJson, mutationId?: string];

export function deletedRowsToJson(
  { atMs, object, mutationId }: DeletedRows,
  lists: ListWriter = EACH_ITSELF,
): DeletedRowsJson {
  const json = objectToJson(object, lists);
  return mutationId === undefined ? [atMs, json] : [atMs, json, mutationId];
}

export function deletedRowsFromJson(
  [atMs, json, mutationId]: DeletedRowsJson,
  lists: ListReader = EACH_ITSELF,
): DeletedRows {
  const object = objectFromJson(json, lists);
  return mutationId === undefined ? { atMs, object } : { atMs, object, mutationId };
}

const EACH_ITSELF: ListWriter & ListReader = {
  numbers: itself<number>,
  texts: itself<string>,
};

/** Pseudo-dimension id that carries the summary's span length and the large columns. */
const SPAN_ID = -1;
/** It is above all ids of dimensions, because older versions refuse to restore a negative one. */
const SERIES_ID = 99_999;
const INDEX_ID = 99_998;
const TAIL_ID = 99_997;

/** The position of the first dimension id in the JSON of an object. */
const VALUES_AT = 10;
const NO_VALUES = new Map<number, readonly string[]>();

/** Returns the encoding for metadata records. */
export function tileObjectToJson(object: TileObject): TileObjectJson {
  return objectToJson(object, EACH_ITSELF);
}

export function tileObjectFromJson(json: TileObjectJson): TileObject {
  return objectFromJson(json, EACH_ITSELF);
}

/** Returns the encoding for snapshots. */
export function objectToJson(object: TileObject, lists: ListWriter): TileObjectJson {
  const { key, rows, bytes, crc32, base } = object;
  if (base !== undefined) return [2, key, rows, bytes, crc32, objectToJson(base, lists)];
  const span = object.maxTime - object.minTime;
  const values: TextsJson[] = [];
  for (const [id, list] of object.dimensionValues) values.push(id, lists.texts(list));
  const { summarySpanNanos, largeColumns = [] } = object;
  if (summarySpanNanos !== undefined) {
    values.push(
      SPAN_ID,
      lists.texts([String(summarySpanNanos), ...largeColumns.map(largeColumnText)]),
    );
  }
  if (object.series !== undefined) values.push(SERIES_ID, [seriesFactsToText(object.series)]);
  const { index, seriesDigest } = object;
  if (index !== undefined)
    values.push(INDEX_ID, seriesDigest ? [index.join(), seriesDigest] : [index.join()]);
  if (object.tail !== undefined) values.push(TAIL_ID, [tailText(object.tail)]);
  return [
    1,
    key,
    rows,
    bytes,
    crc32,
    String(object.minTime),
    span <= Number.MAX_SAFE_INTEGER ? Number(span) : String(span),
    lists.numbers(object.dimensions),
    lists.numbers(object.columns),
    object.measureNames === undefined ? null : lists.texts(object.measureNames),
    ...values,
  ];
}

export function objectFromJson(json: TileObjectJson, lists: ListReader): TileObject {
  if (json[0] === 2) {
    const [, key, rows, bytes, crc32, base] = json;
    return thinned(objectFromJson(base, lists), { key, bytes, crc32 }, rows);
  }
  // This runs for every object of a manifest, so it avoids spreads and rest elements.
  const [version, key, rows, bytes, crc32, first, span, dimensions, columns, names] = json;
  assert(version === 1, `object ${key} is written in version ${version}`);
  let dimensionValues = NO_VALUES;
  let extras: readonly string[] = [];
  let series: string | undefined;
  let index: readonly string[] = [];
  let tail: string | undefined;
  for (let at = VALUES_AT; at < json.length; at += 2) {
    const [id, list] = [json[at] as number, lists.texts(json[at + 1] as TextsJson)];
    if (id === SPAN_ID) extras = list;
    else if (id === SERIES_ID) series = list[0];
    else if (id === INDEX_ID) index = list;
    else if (id === TAIL_ID) tail = list[0];
    else
      dimensionValues = (dimensionValues === NO_VALUES ? new Map() : dimensionValues).set(id, list);
  }
  const minTime = BigInt(first) as Nanos;
  const object: { -readonly [Key in keyof TileObject]: TileObject[Key] } = {
    key,
    rows,
    bytes,
    crc32,
    minTime,
    maxTime: (minTime + BigInt(span)) as Nanos,
    dimensions: lists.numbers(dimensions),
    columns: lists.numbers(columns),
    measureNames: names === null ? undefined : lists.texts(names),
    dimensionValues,
  };
  if (extras[0] !== undefined) object.summarySpanNanos = BigInt(extras[0]);
  if (extras.length > 1) object.largeColumns = extras.slice(1).map(largeColumnOf);
  if (series !== undefined) object.series = seriesFactsFromText(series);
  if (index[0] !== undefined) {
    const [offset = 0, length = 0, checksum = 0] = index[0].split(',').map(Number);
    object.index = [offset, length, checksum];
  }
  if (index[1] !== undefined) object.seriesDigest = index[1];
  if (tail !== undefined) object.tail = tailOf(tail, bytes);
  return object;
}

function tailText(tail: ObjectTail): string {
  const { offset, crc32, footerAt, footerCrc32, blockBytes, indexBytes } = tail;
  return [offset, crc32, footerAt, footerCrc32, blockBytes, indexBytes].join();
}

/** Throws if the text is malformed, because a client supplies it when it restores a table. */
function tailOf(text: string, bytes: number): ObjectTail {
  const numbers = text.split(',').map(Number);
  const [offset = 0, crc32 = 0, footerAt = 0, footerCrc32 = 0, blockBytes = 0, indexBytes = 0] =
    numbers;
  const isInside = indexBytes >= 0 && indexBytes < offset && offset < footerAt && footerAt < bytes;
  assert(isInside && blockBytes > 0 && numbers.every(Number.isInteger), 'an object has its tail');
  return { offset, crc32, footerAt, footerCrc32, blockBytes, indexBytes };
}

function largeColumnText({ id, textMib }: LargeColumn): string {
  return textMib === undefined ? String(id) : `${id}:${textMib}`;
}

function largeColumnOf(text: string): LargeColumn {
  const [id, textMib] = text.split(':');
  return { id: Number(id), ...(textMib !== undefined && { textMib: Number(textMib) }) };
}

function itself<T>(list: readonly T[] | number): readonly T[] {
  assert(typeof list !== 'number', 'a list stands in a table that is not here');
  return list;
}
