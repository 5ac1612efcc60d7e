/**
 * Finds the tiles that have a maintenance task. Nothing is polled: the policy
 * (maintenance/policy/tile-policy.ts) examines a tile only after an event that may give it a task.
 *
 *   a metadata record ──────┐                  ┌─► has a task: task-queue.ts
 *   new hot rows ───────────┤                  │
 *   a deadline has passed ──┼─► examine ───────┼─► has none: waits for its next deadline
 *   its shard is now ours ──┘                  └─► belongs to another process: waits for its shard
 *
 * The cost is therefore proportional to what happens, and not to the number of tables or tiles.
 * Only a start, and a change of a table's settings, list tiles that have not changed.
 */
import { assertDefined } from '../../base/assert.ts';
import type { GenerationId, Nanos, ShardId, TableId, TileId } from '../../base/brand.ts';
import { PriorityQueue } from '../../base/collections/priority-queue.ts';
import { floorMs, type MsRange } from '../../base/time/ms-ranges.ts';
import {
  allViewsOf,
  type Catalog,
  type CatalogChange,
  isDormant,
  isExpiryPaused,
  isNeededByView,
  sourceIdOf,
  storedRetention,
  type TableEntry,
} from '../../catalog/api.ts';
import { type Clock, nowNanos } from '../../host/clock.ts';
import type { MemoryStore } from '../../memory/api.ts';
import { generationsOf, shardOf, type Tile } from '../../tiles/api.ts';
import { ExpiringTiles } from '../expiry/expiring-tiles.ts';
import type { ExpiryClock } from '../expiry/expiry-clock.ts';
import { FlushCandidates } from '../policy/flush-candidates.ts';
import { GenerationStats } from '../policy/generation-stats.ts';
import {
  deadlinesOf,
  nextTileTask,
  type TileFacts,
  type TileTask,
  type Times,
} from '../policy/tile-policy.ts';
import type { TileSettings } from '../policy/tile-settings.ts';
import { dueMsOf, nanosOf } from '../policy/tile-times.ts';
import { retilingDelayOf } from '../policy/windows.ts';
import { knownHotRows } from './known-hot-rows.ts';
import { TaskQueue } from './task-queue.ts';

export interface DueTilesOptions {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
  readonly settings: TileSettings;
  readonly clock: Clock;
  readonly expiry: Pick<ExpiryClock, 'now' | 'keep'>;
  readonly isOwned: (tile: TileId) => boolean;
  /** Called for a tile that is gone, or has no task for this process. */
  readonly onIdle: (tile: TileId) => void;
  /** Called if the policy throws. The tile is examined again only after an event or a backoff. */
  readonly onError: (tile: TileId, error: unknown) => void;
}

/** Tiles that are examined at once, so that a start or a failover does not stall the event loop. */
const EXAMINED_AT_ONCE_MAX = 200;

/** A backfill stays until a downsampled view's retention has passed it, which causes no event. */
const HELD_RECHECK_MS = 86_400_000;

export class DueTiles {
  readonly #options: DueTilesOptions;
  readonly #stats: GenerationStats;
  readonly #expiring: ExpiringTiles;
  readonly #flushes: FlushCandidates;
  readonly #tasks = new TaskQueue();
  readonly #tileOf = new Map<GenerationId, TileId>();
  readonly #unexamined = new Set<TileId>();
  /** Tiles without a task, by their next deadline on the wall, trusted and monotonic clock. */
  readonly #byClock = new PriorityQueue<TileId>();
  readonly #byTrusted = new PriorityQueue<TileId>();
  readonly #byElapsed = new PriorityQueue<TileId>();
  /** Tiles on which no task may run, until a time of the monotonic clock. */
  readonly #backoffs = new PriorityQueue<TileId>();
  /** Tiles of other processes that have a task or hot rows. */
  readonly #foreign = new Map<ShardId, Set<TileId>>();
  /** Tiles that have hot rows, deleted rows or a task. */
  readonly #watched = new Set<TileId>();
  /** Expired tiles that a materialized view still needs. Any change of rows may release them. */
  readonly #held = new Set<TileId>();
  /** The newest row of each window, and when it was first seen. */
  readonly #growth = new Map<TileId, { readonly newest: bigint; readonly at: Nanos }>();
  /** Whether re-tiling was allowed when the tiles were last examined. */
  #isRetiling = true;
  /** The same for the end of stripes. */
  #endsStripes = true;

