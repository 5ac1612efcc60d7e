/**
 * Checks new rows for conflicts with the rows that their tile holds outside the active generation:
 * in objects, and in frozen generations that are waiting to be sealed.
 *
 *     rows ──► objects that may have their series and times ──► those that do (overlaps.ts)
 *                                                               └► decoded ──► outcome of each row
 *
 * A backfill that fills a gap or arrives host by host reads only summaries. Resending stored data
 * decodes each object once, because it then stays in the object cache for a while. If the cache has
 * no room for an object, or if it would have to be downloaded for a few rows, a check decodes only
 * the rows around its own.
 */

import type { GenerationId, TileId } from '../../base/brand.ts';
import { allEnded } from '../../base/concurrency/all-ended.ts';
import { ServiceError } from '../../base/errors.ts';
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import { LOAD_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { ALL_TIMES } from '../../base/types.ts';
import type { CatalogState, TableEntry } from '../../catalog/api.ts';
import { type MagneticStore, type ReadClaim, Requester } from '../../magnetic/api.ts';
import {
  type MemoryStore,
  mayHaveRow,
  type RemoteTile,
  type RowOfBatch,
  type RowOutcome,
} from '../../memory/api.ts';
import {
  chunkBytes,
  type DecodableObject,
  decodableObject,
  measuresOf,
  type Points,
  RunFailure,
  seriesHashOf,
} from '../../operators/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import { canHold } from '../../tiles/api.ts';
import type { Overlaps } from '../select/overlaps.ts';
import { seriesBounds } from '../select/series-bounds.ts';
import type { ObjectCache } from './object-cache.ts';

/** Memory for decoding an object with many strings, as a multiple of its compressed size. */
const TEXT_GROWTH = 5;

/** This number of conflicts suggests that stored data is being sent again, and that more will follow. */
const MANY_ROWS = 50;

const LOAD_COLUMN = { id: LOAD_COLUMN_ID, type: 'varchar' } as const;

export interface EarlierRowsOptions {
  readonly catalog: { readonly state: Pick<CatalogState, 'tiles'> };
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly objectCache: ObjectCache;
  readonly overlapFinder: Overlaps;
  /** Called if an object cannot be decoded. */
  readonly onFailed: (error: unknown) => void;
}

interface CheckedRow extends RowOfBatch {
  readonly series: RowOfBatch['series'] & { readonly spaceLow: number };
}

interface Sources {
  readonly table: TableEntry;
  readonly tile: TileId;
  readonly objects: readonly TileObject[];
  /** Frozen generations, which accept no more rows. */
  readonly generations: readonly GenerationId[];
  /**
   * The generation that receives the rows. It runs its own conflict check, except on duplicates.
   */
  readonly active: GenerationId;
}

interface ObjectCheck {
  readonly object: TileObject;
  readonly decodable: DecodableObject;
  /** The indexes of the rows that may conflict with a row of the object. */
  readonly candidates: readonly number[];
}

export class EarlierRows {
  readonly #options: EarlierRowsOptions;

  constructor(options: EarlierRowsOptions) {
    this.#options = options;
  }

  /** Returns the current tiles, whose objects can be checked against until it is released. */
  snapshot() {
    const held = this.#options.magnetic.snapshot(this.#options.catalog);
    return {
      tiles: held.state.tiles,
      outcomesOf: (rows: readonly CheckedRow[], sources: Sources) =>
        // A client waits for the outcomes.
        this.#outcomesOf(rows, sources, { held, requester: new Requester('query') }),
      release: held.release,
    };
  }

  /** Resolves with the outcome of each row, in input order. Rejects if an object is unreadable. */
  async #outcomesOf(
    rows: readonly CheckedRow[],
    sources: Sources,
    claim: ReadClaim,
  ): Promise<readonly RowOutcome[]> {
    const { memory, magnetic } = this.#options;
    const outcomes: RowOutcome[] = rows.map(() => undefined);
    const times = rows.map(({ batch, row }) => batch.time.i64[row]!);
    const objects = mayHaveRows({ rows, times }, sources.objects);
    const found = await allEnded(
      objects.map((object) =>
        this.#conflictCandidates({ rows, times }, object, { tile: sources.tile, claim }),
      ),
    );
    const { table } = sources;
    const hasLocks = rows.some(({ batch }) => batch.lockedLoads !== undefined);
    const columns = hasLocks ? [...measuresOf(table), LOAD_COLUMN] : measuresOf(table);
    const checks = objects.flatMap((object, at): ObjectCheck | [] => {
      const candidates = found[at]!;
      if (candidates.length === 0) return [];
      return {
        object,
        candidates,
        decodable: decodableObject(object, { table, magnetic, columns }),
      };
    });
    const needed = checks.map(({ decodable }) => decodable);
    for (const check of checks)
      await this.#checkAgainstObject(check, { rows, outcomes, needed, claim });
    for (const generation of sources.generations) {
      // Wait for writes that are still in flight to the frozen generation.
      await memory.freeze(generation);
      rows.forEach((row, at) => {
        outcomes[at] = worse(outcomes[at], memory.outcomeIn(generation, row));
      });
    }
    return outcomes.map((outcome, at) => {
      return outcome === 'repeat'
        ? worse(outcome, memory.outcomeIn(sources.active, rows[at]!))
        : outcome;
    });
  }

  /** Returns the indexes of the rows that may conflict with a row of the object. */
  async #conflictCandidates(
    { rows, times }: { readonly rows: readonly CheckedRow[]; readonly times: readonly bigint[] },
    object: TileObject,
    { tile, claim }: { readonly tile: TileId; readonly claim: ReadClaim },
  ): Promise<readonly number[]> {
    const seriesTimes = await this.#options.overlapFinder.timesOf(object, tile, claim);
    const { minTime, maxTime } = object;
    return [...rows.keys()].filter((at) => {
      const time = times[at]!;
      if (time < minTime || time > maxTime) return false;
      if (seriesTimes === undefined) return true;
      const { series } = rows[at]!;
      return mayHaveRow(seriesTimes, series.spaceLow, time);
    });
  }

  async #checkAgainstObject(
    { object, decodable, candidates }: ObjectCheck,
    check: {
      readonly rows: readonly CheckedRow[];
      readonly outcomes: RowOutcome[];
      /** All objects that the rows are compared with. */
      readonly needed: readonly DecodableObject[];
      readonly claim: ReadClaim;
    },
  ): Promise<void> {
    const { magnetic, objectCache, onFailed } = this.#options;
    const { rows, outcomes, needed, claim } = check;
    const textBytes = object.largeColumns === undefined ? 0 : object.bytes * TEXT_GROWTH;
    const fits =
      chunkBytes(decodable.resident) + textBytes <= objectCache.bytesMax &&
      objectCache.hasRoomFor(decodable, needed);
    const compare = (tile: RemoteTile): void => {
      for (const at of candidates) outcomes[at] = worse(outcomes[at], tile.outcomeOf(rows[at]!));
    };
    const isAtHand = () =>
      magnetic.isAvailableLocally(object) || objectCache.find(decodable.resident) !== undefined;
    try {
      if (fits && (candidates.length >= MANY_ROWS || isAtHand())) {
        await objectCache.read(decodable, compare, claim);
      } else {
        const points = pointsOf(candidates.map((at) => rows[at]!));
        await objectCache.readPoints(decodable, points, compare, claim);
      }
    } catch (error) {
      if (!(error instanceof RunFailure)) throw error;
      onFailed(error);
      const text = 'The records could not be compared with the stored rows. Retry the request.';
      throw new ServiceError('InternalServerException', text);
    }
  }
}

