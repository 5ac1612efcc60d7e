/**
 * Executes the maintenance task that maintenance/policy/tile-policy.ts picked for a tile, in
 * crash-safe steps.
 *
 *   cut      hold writes ─► commit
 *   seal     commit freeze ─► drain ─► staging files ─► objects ─► commit ─► truncate WAL
 *   expire   like seal, but writes no objects
 *   trim     like compact, but leaves out the expired rows
 *   forget   commit: objects of deleted rows leave the tile
 *   compact  staging files ─► objects ─► commit
 *   retile   like compact, but divides the rows by series key
 *   divide, merge, unite   commit
 *   detach   seal ─► split objects at a time ─► hold writes ─► seal ─► commit a division
 *   join     seal ─► hold writes ─► seal ─► commit a merge
 *
 * Each step is durable before the next begins. After a crash, the tile's next task resumes the work
 * (a frozen generation is sealed), and garbage collection removes unreferenced objects.
 *
 * Every commit is optimistic (catalog/tiles/tile-commit.ts). After a conflict the policy picks the
 * same task again, so it is redone from the new state.
 */

import type { GenerationId, Nanos, TileId } from '../../base/brand.ts';
import { RECORD_ITEMS_MAX } from '../../base/limits/substrate.ts';
import { JOIN_HOLD_MS_MAX } from '../../base/limits/write.ts';
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import { type MsRange, msRangeOf } from '../../base/time/ms-ranges.ts';
import { ALL_TIMES } from '../../base/types.ts';
import { readSetOf } from '../../catalog/api.ts';
import { type Timers, within } from '../../host/timers.ts';
import type { Ingest } from '../../ingest/api.ts';
import type { TileSnapshot } from '../../memory/api.ts';
import { earliestEndOf, generationsOf, type Slot, storedIn, type Tile } from '../../tiles/api.ts';
import { expiredTimes } from '../expiry/expired-times.ts';
import {
  ObjectReplacer,
  type ObjectReplacerOptions,
  type SealSources,
} from '../objects/object-replacer.ts';
import { generationsPerSeal } from '../objects/record-budget.ts';
import { inlineManifest } from '../offload/inline-manifest.ts';
import { hasMisplacedRows } from '../policy/misplaced-rows.ts';
import { isWide, sealedSlots } from '../policy/retiling.ts';
import { cutRecord, cutTimeOf } from '../policy/tile-cut.ts';
import type { TileTask } from '../policy/tile-policy.ts';
import { spanMax } from '../policy/tile-times.ts';
import { SealAbandoned } from '../seal/seal-protocol.ts';
import {
  type HeldTile,
  type SealRecord,
  type TileCommitOptions,
  TileCommits,
} from './tile-commits.ts';

export interface TileWorkOptions
  extends ObjectReplacerOptions,
    Omit<TileCommitOptions, 'magnetic' | 'memory'> {
  readonly ingest: Ingest;
  readonly timers: Pick<Timers, 'after'>;
}

interface SealOptions {
  /** Whether writes continue into a new generation. */
  readonly roll?: boolean;
  /** Divides the first rows of a tile by series, whatever their number. */
  readonly slots?: readonly Slot[] | undefined;
  /** No new object has rows on both sides of this time. */
  readonly boundary?: Nanos;
}

/** Thrown after writes to a held tile had to be let through. Nothing is wrong with the tile. */
export class JoinAbandoned extends Error {
  override readonly name = 'JoinAbandoned';
}

export class TileWork {
  readonly objects: ObjectReplacer;
  readonly #options: TileWorkOptions;
  readonly #commits: TileCommits;

