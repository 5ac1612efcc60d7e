/**
 * Looks after all tiles: finds out what each needs (tile-needs.ts) and has it done (tile-work.ts),
 * one thing at a time.
 *
 *   watched   tiles that have hot rows, were changed lately, or are to expire soon
 *   pass      the most urgent need of any watched tile ─► done ─► next pass; none ─► sleep
 *   relieve   before all else: memory nearly full ─► the largest generation is sealed
 *
 * Work that only makes queries faster (divide, merge, compact) takes half of the time at most.
 * After a failure a tile is left alone for a while. Nothing is lost by that, as its rows stay where
 * they are. A restart begins with all tiles watched.
 *
 * Tiles that another process owns are watched too, because this process may come to own them, but
 * nothing is done to them.
 */
import { assertDefined } from '../base/assert.ts';
import type { GenerationId, Nanos, TileId } from '../base/brand.ts';
import type { CatalogChange } from '../catalog/api.ts';
import { type Clock, nowNanos } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import type { Registry } from '../host/metrics.ts';
import type { Timers } from '../host/timers.ts';
import type { GenerationUsage, TimeExtent } from '../memory/api.ts';
import { RunFailure } from '../scan/api.ts';
import { generationsOf, storedIn, type Tile, type TileObject } from '../tiles/api.ts';
import { ExpiryClock, type ExpiryClockOptions } from './expiry-clock.ts';
import { type TileTaskMetrics, tileTaskMetrics, type WorkKind } from './metrics.ts';
import { horizons, type TileFacts, type TileNeed, tileNeed } from './tile-needs.ts';
import { TileWork, type TileWorkOptions } from './tile-work.ts';

export interface TileSchedulerOptions
  extends Omit<TileWorkOptions, 'metrics'>,
    Pick<ExpiryClockOptions, 'keptIn'> {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  readonly registry?: Registry;
}

/** How often tiles are looked at when nothing was found to do. */
const PASS_MS = 1000;
/**
 * After each pass the keeper rests for so many times as long, so that looking at very many tiles
 * takes a fiftieth of the time at most.
 */
const PASS_REST = 49;
/** After this time the work on a tile is tried again that has failed. */
const RETRY_MS = 30_000;
/** After this time at the earliest the keeper walks over the series of a generation again. */
const EXTENT_MS = 10_000;

/** Kinds of work, the most urgent first. */
const URGENCY: readonly TileNeed['kind'][] = [
  'expire',
  'forget',
  'seal',
  'cut',
  'divide',
  'merge',
  'compact',
];
const UNHURRIED: ReadonlySet<WorkKind> = new Set<WorkKind>(['divide', 'merge', 'compact']);

interface SeenGeneration {
  readonly sinceNanos: bigint;
  readonly sinceElapsedMs: number;
  readonly sinceRows: number;
  extent: TimeExtent | undefined;
  extentMs: number;
  extentRows: number;
}

export class TileScheduler {
  readonly #options: TileSchedulerOptions;
  readonly #work: TileWork;
  readonly #metrics: TileTaskMetrics | undefined;
  readonly #expiry: ExpiryClock;
  readonly #watched = new Set<TileId>();
  readonly #seen = new Map<GenerationId, SeenGeneration>();
  readonly #retryMs = new Map<TileId, number>();
  #restUntilMs = 0;
  #nextPassMs = 0;
  #isRelieving = false;
  #ending: (() => void)[] = [];
  #passing: Promise<unknown> = Promise.resolve();
  #isPassing = false;
  #isStopped = false;

  constructor(options: TileSchedulerOptions) {
    this.#options = options;
    this.#expiry = new ExpiryClock(options);
    const usage = () => ({
      tiles: options.catalog.state.tiles.tileCount,
      watched: this.#watched.size,
      kept: this.#expiry.keptTiles,
      clockAheadMs: this.#expiry.aheadMs(),
      oldestMs: this.#oldestMs(),
    });
    this.#metrics = options.registry && tileTaskMetrics(options.registry, usage);
    this.#work = new TileWork({ ...options, metrics: this.#metrics });
  }

