/** Tests that fragments cover each row once, and that overlapping sources stay together. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { GenerationId, Nanos, TableId } from '../base/brand.ts';
import type { SnapshotDescriptor } from '../memory/api.ts';
import type { ScanKernel } from './kernel.ts';
import { aggregateOf, type Fragment, scanOf } from './operators.ts';
import { splitFragment } from './split-fragment.ts';
import type { TileSplit } from './splits.ts';
import { THRESHOLDS } from './thresholds.ts';

const KERNEL: ScanKernel = {
  keys: [],
  aggregates: [{ kind: 'avg', column: { kind: 'measure', columnId: 0, type: 'double' } }],
  time: {},
  seriesFilters: [],
  rowFilters: [],
};
const SLICE_INTS = 6;

/** A tile whose slices have these row counts. Each slice has an address of its own. */
function tileOf(number: number, rows: readonly number[]): SnapshotDescriptor {
  const slices = rows.flatMap((count, at) => [at >> 1, number * 1000 + at, count, 0, 0, count]);
  const sum = rows.reduce((all, count) => all + count, 0);
  return {
    tile: number,
    generation: number as GenerationId,
    table: 1 as TableId,
    layouts: { directory: 0, size: 0 },
    directories: new Int32Array(),
    dictionary: { directory: 0, size: 0 },
    slices: Int32Array.from(slices),
    statistics: {
      rows: sum,
      bytes: sum * 8,
      series: Math.ceil(rows.length / 2),
      slices: rows.length,
      minTime: 0n as Nanos,
      maxTime: 1n as Nanos,
    },
  };
}

/** `contested` are the positions of the overlapping tiles. */
function partOf(tiles: readonly SnapshotDescriptor[], contested: readonly number[] = []): Fragment {
  const all = tiles.map((tile, place) => ({ kind: 'tile' as const, tile, place }));
  const competing = all.filter(({ place }) => contested.includes(place));
  const overlaps = [{ kind: 'overlap' as const, objects: [], tiles: competing }];
  const sources = [
    ...all.filter((tile) => !competing.includes(tile)),
    ...(competing.length > 0 ? overlaps : []),
  ];
  return aggregateOf(KERNEL, { scanId: 0, names: [], mode: { kind: 'partial' } }, sources);
}

const tilesIn = (fragment: Fragment): readonly TileSplit[] =>
  scanOf(fragment).splits.flatMap((source) => {
    if (source.kind === 'overlap') return source.tiles;
    return source.kind === 'tile' ? source : [];
  });

/** The addresses of all slices, with their tiles. */
const slicesOf = (parts: readonly Fragment[]): readonly string[] =>
  parts.flatMap(tilesIn).flatMap(({ tile: { tile, slices, statistics }, place }) => {
    expect(statistics.slices).toBe(slices.length / SLICE_INTS);
    return Array.from({ length: statistics.slices }, (_, at) => {
      return `${tile} ${place} ${slices[at * SLICE_INTS + 1]}`;
    });
  });

const sizes = fc.array(fc.integer({ min: 1, max: 1024 }), { minLength: 1, maxLength: 40 });

test('the parts have each slice once, and whole contests', async () => {
  await fc.assert(
    fc.property(
      fc.array(sizes, { minLength: 1, maxLength: 6 }),
      fc.boolean(),
      fc.integer({ min: 2, max: 8 }),
      (all, isContested, threads) => {
        const tiles = all.map((rows, at) => tileOf(at, rows));
        const contest = isContested && tiles.length > 2 ? [0, 2] : undefined;
        const whole = partOf(tiles, contest);
        const parts = splitFragment(whole, threads, { ...THRESHOLDS, parallelCellsMin: 1 });
        expect(slicesOf(parts).toSorted()).toEqual(slicesOf([whole]).toSorted());
        expect(parts.length).toBeLessThanOrEqual(threads);
        const overlaps = parts
          .map(scanOf)
          .flatMap(({ splits: sources }) =>
            sources.flatMap((source) => (source.kind === 'overlap' ? source : [])),
          );
        const places = overlaps.map((each) => each.tiles.map(({ place }) => place));
        expect(places).toEqual(contest ? [contest] : []);
      },
    ),
  );
});

test('one large tile is cut into parts of about the same size, in its order', () => {
  const whole = partOf([tileOf(0, new Array(24_000).fill(1000))]);
  const parts = splitFragment(whole, 4, THRESHOLDS);
  const rows = parts.map((part) => {
    return tilesIn(part).reduce((sum, { tile }) => sum + tile.statistics.rows, 0);
  });
  expect(parts).toHaveLength(4);
  expect(Math.max(...rows)).toBeLessThan(Math.min(...rows) * 1.5);
  expect(slicesOf(parts)).toEqual(slicesOf([whole]));
});

test('what one thread reads in a few milliseconds stays one part', () => {
  const whole = partOf([tileOf(0, [1000, 1000])]);
  expect(splitFragment(whole, 4, THRESHOLDS)).toEqual([whole]);
  expect(
    splitFragment(partOf([tileOf(0, new Array(9000).fill(1000))]), 1, THRESHOLDS),
  ).toHaveLength(1);
});
