/**
 * Stores one part of a load as objects, one tile at a time:
 *
 *     draft    write the rows whose keys none of the tile's objects has
 *     commit   seal the tile's hot rows ─► compare with new objects ─► one record
 *                      ▲                     │ one has a key             │ hot rows again
 *                      └─── draft again ◄────┘ ◄─────────────────────────┘
 *
 * The objects are committed with the same record as those of a seal. That requires a state in which
 * the tile has no hot rows, and only objects that the new rows were compared with. So no two
 * objects share a key, and every write is wholly before the load or after it. If other clients
 * write to the tile without a pause, or if anything fails, the rows are left over for the write
 * path.
 */
import type { Nanos } from '../base/brand.ts';
import { ServiceError } from '../base/errors.ts';
import { BULK_COMMIT_TRIES_MAX, BULK_TILE_SHARE_MIN } from '../base/limits/bulk.ts';
import { STALE_RANGES_MAX } from '../base/limits/views.ts';
import { larger, smaller, sumOf } from '../base/numbers/arithmetic.ts';
import { unionOf } from '../base/numbers/intervals.ts';
import { LOAD_COLUMN_ID } from '../base/rows/hidden-columns.ts';
import { msRangeOf } from '../base/time/ms-ranges.ts';
import {
  areEpochsCurrent,
  type CatalogState,
  isFenced,
  type ReadSet,
  readSetOf,
  type TileOperation,
} from '../catalog/api.ts';
import type { MagneticSnapshot } from '../magnetic/api.ts';
import {
  inlineManifest,
  type LoadOutcome,
  planLoad,
  retireObjects,
  type SealJob,
  targetTile,
  writeObjects,
} from '../maintenance/api.ts';
import {
  canHold,
  generationsOf,
  liesIn,
  type Rectangle,
  type Tile,
  type TileObject,
  tileObjectToJson,
  WHOLE_PLANE,
} from '../tiles/api.ts';
import type { LoadContext } from './load-context.ts';
import type { LoadPart } from './load-window.ts';
import { sealTiles } from './seal-tiles.ts';

/** What has become of the rows in one region. */
export interface PartOutcome extends Omit<LoadOutcome, 'matched'> {
  readonly written: number;
}

/** The objects for the rows in a region, which lay within one tile. No tile references them yet. */
interface Draft {
  readonly region: Rectangle;
  readonly added: readonly TileObject[];
  readonly outcome: LoadOutcome;
  /** The keys of the objects that the rows have been compared with. */
  readonly compared: Set<string>;
  /** The epochs of the table from before the first upload. */
  readonly epochs: ReadSet['epochs'];
}

/**
 * Why a draft cannot be committed. After the first two it is tried again. An outdated draft is
 * written anew, and the rows of a refused one take the write path.
 */
type Obstacle = 'hot rows' | 'new objects' | 'outdated' | 'refused';

/** As the least number of rows for an object, it makes a job only compare rows, and write nothing. */
const NO_OBJECTS = Number.POSITIVE_INFINITY;

export class PartWriter {
  readonly #part: LoadPart;
  readonly #context: LoadContext;
  readonly #bounds: ReturnType<LoadPart['window']['series']['bounds']>;
  /** The drafts whose objects are neither committed nor retired. */
  readonly #open = new Set<Draft>();
  #drafts: readonly Draft[] = [];

  constructor(part: LoadPart, context: LoadContext) {
    this.#part = part;
    this.#context = context;
    this.#bounds = part.window.series.bounds();
  }

  /** Writes the objects. It may run beside earlier parts of the load. */
  async draft(): Promise<void> {
    const { minTime, maxTime } = this.#part;
    const times = { timeLo: minTime as Nanos, timeHi: (maxTime + 1n) as Nanos };
    this.#drafts = await this.#draftAll({ ...WHOLE_PLANE, ...times });
  }

