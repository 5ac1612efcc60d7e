import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { scaled } from '../../test/harness/scale.ts';
import { history, play, space, TABLE, time } from '../../test/support/models/tile-history.ts';
import type { Nanos } from '../base/brand.ts';
import { runSteps } from '../base/concurrency/steps.ts';
import {
  coalesced,
  isOffloadable,
  type Manifest,
  ManifestsNeeded,
  manifestTotalsOf,
} from './manifest.ts';
import { generationsOf, overlap, storedIn, type Tile } from './tile.ts';
import type { TileIndex } from './tile-index.ts';
import {
  filesNamedIn,
  type ManifestContents,
  manifestContentsOf,
  manifestTreeOf,
  tileIndexFromJson,
  tileIndexToJson,
} from './tile-index-json.ts';
import { offloadableSpans } from './tile-spans.ts';
import type { TileTree } from './tile-tree.ts';

/** One round of offloading: which tiles are cold, and how many a manifest may have. */
const round = fc.record({
  modulus: fc.integer({ min: 2, max: 9 }),
  tilesMax: fc.integer({ min: 2, max: 12 }),
});
const rounds = fc.array(round, { minLength: 1, maxLength: 4 });
type Rounds = typeof rounds extends fc.Arbitrary<infer T> ? T : never;

/** A table whose tiles have mostly been sealed, before and after some rounds of offloading. */
function offloaded(steps: Parameters<typeof play>[0], all: Rounds) {
  let before = play(steps).index;
  for (const tile of before.within(TABLE).filter(({ id }) => id % 7 !== 0)) {
    const generations = generationsOf(tile);
    before = before.withSealed({ tile: tile.id, generations, removed: [], added: [] });
  }
  const store = new Map<string, ManifestContents>();
  const load = (manifest: Manifest): TileTree => manifestTreeOf(store.get(manifest.key)!, manifest);
  let index = before;
  for (const { modulus, tilesMax } of all) {
    const rules = { isCold: ({ id }: Tile) => id % modulus !== 1, tilesMax, charsMax: 2000 };
    for (const span of runSteps(offloadableSpans(index.trees.get(TABLE)!, rules))) {
      const { rectangle } = span;
      const text = JSON.stringify(manifestContentsOf(index.spanAt(TABLE, rectangle)!, load));
      const tiles = index.reading(load).within(TABLE, rectangle);
      expect(tiles.length).toBeLessThanOrEqual(tilesMax);
      expect(span.tiles.every((tile) => isOffloadable(tile) && rules.isCold(tile))).toBe(true);
      const file = { key: `manifests/7/${store.size}`, bytes: text.length, crc32: 1 };
      store.set(file.key, JSON.parse(text));
      const totals = manifestTotalsOf(tiles);
      index = index.withOffloaded({ ...file, table: TABLE, rectangle, totals });
    }
  }
  return { before, index, load, store };
}

function throughSnapshot(index: TileIndex): TileIndex {
  return tileIndexFromJson(JSON.parse(JSON.stringify(tileIndexToJson(index))));
}

describe('an index with manifests', () => {
  test('has the same tiles for every range once they are loaded, and throws otherwise', async () => {
    let refusals = 0;
    await fc.assert(
      fc.property(history, rounds, space, time, (steps, all, x, t) => {
        const { before, index, load } = offloaded(steps, all);
        const ranges = [{}, { timeLo: t as Nanos }, { spaceLo: x, spaceHi: x + 1n }];
        for (const each of [index, throughSnapshot(index)]) {
          expect(each.totals).toEqual(before.totals);
          expect(each.sizeOf(TABLE)).toEqual(before.sizeOf(TABLE));
          for (const range of ranges) {
            expect(each.reading(load).within(TABLE, range)).toEqual(before.within(TABLE, range));
            if (each.entries(TABLE, range).manifests.length === 0) continue;
            expect(() => each.within(TABLE, range)).toThrow(ManifestsNeeded);
            refusals += 1;
          }
        }
      }),
    );
    expect(refusals).toBeGreaterThan(scaled(50));
  });

  test('finds either a resident tile or a manifest for each point', async () => {
    await fc.assert(
      fc.property(history, rounds, (steps, all) => {
        const { before, index } = offloaded(steps, all);
        for (const tile of before.within(TABLE)) {
          const { spaceLo, timeLo } = tile.rectangle;
          const manifest = index.manifestAt(TABLE, spaceLo, timeLo);
          expect(index.at(TABLE, spaceLo, timeLo)).toBe(manifest ? undefined : tile);
          expect(index.tile(tile.id)).toBe(manifest ? undefined : tile);
          if (manifest) expect(overlap(manifest.rectangle, tile.rectangle)).toBe(true);
        }
      }),
    );
  });

  test('has the right totals for each range of consecutive manifests', async () => {
    await fc.assert(
      fc.property(history, rounds, (steps, all) => {
        const { before, index } = offloaded(steps, all);
        const ranges = coalesced(index.entries(TABLE).manifests);
        for (const { rectangle, totals } of ranges) {
          expect(totals).toEqual(manifestTotalsOf(before.within(TABLE, rectangle)));
        }
        const tiles = ranges.reduce((sum, { totals }) => sum + totals.tiles, 0);
        expect(tiles + index.residentTiles.size).toBe(before.tileCount);
      }),
    );
  });

  test('is as before when they have been inlined, in any order', async () => {
    await fc.assert(
      fc.property(history, rounds, fc.boolean(), (steps, all, isReversed) => {
        const { before, index, load } = offloaded(steps, all);
        const manifests = [...index.manifests.values()];
        const after = (isReversed ? manifests.reverse() : manifests).reduce(
          (each, manifest) => each.withInlined(manifest.key, load(manifest)),
          index,
        );
        expect(after.manifests.size).toBe(0);
        expect(after.within(TABLE)).toEqual(before.within(TABLE));
        for (const { id } of before.within(TABLE)) {
          expect(after.mergeable(id)).toBe(before.mergeable(id));
        }
      }),
    );
  });

  test('names every object exactly once, directly or through a manifest', async () => {
    await fc.assert(
      fc.property(history, rounds, (steps, all) => {
        const { before, index, store } = offloaded(steps, all);
        const named = [...filesNamedIn(JSON.parse(JSON.stringify(tileIndexToJson(index))))];
        const keys = named.flatMap(({ key }) => {
          const contents = store.get(key);
          return contents ? [...filesNamedIn(contents)].map((file) => file.key) : key;
        });
        const expected = before.within(TABLE).flatMap(storedIn);
        expect(keys.sort()).toEqual(expected.map(({ key }) => key).sort());
      }),
    );
  });
});
