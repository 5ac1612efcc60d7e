/**
 * Makes re-tiling reach offloaded tiles. A tile stays resident until it has been re-tiled, but
 * earlier releases offloaded tiles regardless, as does this one while re-tiling is held back. So
 * each manifest is read once, in time order, and inlined if its tiles have re-tiling ahead of them.
 * The next one waits until maintenance has worked off those, which bounds the memory.
 */
import type { Nanos } from '../../base/brand.ts';
import type { Steps } from '../../base/concurrency/steps.ts';
import {
  MANIFEST_TILES_MAX,
  MANIFESTS_EXAMINED_PER_PASS_MAX,
  SET_ASIDE_OBJECTS_MAX,
} from '../../base/limits/manifests.ts';
import { type Catalog, isDormant, storedRetention, type TableEntry } from '../../catalog/api.ts';
import { type Clock, nowNanos } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import { runInTurns } from '../../host/timers.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import { entriesOf, type Manifest, manifestTreeOf, type Tile } from '../../tiles/api.ts';
import { mustBeDescribed } from '../policy/retiling.ts';
import type { TileSettings } from '../policy/tile-settings.ts';
import { retilingDelayOf, retilingStateOf, type WindowFacts } from '../policy/windows.ts';
import { inlineManifest } from './inline-manifest.ts';

export interface OffloadedRetilingOptions {
  readonly catalog: Catalog;
  readonly magnetic: Pick<MagneticStore, 'readManifest' | 'setAsideCount'>;
  /** Without it, objects are not re-tiled. */
  readonly retiling?: () => TileSettings;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'error'>;
}

const TILES_PER_STEP = 256;

export class OffloadedRetiling {
  readonly #options: OffloadedRetilingOptions;
  /** The keys of the manifests that are known to need no re-tiling. */
  readonly #done = new Set<string>();

  constructor(options: OffloadedRetilingOptions) {
    this.#options = options;
  }

  /** Returns a test of whether a resident tile of the table has re-tiling ahead of it. */
  awaitedIn(table: TableEntry): (tile: Tile) => boolean {
    const { tiles } = this.#options.catalog.state;
    const facts = this.#factsOf(table);
    return (tile) =>
      facts !== undefined && retilingStateOf(tile, tiles.above(tile), facts) !== 'done';
  }

  /** Notes a new manifest of tiles that awaitedIn() has passed, and of these smaller manifests. */
  offloaded({ key }: Manifest, replaced: readonly Manifest[]): void {
    if (replaced.every((each) => this.#done.has(each.key))) this.#done.add(key);
  }

  /** Undefined while objects are not re-tiled. */
  get settings(): TileSettings | undefined {
    const { catalog, retiling } = this.#options;
    return catalog.compatibility.allows('retiling') ? retiling?.() : undefined;
  }

  /** Examines the next manifests. Resolves with whether it has got any further. */
  async inlineNext(mayWork: () => boolean): Promise<boolean> {
    const { catalog, magnetic, logger } = this.#options;
    const { manifests } = catalog.state.tiles;
    for (const key of this.#done) if (!manifests.has(key)) this.#done.delete(key);
    if (this.#done.size === manifests.size || !(mayWork() && this.settings)) return false;
    let { due, unexamined } = await runInTurns(this.#backlog());
    let isFurther = false;
    for (const manifest of unexamined.slice(0, MANIFESTS_EXAMINED_PER_PASS_MAX)) {
      if (due >= MANIFEST_TILES_MAX || !mayWork()) break;
      if (magnetic.setAsideCount >= SET_ASIDE_OBJECTS_MAX) break;
      const { key, totals } = manifest;
      try {
        if (await this.#isAwaited(manifest)) {
          await inlineManifest(this.#options, manifest);
          logger.info({ key, tiles: totals.tiles }, 'inlined a manifest to re-tile its objects');
          due += totals.tiles;
        }
        this.#done.add(key);
        isFurther = true;
      } catch (err) {
        logger.error({ err, key }, 'a manifest could not be examined; retrying later');
      }
    }
    return isFurther;
  }

  /** A lost manifest counts as done, and is examined again after the next start. */
  async #isAwaited(manifest: Manifest): Promise<boolean> {
    const { catalog, magnetic } = this.#options;
    const table = catalog.state.tables.get(manifest.table);
    const facts = table && this.#factsOf(table);
    if (!(facts && mustBeDescribed(manifest.totals, facts.settings.objectRowsMax))) return false;
    const contents = await magnetic.readManifest(manifest, async () => false);
    if (contents === undefined) return false;
    const { tiles } = entriesOf(manifestTreeOf(contents, manifest));
    return tiles.some((tile, at) => {
      const next = tiles[at + 1];
      const isAbove =
        next?.rectangle.spaceLo === tile.rectangle.spaceLo &&
        next.rectangle.spaceHi === tile.rectangle.spaceHi;
      return retilingStateOf(tile, isAbove ? next : undefined, facts) !== 'done';
    });
  }

  /** Returns the number of resident tiles that have re-tiling to do, and the manifests to examine. */
  *#backlog(): Steps<{ readonly due: number; readonly unexamined: readonly Manifest[] }> {
    const { tiles, tables } = this.#options.catalog.state;
    const unexamined: Manifest[] = [];
    let [due, count] = [0, 0];
    for (const table of tables.values()) {
      const facts = this.#factsOf(table);
      if (facts === undefined || isDormant(this.#options.catalog.state, table)) continue;
      const entries = tiles.entries(table.id);
      for (const tile of entries.tiles) {
        if (++count % TILES_PER_STEP === 0) yield;
        if (retilingStateOf(tile, tiles.above(tile), facts) === 'due') due += 1;
      }
      for (const each of entries.manifests) if (!this.#done.has(each.key)) unexamined.push(each);
    }
    return { due, unexamined };
  }

  #factsOf(table: TableEntry): WindowFacts | undefined {
    const { catalog, clock } = this.#options;
    const { settings } = this;
    return (
      settings && {
        now: nowNanos(clock),
        retention: storedRetention(catalog.state, table),
        settings,
        // Only the owner of a tile knows when it last grew.
        windows: { grownAt: () => 0n as Nanos, delay: retilingDelayOf(table) },
      }
    );
  }
}
