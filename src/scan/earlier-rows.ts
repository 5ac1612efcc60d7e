/**
 * Judges new rows by those that their tile has outside the generation which takes them: in objects,
 * and in generations that wait to be sealed.
 *
 *     rows ──► objects of their times ──► those that have rows of the same series then (overlaps.ts)
 *                                              └► decoded ──► fate of each row
 *
 * A history that fills a gap or comes host by host needs no object. One that is there already needs
 * each object once, as decoded objects stay in memory for a while. An object that is too large for
 * this, or that cannot be read, judges no row: rows that lose to it drop out when their tile is
 * merged.
 */
import { larger, smaller } from '../base/arithmetic.ts';
import type { GenerationId, TileId } from '../base/brand.ts';
import type { TableEntry } from '../catalog/api.ts';
import type { MagneticStore } from '../magnetic/api.ts';
import {
  type MemoryStore,
  mayHaveRow,
  type RowOfBatch,
  type RowOutcome,
  type SeriesDefinition,
  spaceOf,
} from '../memory/api.ts';
import type { TileObject } from '../tiles/api.ts';
import { cachedBytes, decodableObject, measuresOf } from './object-cache/cached-object.ts';
import type { ObjectCache } from './object-cache/object-cache.ts';
import type { Overlaps } from './overlap/overlaps.ts';
import { RunFailure } from './run-failure.ts';

export interface EarlierRowsOptions {
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly objectCache: ObjectCache;
  readonly rivals: Overlaps;
  /** Called if an object cannot be decoded. */
  readonly onFailed: (error: unknown) => void;
}

interface JudgedRow extends RowOfBatch {
  readonly series: SeriesDefinition;
}

interface Sources {
  readonly table: TableEntry;
  readonly tile: TileId;
  readonly objects: readonly TileObject[];
  /** Generations that take no more rows. */
  readonly generations: readonly GenerationId[];
  /** The generation that takes the rows. It judges them itself, but for those that are repeats. */
  readonly active: GenerationId;
}

export class EarlierRows {
  readonly #options: EarlierRowsOptions;

  constructor(options: EarlierRowsOptions) {
    this.#options = options;
  }

  /** Resolves with the fates of the rows, in their order. */
  async outcomesOf(rows: readonly JudgedRow[], sources: Sources): Promise<readonly RowOutcome[]> {
    const { memory, magnetic } = this.#options;
    const fates: RowOutcome[] = rows.map(() => undefined);
    const times = rows.map(({ batch, row }) => batch.time.i64[row]!);
    const objects = overlapping(times, sources.objects);
    // Objects are kept from now on, as their tile may be given others while this one waits.
    const pin = objects.length === 0 ? undefined : magnetic.pin(objects);
    try {
      for (const object of objects) {
        const met = await this.#thoseThatMeet({ rows, times }, object, sources.tile);
        if (met.length === 0) continue;
        await pin?.fetch?.();
        await this.#judgeByObject(object, { rows, met, fates, table: sources.table });
      }
    } finally {
      pin?.release();
    }
    for (const generation of sources.generations) {
      // Rows on their way to a frozen generation are still to come.
      await memory.freeze(generation);
      rows.forEach((row, at) => {
        fates[at] = worse(fates[at], memory.fateIn(generation, row));
      });
    }
    return fates.map((fate, at) => {
      return fate === 'repeat' ? worse(fate, memory.fateIn(sources.active, rows[at]!)) : fate;
    });
  }

  /** Returns the positions of the rows for which the object may have one. */
  async #thoseThatMeet(
    { rows, times }: { readonly rows: readonly JudgedRow[]; readonly times: readonly bigint[] },
    object: TileObject,
    tile: TileId,
  ): Promise<readonly number[]> {
    const known = await this.#options.rivals.timesOf(object, tile);
    const { minTime, maxTime } = object;
    return [...rows.keys()].filter((at) => {
      const time = times[at]!;
      if (time < minTime || time > maxTime) return false;
      if (known === undefined) return true;
      const { series } = rows[at]!;
      return mayHaveRow(known, (series.space ?? spaceOf(series)).low, time);
    });
  }

  async #judgeByObject(
    object: TileObject,
    judged: {
      readonly rows: readonly JudgedRow[];
      readonly met: readonly number[];
      readonly fates: RowOutcome[];
      readonly table: TableEntry;
    },
  ): Promise<void> {
    const { magnetic, objectCache, onFailed } = this.#options;
    const { rows, met, fates, table } = judged;
    const decodable = decodableObject(object, { table, magnetic, columns: measuresOf(table) });
    if (cachedBytes(decodable.resident) > objectCache.bytesMax) return;
    try {
      await objectCache.read(decodable, (tile) => {
        for (const at of met) fates[at] = worse(fates[at], tile.outcomeOf(rows[at]!));
      });
    } catch (error) {
      if (!(error instanceof RunFailure)) throw error;
      onFailed(error);
    }
  }
}

function overlapping(
  times: readonly bigint[],
  objects: readonly TileObject[],
): readonly TileObject[] {
  if (times.length === 0) return [];
  const [from, to] = [times.reduce(smaller), times.reduce(larger)];
  return objects.filter(({ minTime, maxTime }) => minTime <= to && from <= maxTime);
}

/** A row that loses anywhere is lost. The highest version is the one to beat. */
function worse(one: RowOutcome, other: RowOutcome): RowOutcome {
  if (one === undefined || other === undefined) return one ?? other;
  if (one === 'repeat') return other;
  if (other === 'repeat') return one;
  return other.existingVersion > one.existingVersion ? other : one;
}
