/** Tests that sketches over many series and rows stay in a kernel if their groups are few. */

import { expect, onTestFinished, test } from 'vitest';
import { Database } from '../../../../test/differential/database.ts';
import { FIRST, write } from '../../../../test/support/sql/random-statements.ts';
import { assertDefined } from '../../../base/assert.ts';
import { ALL_TIMES } from '../../../base/types.ts';
import { fitsKernel, type ScanKernel, THRESHOLDS } from '../../../operators/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { scansFiles } from './object-reading.ts';
import { seriesKeyValues } from './series-key-values.ts';

const REGION = 1;
const kernel: ScanKernel = {
  time: {},
  seriesFilters: [],
  rowFilters: [],
  keys: [{ kind: 'series', column: { kind: 'dimension', dimensionId: REGION } }],
  aggregates: [
    { kind: 'percentile', column: { kind: 'measure', columnId: 0, type: 'double' }, at: 0.5 },
  ],
};

function objectOf(regions: readonly string[] | undefined): TileObject {
  const dimensionValues = new Map(regions && [[REGION, regions]]);
  const object = { rows: 5e6, minTime: 0n, maxTime: 9n, dimensions: [0, REGION], dimensionValues };
  return object as unknown as TileObject;
}

test('counts the values of a key in hot series and in objects, and NULL', async () => {
  const database = await Database.open();
  onTestFinished(() => database.close());
  const { world } = database;
  const regions = ['eu', 'us', undefined];
  const rows = Array.from({ length: 30 }, (_, at) => {
    return { ...FIRST, host: `h${at}`, region: regions[at % 3] };
  });
  await write(database, rows, 1);
  const [tile] = world.catalog.state.tiles.within(world.table().id);
  const inMemory = [world.memory.snapshot(assertDefined(tile?.active, 'a generation'), ALL_TIMES)];
  const count = (...objects: TileObject[]) =>
    seriesKeyValues(
      kernel,
      { inMemory, objects, overlaps: [], space: undefined },
      world.memory.slabs,
    );
  const cached = inMemory.map((each) => ({ ...each, object: objectOf(undefined) }));
  const sources = { inMemory: cached, objects: [], overlaps: [], space: undefined };
  expect(seriesKeyValues(kernel, sources, world.memory.slabs)).toBe(3);
  expect([count(), count(objectOf(['eu', 'asia'])), count(objectOf(undefined))]).toEqual([
    3,
    4,
    Number.POSITIVE_INFINITY,
  ]);
});

test('percentiles of many series fit in a kernel if they have few groups', () => {
  const extents = [{ rows: 40e6, series: 100_000, minTime: 0n, maxTime: 9n }];
  expect(fitsKernel(kernel, extents, THRESHOLDS, {})).toBe(false);
  expect(fitsKernel(kernel, extents, THRESHOLDS, { seriesGroups: 8 })).toBe(true);
});

test('SQL computes a percentile only if its values fit in the memory of the engine', () => {
  const reading = (engineBytesMax: number) =>
    scansFiles(
      kernel,
      [objectOf([])],
      { request: ALL_TIMES, measures: [] },
      {
        textBytesMax: 1,
        thresholds: { ...THRESHOLDS, extractedRowsMax: 1 },
        engineBytesMax,
      },
    );
  expect([reading(2 ** 30), reading(72e6)]).toEqual(['if-minor', 'always']);
});
