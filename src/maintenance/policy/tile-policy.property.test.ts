/** Properties of the maintenance policy over many steps. Objects are modelled by their metadata. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import type { GenerationId, Nanos, TableId, TileId } from '../../base/brand.ts';
import { larger, smaller, sumOf } from '../../base/numbers/arithmetic.ts';
import { type Tile, TileIndex, type TileObject, WHOLE_PLANE } from '../../tiles/api.ts';
import { deadlinesOf, nextTileTask, type TileFacts, type TileTask } from './tile-policy.ts';
import { tileSettings } from './tile-settings.ts';

const MINUTE = 60_000_000_000n;
const TABLE = 1 as TableId;
const SETTINGS = tileSettings({ hotRowsMax: 2_000_000, shards: 1 });
const { objectRowsMax } = SETTINGS;
const minute = (at: number): Nanos => (BigInt(at) * MINUTE) as Nanos;

let keys = 0;
function objectOf(minTime: bigint, maxTime: bigint, rows: number): TileObject {
  const times = { minTime: minTime as Nanos, maxTime: maxTime as Nanos };
  const contents = { dimensions: [], columns: [], measureNames: [], dimensionValues: new Map() };
  return { key: `tiles/1/${keys++}`, rows, bytes: rows, crc32: 0, ...times, ...contents };
}

function factsAt(now: Nanos, more: Partial<TileFacts>): TileFacts {
  return {
    now,
    expiryNow: now,
    retention: { memoryHours: 2, magneticDays: 1 },
    settings: SETTINGS,
    usageOf: () => ({
      state: '',
      rows: 0,
      bytes: 0,
      series: 0,
      firstEntry: undefined,
      logBytes: 0,
    }),
    extentOf: () => undefined,
    ageOf: () => 0n,
    rateOf: () => 0,
    neighbourOf: () => undefined,
    neighbourBelow: () => undefined,
    ...more,
  };
}

/** A table that gets one flush a minute, all of them within its memory retention. */
class Table {
  index = TileIndex.empty.withTable(TABLE, 1 as TileId);
  flushedRows = 0;
  rewrittenRows = 0;
  #minute = 0;
  #nextId = 2;

  get tiles(): readonly Tile[] {
    return this.index.within(TABLE);
  }