  /** Commits them. All earlier rows of the load must have been stored, because those take precedence. */
  async *commit(): AsyncGenerator<PartOutcome> {
    for (const draft of this.#drafts) yield* this.#commit(draft, BULK_COMMIT_TRIES_MAX);
  }

  /** Retires the objects that have not been committed. */
  close(): void {
    for (const draft of this.#open) this.#retire(draft);
  }

  get #rowsMin(): number {
    return this.#context.objectRowsMax * BULK_TILE_SHARE_MIN;
  }

  async #draftAll(region: Rectangle): Promise<readonly Draft[]> {
    const { catalog, magnetic, signal } = this.#context;
    const drafts: Draft[] = [];
    try {
      await catalog.catchUp();
      const tiles = await this.#residentTiles(region);
      if (tiles === undefined) return [await this.#leaveOver(region)];
      for (const { rectangle } of tiles) {
        const own = intersection(rectangle, region);
        drafts.push(await magnetic.reading(catalog, (held) => this.#draft(own, held)));
      }
      return drafts;
    } catch (err) {
      signal.throwIfAborted();
      this.#context.logger.warn(
        { err },
        'rows of a load go to the memory store instead of objects',
      );
      for (const draft of drafts) this.#retire(draft);
      return [await this.#leaveOver(region)];
    }
  }

  /** Returns undefined if the rows cannot become objects, or are spread over too many tiles for it. */
  async #residentTiles(region: Rectangle): Promise<readonly Tile[] | undefined> {
    const { catalog, disk } = this.#context;
    for (;;) {
      if (disk.isShort || this.#isRefused(catalog.state)) return undefined;
      const { tiles, manifests } = catalog.state.tiles.entries(this.#part.window.table.id, region);
      const count = tiles.length + sumOf(manifests, ({ totals }) => totals.tiles);
      // A single manifest is opened anyway, because the rows may lie in only a few of its tiles.
      if (count * this.#rowsMin > this.#part.count && manifests.length !== 1) return undefined;
      if (manifests.length === 0) return tiles;
      for (const manifest of manifests) await inlineManifest(this.#context, manifest);
    }
  }

  async #draft(region: Rectangle, held: MagneticSnapshot<CatalogState>): Promise<Draft> {
    const { state } = held;
    // The tile may have been offloaded since, and with that the objects to compare with.
    if (this.#isRefused(state) || this.#isOffloaded(state, region)) return this.#leaveOver(region);
    const { epochs } = readSetOf(state, { table: this.#part.window.table.id, tiles: [] });
    const objects = this.#objectsIn(state, region);
    const written = await this.#run(region, { held, objects, rowsMin: this.#rowsMin });
    const draft = { region, ...written, epochs, compared: new Set(objects.map(({ key }) => key)) };
    this.#open.add(draft);
    return draft;
  }

  /** Returns a draft in which all rows of the region are left over. */
  #leaveOver(region: Rectangle): Promise<Draft> {
    const { magnetic, catalog } = this.#context;
    return magnetic.reading(catalog, async (held) => {
      const nothing = await this.#run(region, { held, objects: [], rowsMin: NO_OBJECTS });
      return { region, ...nothing, epochs: [], compared: new Set() };
    });
  }

  async *#commit(draft: Draft, triesMax: number): AsyncGenerator<PartOutcome> {
    const { added, outcome, region } = draft;
    let obstacle: Obstacle | undefined;
    let triesLeft = triesMax;
    if (added.length + outcome.repeated > 0) {
      do obstacle = triesLeft-- > 0 ? await this.#tryCommit(draft) : 'refused';
      while (obstacle === 'hot rows' || obstacle === 'new objects');
    }
    if (obstacle === undefined) {
      this.#open.delete(draft);
      if (this.#part.slot) for (const { key } of added) this.#part.window.disjoint.add(key);
      return yield { ...outcome, written: sumOf(added, ({ rows }) => rows) };
    }
    this.#retire(draft);
    const again =
      obstacle === 'outdated' ? await this.#draftAll(region) : [await this.#leaveOver(region)];
    for (const next of again) yield* this.#commit(next, triesLeft);
  }

  async #tryCommit(draft: Draft): Promise<Obstacle | undefined> {
    const { catalog, magnetic, signal, reached } = this.#context;
    await this.#context.untilWanted();
    try {
      await sealTiles(this.#context, this.#part.window.table.id, draft.region);
      if (await magnetic.reading(catalog, (held) => this.#meetsNewObjects(draft, held)))
        return 'outdated';
      let obstacle: Obstacle | undefined = 'hot rows';
      const committing = catalog.commit((state) => {
        obstacle = signal.aborted ? 'refused' : this.#obstacleIn(state, draft);
        return obstacle === undefined ? this.#recordOf(draft, state) : undefined;
      });
      const isCommitted = await committing.catch((error: unknown) => {
        // Unless the catalog has refused the record, it may be in the log. The objects then stay,
        // and the next start finds out whether they are orphans.
        if (!(error instanceof ServiceError)) this.#open.delete(draft);
        throw error;
      });
      if (isCommitted) reached('load: recorded');
      return obstacle ?? (isCommitted || draft.added.length === 0 ? undefined : 'outdated');
    } catch (err) {
      signal.throwIfAborted();
      this.#context.logger.warn({ err }, 'objects of a load could not be committed');
      return 'refused';
    }
  }

  /** Compares the rows with the objects that have been added since the last comparison. */
  async #meetsNewObjects(draft: Draft, held: MagneticSnapshot<CatalogState>): Promise<boolean> {
    if (this.#isRefused(held.state)) return false;
    const { region, compared } = draft;
    const objects = this.#objectsIn(held.state, region).filter(({ key }) => !compared.has(key));
    if (objects.length === 0) return false;
    const { outcome } = await this.#run(region, { held, objects, rowsMin: NO_OBJECTS });
    for (const { key } of objects) compared.add(key);
    return outcome.matched > 0;
  }

  #obstacleIn(state: CatalogState, draft: Draft): Obstacle | undefined {
    const { region, compared, added } = draft;
    if (this.#isRefused(state)) return 'refused';
    if (!areEpochsCurrent(state, draft) || this.#isOffloaded(state, region)) return 'outdated';
    if (added.length > 0 && this.#tileOf(draft, state) === undefined) return 'outdated';
    const tiles = state.tiles.resident(this.#part.window.table.id, region);
    if (tiles.some((tile) => generationsOf(tile).length > 0)) return 'hot rows';
    return this.#objectsIn(state, region).every(({ key }) => compared.has(key))
      ? undefined
      : 'new objects';
  }

  /** Whether only the write path can deal with the table as it is: it may have to wait, or to fail. */
  #isRefused(state: CatalogState): boolean {
    const { window } = this.#part;
    const table = state.tables.get(window.table.id);
    const isThere = table !== undefined && this.#context.tableNow()?.id === table.id;
    if (!isThere || isFenced(state, table.account) || !window.follow(table)) return true;
    return this.#lockedLoads() === 'all';
  }

  /** Returns the INSERTs whose rows must not be touched. */
  #lockedLoads(): readonly string[] | 'all' {
    try {
      return (
        this.#context.ingest.lockedLoads(this.#context.settings, this.#part.window.table.id) ?? []
      );
    } catch {
      return 'all';
    }
  }

  #isOffloaded({ tiles }: CatalogState, region: Rectangle): boolean {
    return tiles.entries(this.#part.window.table.id, region).manifests.length > 0;
  }

  /** Returns the objects that may have keys of the rows in the region. */
  #objectsIn({ tiles }: CatalogState, region: Rectangle): readonly TileObject[] {
    const { window, slot } = this.#part;
    const bounds = { ...this.#bounds, fromTime: region.timeLo, untilTime: region.timeHi };
    // An appended row must not take the key of a deleted one, which UNDELETE may need again.
    const deletedIn = ({ deleted = [] }: Tile) =>
      window.rules.isAppended ? deleted.map(({ object }) => object) : [];
    return tiles
      .resident(window.table.id, region)
      .flatMap((tile) => [...tile.objects, ...deletedIn(tile)])
      .filter((object) => canHold(object, bounds) && !(slot && window.disjoint.has(object.key)));
  }

  #tileOf({ region, added }: Draft, { tiles }: CatalogState): Tile | undefined {
    const tile = tiles.at(this.#part.window.table.id, region.spaceLo, added[0]!.minTime);
    const covers = (own: Rectangle) =>
      region.spaceHi <= own.spaceHi && added.every((object) => liesIn(object, own));
    return tile && covers(tile.rectangle) ? tile : undefined;
  }

  #recordOf(draft: Draft, state: CatalogState): TileOperation | undefined {
    const { added, epochs } = draft;
    if (added.length === 0) return undefined;
    const { id: tile, table } = this.#tileOf(draft, state)!;
    const times = added.map(({ minTime, maxTime }) => msRangeOf(minTime, maxTime));
    return {
      kind: 'tile-sealed',
      read: { ...readSetOf(state, { table, tiles: [tile] }), epochs },
      tile,
      generations: [],
      removed: [],
      added: added.map(tileObjectToJson),
      changed: unionOf(times, STALE_RANGES_MAX),
    };
  }

  /** Runs a seal job over the rows in the region. */
  async #run(
    region: Rectangle,
    input: {
      held: MagneticSnapshot<CatalogState>;
      objects: readonly TileObject[];
      rowsMin: number;
    },
  ): Promise<Pick<Draft, 'added' | 'outcome'>> {
    const context = this.#context;
    const { held, objects, rowsMin } = input;
    const { window, rows, count, slot } = this.#part;
    const { table } = window;
    context.signal.throwIfAborted();
    const blocks = rows.blocks.filter(
      ({ minTime, maxTime }) => minTime < region.timeHi && maxTime >= region.timeLo,
    );
    const loaded = {
      ...rows,
      blocks,
      target: targetTile(table, region),
      version: context.version,
      load: context.settings.load,
      comparable: rowsMin === NO_OBJECTS ? [] : this.#comparable(objects, held.state, region),
      rowsMin,
    };
    const job = planLoad(
      { table, objects, rows: count, slot },
      loaded,
      context.magnetic,
      context.objectRowsMax,
    );
    let written: Pick<Draft, 'added' | 'outcome'> | undefined =
      rowsMin === NO_OBJECTS ? undefined : await this.#runInWorker(job, objects);
    if (written !== undefined) return written;
    const points = ['load: written', 'load: put'] as const;
    await writeObjects(context, { table, objects, held, job }, points, ({ added }, result) => {
      written = { added, outcome: result!.loaded! };
    });
    return written!;
  }

  /** Resolves with undefined if this process has to run the job. */
  async #runInWorker(job: SealJob, objects: readonly TileObject[]) {
    const { remote, files: disk, signal, reached } = this.#context;
    const { window, count: rows } = this.#part;
    const request = { table: window.table.id, objects, job };
    const response = await remote?.runLoad(request, { rows, disk, signal });
    if (response === undefined) return undefined;
    const { added, loaded: outcome } = response;
    reached('load: put');
    if (outcome !== undefined) return { added, outcome };
    // A worker of an earlier release has mistaken the job for a compaction.
    retireObjects(this.#context, added);
    return undefined;
  }

  /** Returns the keys of the objects whose rows are neither deleted nor possibly locked. */
  #comparable(
    objects: readonly TileObject[],
    { tiles }: CatalogState,
    region: Rectangle,
  ): readonly string[] {
    const current = new Set(
      tiles.resident(this.#part.window.table.id, region).flatMap((tile) => tile.objects),
    );
    const hasLocks = this.#lockedLoads().length > 0;
    return objects
      .filter(
        (object) => current.has(object) && !(hasLocks && object.columns.includes(LOAD_COLUMN_ID)),
      )
      .map(({ key }) => key);
  }

  #retire(draft: Draft): void {
    if (this.#open.delete(draft)) retireObjects(this.#context, draft.added);
  }
}

function intersection(a: Rectangle, b: Rectangle): Rectangle {
  return {
    spaceLo: larger(a.spaceLo, b.spaceLo),
    spaceHi: smaller(a.spaceHi, b.spaceHi),
    timeLo: larger(a.timeLo, b.timeLo) as Nanos,
    timeHi: smaller(a.timeHi, b.timeHi) as Nanos,
  };
}
