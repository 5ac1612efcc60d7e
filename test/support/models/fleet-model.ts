/**
 * Runs the maintenance policy on a steady fleet, with objects of the default size but without rows.
 * The series keys are the numbers from 0 to 1, and an object's rows are spread evenly over a range
 * of them. Churn moves the fleet's range upwards, as serial numbers do.
 */

import { assert, assertDefined } from '../../../src/base/assert.ts';
import type { GenerationId, Nanos, TableId, TileId } from '../../../src/base/brand.ts';
import { larger, smaller, sumOf } from '../../../src/base/numbers/arithmetic.ts';
import { objectsFor } from '../../../src/maintenance/policy/object-size.ts';
import { longSeriesRows, mustBeDescribed } from '../../../src/maintenance/policy/retiling.ts';
import {
  deadlinesOf,
  nextTileTask,
  type TileFacts,
  type TileTask,
} from '../../../src/maintenance/policy/tile-policy.ts';
import { tileSettings } from '../../../src/maintenance/policy/tile-settings.ts';
import {
  SETTLED,
  type Tile,
  TileIndex,
  type TileObject,
  UNSPLIT,
  WHOLE_PLANE,
} from '../../../src/tiles/api.ts';

export interface FleetShape {
  readonly series: number;
  readonly intervalSeconds: number;
  /** The share of the series that is replaced in a thousand readings. */
  readonly churn?: number;
  /** The number of ranges of the hash into which a cluster has split the tiles. */
  readonly columns?: number;
  readonly magneticDays?: number;
  /** The age from which rows are re-tiled, as in a materialized view. */
  readonly delayHours?: number;
  /** Every sealed tile gets this many late rows between two seals, without a pause. */
  readonly lateRows?: number;
}

interface Contents {
  readonly times: readonly bigint[];
  readonly keys: readonly [from: number, until: number];
  readonly rows: number;
  /** How often its punctual rows have been written, at most; 0 if it has only late ones. */
  readonly writes: number;
}

export type ModelledObject = TileObject & Pick<Contents, 'keys' | 'writes'>;

const TABLE = 1 as TableId;
const SETTINGS = tileSettings({ hotRowsMax: 2_000_000, shards: 1 });
const STEPS_MAX = 100_000;
const nanos = (hours: number): bigint => BigInt(Math.round(hours * 3_600_000)) * 1_000_000n;

export class FleetModel {
  /** The rows that were sealed, and those that compactions and re-tiling have written. */
  readonly rows = { sealed: 0, rewritten: 0 };
  #index = TileIndex.empty.withTable(TABLE, 1 as TileId);
  #hours = 0;
  #serial = 2;
  readonly #shape: Required<FleetShape>;
  readonly #unexamined = new Set<TileId>();
  readonly #deadlines = new Map<TileId, bigint>();
  readonly #openedAt = new Map<GenerationId, bigint>();
  #hasLateRows = true;

  constructor(shape: FleetShape) {
    const defaults = { churn: 0, columns: 1, magneticDays: 3650, delayHours: 0, lateRows: 0 };
    this.#shape = { ...defaults, ...shape };
    this.#cut(this.tiles[0]!, this.#shape.columns);
  }

  get tiles(): readonly Tile[] {
    return this.#index.within(TABLE);
  }

  get objects(): readonly ModelledObject[] {
    return this.tiles.flatMap(({ objects }) => objects as ModelledObject[]);
  }

  /** Returns the most objects that have rows of one series, among those that never churn. */
  objectsOfASeries(isCounted = (_: ModelledObject) => true): number {
    const column = this.#index.within(TABLE, { spaceHi: 1n });
    const objects = column.flatMap((tile) => tile.objects as ModelledObject[]).filter(isCounted);
    const keys = Array.from({ length: 50 }, (_, at) => 0.5 + (at + 0.37) / 101);
    return Math.max(
      ...keys.map((key) => objects.filter(({ keys }) => keys[0] <= key && key < keys[1]).length),
    );
  }

