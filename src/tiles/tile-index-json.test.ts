import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { history, newObject, OTHER, play, TABLE } from '../../test/support/models/tile-history.ts';
import type { Nanos, TableId, TileId } from '../base/brand.ts';
import { TileIndex } from './tile-index.ts';
import {
  type TileIndexJson,
  type TileIndexJsonV1,
  tileIndexFromJson,
  tileIndexToJson,
} from './tile-index-json.ts';
import { thinned } from './tile-object.ts';
import { type TileObjectJson, tileObjectFromJson, tileObjectToJson } from './tile-object-json.ts';

const throughText = <T = TileIndexJson>(json: unknown): T => JSON.parse(JSON.stringify(json));

/** Two tiles that halve the plane in time: the lower one has two objects, the upper one is new. */
const halves = TileIndex.empty
  .withTable(7 as TableId, 1 as TileId)
  .withCut({ tile: 1 as TileId, at: 100n as Nanos, spaceCuts: [], above: [2 as TileId] })
  .withSealed({
    tile: 1 as TileId,
    generations: [1 as never],
    removed: [],
    added: [newObject('tiles/7/a', 0n, 9n), newObject('tiles/7/b', 10n, 10n)],
  });

describe('the tile index as JSON', () => {
  test('survives a round trip through a string', async () => {
    await fc.assert(
      fc.property(history, (steps) => {
        const { index } = play(steps);
        const again = tileIndexFromJson(throughText(tileIndexToJson(index)));
        expect(again.within(TABLE)).toEqual(index.within(TABLE));
        expect(again.within(OTHER)).toEqual(index.within(OTHER));
        expect(again.trees.get(TABLE)).toEqual(index.trees.get(TABLE));
        expect(again.tileCount).toBe(index.tileCount);
      }),
    );
  });

  test('holds each list once (version 4)', () => {
    const object = (key: string, minTime: string, span: number) => {
      return [1, key, 1000, 12_345, 0xfedcba98, minTime, span, 0, 1, 1, 3, 0];
    };
    const removed = ['tiles/7/b'];
    const deleted = [{ atMs: 99, object: newObject('tiles/7/b', 10n, 10n) }];
    const change = { tile: 1 as TileId, generations: [], removed, added: [], deleted };
    expect(throughText(tileIndexToJson(halves.withSealed(change)))).toEqual({
      v: 4,
      numbers: [
        [0, 3],
        [4, 5, 6],
      ],
      texts: [
        ['a', 'ü'],
        ['cpu', 'm9'],
      ],
      tables: [
        [
          7,
          [
            't100',
            [1, [], null, object('tiles/7/a', '0', 9), [99, object('tiles/7/b', '10', 0)]],
            2,
          ],
        ],
      ],
    });
  });

  test('keeps the id of the mutation that deleted rows', () => {
    const deleted = [{ atMs: 99, object: newObject('tiles/7/b', 10n, 10n), mutationId: 'ID' }];
    const change = {
      tile: 1 as TileId,
      generations: [],
      removed: ['tiles/7/b'],
      added: [],
      deleted,
    };
    const restored = tileIndexFromJson(throughText(tileIndexToJson(halves.withSealed(change))));
    expect(restored.tile(change.tile)?.deleted).toEqual(deleted);
  });

  test('is read in version 2, which has no deleted rows', () => {
    const json = { ...throughText(tileIndexToJson(halves)), v: 2 } as const;
    expect(tileIndexFromJson(json).within(7 as TableId)).toEqual(halves.within(7 as TableId));
  });

  test("is read in version 1, where each tile has one generation with the tile's number", () => {
    const json: TileIndexJsonV1 = [
      [
        7,
        [
          'space',
          '10',
          [1, 'active'],
          ['time', '-5', [4, 'frozen'], ['time', '5', [5, 'active'], [6, 'active']]],
        ],
      ],
      [8, [2, 'active']],
    ];
    const index = tileIndexFromJson(throughText(json));
    const tiles = index.within(7 as TableId);
    expect(tiles.map(({ id, active }) => [id, active])).toEqual([
      [1, 1],
      [4, 4],
      [5, 5],
      [6, 6],
    ]);
    for (const { frozen, objects } of tiles) expect([frozen, objects]).toEqual([[], []]);
    expect(index.at(7 as TableId, 10n, 4n)).toMatchObject({
      id: 5,
      rectangle: { spaceLo: 10n, spaceHi: 1n << 64n, timeLo: -5n, timeHi: 5n },
    });
    expect(index.within(8 as TableId).map(({ id }) => id)).toEqual([2]);
  });

  test('is rejected if a cut is misplaced or a tree is incomplete', () => {
    const json = (...nodes: TileIndexJson['tables'][number][1]): TileIndexJson => {
      return { v: 2, numbers: [], texts: [], tables: [[7, nodes]] };
    };
    expect(() => tileIndexFromJson(json('t5', 1, 't5', 2, 3))).toThrow('outside its rectangle');
    expect(() => tileIndexFromJson(json('t5', 1))).toThrow('lacks its end');
    expect(() => tileIndexFromJson(json('t5', 1, 2, 3))).toThrow('trailing nodes');
    const version = { ...json(1), v: 6 } as unknown as TileIndexJson;
    expect(() => tileIndexFromJson(version)).toThrow('version 6');
  });
});

describe('an object as JSON', () => {
  test('survives a round trip through a string, with all its lists', () => {
    const objects = [
      newObject('x1', -5n, 5n),
      newObject('x2', -(1n << 63n), (1n << 63n) - 1n),
      {
        ...newObject('x4', 0n, 1n),
        summarySpanNanos: 0n,
        largeColumns: [{ id: -1 }, { id: 5, textMib: 40 }],
      },
      newObject('x3', 1_700_000_000_123_456_789n, 1_700_000_000_123_456_789n),
    ];
    for (const object of objects) {
      expect(tileObjectFromJson(throughText(tileObjectToJson(object)))).toEqual(object);
    }
    const [json] = objects.map(tileObjectToJson);
    expect(json).toEqual([
      1,
      'x1',
      1000,
      12_345,
      0xfedcba98,
      '-5',
      10,
      [0, 3],
      [4, 5, 6],
      null,
      3,
      ['a', 'ü'],
    ]);
  });

  test('has its base if it is a deletion list', () => {
    const base = newObject('base', 0n, 1n);
    const object = thinned(base, { key: 'list', bytes: 240, crc32: 7 }, 990);
    const json = throughText<ReturnType<typeof tileObjectToJson>>(tileObjectToJson(object));
    expect(json).toEqual([2, 'list', 990, 240, 7, tileObjectToJson(base)]);
    expect(tileObjectFromJson(json)).toEqual(object);
  });

  test('is rejected in another version', () => {
    const [, ...rest] = tileObjectToJson(newObject('x', 0n, 1n));
    const json = [3, ...rest] as unknown as TileObjectJson;
    expect(() => tileObjectFromJson(json)).toThrow('version 3');
  });
});