  #oldestMs(): number {
    const { clock, memory } = this.#options;
    const nowMs = clock.elapsedMs();
    let sinceMs = nowMs;
    for (const [generation, seen] of this.#seen) {
      const hasRows = (memory.usageOf(generation)?.rows ?? 0) > 0;
      if (hasRows) sinceMs = Math.min(sinceMs, seen.sinceElapsedMs);
    }
    return nowMs - sinceMs;
  }

  start(): void {
    const { catalog, timers } = this.#options;
    for (const table of catalog.state.tables.keys()) {
      for (const tile of catalog.state.tiles.within(table)) {
        this.#watched.add(tile.id);
        for (const generation of generationsOf(tile)) this.#seenOf(generation);
      }
    }
    this.#ending.push(catalog.onChange((change) => this.#follow(change)));
    void this.#queue(() => this.#expiry.open(() => this.#newestStoredMs()));
    // A process that ended between a seal and its trimming has left entries in the log that are not
    // needed any more.
    this.#trimInBackground();
    this.#ending.push(timers.every(PASS_MS, () => this.#passInBackground()));
  }

  /** Stops after the work that is under way. The next start does the rest. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const end of this.#ending.splice(0)) end();
    await this.#passing;
    await this.#options.sealer.stop();
  }

  /** Does all work that is due now, without rests, for callers who have just moved the clock. */
  settle(): Promise<void> {
    return this.#queue(async () => {
      this.#watchAll();
      this.#restUntilMs = 0;
      this.#retryMs.clear();
      // Extents that were found some seconds ago may be out of date.
      for (const seen of this.#seen.values()) seen.extentRows = -1;
      while (!this.#isStopped && (await this.#pass({ rests: false })));
    });
  }

  /**
   * Seals rows that have been read from the log until there is room for more, when a start finds
   * more rows than fit.
   */
  makeSpace(): Promise<void> {
    return this.#queue(async () => {
      this.#watchAll();
      while (!this.#isStopped && (await this.#relieve()));
    });
  }

  /**
   * Does something with tiles in turn with the background work, of which the most urgent comes
   * first. Work that only makes queries faster waits, as it would replace the same objects.
   */
  between<T>(work: (tiles: TileWork) => Promise<T>): Promise<T> {
    void this.#queue(async () => {
      this.#restUntilMs = Math.max(this.#restUntilMs, this.#options.clock.elapsedMs() + PASS_MS);
      if (!this.#isStopped) await this.#pass({ rests: true });
    });
    return new Promise((resolve, reject) => {
      void this.#queue(async () => {
        if (this.#isStopped) reject(new RunFailure('cancelled', 'the server stops'));
        else await work(this.#work).then(resolve, reject);
      });
    });
  }

  /** Gives up objects that no tile has. */
  retire(objects: readonly TileObject[]): void {
    this.#work.retire(objects);
  }

  #passInBackground(): void {
    const { clock } = this.#options;
    if (this.#isPassing || this.#isStopped || clock.elapsedMs() < this.#nextPassMs) return;
    void this.#queue(async () => {
      for (let isDone = true; isDone && !this.#isStopped; ) {
        const startMs = clock.elapsedMs();
        isDone = await this.#pass({ rests: true });
        const endMs = clock.elapsedMs();
        this.#nextPassMs = endMs + (endMs - startMs) * PASS_REST;
      }
    });
  }

  #queue(work: () => Promise<void>): Promise<void> {
    const done = this.#passing.then(async () => {
      this.#isPassing = true;
      try {
        await work();
      } catch (error) {
        this.#options.logger.error({ err: error }, 'looking after the tiles failed');
      } finally {
        this.#isPassing = false;
      }
    });
    this.#passing = done;
    return done;
  }

  /** Watches tiles too whose needs change by the clock alone: old ones that are to expire. */
  #watchAll(): void {
    const { state } = this.#options.catalog;
    for (const table of state.tables.values()) {
      const { kept } = horizons({ ...this.#times(), retention: table.retention });
      for (const tile of state.tiles.within(table.id)) {
        if (tile.rectangle.timeHi <= kept || tile.active !== undefined) this.#watched.add(tile.id);
      }
    }
  }

  #follow(change: CatalogChange): void {
    switch (change.kind) {
      case 'table-updated':
        for (const tile of this.#options.catalog.state.tiles.within(change.table.id)) {
          this.#watched.add(tile.id);
        }
        return;
      case 'schema-extended':
      case 'columns-renamed':
      case 'shard-owned':
        return;
      default:
        for (const id of change.tiles.touched) this.#watchWithLower(id);
        for (const { generation } of change.tiles.opened) this.#seenOf(generation);
        for (const generation of change.tiles.dropped) this.#seen.delete(generation);
        // The hot rows of a deleted table are never sealed, so no seal trims the log.
        if (change.kind === 'table-deleted') this.#trimInBackground();
    }
  }

  #trimInBackground(): void {
    void this.#queue(async () => {
      await this.#options.memory.trimLogs();
    });
  }

  /** Watches the tile, and the one below it in time, which may be merged with it. */
  #watchWithLower(id: TileId): void {
    this.#watched.add(id);
    const { tiles } = this.#options.catalog.state;
    const tile = tiles.tile(id);
    if (tile === undefined) return;
    const { spaceLo, timeLo } = tile.rectangle;
    const lower = tiles.at(tile.table, spaceLo, timeLo - 1n);
    if (lower !== undefined) this.#watched.add(lower.id);
  }

  /** Does the most urgent work. Returns false when there is none. */
  async #pass({ rests }: { readonly rests: boolean }): Promise<boolean> {
    if (await this.#relieve()) return true;
    await this.#expiry.store();
    this.#watchExpiring();
    const urgent = this.#mostUrgent(rests);
    if (urgent === undefined) return false;
    return await this.#do(urgent.tile.id, urgent.need.kind, rests, () =>
      this.#work.run(urgent.tile.id, urgent.need),
    );
  }

  #mostUrgent(rests: boolean): { readonly tile: Tile; readonly need: TileNeed } | undefined {
    const { catalog, clock } = this.#options;
    const elapsedMs = clock.elapsedMs();
    const isResting = rests && elapsedMs < this.#restUntilMs;
    let best: { readonly tile: Tile; readonly need: TileNeed } | undefined;
    for (const id of this.#watched) {
      const tile = catalog.state.tiles.tile(id);
      // The tiles of a table that is being restored must stay as they are until it is complete.
      if (tile === undefined || catalog.tableById(tile.table)?.isRestoring) {
        this.#watched.delete(id);
        continue;
      }
      if ((this.#retryMs.get(id) ?? 0) > elapsedMs) continue;
      const isOwned = this.#isOwned(id);
      if (!isOwned && generationsOf(tile).length > 0) continue;
      const need = tileNeed(tile, this.#factsOf(tile));
      if (need === undefined) {
        // Deleted rows are forgotten by the clock alone.
        const isAtRest = generationsOf(tile).length === 0 && tile.deleted === undefined;
        if (isAtRest) this.#watched.delete(id);
        continue;
      }
      if (!isOwned || (isResting && UNHURRIED.has(need.kind))) continue;
      if (best === undefined || urgencyOf(need) < urgencyOf(best.need)) best = { tile, need };
    }
    return best;
  }

  #isOwned(id: TileId): boolean {
    return this.#options.isOwned?.(id) ?? true;
  }

  #factsOf(tile: Tile): TileFacts {
    const { catalog, clock, memory, settings } = this.#options;
    const { retention } = assertDefined(catalog.tableById(tile.table), `table ${tile.table}`);
    const usageOf: TileFacts['usageOf'] = (generation) =>
      assertDefined(memory.usageOf(generation), `generation ${generation}`);
    return {
      ...this.#times(),
      retention,
      settings,
      usageOf,
      extentOf: (generation) => this.#extentOf(generation),
      ageOf: (generation) => {
        const { sinceNanos, sinceElapsedMs } = this.#seenOf(generation);
        // The table's clock can be moved by hand; the other one goes on when that falls back.
        const passed = BigInt(Math.floor(clock.elapsedMs() - sinceElapsedMs)) * 1_000_000n;
        const byClock = nowNanos(clock) - sinceNanos;
        return byClock > passed ? byClock : passed;
      },
      rateOf: (generation) => {
        const { sinceElapsedMs, sinceRows } = this.#seenOf(generation);
        const seconds = Math.max(1, (clock.elapsedMs() - sinceElapsedMs) / 1000);
        return (usageOf(generation).rows - sinceRows) / seconds;
      },
      neighbourOf: (id) => {
        const above = catalog.state.tiles.mergeable(id);
        return above === undefined ? undefined : catalog.state.tiles.tile(above);
      },
    };
  }

  #seenOf(generation: GenerationId): SeenGeneration {
    let seen = this.#seen.get(generation);
    if (seen === undefined) {
      const { clock, memory } = this.#options;
      seen = {
        sinceNanos: nowNanos(clock),
        sinceElapsedMs: clock.elapsedMs(),
        sinceRows: memory.usageOf(generation)?.rows ?? 0,
        extent: undefined,
        extentMs: Number.NEGATIVE_INFINITY,
        extentRows: -1,
      };
      this.#seen.set(generation, seen);
    }
    return seen;
  }

  #extentOf(generation: GenerationId): TimeExtent | undefined {
    const { memory, clock } = this.#options;
    const seen = this.#seenOf(generation);
    const rows = memory.usageOf(generation)?.rows ?? 0;
    const elapsedMs = clock.elapsedMs();
    const isFresh =
      seen.extentRows === rows ||
      (elapsedMs - seen.extentMs < EXTENT_MS && rows < seen.extentRows * 2);
    if (!isFresh) {
      seen.extent = memory.extentOf(generation);
      seen.extentMs = elapsedMs;
      seen.extentRows = rows;
    }
    return seen.extent;
  }

  #times(): Pick<TileFacts, 'now' | 'expiryNow'> {
    return { now: nowNanos(this.#options.clock), expiryNow: this.#expiry.now() };
  }

  /** Expired tiles are the oldest of their table, so few are looked at. */
  #watchExpiring(): void {
    const { catalog } = this.#options;
    const { now, expiryNow } = this.#times();
    let keptTiles = 0;
    for (const { id, retention } of catalog.state.tables.values()) {
      const { kept } = horizons({ now, expiryNow, retention });
      const timeHi = horizons({ now, expiryNow: now, retention }).kept as Nanos;
      for (const tile of catalog.state.tiles.within(id, { timeHi })) {
        if (tile.rectangle.timeHi > timeHi || !hasRows(tile)) continue;
        if (tile.rectangle.timeHi <= kept) this.#watched.add(tile.id);
        else keptTiles++;
      }
    }
    this.#expiry.keep(keptTiles);
  }

  /** Returns the newest time of a stored row or of a change of a table. */
  #newestStoredMs(): number | undefined {
    const { catalog, memory } = this.#options;
    const times: number[] = [];
    for (const { id, updatedMs } of catalog.state.tables.values()) {
      times.push(updatedMs);
      for (const tile of catalog.state.tiles.within(id)) {
        const hot = generationsOf(tile).map((one) => memory.extentOf(one)?.newest);
        const newest = [...hot, ...tile.objects.map(({ maxTime }) => maxTime)];
        times.push(...newest.map((nanos) => (nanos === undefined ? 0 : Number(nanos) / 1e6)));
      }
    }
    return times.reduce<number | undefined>((a, b) => Math.max(a ?? b, b), undefined);
  }

  /**
   * Seals the largest generation while memory is short. When the log has grown long, it seals the
   * generation that needs most of it: otherwise a table with few writes would keep everything that
   * others have written since.
   */
  async #relieve(): Promise<boolean> {
    const { memory, settings } = this.#options;
    const { usedBytes, limitBytes } = memory.usage();
    const bound = this.#isRelieving ? settings.pressureEnd : settings.pressureBegin;
    this.#isRelieving = usedBytes >= limitBytes * bound;
    const tile = this.#isRelieving
      ? this.#first(({ bytes }) => bytes)
      : this.#first(({ logBytes }) => (logBytes > settings.logBytesMax ? logBytes : 0));
    if (tile === undefined) return false;
    return await this.#do(tile.id, 'relieve', false, () => this.#work.relieve(tile.id));
  }

  /** Returns the tile with the generation that weighs most, or undefined when none has a weight. */
  #first(weightOf: (usage: GenerationUsage) => number): Tile | undefined {
    const { catalog, memory, clock } = this.#options;
    const elapsedMs = clock.elapsedMs();
    let first: Tile | undefined;
    let most = 0;
    for (const id of this.#watched) {
      const tile = catalog.state.tiles.tile(id);
      if (tile === undefined || (this.#retryMs.get(id) ?? 0) > elapsedMs) continue;
      if (!this.#isOwned(id)) continue;
      for (const generation of generationsOf(tile)) {
        const usage = memory.usageOf(generation);
        const weight = usage === undefined ? 0 : weightOf(usage);
        if (weight <= most) continue;
        most = weight;
        first = tile;
      }
    }
    return first;
  }

  async #do(
    tile: TileId,
    kind: WorkKind,
    rests: boolean,
    work: () => Promise<void>,
  ): Promise<boolean> {
    const { catalog, clock, logger } = this.#options;
    const startMs = clock.elapsedMs();
    const { tiles } = catalog.state;
    try {
      await work();
      // Work that changed nothing would be found again at once, for ever.
      const isChanged = catalog.state.tiles.tile(tile) !== tiles.tile(tile);
      if (isChanged) this.#retryMs.delete(tile);
      else this.#retryMs.set(tile, clock.elapsedMs() + PASS_MS);
      const tookMs = clock.elapsedMs() - startMs;
      this.#metrics?.done(kind, tookMs / 1000);
      logger.info({ tile, kind, ms: Math.round(tookMs) }, 'tile work done');
      if (rests && UNHURRIED.has(kind)) this.#restUntilMs = clock.elapsedMs() + tookMs;
    } catch (error) {
      this.#metrics?.failed(kind);
      this.#retryMs.set(tile, clock.elapsedMs() + RETRY_MS);
      logger.error({ err: error, tile, kind }, 'tile work failed; it will be tried again');
    }
    return true;
  }
}

function hasRows(tile: Tile): boolean {
  return storedIn(tile).length > 0 || generationsOf(tile).length > 0;
}

function urgencyOf({ kind }: TileNeed): number {
  return URGENCY.indexOf(kind);
}