  /** Seals rows and cuts the tile above them, as a mutation does. */
  flush(rows: number): void {
    const time = minute(++this.#minute);
    const { id: tile, active } = this.tiles.at(-1)!;
    const at = (time + 1n) as Nanos;
    this.index = this.index.withCut({ tile, at, spaceCuts: [], above: [this.#newId()] });
    this.#add(tile, objectOf(time, time, rows), [active!]);
  }

  /** Seals late rows into the tile that covers an earlier minute. */
  flushLate(rows: number, position: number): void {
    if (this.#minute === 0) return;
    const time = minute(1 + (position % this.#minute));
    this.#add(this.index.at(TABLE, 0n, time)!.id, objectOf(time, time, rows), []);
  }

  /** Runs tasks until there are none. `choice` selects among the tiles that have one. */
  settle(choice: number): void {
    const stepsMax = 4 * sumOf(this.tiles, ({ objects }) => 1 + objects.length);
    for (let steps = 0; ; steps++) {
      const due = this.tiles.flatMap((tile) => {
        const task = this.#taskOf(tile);
        return task ? { tile, task } : [];
      });
      if (due.length === 0) return;
      expect(steps, 'tasks undo each other').toBeLessThan(stepsMax);
      const { tile, task } = due[choice % due.length]!;
      this.#run(tile, task);
    }
  }

  #taskOf(tile: Tile): TileTask | undefined {
    const facts = factsAt(minute(this.#minute), {
      retention: { memoryHours: 1000, magneticDays: 1000 },
      neighbourOf: (id) => this.index.tile(this.index.mergeable(id) ?? (0 as TileId)),
    });
    return nextTileTask(tile, facts);
  }

  #run({ id: tile, objects }: Tile, task: TileTask): void {
    if (task.kind === 'merge') this.index = this.index.withMerge({ a: tile, b: task.above })!;
    else if (task.kind === 'divide') {
      const above = task.cuts.map(() => this.#newId());
      this.index = this.index.withDivided({ tile, cuts: task.cuts, above });
    } else if (task.kind === 'compact') {
      const inputs = objects.filter(({ key }) => task.keys.includes(key));
      const rows = sumOf(inputs, (object) => object.rows);
      const times = inputs.flatMap(({ minTime, maxTime }): bigint[] => [minTime, maxTime]);
      const added = [objectOf(times.reduce(smaller), times.reduce(larger), rows)];
      this.index = this.index.withSealed({ tile, generations: [], removed: task.keys, added });
      this.rewrittenRows += rows;
    } else throw new Error(`unexpected task ${task.kind}`);
  }

  #add(tile: TileId, object: TileObject, generations: readonly GenerationId[]): void {
    this.index = this.index.withSealed({ tile, generations, removed: [], added: [object] });
    this.flushedRows += object.rows;
  }

  #newId(): TileId {
    return this.#nextId++ as TileId;
  }
}

const isSmall = ({ rows }: TileObject): boolean => rows < objectRowsMax / 4;

test('tiles and objects converge to few, and rows are rewritten a few times at most', async () => {
  const flush = fc.record({
    rows: fc.oneof(...[10, 3000, 60_000, 700_000].map((max) => fc.integer({ min: 1, max }))),
    lateAt: fc.option(fc.nat()),
    settles: fc.option(fc.nat(), { freq: 2 }),
  });
  await fc.assert(
    fc.property(fc.array(flush, { maxLength: 120, size: 'max' }), fc.nat(), (flushes, choice) => {
      const table = new Table();
      for (const { rows, lateAt, settles } of flushes) {
        if (lateAt === null) table.flush(rows);
        else table.flushLate(rows, lateAt);
        if (settles !== null) table.settle(settles);
      }
      table.settle(choice);
      const closed = table.tiles.slice(0, -1).map(({ objects }) => objects);
      expect(sumOf(closed.flat(), ({ rows }) => rows)).toBe(table.flushedRows);
      for (const [at, objects] of closed.entries()) {
        expect(objects.filter(isSmall).length).toBeLessThanOrEqual(11);
        if (at > 0) expect([...closed[at - 1]!, ...objects].every(isSmall)).toBe(false);
      }
      // A row leaves the tiny objects, doubles four times, and is then sorted out of an overlap.
      const tinyRows = (flushes.length * objectRowsMax) / 64;
      expect(table.rewrittenRows).toBeLessThanOrEqual(6 * table.flushedRows + tinyRows);
    }),
  );
});

test.each([
  { flushes: 86, rows: 10, objectsMax: 7, rewritesMax: 7 },
  { flushes: 296, rows: 3000, objectsMax: 12, rewritesMax: 3 },
])('$flushes flushes of $rows rows leave few tiles and objects', (each) => {
  const table = new Table();
  for (let at = 0; at < each.flushes; at++) {
    table.flush(each.rows);
    table.settle(0);
  }
  expect(table.tiles.length).toBeLessThanOrEqual(5);
  expect(table.index.totals.objects).toBeLessThanOrEqual(each.objectsMax);
  expect(table.rewrittenRows / table.flushedRows).toBeLessThanOrEqual(each.rewritesMax);
});

test('a tile gets no task before its next deadline, other than its expiry', async () => {
  const time = fc.integer({ min: -300, max: 20 });
  const state = fc.record({
    times: fc.tuple(time, time, time).map((times) => times.sort((a, b) => a - b)),
    end: fc.option(fc.constantFrom(1n, MINUTE, 90n * MINUTE)),
    sealed: fc.constantFrom('none', 'oldest', 'newest'),
    rows: fc.constantFrom(0, 1, 1, SETTINGS.hotRowsMax),
    ageMinutes: fc.nat({ max: 15 }),
    deletedMinute: fc.option(fc.integer({ min: -1440, max: -1100 }), { freq: 2 }),
  });
  await fc.assert(
    fc.property(state, ({ times, end, sealed, rows, ageMinutes, deletedMinute }) => {
      const [oldest, newest, last] = times.map(minute) as [Nanos, Nanos, Nanos];
      const object = sealed === 'oldest' ? objectOf(oldest, oldest, 1) : objectOf(last, last, 1);
      const timeHi = end === null ? WHOLE_PLANE.timeHi : ((last + end) as Nanos);
      const tile: Tile = {
        id: 1 as TileId,
        table: TABLE,
        rectangle: { ...WHOLE_PLANE, timeHi },
        frozen: [],
        active: 1 as GenerationId,
        objects: sealed === 'none' ? [] : [object],
        ...(deletedMinute !== null && { deleted: [{ object, atMs: deletedMinute * 60_000 }] }),
      };
      const at = (now: bigint) =>
        factsAt(now as Nanos, {
          usageOf: (generation) => ({ ...factsAt(minute(0), {}).usageOf(generation), rows }),
          extentOf: () => (rows === 0 ? undefined : { oldest, newest }),
          ageOf: () => minute(ageMinutes) + now,
        });
      let now = 0n;
      while (now < minute(600) && nextTileTask(tile, at(now)) === undefined) {
        const { retention, lateAge, deletion } = deadlinesOf(tile, at(now));
        const deadlines = [retention, lateAge && now + lateAge, deletion, minute(600)];
        const next = deadlines.filter((each) => each !== undefined).reduce(smaller);
        expect(next).toBeGreaterThan(now);
        expect(nextTileTask(tile, at(next - 1n))).toBeUndefined();
        now = next;
      }
    }),
    { numRuns: scaled(1000) },
  );
});
