import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { history, play, TABLE } from '../../test/support/models/tile-history.ts';
import type { TileId } from '../base/brand.ts';
import { earliestEndOf } from './stripes.ts';
import { contains, generationsOf, storedIn, WHOLE_PLANE } from './tile.ts';
import { liesIn } from './tile-changes.ts';
import type { TileIndex } from './tile-index.ts';

const lastTilesOf = (index: TileIndex) =>
  index.within(TABLE).filter(({ rectangle }) => rectangle.timeHi === WHOLE_PLANE.timeHi);

test('stripes of any history end in one tile, and every point and object keeps a tile', async () => {
  let ends = 0;
  await fc.assert(
    fc.property(history, (steps) => {
      let { index } = play(steps);
      const objects = index.within(TABLE).flatMap(storedIn).length;
      for (const tile of lastTilesOf(index)) {
        if (generationsOf(tile).length > 0)
          expect(earliestEndOf(index.stripesBeside(tile))).toBeUndefined();
        const generations = generationsOf(tile);
        index = index.withSealed({ tile: tile.id, generations, removed: [], added: [] });
      }
      for (let above = 1_000_000 as TileId; ; above++, ends++) {
        const last = lastTilesOf(index)
          .map((tile) => index.stripesBeside(tile))
          .find((each) => earliestEndOf(each) !== undefined);
        if (last === undefined) break;
        const tiles = last.map((tile) => tile!.id);
        const at = earliestEndOf(last)!;
        expect(() => index.withStripesEnded({ tiles: tiles.slice(1), at, above })).toThrow();
        index = index.withStripesEnded({ tiles, at, above });
      }
      const tiles = index.within(TABLE);
      const reachesEnd = ({ rectangle, objects: own }: (typeof tiles)[number]) =>
        [rectangle.timeLo, ...own.map(({ maxTime }) => maxTime)].includes(
          (WHOLE_PLANE.timeHi - 1n) as never,
        );
      if (!tiles.some(reachesEnd)) expect(lastTilesOf(index)).toHaveLength(1);
      let area = 0n;
      for (const tile of tiles) {
        const { spaceLo, spaceHi, timeLo, timeHi } = tile.rectangle;
        area += (spaceHi - spaceLo) * (timeHi - timeLo);
        expect(index.at(TABLE, spaceLo, timeLo)).toBe(tile);
        expect(index.at(TABLE, spaceHi - 1n, timeHi - 1n)).toBe(index.tile(tile.id));
        expect(tiles.filter((each) => contains(each.rectangle, spaceLo, timeLo))).toHaveLength(1);
        expect(storedIn(tile).every((object) => liesIn(object, tile.rectangle))).toBe(true);
      }
      expect(area).toBe(1n << 128n);
      expect(tiles.flatMap(storedIn)).toHaveLength(objects);
    }),
  );
  expect(ends).toBeGreaterThan(0);
});
