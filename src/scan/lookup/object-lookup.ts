/**
 * Reads some series of one object into a tile in memory.
 *
 *     series ─► their rows ─► narrowed by time ─► the pages of each column ─► tile
 */

import { allEnded } from '../../base/concurrency/all-ended.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { floorMs } from '../../base/time/ms-ranges.ts';
import type { RowRange } from '../../codecs/parquet/api.ts';
import { Validity, type VectorView } from '../../engine/api.ts';
import {
  type ColumnContent,
  ColumnPages,
  type ObjectBlocks,
  rowsInTimes,
  type SeriesIndex,
} from '../../magnetic/api.ts';
import type { SealedColumn, SealedTiles, SharedTile } from '../../memory/api.ts';
import { type CachedObject, columnsIn } from '../../operators/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { FoundSeries } from './find-series.ts';
import type { LookupRequest } from './lookup-request.ts';
import type { Pacer } from './pacer.ts';

interface ReadColumn {
  readonly column: SealedColumn;
  readonly pages: ColumnPages;
}

interface ReadingDeps {
  readonly memory: SealedTiles;
  readonly blocks: ObjectBlocks;
  readonly pacer: Pacer;
}

export class ObjectLookup {
  readonly series: readonly FoundSeries[];
  readonly rows: number;
  readonly #rowVersion: bigint | undefined;
  readonly #measures: CachedObject['columns'];
  readonly #columns: readonly ReadColumn[];

  private constructor(
    index: SeriesIndex,
    series: readonly FoundSeries[],
    measures: CachedObject['columns'],
    columns: readonly ReadColumn[],
  ) {
    this.series = series;
    this.rows = sumOf(series, ({ from, until }) => until - from);
    this.#rowVersion = index.rowVersion;
    this.#measures = measures;
    this.#columns = columns;
  }

  /** Locates the pages, without reading them. */
  static async plan(
    index: SeriesIndex,
    { object, found }: { readonly object: TileObject; readonly found: readonly FoundSeries[] },
    request: LookupRequest,
  ): Promise<ObjectLookup> {
    const measures = columnsIn(object, request.measures);
    if (found.length === 0) return new ObjectLookup(index, [], measures, []);
    const held: readonly (readonly [SealedColumn, ColumnContent])[] = [
      ['time', { kind: 'time' }],
      ...(index.rowVersion === undefined ? [['version', { kind: 'version' }] as const] : []),
      ...measures.map(({ id, type }) => [id, { kind: 'measure', columnId: id, type }] as const),
    ];
    const lists = await allEnded(held.map(([, column]) => index.pageList(column)));
    const { fromTime, untilTime } = request.rows;
    const times = [floorMs(fromTime), floorMs(untilTime - 1n)] as const;
    const series = found
      .map((each) => ({ ...each, ...atEnd(rowsInTimes(lists[0]!, each, times), object, request) }))
      .filter(({ from, until }) => from < until);
    const columns = held.map(([column], at) => {
      return { column, pages: new ColumnPages(lists[at]!, series) };
    });
    return new ObjectLookup(index, series, measures, columns);
  }

  /** The values that the tile will have, including times and versions. */
  get cells(): number {
    return this.rows * (2 + this.#measures.length);
  }

  /** For each column, the size of its pages when they are decompressed. */
  get pageBytes(): readonly number[] {
    return this.#columns.map(({ pages }) => pages.uncompressedBytes);
  }

  async read(
    { memory, blocks, pacer }: ReadingDeps,
    { table }: LookupRequest,
  ): Promise<SharedTile> {
    const rowVersion = this.#rowVersion;
    const tile = memory.newSealedTile(table.id, this.#measures);
    try {
      tile.begin(
        this.series.map(({ definition, from, until }) => ({ definition, rows: until - from })),
      );
      await allEnded(
        this.#columns.map(async ({ column, pages }) => {
          const pause = () => pacer.after(pages.uncompressedBytes);
          await pages.read(blocks, pause, (values, rows) => tile.fill(column, values, rows));
        }),
      );
      if (rowVersion !== undefined) {
        const versions = repeated(rowVersion, Math.min(this.rows, VERSIONS_MAX));
        for (let left = this.rows; left > 0; left -= versions.rows)
          tile.fill('version', versions, { from: 0, until: Math.min(left, versions.rows) });
      }
      return tile.share();
    } catch (error) {
      tile.drop();
      throw error;
    }
  }
}

/** Keeps only the rows at the requested end of a series, if the time range includes that end. */
function atEnd(rows: RowRange, object: TileObject, request: LookupRequest): RowRange {
  const { from, until } = rows;
  const { perSeries, rows: times } = request;
  if (perSeries?.isNewestFirst === true && object.maxTime < times.untilTime)
    return { from: Math.max(from, until - perSeries.count), until };
  if (perSeries?.isNewestFirst === false && object.minTime >= times.fromTime)
    return { from, until: Math.min(until, from + perSeries.count) };
  return rows;
}

const VERSIONS_MAX = 4096;
let versions: BigInt64Array | undefined;

/** The vector is valid until the next call. */
function repeated(version: bigint, rows: number): VectorView {
  versions ??= new BigInt64Array(VERSIONS_MAX);
  if (versions[0] !== version) versions.fill(version);
  const cells32 = new Int32Array(versions.buffer);
  const vector = { kind: 'bigint', bigints: versions, cells32 } as const;
  return Object.assign(new Validity(rows, null), vector);
}