  constructor(options: TileWorkOptions) {
    this.#options = options;
    this.#commits = new TileCommits(options);
    this.objects = new ObjectReplacer(options, this.#commits);
  }

  async run(id: TileId, task: TileTask): Promise<void> {
    switch (task.kind) {
      case 'cut':
        return await this.#cut(id, task.parts, task.notBefore);
      case 'unite':
        return await this.#unite(id);
      case 'seal':
        return await this.seal(id);
      case 'expire':
        return await this.#expire(id);
      case 'trim':
        return await this.#commits.reading(id, (found) => this.#trim(found, task));
      case 'forget':
        return await this.#forget(id, task.keys);
      case 'compact':
        return await this.#compact(id, task.keys);
      case 'retile':
        return await this.#compact(id, task.keys, { slots: task.slots });
      case 'divide':
        return void (await this.#divide(id, task.cuts));
      case 'merge':
        return void (await this.#merge(id, task.above));
      case 'detach':
        return await this.#detach(id, task.at);
      case 'join':
        return await this.#join(id, task.below);
    }
  }

  /**
   * Frees the memory of a tile that is still being written. Later rows go above a cut, so they
   * never overlap the sealed ones; out-of-order rows go into a new generation.
   */
  async flushHotRows(id: TileId): Promise<void> {
    const { catalog, memory } = this.#options;
    const found = this.#commits.read(id);
    const generations = found === undefined ? [] : generationsOf(found.tile);
    const deferred = generations.findIndex((each) => memory.usageOf(each)?.isDeferred);
    if (found !== undefined && deferred >= 0) {
      // WAL replay has not read all of the tile's rows, so the position of a cut is unknown. Only
      // older generations can be sealed, because the version rule depends on the order.
      return await this.#sealFrozen(id, generations.slice(0, deferred));
    }
    await this.#cut(id, 1);
    await this.seal(id, { roll: cutTimeOf(catalog.state.tiles.tile(id), memory) !== undefined });
  }

  /** Moves hot rows that cannot be sealed to the end of the WAL, and truncates it. */
  async logAgain(id: TileId): Promise<void> {
    const { memory } = this.#options;
    for (const generation of await this.#freeze(id, false)) await memory.logAgain(generation);
    await memory.trimLogs();
  }

  /** Writes a tile's hot rows as objects. */
  async seal(id: TileId, options: SealOptions = {}): Promise<void> {
    let drained = await this.#freeze(id, options.roll ?? false);
    // Another member may have frozen a further generation, whose writes are still in flight.
    while (this.#commits.read(id)?.tile.frozen.some((generation) => !drained.includes(generation)))
      drained = await this.#drain(id);
    await this.#sealFrozen(id, drained, options);
  }

  /**
   * Writes those of the generations that the tile still has as objects, the oldest first, and as
   * many at a time as one record can describe. No writes to them are in flight.
   */
  async #sealFrozen(
    id: TileId,
    drained: readonly GenerationId[],
    options: SealOptions = {},
  ): Promise<void> {
    for (let hasMore = true; hasMore;) {
      hasMore = false;
      await this.#commits.reading(id, async (found) => {
        const all = found.tile.frozen.filter((generation) => drained.includes(generation));
        let left = generationsPerSeal(found.table.schema);
        const frozen = all.filter((generation, at) => {
          left -= 1 + (this.#options.memory.usageOf(generation)?.replacedDepth ?? 0);
          return at === 0 || left >= 0;
        });
        const isSealed = await this.#sealHeld(
          { ...found, tile: { ...found.tile, frozen } },
          options,
        );
        hasMore = isSealed && frozen.length < all.length;
      });
    }
  }

  /** Resolves with whether the tile's frozen generations have become objects. */
  async #sealHeld(found: HeldTile, options: SealOptions): Promise<boolean> {
    const { memory } = this.#options;
    const { frozen, rectangle } = found.tile;
    if (frozen.length === 0) return false;
    const hasMisplaced = frozen.some((each) => hasMisplacedRows(found.tile, memory.extentOf(each)));
    if (hasMisplaced && !(await this.#moveMisplacedRows(found))) return false;
    // Rows that were replaced in place are sealed like generations before their own.
    const snapshots = frozen.flatMap((generation) => [
      ...memory.snapshotsOfReplaced(generation),
      hasMisplaced
        ? memory.snapshotWithin(generation, rectangle)
        : memory.snapshot(generation, ALL_TIMES),
    ]);
    let isSealed: boolean;
    try {
      const { boundary } = options;
      const isFirst =
        snapshots.length === 1 && found.tile.objects.length === 0 && boundary === undefined;
      const slots = isFirst && (options.slots ?? this.#slotsOf(found, snapshots[0]!));
      isSealed = await this.objects.replace(
        { ...found, snapshots, boundary, ...(slots && { slots }) },
        ['seal: written', 'seal: put all'],
      );
    } finally {
      for (const snapshot of snapshots) snapshot.release();
    }
    this.#options.reached('seal: recorded');
    await memory.trimLogs();
    this.#options.reached('seal: trimmed');
    return isSealed;
  }

  /** Returns slots if the first rows of a tile are to be divided by series instead of by time. */
  #slotsOf({ table }: HeldTile, { statistics }: TileSnapshot) {
    const { settings, catalog } = this.#options;
    if (!catalog.compatibility.allows('retiling') || !isWide(statistics, settings.objectRowsMax))
      return undefined;
    const fitsWindow = statistics.maxTime! - statistics.minTime! <= spanMax(table.retention);
    return fitsWindow ? sealedSlots(statistics, settings.objectRowsMax) : undefined;
  }

  /**
   * Merges rows that lie above their tile into the objects of the tiles that they belong to.
   * Releases before the commit protocol could write such rows after an unacknowledged cut.
   * Resolves with false after a conflict. Moving the same rows twice changes nothing.
   */
  async #moveMisplacedRows({ table, tile, held }: HeldTile): Promise<boolean> {
    const { catalog, memory } = this.#options;
    const { spaceLo, spaceHi, timeHi: timeLo } = tile.rectangle;
    const newest = tile.frozen
      .map((each): bigint => memory.extentOf(each)?.newest ?? timeLo)
      .reduce(larger);
    const reached = { spaceLo, spaceHi, timeLo, timeHi: (newest + 1n) as Nanos };
    const [manifest] = catalog.state.tiles.entries(table.id, reached).manifests;
    if (manifest !== undefined)
      return await inlineManifest(this.#options, manifest).then(() => false);
    const { state } = catalog;
    for (const target of state.tiles.within(table.id, reached)) {
      if (this.#commits.read(tile.id) === undefined) return false;
      const all = tile.frozen.map((each) => memory.snapshotWithin(each, target.rectangle));
      const snapshots = all.filter(({ statistics }) => statistics.rows > 0);
      const read = readSetOf(state, { table: table.id, tiles: [target.id] });
      const sources = {
        table,
        tile: { ...target, frozen: [] },
        read,
        held,
        snapshots,
        owned: tile.id,
      };
      try {
        const points = ['seal: written', 'seal: put all'] as const;
        if (snapshots.length > 0 && !(await this.objects.replace(sources, points))) return false;
      } finally {
        for (const snapshot of all) snapshot.release();
      }
    }
    return true;
  }

  /** Resolves with the generations that are frozen and drained. */
  async #freeze(id: TileId, roll: boolean): Promise<readonly GenerationId[]> {
    const { reached } = this.#options;
    await this.#commits.commit(id, (state) => {
      const tile = state.tiles.tile(id);
      if (tile?.active === undefined) return undefined;
      if (!roll) return { kind: 'generation-frozen', tile: id };
      const generation = state.next.tile as number as GenerationId;
      return { kind: 'generation-opened', tile: id, generation };
    });
    reached('seal: frozen');
    const drained = await this.#drain(id);
    reached('seal: drained');
    return drained;
  }

  /** Waits for the writes in flight to the tile's frozen generations, and resolves with those. */
  async #drain(id: TileId): Promise<readonly GenerationId[]> {
    const { catalog, memory } = this.#options;
    const frozen = catalog.state.tiles.tile(id)?.frozen ?? [];
    for (const generation of frozen) await memory.freeze(generation);
    return frozen;
  }

