/** The policy of background work, branch by branch. Times are hours, and it is hour 1000. */
import { describe, expect, test } from 'vitest';
import type { GenerationId, LogIndex, Nanos, TableId, TileId } from '../../base/brand.ts';
import { OBJECT_BYTES_MAX } from '../../base/limits/store.ts';
import { type Tile, type TileObject, WHOLE_PLANE } from '../../tiles/api.ts';
import { horizons, nextTileTask, type TileFacts, type TileTask } from './tile-policy.ts';
import { tileSettings } from './tile-settings.ts';

const NOW = 1000;
/** Rows are in memory since hour 988, and kept since hour 748. */
const RETENTION = { memoryHours: 12, magneticDays: 10 };
/** Tiles of 1000 rows: objects of 500, splits from 10 rows a second. */
const SETTINGS = tileSettings({ hotRowsMax: 1000, shards: 2 });

const hour = (at: number): Nanos => (BigInt(Math.round(at * 3600)) * 1_000_000_000n) as Nanos;

function tileOf(part: Partial<Omit<Tile, 'rectangle'>> & { from?: number; until?: number }): Tile {
  const { from, until, ...rest } = part;
  return {
    id: 1 as TileId,
    table: 1 as TableId,
    rectangle: {
      ...WHOLE_PLANE,
      ...(from !== undefined && { timeLo: hour(from) }),
      ...(until !== undefined && { timeHi: hour(until) }),
    },
    frozen: [],
    active: undefined,
    objects: [],
    ...rest,
  };
}

let objects = 0;
function objectOf(from: number, to: number, rows: number): TileObject {
  return {
    key: `tiles/1/${objects++}`,
    rows,
    bytes: rows * 10,
    crc32: 0,
    dimensions: [],
    columns: [],
    minTime: hour(from),
    maxTime: hour(to),
    measureNames: undefined,
    dimensionValues: new Map(),
  };
}

interface Hot {
  readonly layouts?: number;
  readonly rows?: number;
  /** With this, the table may also be re-tiled. */
  readonly series?: number;
  readonly bytes?: number;
  /** The times of the oldest and the newest hot row in hours. */
  readonly oldest?: number;
  readonly newest?: number;
  readonly ageMinutes?: number;
  readonly rate?: number;
  readonly above?: Tile;
  /** The hour by which rows expire, if the clock is doubted. */
  readonly believed?: number;
}

function needOf(tile: Tile, hot: Hot = {}): TileTask | undefined {
  const last = Math.min(NOW, Number(tile.rectangle.timeHi / hour(1)) - 0.001);
  const { layouts = 1, rows = 1, bytes = rows * 10, oldest = last, newest = last } = hot;
  const facts: TileFacts = {
    now: hour(NOW),
    expiryNow: hour(hot.believed ?? NOW),
    retention: RETENTION,
    settings: SETTINGS,
    usageOf: () => ({
      state: '',
      rows,
      bytes,
      layouts,
      series: hot.series ?? 1,
      firstEntry: 0 as LogIndex,
      logBytes: 0,
    }),
    extentOf: () => (rows === 0 ? undefined : { oldest: hour(oldest), newest: hour(newest) }),
    ageOf: () => BigInt((hot.ageMinutes ?? 0) * 60) * 1_000_000_000n,
    rateOf: () => hot.rate ?? 0,
    neighbourOf: () => hot.above,
    neighbourBelow: () => undefined,
    ...(hot.series !== undefined && { windows: { grownAt: () => hour(NOW) } }),
  };
  return nextTileTask(tile, facts);
}

const active = 7 as GenerationId;
const frozen = [5 as GenerationId];

test.each<[string, Hot, string | undefined]>([
  ['few series', { series: 10, rows: 1000 }, 'cut'],
  ['series that never recur', { series: 1000, rows: 1000 }, 'cut'],
  ['many short series', { series: 200, rows: 3000 }, undefined],
  ['many long series', { series: 200, rows: 6000 }, 'cut'],
  ['too many rows of short series', { series: 10_000, rows: 20_000 }, 'cut'],
  ['too many bytes of short series', { series: 200, rows: 3000, bytes: 2 ** 30 }, 'cut'],
  ['short series that arrive too fast', { series: 200, rows: 1000, rate: 100 }, 'cut'],
])('a full tile with %s', (_, hot, kind) => {
  expect(needOf(tileOf({ from: 999, active }), hot)?.kind).toBe(kind);
});

