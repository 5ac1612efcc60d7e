/** Runs the maintenance policy on steady fleets. An object is modelled by its share of the series. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { larger, smaller, sumOf } from '../base/arithmetic.ts';
import type { Nanos, TableId, TileId } from '../base/brand.ts';
import { SETTLED, type Tile, TileIndex, type TileObject, UNSPLIT } from '../tiles/api.ts';
import { nextTileTask, type TileFacts, type TileTask } from './tile-policy.ts';
import { tileSettings } from './tile-settings.ts';

const HOUR = 3_600_000_000_000n;
const TABLE = 1 as TableId;

type Modelled = TileObject & { readonly writes: number };

interface Shape {
  readonly series: number;
  readonly magneticDays: number;
  readonly diskCacheBytes: number;
}

class Fleet {
  index = TileIndex.empty.withTable(TABLE, 1 as TileId);
  now = 0n;
  readonly #shape: Shape;
  #serial = 2;

  constructor(shape: Shape) {
    this.#shape = shape;
  }

  get objects(): readonly Modelled[] {
    return this.index.within(TABLE).flatMap(({ objects }) => objects as Modelled[]);
  }

  sealAnHour(rows: number): void {
    const { id: tile, active } = this.index.within(TABLE).at(-1)!;
    const times = [this.now, this.now + HOUR - 1n];
    this.now += HOUR;
    const above = [this.#serial++ as TileId];
    const added = [
      this.#object({ times, rows, count: this.#shape.series, slot: UNSPLIT, writes: 1 }),
    ];
    this.index = this.index
      .withCut({ tile, at: this.now as Nanos, spaceCuts: [], above })
      .withSealed({ tile, generations: [active!], removed: [], added });
  }

  settle(): void {
    for (let steps = 0; this.#step(); steps++) {
      expect(steps, 'tasks undo each other').toBeLessThan(2000);
    }
  }

  #step(): boolean {
    const { magneticDays, diskCacheBytes } = this.#shape;
    const facts = {
      now: this.now,
      expiryNow: 0n,
      retention: { memoryHours: 1, magneticDays },
      settings: tileSettings({ hotRowsMax: 2_000_000, shards: 1, diskCacheBytes }),
      neighbourOf: (id) => this.index.tile(this.index.mergeable(id) ?? (0 as TileId)),
      windows: { grownAt: (_, newest) => newest },
    } as TileFacts;
    return this.index
      .within(TABLE)
      .slice(0, -1)
      .some((tile) => {
        const task = nextTileTask(tile, facts);
        if (task) this.#run(tile, task);
        return task;
      });
  }

  #run({ id: tile, objects }: Tile, task: TileTask): void {
    if (task.kind === 'merge') this.index = this.index.withMerge({ a: tile, b: task.above })!;
    else if (task.kind === 'divide') {
      const above = task.cuts.map(() => this.#serial++ as TileId);
      this.index = this.index.withDivided({ tile, cuts: task.cuts, above });
    } else if (task.kind === 'retile') {
      const inputs = objects.filter(({ key }) => task.keys.includes(key)) as Modelled[];
      const rows = sumOf(inputs, (object) => object.rows);
      expect(rows).toBeLessThan(9_000_000);
      const part = {
        times: inputs.flatMap(({ minTime, maxTime }) => [minTime, maxTime]),
        rows: rows / task.slots.length,
        count: inputs[0]!.series!.count / task.slots.length,
        writes: 1 + Math.max(...inputs.map(({ writes }) => writes)),
      };
      const isLong = part.rows >= 200 * part.count;
      const added = task.slots.map((slot) =>
        this.#object({ ...part, slot: isLong ? SETTLED : slot }),
      );
      this.index = this.index.withSealed({ tile, generations: [], removed: task.keys, added });
    } else throw new Error(`unexpected task ${task.kind}`);
  }

  #object(of: {
    times: bigint[];
    rows: number;
    count: number;
    slot: string;
    writes: number;
  }): Modelled {
    const { times, rows, count, slot, writes } = of;
    return {
      ...{ key: `tiles/1/${this.#serial++}`, rows, bytes: rows, crc32: 0, writes },
      ...{ minTime: times.reduce(smaller) as Nanos, maxTime: times.reduce(larger) as Nanos },
      ...{ dimensions: [], columns: [], measureNames: [], dimensionValues: new Map() },
      series: { count, slot, ranges: [], sample: [1, 2, 3] },
    };
  }
}

function settledFleet(shape: Shape, { hours = 0, rows = 1_000_000, settlesEvery = 1 }): Fleet {
  const fleet = new Fleet(shape);
  for (let hour = 1; hour <= hours; hour++) {
    fleet.sealAnHour(rows);
    if (hour % settlesEvery === 0) fleet.settle();
  }
  fleet.now += 48n * HOUR;
  fleet.settle();
  return fleet;
}

test('a row is written at most four times, in windows that retention and the disk cache allow', () => {
  const shapes = fc.record({
    series: fc.constantFrom(6000, 40_000, 200_000, 1_000_000),
    magneticDays: fc.constantFrom(16, 64, 3650),
    diskCacheBytes: fc.constantFrom(10e6, 100e6, Number.POSITIVE_INFINITY),
  });
  const loads = fc.record({
    hours: fc.integer({ min: 1, max: 300 }),
    rows: fc.integer({ min: 250_000, max: 1_250_000 }),
    settlesEvery: fc.constantFrom(1, 7, 100),
  });
  const property = fc.property(shapes, loads, (shape, load) => {
    const fleet = settledFleet(shape, load);
    for (const { writes, minTime, maxTime } of fleet.objects) {
      expect(writes).toBeLessThanOrEqual(4);
      expect(Number((maxTime - minTime) / HOUR)).toBeLessThanOrEqual(1.5 * shape.magneticDays);
    }
    for (const { objects } of fleet.index.within(TABLE)) {
      expect(sumOf(objects, ({ bytes }) => bytes)).toBeLessThanOrEqual(
        shape.diskCacheBytes / 4 + 1,
      );
    }
  });
  fc.assert(property, { numRuns: 30 });
});

test.each([
  { series: 1000, objectsPerSeries: 512, writes: 1 },
  { series: 20_000, objectsPerSeries: 64, writes: 2 },
  { series: 200_000, objectsPerSeries: 8, writes: 3 },
  { series: 1_000_000, objectsPerSeries: 2, writes: 4 },
])('one of $series series is in $objectsPerSeries of 512 objects', (each) => {
  const shape = { series: each.series, magneticDays: 3650, diskCacheBytes: 32e9 };
  const { objects } = settledFleet(shape, { hours: 512, settlesEvery: 8 });
  expect(sumOf(objects, ({ series }) => series!.count) / each.series).toBeCloseTo(
    each.objectsPerSeries,
  );
  expect(Math.max(...objects.map(({ writes }) => writes))).toBe(each.writes);
});