  /** Cuts the tile above its newest row, including rows of writes in flight. */
  async #cut(id: TileId, parts: number, notBefore?: Nanos): Promise<void> {
    const { catalog, ingest, memory, reached } = this.#options;
    await ingest.holding(id, async () => {
      const active = catalog.state.tiles.tile(id)?.active;
      if (active === undefined) return;
      memory.rejectQueuedWrites(active);
      const spaceCuts = parts > 1 ? memory.spaceCuts(active, parts) : [];
      await this.#commits.commit(id, (state) =>
        cutRecord(state, memory, { id, spaceCuts, notBefore }),
      );
    });
    reached('cut: recorded');
  }

  async #unite(id: TileId): Promise<void> {
    await this.#commits.commit(id, ({ tiles: index, next }) => {
      const last = index.stripesBeside(index.tile(id)!);
      const at = earliestEndOf(last);
      if (at === undefined || !this.#options.catalog.compatibility.allows('ended-stripes'))
        return undefined;
      const tiles = last.map((tile) => tile!.id);
      return { kind: 'stripes-ended', tiles, at: String(at), above: next.tile };
    });
  }

  /** The policy picks the task again if the tile has more than one record can remove. */
  async #expire(id: TileId): Promise<void> {
    const { memory, reached } = this.#options;
    await this.#freeze(id, false);
    const known = new Map<string, readonly MsRange[]>();
    await this.#commits.reading(id, async (found) => {
      if (this.#commits.awaitsUpgrade(found.table)) return;
      for (const object of firstItemsOf(found.tile).objects)
        known.set(object.key, await expiredTimes(this.#options, found, object));
    });
    await this.#commits.commit(id, (state) => {
      const whole = state.tiles.tile(id);
      if (whole === undefined) return undefined;
      const tile = firstItemsOf(whole);
      const removed = storedIn(tile).map(({ key }) => key);
      const generations = tile.frozen;
      if (removed.length + generations.length === 0) return undefined;
      const hot = generations.flatMap((generation) => memory.extentOf(generation) ?? []);
      const times = [
        ...hot.map(({ oldest, newest }) =>
          msRangeOf(oldest, smaller(newest, tile.rectangle.timeHi - 1n)),
        ),
        ...tile.objects.flatMap(
          ({ key, minTime, maxTime }) => known.get(key) ?? [msRangeOf(minTime, maxTime)],
        ),
      ];
      return this.#commits.asExpiry(
        state,
        { kind: 'tile-sealed', tile: id, generations, removed, added: [] },
        times,
      );
    });
    reached('expire: recorded');
    await memory.trimLogs();
  }

  async #trim(
    found: HeldTile,
    { key, before }: Extract<TileTask, { kind: 'trim' }>,
  ): Promise<void> {
    const { id, objects } = found.tile;
    const object = objects.find((each) => each.key === key);
    if (object === undefined || this.#commits.awaitsUpgrade(found.table)) return;
    const times = await expiredTimes(this.#options, found, object, before);
    if (object.maxTime >= before)
      return await this.#compact(id, [key], { expiry: { keptFrom: before, times } });
    const record: SealRecord = {
      kind: 'tile-sealed',
      read: found.read,
      tile: id,
      generations: [],
      removed: [key],
      added: [],
    };
    await this.#commits.commit(id, (state) => this.#commits.asExpiry(state, record, times));
  }

  async #forget(id: TileId, keys: readonly string[]): Promise<void> {
    await this.#commits.commit(id, ({ tiles, inserts }) => {
      // The rollback of an upsert needs the rows that it has replaced.
      if (inserts.open.some(({ isUpsert, table }) => isUpsert && table === tiles.tile(id)?.table))
        return undefined;
      const stored = new Set(tiles.tile(id)?.deleted?.map(({ object }) => object.key));
      const removed = keys.filter((key) => stored.has(key));
      if (removed.length === 0) return undefined;
      return { kind: 'tile-sealed', tile: id, generations: [], removed, added: [] };
    });
  }

  /**
   * Rewrites these objects. The tile's hot rows are unaffected, because they were written later.
   */
  async #compact(
    id: TileId,
    keys: readonly string[],
    changes?: Pick<SealSources, 'expiry' | 'slots' | 'boundary'>,
  ): Promise<void> {
    const kind = changes?.slots ? 'retile' : 'compact';
    try {
      await this.#commits.reading(id, async (found) => {
        const objects = found.tile.objects.filter(({ key }) => keys.includes(key));
        if (objects.length < keys.length) return;
        const tile = { ...found.tile, objects, frozen: [] };
        await this.objects.replace({ ...found, ...changes, tile, snapshots: [] }, [
          `${kind}: written`,
          `${kind}: put`,
        ]);
        this.#options.reached(`${kind}: recorded`);
      });
    } catch (error) {
      // The policy picks the compaction again after the flush.
      if (!(error instanceof SealAbandoned)) throw error;
    }
  }

  /** Resolves with whether the tile was divided. */
  async #divide(id: TileId, cuts: readonly Nanos[]): Promise<boolean> {
    const isDivided = await this.#commits.commit(id, (state) => {
      const tile = state.tiles.tile(id);
      const isWhole = tile !== undefined && tile.deleted === undefined;
      if (!isWhole || generationsOf(tile).length > 0) return undefined;
      if (cuts.some((at) => objectsAcross(tile, at).length > 0)) return undefined;
      const above = cuts.map((_, at) => (state.next.tile + at) as TileId);
      return { kind: 'tile-divided', tile: id, cuts: cuts.map(String), above };
    });
    this.#options.reached('divide: recorded');
    return isDivided;
  }

  /** Resolves with whether the tiles were merged. This process must own `owned`. */
  async #merge(a: TileId, b: TileId, owned = a): Promise<boolean> {
    const isMerged = await this.#commits.commit(owned, ({ tiles }) => {
      const [low, high] = [tiles.tile(a), tiles.tile(b)];
      if (!(low && high) || (tiles.above(low) !== high && tiles.beside(low) !== high))
        return undefined;
      if (low.frozen.length + generationsOf(high).length > 0) return undefined;
      const isInSpace = low.rectangle.spaceLo !== high.rectangle.spaceLo;
      if (isInSpace && storedIn(low).length + storedIn(high).length + generationsOf(low).length > 0)
        return undefined;
      if (low.active === undefined) return { kind: 'tiles-merged', a, b };
      if (!this.#options.catalog.compatibility.allows('retiling')) return undefined;
      return { kind: 'tiles-merged', a, b, freezes: true };
    });
    this.#options.reached('merge: recorded');
    return isMerged;
  }

  /**
   * Merges a tile that gets late rows into the one below, which may have another owner. Writes wait
   * only for the second seal, which has few rows and finds the tile's objects in the cache.
   */
  async #join(id: TileId, below: TileId): Promise<void> {
    await this.seal(id);
    await this.#whileHeld(id, () => this.seal(id).then(() => this.#merge(below, id, id)));
  }

  async #detach(id: TileId, boundary: Nanos): Promise<void> {
    const seal = () => this.seal(id, { boundary });
    await seal();
    for (const { key } of objectsAcross(this.#commits.read(id)?.tile, boundary))
      await this.#compact(id, [key], { boundary });
    await this.#whileHeld(id, () => seal().then(() => this.#divide(id, [boundary])));
  }

  /** Makes writes wait for a change, for a limited time. It resolves with whether it was made. */
  async #whileHeld(id: TileId, change: () => Promise<boolean>): Promise<void> {
    const { ingest, timers } = this.#options;
    let changing = Promise.resolve(false);
    const isLate = await ingest.holding(id, () => {
      changing = change();
      const limit = { limitMs: JOIN_HOLD_MS_MAX, late: () => true };
      return within(
        timers,
        limit,
        changing.then(() => false),
      );
    });
    if (!(await changing) && isLate)
      throw new JoinAbandoned('writes could not wait for a change of their tile; retrying later');
  }
}

function objectsAcross(tile: Tile | undefined, at: Nanos): Tile['objects'] {
  return tile?.objects.filter(({ minTime, maxTime }) => minTime < at && at <= maxTime) ?? [];
}

/** Returns the part of a tile that one record can remove. */
function firstItemsOf({ objects, deleted = [], frozen, ...tile }: Tile): Tile {
  const first = <T>(items: readonly T[]) => items.slice(0, RECORD_ITEMS_MAX);
  return { ...tile, objects: first(objects), deleted: first(deleted), frozen: first(frozen) };
}