test('retentions add up', () => {
  expect(horizons({ now: hour(NOW), expiryNow: hour(NOW), retention: RETENTION })).toEqual({
    memory: hour(988),
    kept: hour(748),
  });
});

describe('a tile whose times are all older than the table keeps them', () => {
  const old = { from: 700, until: 748 };
  test.each<[string, Tile]>([
    ['hot rows', tileOf({ ...old, active })],
    ['frozen ones', tileOf({ ...old, frozen })],
    ['objects', tileOf({ ...old, objects: [objectOf(701, 702, 5)] })],
  ])('expires with %s', (_, tile) => {
    expect(needOf(tile)).toEqual({ kind: 'expire' });
  });

  test('needs nothing when it is empty', () => {
    expect(needOf(tileOf(old))).toBeUndefined();
  });

  test('is not one that reaches into kept times', () => {
    const tile = tileOf({ from: 700, until: 748.001, objects: [objectOf(701, 702, 5)] });
    expect(needOf(tile)).toBeUndefined();
  });
});

test.each([
  [720, 720],
  [900, 748],
])('with hot rows since hour %i, an overdue object is trimmed up to hour %i', (oldest, before) => {
  const object = objectOf(690, 950, 5);
  const task = needOf(tileOf({ active, objects: [object] }), { oldest });
  expect(task).toEqual({ kind: 'trim', key: object.key, before: hour(before) });
});

test('deleted rows are forgotten after a day, but not by a clock that is doubted', () => {
  const object = objectOf(990, 991, 5);
  const tile = tileOf({ deleted: [{ atMs: (NOW - 25) * 3_600_000, object }] });
  expect(needOf(tile)).toEqual({ kind: 'forget', keys: [object.key] });
  expect(needOf(tile, { believed: NOW - 2 })).toBeUndefined();
});

test('frozen rows are sealed before all else', () => {
  const tile = tileOf({ frozen, active });
  expect(needOf(tile, { rows: 5000 })).toEqual({ kind: 'seal', why: 'frozen' });
});

describe('hot rows of a tile that has left the memory store', () => {
  const left = { from: 900, until: 988, active };
  const stored = [objectOf(901, 902, 5)];
  test.each<[string, Partial<Tile>, Hot, TileTask | undefined]>([
    ['are sealed', {}, { rows: 1 }, { kind: 'seal', why: 'retention' }],
    ['are awaited when there are none', {}, { rows: 0 }, undefined],
    [
      'leave the tile after a while of none',
      {},
      { rows: 0, ageMinutes: 10 },
      { kind: 'seal', why: 'late' },
    ],
    ['gather beside objects', { objects: stored }, { rows: 499 }, undefined],
    ['until they fill one', { objects: stored }, { rows: 500 }, { kind: 'seal', why: 'late' }],
    [
      'or take the memory of a tile',
      { objects: stored },
      { bytes: SETTINGS.hotBytesMax },
      { kind: 'seal', why: 'late' },
    ],
    ['or old', { objects: stored }, { rows: 1, ageMinutes: 10 }, { kind: 'seal', why: 'late' }],
  ])('%s', (_, part, hot, need) => {
    expect(needOf(tileOf({ ...left, ...part }), hot)).toEqual(need);
  });
});