  /** Writes for this long, and calls back whenever maintenance has caught up. */
  write(hours: number, onIdle = () => {}): void {
    const { series, intervalSeconds, columns } = this.#shape;
    const rowsPerHour = (series / columns) * (3600 / intervalSeconds);
    // A tile is cut when it is full, after an eighth of 12 hours unless it is small, or after a day.
    const longHours = Math.max(1.5, SETTINGS.hotRowsMax / 2 / rowsPerHour);
    const tileHours = Math.min(SETTINGS.hotRowsMax / rowsPerHour, longHours, 24);
    for (const end = this.#hours + hours; this.#hours < end - 1e-6; onIdle()) {
      const [from, span] = [this.#hours, Math.min(tileHours, end - this.#hours)];
      this.#hours += span;
      for (const tile of this.#index.within(TABLE, { timeLo: this.#now }))
        this.#seal(tile, { from, span, rows: span * rowsPerHour });
      this.#work();
    }
  }

  /** Lets time pass without punctual rows. */
  wait(hours: number, { hasLateRows = false } = {}): void {
    this.#hasLateRows = hasLateRows;
    this.#hours += hours;
    this.#work();
  }

  get #now(): Nanos {
    return nanos(this.#hours) as Nanos;
  }

  #keysAt(from: number, until: number): Contents['keys'] {
    const perHour = (this.#shape.churn * 3.6) / this.#shape.intervalSeconds;
    return [from * perHour, 1 + until * perHour];
  }

  #cut({ id: tile }: Tile, parts: number): void {
    const above = Array.from({ length: parts }, () => this.#serial++ as TileId);
    const width = WHOLE_PLANE.spaceHi / BigInt(parts);
    const spaceCuts = above.slice(1).map((_, at) => BigInt(at + 1) * width);
    this.#index = this.#index.withCut({ tile, at: this.#now, spaceCuts, above });
  }

  #seal(tile: Tile, { from, span, rows }: { from: number; span: number; rows: number }): void {
    const count = objectsFor(rows, SETTINGS.objectRowsMax);
    const added = Array.from({ length: count }, (_, at) => {
      const [start, end] = [from + (span * at) / count, from + (span * (at + 1)) / count];
      const times = [
        larger(nanos(start), tile.rectangle.timeLo),
        smaller(nanos(end), this.#now) - 1n,
      ];
      return this.#object({ times, keys: this.#keysAt(start, end), rows: rows / count, writes: 1 });
    });
    this.#cut(tile, 1);
    this.#replace(tile, { generations: [tile.active!], added });
    this.#touch(tile.id);
  }

  #work(): void {
    for (const [id, time] of this.#deadlines) if (time <= this.#now) this.#unexamined.add(id);
    let steps = 0;
    for (const id of this.#unexamined) {
      assert(steps++ < STEPS_MAX, 'tasks do not undo each other');
      this.#unexamined.delete(id);
      this.#deadlines.delete(id);
      const tile = this.#index.tile(id);
      if (tile === undefined || tile.rectangle.timeLo < 0n) continue;
      if (tile.rectangle.timeHi === WHOLE_PLANE.timeHi) continue;
      const task = nextTileTask(tile, this.#facts());
      if (task === undefined) this.#await(tile);
      else this.#run(tile, task);
    }
  }

  #await(tile: Tile): void {
    const { window, lateAge, retention } = deadlinesOf(tile, this.#facts());
    const times = [window, retention, lateAge && this.#now + lateAge].filter(
      (t) => t !== undefined,
    );
    if (times.length > 0) this.#deadlines.set(tile.id, times.reduce(smaller));
  }

  #facts(): TileFacts {
    const { magneticDays, delayHours, lateRows: rows } = this.#shape;
    const index = this.#index;
    return {
      now: this.#now,
      expiryNow: 0n as Nanos,
      retention: { memoryHours: 0, magneticDays },
      settings: SETTINGS,
      usageOf: () => ({ state: '', rows, bytes: 0, series: 0, firstEntry: undefined, logBytes: 0 }),
      extentOf: () => undefined,
      ageOf: (generation) => this.#now - this.#openedAt.get(generation)!,
      rateOf: () => 0,
      neighbourOf: (id) => index.above(index.tile(id)!),
      neighbourBelow: (id) => index.below(index.tile(id)!),
      windows: { grownAt: (_, newest) => newest as Nanos, delay: nanos(delayHours) || undefined },
    };
  }

  #run(tile: Tile, task: TileTask): void {
    const changed = [task.kind === 'join' ? task.below : tile.id];
    if (task.kind === 'seal' || task.kind === 'join') this.#sealLateRows(tile);
    if (task.kind === 'merge' || task.kind === 'join') {
      const [a, b] = task.kind === 'join' ? [task.below, tile.id] : [tile.id, task.above];
      this.#index = assertDefined(this.#index.withMerge({ a, b, freezes: true }), 'a merge');
    } else if (task.kind === 'divide') {
      const above = task.cuts.map(() => this.#serial++ as TileId);
      this.#index = this.#index.withDivided({ tile: tile.id, cuts: task.cuts, above });
      changed.push(...above);
    } else if (task.kind === 'compact') this.#rewrite(tile, task.keys, [UNSPLIT]);
    else if (task.kind === 'retile') this.#rewrite(tile, task.keys, task.slots);
    else assert(task.kind === 'seal', `no task is a ${task.kind}`);
    for (const id of changed) this.#touch(id);
  }

  /** Has the tile and its neighbours examined. The next late row arrives before that. */
  #touch(id: TileId): void {
    const tile = this.#index.tile(id)!;
    if (this.#hasLateRows && this.#shape.lateRows > 0 && tile.active === undefined) {
      const generation = this.#serial++ as GenerationId;
      this.#openedAt.set(generation, this.#now);
      this.#index = this.#index.withGeneration({ tile: id, generation });
    }
    for (const each of [this.#index.below(tile), tile, this.#index.above(tile)])
      if (each !== undefined) this.#unexamined.add(each.id);
  }

  #sealLateRows(tile: Tile): void {
    const times = tile.objects.flatMap(({ minTime, maxTime }) => [minTime, maxTime]);
    const late = { times, keys: [0, 1], rows: this.#shape.lateRows, writes: 0 } as const;
    const generations = tile.frozen.length > 0 ? tile.frozen : [tile.active!];
    this.#replace(tile, { generations, added: [this.#object(late)] });
  }

  #rewrite(tile: Tile, removed: readonly string[], slots: readonly string[]): void {
    const inputs = tile.objects.filter(({ key }) => removed.includes(key)) as ModelledObject[];
    const rows = sumOf(inputs, (object) => object.rows);
    assert(rows < 9 * SETTINGS.objectRowsMax, 'a step is of bounded size');
    const times = inputs.flatMap(({ minTime, maxTime }) => [minTime, maxTime]);
    const most = Math.max(...inputs.map(({ writes }) => writes));
    const bounds = quantilesOf(inputs, slots.length);
    const added = slots.map((slot, at) => {
      const keys = [bounds[at]!, bounds[at + 1]!] as const;
      const part = { times, keys, rows: rows / slots.length, writes: most && most + 1 };
      return this.#object(part, slot);
    });
    this.#replace(tile, { removed, added });
  }

  #replace(
    { id: tile }: Tile,
    change: {
      generations?: readonly GenerationId[];
      removed?: readonly string[];
      added: TileObject[];
    },
  ): void {
    this.rows[change.removed ? 'rewritten' : 'sealed'] += sumOf(change.added, ({ rows }) => rows);
    this.#index = this.#index.withSealed({ tile, generations: [], removed: [], ...change });
  }

  /** Describes the series as a seal does. */
  #object({ times, keys, rows, writes }: Contents, slot = UNSPLIT): ModelledObject {
    const { objectRowsMax } = SETTINGS;
    const { series, columns } = this.#shape;
    const count = Math.ceil(Math.min(rows, ((keys[1] - keys[0]) * series) / columns));
    const longRows = count * longSeriesRows(objectRowsMax);
    const isDescribed =
      slot !== UNSPLIT || longRows > objectRowsMax || mustBeDescribed({ rows }, objectRowsMax);
    const isSettled = slot !== UNSPLIT && longRows <= rows;
    const facts = { count, slot: isSettled ? SETTLED : slot, ranges: [], sample: [1, 2, 3] };
    return {
      key: `tiles/1/${this.#serial++}`,
      rows,
      bytes: Math.ceil(rows),
      crc32: 0,
      minTime: times.reduce(smaller) as Nanos,
      maxTime: times.reduce(larger) as Nanos,
      dimensions: [],
      columns: [],
      measureNames: [],
      dimensionValues: new Map(),
      keys,
      writes,
      ...(isDescribed && { series: facts }),
    };
  }
}

/** Returns the bounds of ranges of keys that have equal numbers of rows. */
function quantilesOf(objects: readonly ModelledObject[], parts: number): readonly number[] {
  const rowsBelow = (key: number): number =>
    sumOf(objects, ({ rows, keys: [from, until] }) => {
      return rows * Math.min(1, Math.max(0, (key - from) / (until - from)));
    });
  const points = objects.flatMap(({ keys }) => keys).sort((a, b) => a - b);
  const below = points.map(rowsBelow);
  const inner = Array.from({ length: parts - 1 }, (_, part) => {
    const rows = (below.at(-1)! * (part + 1)) / parts;
    const at = below.findIndex((each) => each >= rows);
    const share = (rows - below[at - 1]!) / (below[at]! - below[at - 1]!);
    return points[at - 1]! + share * (points[at]! - points[at - 1]!);
  });
  return [points[0]!, ...inner, points.at(-1)!];
}