  constructor(options: DueTilesOptions) {
    this.#options = options;
    this.#stats = new GenerationStats(options);
    this.#expiring = new ExpiringTiles(options.catalog);
    this.#flushes = new FlushCandidates({
      ...options,
      tileOf: (generation) => this.#tileOf.get(generation),
      isAvailable: (id) => !this.#backoffs.has(id) && options.isOwned(id),
      onRemoved: (id) => this.#unexamined.add(id),
    });
  }

  /** Whether update() has left tiles for its next call. */
  get isBehind(): boolean {
    return this.#unexamined.size > 0 || this.#expiring.isBehind;
  }

  usage(): { readonly watched: number; readonly due: number; readonly oldestMs: number } {
    this.#collectWrites();
    return { watched: this.#watched.size, due: this.#tasks.size, oldestMs: this.#stats.oldestMs() };
  }

  /** Begins with all tiles, and follows the catalog until the returned function is called. */
  watch(): () => void {
    const { catalog } = this.#options;
    for (const table of catalog.state.tables.keys()) {
      for (const tile of this.#reset(table)) {
        for (const generation of generationsOf(tile)) {
          this.#track(generation, tile.id);
          this.#stats.written(generation);
        }
      }
    }
    return catalog.onChange((change) => this.#follow(change));
  }

  /** Finds the candidates for a flush during WAL replay, which may precede watch(). */
  weighAll(): void {
    const { tables, tiles } = this.#options.catalog.state;
    for (const table of tables.keys()) {
      for (const { id } of tiles.resident(table)) this.#flushes.weigh(id);
    }
  }

  /** Keeps tasks off the tile for a while. */
  backOff(id: TileId, delayMs: number): void {
    this.#backoffs.set(id, this.#options.clock.elapsedMs() + delayMs);
    this.#tasks.delete(id);
  }

  /** Ends all backoffs, and makes the next examinations use exact time extents. */
  hurry(): void {
    const { tiles } = this.#options.catalog.state;
    this.#collectWrites();
    for (const queue of [this.#backoffs, this.#byElapsed]) {
      for (const id of queue.takeUpTo(Number.POSITIVE_INFINITY)) this.#unexamined.add(id);
    }
    for (const id of this.#unexamined) {
      const active = tiles.tile(id)?.active;
      if (active !== undefined) this.#stats.expireExtent(active);
    }
  }

  /** Examines the tiles that have had an event. */
  update(): void {
    const { clock, expiry } = this.#options;
    const times = this.#times();
    this.#followUpgrade();
    this.#collectWrites();
    const due = [
      this.#byClock.takeUpTo(floorMs(times.now)),
      this.#byTrusted.takeUpTo(floorMs(times.expiryNow)),
      this.#byElapsed.takeUpTo(clock.elapsedMs()),
      this.#backoffs.takeUpTo(clock.elapsedMs()),
      this.#expiring.take(times),
      this.#takenOver(),
    ];
    for (const id of due.flat()) this.#unexamined.add(id);
    expiry.keep(this.#expiring.keptTiles);
    let examined = 0;
    for (const id of this.#unexamined) {
      if (examined++ === EXAMINED_AT_ONCE_MAX) return;
      this.#unexamined.delete(id);
      this.#examine(id, times);
    }
  }

  /** Returns the tile to seal early, if memory or a WAL is too full. */
  nextFlush(): TileId | undefined {
    return this.#flushes.next();
  }

  /** Returns the next task of a kind that may run. Its tile is examined again afterwards. */
  nextTask(mayRun: (kind: TileTask['kind']) => boolean): readonly [TileId, TileTask] | undefined {
    for (let id = this.#tasks.take(mayRun); id !== undefined; id = this.#tasks.take(mayRun)) {
      // The task is picked again, because the tile or its owner may have changed while it waited.
      const task = this.#examine(id, this.#times());
      if (task === undefined || !mayRun(task.kind)) continue;
      this.#tasks.delete(id);
      this.#unexamined.add(id);
      return [id, task];
    }
    return undefined;
  }

  #followUpgrade(): void {
    const { catalog } = this.#options;
    const [wasRetiling, endedStripes] = [this.#isRetiling, this.#endsStripes];
    this.#isRetiling = catalog.compatibility.allows('retiling');
    this.#endsStripes = catalog.compatibility.allows('ended-stripes');
    if ((this.#isRetiling && !wasRetiling) || (this.#endsStripes && !endedStripes))
      for (const id of catalog.state.tables.keys()) this.#reset(id);
  }

  #follow(change: CatalogChange): void {
    if (change.kind === 'table-updated') this.#reset(change.table.id);
    if (change.kind === 'table-deleted') this.#expiring.reset(change.table.id);
    const source = 'table' in change ? sourceIdOf(change.table) : undefined;
    if (source !== undefined) this.#reset(source);
    if (!('tiles' in change)) return;
    if (
      change.tiles.dropped.length + change.tiles.retired.length > 0 ||
      'mutated' in change ||
      'refreshed' in change
    ) {
      for (const id of this.#held) this.#unexamined.add(id);
      this.#held.clear();
    }
    const { tiles } = this.#options.catalog.state;
    for (const id of change.tiles.touched) {
      this.#unexamined.add(id);
      const tile = tiles.tile(id);
      if (tile === undefined) continue;
      // Its neighbours may now be merged with it.
      const { spaceLo, timeLo, timeHi } = tile.rectangle;
      const points = [
        [spaceLo, timeLo - 1n],
        [spaceLo, timeHi],
        [spaceLo - 1n, timeLo],
      ] as const;
      for (const [space, time] of points) {
        const neighbour = tiles.at(tile.table, space, time);
        if (neighbour !== undefined) this.#unexamined.add(neighbour.id);
      }
    }
    for (const { generation, tile } of change.tiles.opened) this.#track(generation, tile);
    for (const generation of change.tiles.dropped) {
      this.#tileOf.delete(generation);
      this.#stats.forget(generation);
    }
  }

  /** Has all tiles of a table examined, and returns them. */
  #reset(table: TableId): readonly Tile[] {
    const tiles = this.#options.catalog.state.tiles.resident(table);
    for (const { id } of tiles) this.#unexamined.add(id);
    this.#expiring.reset(table);
    return tiles;
  }

  #track(generation: GenerationId, tile: TileId): void {
    this.#tileOf.set(generation, tile);
    this.#stats.track(generation);
  }

  #collectWrites(): void {
    for (const generation of this.#options.memory.takeChanged()) {
      const tile = this.#tileOf.get(generation);
      if (tile === undefined) continue;
      this.#stats.written(generation);
      this.#unexamined.add(tile);
      this.#flushes.weigh(tile);
    }
  }

  /** Returns the waiting tiles of the shards that this process has come to own. */
  #takenOver(): readonly TileId[] {
    return [...this.#foreign].flatMap(([shard, tiles]) => {
      const [any] = tiles;
      if (any !== undefined && !this.#options.isOwned(any)) return [];
      this.#foreign.delete(shard);
      return [...tiles];
    });
  }

  /** Moves the tile to the queue where it belongs. Returns its task, if that may run now. */
  #examine(id: TileId, times: Times): TileTask | undefined {
    const { catalog, onIdle, onError } = this.#options;
    const tile = catalog.state.tiles.tile(id);
    const table = tile && catalog.tableById(tile.table);
    this.#flushes.weigh(id);
    for (const queue of [this.#byClock, this.#byTrusted, this.#byElapsed]) queue.delete(id);
    this.#foreign.get(shardOf(id, catalog.state))?.delete(id);
    this.#watched.delete(id);
    if (tile === undefined) this.#growth.delete(id);
    try {
      const isOpen = tile !== undefined && table !== undefined && !isDormant(catalog.state, table);
      const task = isOpen ? this.#taskOf(tile, this.#factsOf(table, times)) : undefined;
      if (tile === undefined || task === undefined) this.#tasks.delete(id);
      else this.#tasks.add(id, tile.table, task.kind);
      if (task === undefined && !this.#backoffs.has(id)) onIdle(id);
      return task;
    } catch (error) {
      onError(id, error);
      return undefined;
    }
  }

  /** Returns the task that may run on a tile now, or makes the tile wait for the next event. */
  #taskOf(tile: Tile, facts: TileFacts): TileTask | undefined {
    const { catalog, memory, isOwned } = this.#options;
    const { id } = tile;
    const generations = generationsOf(tile);
    this.#expiring.expect(tile, facts.retention, facts);
    // The policy needs all hot rows, and WAL replay may have deferred some.
    const isOurs = isOwned(id) && !generations.some((each) => memory.usageOf(each)?.isDeferred);
    const isUnknown = !isOurs && generations.length > 0;
    const task = isUnknown ? undefined : nextTileTask(tile, facts);
    if (generations.length > 0 || tile.deleted || task) this.#watched.add(id);
    if (task === undefined && !isUnknown) this.#awaitDeadlines(tile, facts);
    else if (isOurs) return this.#backoffs.has(id) ? undefined : task;
    else {
      const shard = shardOf(id, catalog.state);
      this.#foreign.set(shard, (this.#foreign.get(shard) ?? new Set<TileId>()).add(id));
    }
    return undefined;
  }

  #awaitDeadlines(tile: Tile, facts: TileFacts): void {
    const { id, active } = tile;
    const { retention, lateAge, deletion, window } = deadlinesOf(tile, facts);
    const waitMs = dueMsOf(lateAge);
    // A generation ages by whichever clock advances more.
    this.#byClock.set(
      id,
      Math.min(dueMsOf(retention), dueMsOf(window), floorMs(facts.now) + waitMs),
    );
    this.#byElapsed.set(id, this.#options.clock.elapsedMs() + waitMs);
    this.#byTrusted.set(id, dueMsOf(deletion));
    if (this.#held.has(id)) this.#byTrusted.lower(id, floorMs(facts.expiryNow) + HELD_RECHECK_MS);
    if (active !== undefined) this.#byElapsed.lower(id, this.#stats.extentRefreshMs(active));
  }

  #factsOf(table: TableEntry, { now, expiryNow }: Times): TileFacts {
    const { catalog, memory, settings } = this.#options;
    const { tiles } = catalog.state;
    const tileOf = (id: TileId) => assertDefined(tiles.tile(id), `tile ${id}`);
    return {
      now,
      expiryNow,
      retention: storedRetention(catalog.state, table),
      expiryResumes: isExpiryPaused(table, floorMs(expiryNow))
        ? nanosOf(table.expiryResumesMs!)
        : undefined,
      views:
        allViewsOf(catalog.state, table).length === 0
          ? undefined
          : { declared: table.retention, needs: (tile, times) => this.#isHeld(table, tile, times) },
      settings,
      windows: !this.#isRetiling
        ? undefined
        : {
            grownAt: (id, newest) => this.#grownAt(id, newest, now),
            delay: retilingDelayOf(table),
          },
      usageOf: (generation) =>
        assertDefined(memory.usageOf(generation), `generation ${generation}`),
      extentOf: (generation) => this.#stats.extentOf(generation),
      ageOf: (generation) => this.#stats.ageOf(generation, now),
      rateOf: (generation) => this.#stats.rateOf(generation),
      neighbourOf: (id) => tiles.above(tileOf(id)),
      neighbourBelow: (id) => tiles.below(tileOf(id)),
      neighbourBeside: (id) => tiles.beside(tileOf(id)),
      stripesBeside: this.#endsStripes ? (id) => tiles.stripesBeside(tileOf(id)) : undefined,
    };
  }

  #grownAt(id: TileId, newest: bigint, now: Nanos): Nanos {
    const known = this.#growth.get(id);
    if (known?.newest === newest) return known.at;
    this.#growth.set(id, { newest, at: now });
    return now;
  }

  #isHeld(table: TableEntry, tile: Tile, times: MsRange): boolean {
    const { catalog, memory, expiry } = this.#options;
    // The same release allows both, so the tile is examined again when re-tiling begins.
    if (!catalog.compatibility.allows('final-bins')) return true;
    const known = knownHotRows(memory, tile);
    const isHeld = isNeededByView(catalog.state, table, times, floorMs(expiry.now()), known);
    if (isHeld) this.#held.add(tile.id);
    return isHeld;
  }

  #times(): Times {
    return { now: nowNanos(this.#options.clock), expiryNow: this.#options.expiry.now() };
  }
}
