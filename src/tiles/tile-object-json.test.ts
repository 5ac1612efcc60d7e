/** Tests what an object's JSON value says of its summary, which older versions do not know. */
import { expect, test } from 'vitest';
import type { Nanos } from '../base/brand.ts';
import type { TileObject } from './tile-object.ts';
import { type TileObjectJson, tileObjectFromJson, tileObjectToJson } from './tile-object-json.ts';

const OBJECT: TileObject = {
  key: 'tiles/1/a.parquet',
  rows: 5,
  bytes: 900,
  crc32: 7,
  dimensions: [2],
  columns: [4],
  minTime: 3n as Nanos,
  maxTime: 8n as Nanos,
  measureNames: ['cpu'],
  dimensionValues: new Map([[2, ['a', 'b']]]),
};

test('an object keeps the span length of its summary, if it has one', () => {
  const known = { ...OBJECT, summarySpanNanos: 3_600_000_000_000n };
  expect(tileObjectFromJson(tileObjectToJson(known))).toEqual(known);
  const json = tileObjectToJson(OBJECT);
  expect(tileObjectFromJson(JSON.parse(JSON.stringify(json)) as TileObjectJson)).toEqual(OBJECT);
});