describe('a tile of the memory store', () => {
  const cut = (parts = 1): TileTask => ({ kind: 'cut', parts });
  /** Rows of a tile that is not small. */
  const some = { bytes: SETTINGS.hotBytesMax / 8 };
  test.each<[string, Hot, TileTask | undefined]>([
    ['without rows is left alone', { rows: 0 }, undefined],
    ['with few is left alone', { rows: 999 }, undefined],
    ['is cut by rows', { rows: 1000 }, cut()],
    ['is cut by bytes', { bytes: SETTINGS.hotBytesMax }, cut()],
    [
      'is cut when its newest row has left, and rows have gathered for long enough',
      { oldest: 987, newest: 987.9, ageMinutes: 10 },
      cut(),
    ],
    ['is not while more history may come', { oldest: 800, newest: 900, ageMinutes: 9 }, undefined],
    ['is cut by rows of history, too', { rows: 1000, oldest: 800, newest: 900 }, cut()],
    [
      'is not while its newest row is still there',
      { oldest: 988, newest: 988, ageMinutes: 10 },
      undefined,
    ],
    ['is not for the length of its history', { ...some, oldest: 800, newest: 989.4 }, undefined],
    ['is cut when what memory keeps is long', { ...some, oldest: 800, newest: 989.5 }, cut()],
    ['is cut when it is an eighth of the retention long', { ...some, oldest: 998.5 }, cut()],
    ['is not when it is shorter', { ...some, oldest: 998.6 }, undefined],
    ['is cut once a day if it is small', { oldest: 976 }, cut()],
    ['and not earlier', { oldest: 976.1 }, undefined],
    ['nor while small history is loaded', { oldest: 800, newest: 987 }, undefined],
    ['is followed by one tile when rows come slowly', { rows: 1000, rate: 9 }, cut()],
    ['by two when they come fast', { rows: 1000, rate: 10 }, cut(2)],
    ['by as many as the rate takes', { rows: 1000, rate: 26 }, cut(6)],
    ['by eight at most', { rows: 1000, rate: 1e6 }, cut(8)],
  ])('%s', (_, hot, need) => {
    expect(needOf(tileOf({ active }), hot)).toEqual(need);
  });

  // A row one nanosecond below the tile's end leaves no room for a cut.
  const full = {
    ...tileOf({ active }),
    rectangle: { ...WHOLE_PLANE, timeHi: (hour(NOW) + 1n) as Nanos },
  };
  test.each<[string, Hot, TileTask | undefined]>([
    ['is left to grow', { rows: 1999 }, undefined],
    ['is sealed at twice its rows', { rows: 2000 }, { kind: 'seal', why: 'late' }],
    ['or its bytes', { bytes: SETTINGS.hotBytesMax * 2 }, { kind: 'seal', why: 'late' }],
  ])('without room above its newest row %s', (_, hot, need) => {
    const facts = { newest: NOW, ...hot };
    expect(needOf(full, facts)).toEqual(need);
  });

  test('is cut by its newest row, be it hot or in an object', () => {
    const newer = tileOf({ active, objects: [objectOf(990, 995, 5)] });
    // The hot rows have left the memory store, and the tile is not idle for that.
    expect(needOf(newer, { oldest: 985, newest: 986 })).toBeUndefined();
    // After a while they are late rows like others.
    const late = { oldest: 985, newest: 989, ageMinutes: 10 };
    expect(needOf(newer, late)).toEqual({ kind: 'seal', why: 'late' });
    // A cut above the hot rows would go through the object.
    const edge = { ...full, objects: [{ ...objectOf(990, NOW, 5), maxTime: hour(NOW) }] };
    expect(needOf(edge, { rows: 1000, oldest: 989, newest: 990 })).toBeUndefined();
  });

  test('is cut into slices of an hour at least', () => {
    const need = (span: number) =>
      nextTileTask(tileOf({ active }), {
        now: hour(NOW),
        expiryNow: hour(NOW),
        retention: { ...RETENTION, memoryHours: 2 },
        settings: SETTINGS,
        usageOf: () => ({
          state: '',
          rows: 1,
          series: 1,
          firstEntry: undefined,
          logBytes: 0,
          ...some,
        }),
        extentOf: () => ({ oldest: hour(NOW - span), newest: hour(NOW) }),
        ageOf: () => 0n,
        rateOf: () => 0,
        neighbourOf: () => undefined,
        neighbourBelow: () => undefined,
      });
    expect(need(0.9)).toBeUndefined();
    expect(need(1)).toEqual(cut());
  });
});

