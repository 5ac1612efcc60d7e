/**
 * Keeps the resident part of the tile index small (tiles/manifest.ts). One member of a cluster does
 * this for all shards.
 *
 *   more tiles than the budget      the longest spans of cold tiles are offloaded to manifests
 *   a manifest has expired tiles    it is inlined, after which maintenance expires them as usual
 *   or tiles that await re-tiling   it is inlined too (offloaded-retiling.ts)
 *   a lost one has only such tiles  it is dropped, which makes its objects orphans
 *
 * An index within its budget never gets a manifest, so earlier releases can still open it.
 */
import { assertDefined } from '../../base/assert.ts';
import type { Nanos, TableId, TileId } from '../../base/brand.ts';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import type { Steps } from '../../base/concurrency/steps.ts';
import {
  EXPIRED_TILES_WAITING_MAX,
  MANIFEST_CHARS_MAX,
  MANIFEST_TILES_MAX,
  SET_ASIDE_OBJECTS_MAX,
  TILE_RESIDENT_MS,
} from '../../base/limits/manifests.ts';
import { overlaps } from '../../base/numbers/intervals.ts';
import {
  allViewsOf,
  backfilledBins,
  type Catalog,
  type CatalogChange,
  type CatalogState,
  expiryGraceNanos,
  hasStagedChanges,
  isDormant,
  isExpiryPaused,
  offloadOperation,
  readSetOf,
  retentionHorizon,
  storedRetention,
  type TableEntry,
  timesOf,
} from '../../catalog/api.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { type Clock, nowNanos } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import { runInTurns, type Timers } from '../../host/timers.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import {
  entriesOf,
  type Manifest,
  ManifestsNeeded,
  manifestContentsOf,
  manifestTotalsOf,
  offloadableSpans,
  type Tile,
  type TileSpan,
  WHOLE_PLANE,
} from '../../tiles/api.ts';
import { inlineManifest } from './inline-manifest.ts';
import { OffloadedRetiling, type OffloadedRetilingOptions } from './offloaded-retiling.ts';

export interface TileOffloaderOptions extends Pick<OffloadedRetilingOptions, 'retiling'> {
  readonly catalog: Catalog;
  readonly magnetic: MagneticStore;
  /** The budget of resident tiles, apart from one for each table. */
  readonly residentTilesMax: number;
  /** Whether this member does the work. */
  readonly isOurs: () => boolean;
  /** Returns the trusted time. Without it, no lost manifest is dropped. */
  readonly dropsAt?: () => Nanos;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'after'>;
  readonly logger: Pick<Logger, 'info' | 'error'>;
}

/** Offloading continues down to this share of the budget, so that it works in batches. */
const LOW_WATERMARK = 0.75;
/** A small budget has room for fewer recent changes, so tiles stay for this long per tile of it. */
const RESIDENT_MS_PER_TILE = 30;
const RESIDENT_MS_MIN = 1000;
/**
 * Passes follow each other, and inlined tiles stay, for this share of the time of changed tiles.
 */
const SHORT_SHARE = 1 / 10;
const TABLES_PER_STEP = 256;

export class TileOffloader {
  readonly #options: TileOffloaderOptions;
  readonly #residentMs: number;
  /** Until when each recently changed tile stays resident, by the monotonic clock. */
  readonly #recent = new Map<TileId, number>();
  readonly #retiling: OffloadedRetiling;
  readonly #passes: BackgroundTask;
  readonly #queue = new SerialQueue();
  #unsubscribe: (() => void) | undefined;
  #isStopped = false;