function pointsOf(rows: readonly CheckedRow[]): Points {
  const points = new Map<number, bigint[]>();
  for (const { series, batch, row } of rows) {
    const key = seriesHashOf(series);
    if (!points.has(key)) points.set(key, []);
    points.get(key)!.push(batch.time.i64[row]!);
  }
  return points;
}

function mayHaveRows(
  { rows, times }: { readonly rows: readonly CheckedRow[]; readonly times: readonly bigint[] },
  objects: readonly TileObject[],
): readonly TileObject[] {
  if (times.length === 0) return [];
  const [fromTime, last] = [times.reduce(smaller), times.reduce(larger)];
  const inTime = objects.filter(({ minTime, maxTime }) => minTime <= last && fromTime <= maxTime);
  const series = inTime.length === 0 ? undefined : seriesBounds(rows.map((row) => row.series));
  return series ? inTime.filter((object) => canHold(object, { ...ALL_TIMES, ...series })) : inTime;
}

/**
 * Combines two outcomes. A conflict in any source rejects the row, and reports the highest version.
 */
function worse(one: RowOutcome, other: RowOutcome): RowOutcome {
  if (one === undefined || other === undefined) return one ?? other;
  if (one === 'repeat') return other;
  if (other === 'repeat') return one;
  return other.existingVersion > one.existingVersion ? other : one;
}