describe('a tile of objects alone', () => {
  const cold = { from: 800, until: 988 };
  const need = (...some: TileObject[]) => needOf(tileOf({ ...cold, objects: some }));
  test('needs nothing with one object', () => {
    expect(need(objectOf(800, 801, 400))).toBeUndefined();
  });

  test('is divided between objects that follow each other and are too large together', () => {
    expect(need(objectOf(800, 801, 300), objectOf(802, 803, 201))).toEqual({
      kind: 'divide',
      cuts: [hour(802)],
    });
    const five = [0, 1, 2, 3, 4].map((at) => objectOf(800 + at, 800.5 + at, 250));
    expect(need(...five)).toEqual({ kind: 'divide', cuts: [hour(802), hour(804)] });
  });

  const compact = (...some: TileObject[]): TileTask => ({
    kind: 'compact',
    keys: some.map(({ key }) => key),
  });
  const many = (count: number, rows: number) =>
    Array.from({ length: count }, (_, at) => objectOf(800 + at, 801 + at, rows));
  test('is compacted when eight small ones can be one, but sixteen at most', () => {
    const small = many(20, 1);
    expect(need(...small.slice(0, 7))).toBeUndefined();
    expect(need(...small.slice(0, 8))).toEqual(compact(...small.slice(0, 8)));
    expect(need(...small)).toEqual(compact(...small.slice(0, 16)));
  });

  test('or fewer that have half the rows of one', () => {
    expect(need(...many(2, 124))).toBeUndefined();
    expect(need(...many(3, 124))).toMatchObject({ kind: 'compact' });
  });

  test('measures objects with long rows by their bytes', () => {
    const sized = (count: number, share: number) =>
      many(count, 1).map((object) => ({ ...object, bytes: share * OBJECT_BYTES_MAX }));
    expect(need(...sized(3, 0.2))).toMatchObject({ kind: 'compact' });
    expect(need(...sized(2, 0.3))).toBeUndefined();
    const [first, , third] = sized(3, 0.8);
    expect(need(first!, third!)).toMatchObject({ kind: 'divide' });
  });

  test('keeps a larger object when few late rows come', () => {
    const late = many(8, 1);
    expect(need(objectOf(800, 803, 100), ...late)).toEqual(compact(...late));
    expect(need(objectOf(800, 803, 100), ...many(7, 1))).toBeUndefined();
    expect(need(objectOf(800, 803, 400), ...many(3, 1))).toBeUndefined();
  });

  test('has its objects parted in time when four share one', () => {
    const hosts = [0, 1, 2, 3].map((at) => objectOf(800 + at / 10, 900, 400));
    expect(need(...hosts.slice(1))).toBeUndefined();
    expect(need(...hosts)).toEqual(compact(...hosts));
    const twenty = Array.from({ length: 20 }, () => objectOf(800, 900, 400));
    expect(need(...twenty)).toEqual(compact(...twenty.slice(0, 8)));
    // All rows of one time are in one object, however many there are.
    const single = [400, 400, 400, 1000].map((rows) => objectOf(800, 800, rows));
    expect(need(...single)).toBeUndefined();
  });

  test('is compacted beside hot rows where the objects are small', () => {
    const small = many(16, 1);
    expect(needOf(tileOf({ ...cold, active, objects: small }))).toEqual(compact(...small));
    const large = Array.from({ length: 4 }, () => objectOf(800, 900, 400));
    expect(needOf(tileOf({ ...cold, active, objects: large }))).toBeUndefined();
  });

  test('is left when its objects overlap and do not fit one', () => {
    expect(need(objectOf(800, 803, 300), objectOf(801, 802, 201))).toBeUndefined();
    // Objects that meet at one time overlap.
    expect(need(objectOf(800, 801, 300), objectOf(801, 802, 201))).toBeUndefined();
  });

  describe('and one above it', () => {
    const merge: TileTask = { kind: 'merge', above: 2 as TileId };
    const at = (from: number, rows: number, span = 1) =>
      rows === 0 ? [] : [objectOf(from, from + span, rows)];
    const both = (low: TileObject[], high: TileObject[], until = 988) =>
      needOf(tileOf({ from: 800, until: 850, objects: low }), {
        above: tileOf({ id: 2 as TileId, from: 850, until, objects: high }),
      });
    test.each<[string, TileTask | undefined, TileTask | undefined]>([
      ['that are empty are merged', both([], []), merge],
      ['that are small are merged', both(at(848, 100), at(851, 10)), merge],
      ['of which one is empty are merged', both([], at(851, 250)), merge],
      ['or the other', both(at(848, 250), [], 872), merge],
      ['unless that would delay its expiry', both(at(848, 250), [], 872.1), undefined],
      ['of which one has a large object are left', both(at(848, 10), at(851, 125)), undefined],
      ['or the other one', both(at(848, 125), at(851, 10)), undefined],
      ['whose rows span too long are left', both(at(820, 10), at(851, 10)), undefined],
      ['within the memory retention are merged', both([], [], NOW), merge],
    ])('%s', (_, found, expected) => {
      expect(found).toEqual(expected);
    });

    test('that takes all future rows are left', () => {
      const above = tileOf({ id: 2 as TileId, from: 850 });
      expect(needOf(tileOf({ from: 800, until: 850 }), { above })).toBeUndefined();
    });
  });
});

test('the long bins of a view do not lengthen the grace period of expired rows', () => {
  const tile = tileOf({ objects: [objectOf(NOW - 12 - 30 * 24 - 49, NOW, 10)] });
  const facts = {
    now: hour(NOW),
    expiryNow: hour(NOW),
    retention: { ...RETENTION, magneticDays: 30 },
    views: { declared: RETENTION, needs: () => false },
    settings: SETTINGS,
    neighbourOf: () => undefined,
  } as unknown as TileFacts;
  expect(nextTileTask(tile, facts)?.kind).toBe('trim');
});