  constructor(options: TileOffloaderOptions) {
    this.#options = options;
    this.#retiling = new OffloadedRetiling(options);
    const scaledMs = Math.max(RESIDENT_MS_MIN, options.residentTilesMax * RESIDENT_MS_PER_TILE);
    this.#residentMs = Math.min(TILE_RESIDENT_MS, scaledMs);
    this.#passes = new BackgroundTask({
      timers: options.timers,
      intervalMs: this.#residentMs * SHORT_SHARE,
      runsAtStart: true,
      run: () => this.#queue.run(() => this.#pass()),
    });
  }

  start(): void {
    this.#unsubscribe = this.#options.catalog.onChange((change) => this.#follow(change));
    this.#passes.start();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#unsubscribe?.();
    await this.#passes.stop();
  }

  /**
   * Does all work that is due, however recently tiles have changed. `maintain` must expire the
   * resident tiles that are due.
   */
  settle(maintain: () => Promise<void>): Promise<void> {
    return this.#queue.run(async () => {
      do await maintain();
      while (
        (await this.#inlineExpired()) ||
        (await this.#retiling.inlineNext(() => this.#mayWork))
      );
      this.#recent.clear();
      await this.#offload();
    });
  }

  #follow(change: CatalogChange): void {
    if (!('tiles' in change)) return;
    const { catalog, clock } = this.#options;
    const { touched, isMove } = change.tiles;
    const untilMs = clock.elapsedMs() + this.#residentMs * (isMove ? SHORT_SHARE : 1);
    for (const id of touched) {
      if (catalog.state.tiles.tile(id) === undefined) this.#recent.delete(id);
      else this.#recent.set(id, untilMs);
    }
  }

  async #pass(): Promise<void> {
    const nowMs = this.#options.clock.elapsedMs();
    for (const [id, untilMs] of this.#recent) if (untilMs <= nowMs) this.#recent.delete(id);
    await this.#inlineExpired();
    await this.#retiling.inlineNext(() => this.#mayWork);
    await this.#offload();
  }

  get #mayWork(): boolean {
    return (
      !this.#isStopped &&
      this.#options.isOurs() &&
      this.#options.catalog.compatibility.allows('manifests')
    );
  }

  /** Whether the resident tiles exceed this share of the budget. */
  #exceeds(share: number): boolean {
    const { tiles, tables } = this.#options.catalog.state;
    return tiles.residentTiles.size - tables.size > this.#options.residentTilesMax * share;
  }

  async #offload(): Promise<void> {
    if (!this.#mayWork || !this.#exceeds(1)) return;
    const { logger } = this.#options;
    const isRetiling = this.#retiling.settings !== undefined;
    let tiles = 0;
    for (const span of await runInTurns(this.#spans())) {
      if (!this.#mayWork || !this.#exceeds(LOW_WATERMARK)) break;
      const isDone = await this.#offloadSpan(span, isRetiling).catch((err: unknown) => {
        logger.error({ err }, 'tiles could not be offloaded to a manifest; retrying later');
      });
      if (isDone) tiles += span.tiles.length;
    }
    if (tiles > 0) logger.info({ tiles }, 'offloaded tiles to manifests');
  }

  /** Returns the spans of all tables, the longest first, and among equal ones the oldest. */
  *#spans(): Steps<readonly TileSpan[]> {
    const { tiles, tables } = this.#options.catalog.state;
    const all: TileSpan[] = [];
    let count = 0;
    for (const table of tables.values()) {
      if (++count % TABLES_PER_STEP === 0) yield;
      // The chunks of a restore name their tiles.
      if (isDormant(this.#options.catalog.state, table)) continue;
      if (hasStagedChanges(this.#options.catalog.state, table.id)) continue;
      const kept = this.#horizonOf(table);
      const overdue = kept - expiryGraceNanos(table.retention);
      const awaitsRetiling = this.#retiling.awaitedIn(table);
      const isCold = (tile: Tile): boolean =>
        kept < tile.rectangle.timeHi &&
        tile.objects.every(({ minTime }) => minTime > overdue) &&
        tile.rectangle.timeHi < WHOLE_PLANE.timeHi &&
        !this.#recent.has(tile.id) &&
        !awaitsRetiling(tile);
      const tree = assertDefined(tiles.trees.get(table.id), 'the tiles of a table');
      const rules = { isCold, tilesMax: MANIFEST_TILES_MAX, charsMax: MANIFEST_CHARS_MAX };
      for (const span of yield* offloadableSpans(tree, rules)) all.push(span);
    }
    return all.sort(
      (a, b) => b.tiles.length - a.tiles.length || Number(a.rectangle.timeHi - b.rectangle.timeHi),
    );
  }

  /** Resolves with false if the span has changed since it was found. */
  async #offloadSpan(span: TileSpan, wasRetiling: boolean): Promise<boolean> {
    const { catalog, magnetic } = this.#options;
    const { table } = assertDefined(span.tiles[0], 'a tile of a span');
    // A manifest has values of dimensions, so an erasure has to wait until it is stored.
    const endLease = magnetic.lease(table);
    try {
      const drafted = await magnetic.manifests.reading(() => this.#draft(table, span));
      if (drafted === undefined) return false;
      const { contents, totals, read } = drafted;
      const file = await magnetic.putManifest(table, contents);
      const manifest: Manifest = { ...file, table, rectangle: span.rectangle, totals };
      let isCommitted = false;
      try {
        const record = offloadOperation(manifest, read, span.manifests);
        isCommitted = await catalog.commit(() => record);
      } catch (error) {
        // If the server stops during the commit, its outcome stays unknown.
        if (!this.#isStopped) magnetic.retire([file.key]);
        throw error;
      }
      if (!isCommitted) magnetic.retire([file.key]);
      else if (wasRetiling) this.#retiling.offloaded(manifest, span.manifests);
      return isCommitted;
    } finally {
      endLease();
    }
  }

  /** Returns undefined if the span has changed. Throws ManifestsNeeded. */
  #draft(table: TableId, span: TileSpan) {
    const { catalog, magnetic } = this.#options;
    const { state } = catalog;
    const tree = state.tiles.spanAt(table, span.rectangle);
    if (tree === undefined) return undefined;
    const { tiles, manifests } = entriesOf(tree);
    if (!areSame(tiles, span.tiles) || !areSame(manifests, span.manifests)) return undefined;
    const loaded = magnetic.manifests.newReader();
    if (!manifests.every(loaded)) throw new ManifestsNeeded(manifests);
    return {
      contents: manifestContentsOf(tree, (manifest) => loaded(manifest)!),
      totals: manifestTotalsOf(state.tiles.reading(loaded).within(table, span.rectangle)),
      read: readSetOf(state, { table, tiles: tiles.map(({ id }) => id) }),
    };
  }

  /** Resolves with whether it has inlined any manifest. */
  async #inlineExpired(): Promise<boolean> {
    const { catalog, magnetic, logger } = this.#options;
    if (catalog.state.tiles.manifests.size === 0 || !this.#mayWork) return false;
    let { waiting, due } = await runInTurns(this.#expired());
    let isAny = false;
    for (const manifest of due) {
      if (waiting >= EXPIRED_TILES_WAITING_MAX || !this.#mayWork) break;
      if (magnetic.setAsideCount >= SET_ASIDE_OBJECTS_MAX) break;
      try {
        if (!(await this.#dropIfLost(manifest))) await inlineManifest(this.#options, manifest);
        waiting += manifest.totals.tiles;
        isAny = true;
      } catch (err) {
        logger.error({ err, key: manifest.key }, 'a manifest could not be inlined; retrying later');
      }
    }
    return isAny;
  }

  /** Resolves with whether the manifest could not be read, and has been dropped with its rows. */
  async #dropIfLost(manifest: Manifest): Promise<boolean> {
    const { catalog, magnetic, dropsAt, logger } = this.#options;
    const { key, table: id, rectangle } = manifest;
    const hasExpired = (state: CatalogState): boolean => {
      if (!catalog.compatibility.allows('dropped-manifests')) return false;
      const [table, now] = [state.tables.get(id), dropsAt?.()];
      if (table === undefined || now === undefined || !state.tiles.manifests.has(key)) return false;
      return rectangle.timeHi <= retentionHorizon(storedRetention(state, table), now);
    };
    if (!hasExpired(catalog.state)) return false;
    if ((await magnetic.readManifest(manifest, async () => false)) !== undefined) return false;
    const isDropped = await catalog.commit((state) => {
      const read = readSetOf(state, { table: id, tiles: [] });
      const record = { kind: 'manifest-dropped', key, tile: state.next.tile, read } as const;
      return hasExpired(state) ? record : undefined;
    });
    if (!isDropped) return false;
    logger.info({ key }, 'the rows of a lost manifest have expired');
    await magnetic.findUnreferenced(id);
    return true;
  }

  /** Returns the manifests that have expired tiles, and the number of resident tiles that have. */
  *#expired(): Steps<{ readonly due: readonly Manifest[]; readonly waiting: number }> {
    const { state } = this.#options.catalog;
    const { tiles, tables } = state;
    const nowMs = this.#options.clock.nowMs();
    const due: Manifest[] = [];
    let [waiting, count] = [0, 0];
    for (const table of tables.values()) {
      if (++count % TABLES_PER_STEP === 0) yield;
      if (isExpiryPaused(table, nowMs)) continue;
      const timeHi = this.#horizonOf(table);
      const old = tiles.entries(table.id, { timeHi });
      // These tiles may stay for years, and must not hold up the expiry of others.
      const kept = allViewsOf(state, table).flatMap((view) => backfilledBins(state, view, nowMs));
      for (const tile of old.tiles) {
        const isExpired = tile.rectangle.timeHi <= timeHi && tile.objects.length > 0;
        if (isExpired && !overlaps(kept, timesOf(tile))) waiting += 1;
      }
      for (const manifest of old.manifests) {
        const firstEnd = manifest.totals.times?.firstEnd ?? manifest.rectangle.timeHi;
        const oldest = manifest.totals.times?.oldest ?? firstEnd;
        if (firstEnd <= timeHi || oldest <= timeHi - expiryGraceNanos(table.retention))
          due.push(manifest);
      }
    }
    return { due, waiting };
  }

  /** A wrong clock does no harm here, because neither offloading nor inlining removes a row. */
  #horizonOf(table: TableEntry): Nanos {
    const retention = storedRetention(this.#options.catalog.state, table);
    return retentionHorizon(retention, nowNanos(this.#options.clock)) as Nanos;
  }
}

function areSame<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((item, at) => item === b[at]);
}
