/**
 * A temporary tile for rows that are combined from several tiles because one amends another
 * (version-rule.ts):
 *
 *     an object   t1  total=8 used=3  ┐
 *     late rows   t1  used=4          ┴─►  t1  used=4 total=8
 *
 * The reading thread builds it in private memory, which is freed with the reader. last-rows.ts
 * collects its rows in such a tile, too.
 */

import type { GenerationId, TableId } from '../../base/brand.ts';
import { LOAD_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import type { StoredType } from '../../base/types.ts';
import { ALL_TIMES } from '../../base/types.ts';
import { SharedArena } from '../chunks/arena.ts';
import type { Block } from '../chunks/block.ts';
import type { RowsPerSeries, SeriesDefinition } from '../contract.ts';
import { EntryEncoder } from '../log/entry-encoder.ts';
import { WriteBatch } from '../log/write-batch.ts';
import { addVector } from '../tile/amendments.ts';
import { HotTile } from '../tile/hot-tile.ts';
import { takeLastRows, takeSnapshot } from './snapshot.ts';
import { TileReader } from './tile-reader.ts';

export interface TileRow {
  readonly reader: TileReader;
  readonly block: Block;
  readonly row: number;
}

export type SeriesKey = Pick<SeriesDefinition, 'dimensions' | 'measureName'>;

/** The memory store never assigns this generation id. */
const NO_GENERATION = 0 as GenerationId;
const NOWHERE = { high: 0, low: 0 };
/** Number of rows that are added to the tile at once. */
const BATCH_ROWS = 4096;

export class UnitedTile {
  readonly #arena = new SharedArena();
  readonly #tile: HotTile;
  readonly #encoder = new EntryEncoder();
  readonly #batch = new WriteBatch();
  readonly #types = new Map<number, StoredType>();

  constructor(table: TableId) {
    this.#tile = new HotTile(this.#arena, { generation: NO_GENERATION, table });
  }

  /** Returns this tile's id for a series of another tile. */
  series(reader: TileReader, series: number): number {
    return this.resolve(reader.definitionOf(series));
  }

  /** Returns this tile's id for a series. Ids are dense, in the order of the first calls. */
  resolve({ dimensions, measureName }: SeriesKey): number {
    return this.#tile.series.resolve({ dimensions, measureName, partitionKey: '', space: NOWHERE });
  }

  /**
   * Adds a row that combines `rows`, which have the same time and are ordered from new to old. Rows
   * of a series are added in order of time.
   */
  add(series: number, time: bigint, rows: readonly TileRow[], version = 0n): void {
    if (this.#batch.rows === BATCH_ROWS) this.#apply();
    const added = this.#batch.addRow(series, 0);
    this.#batch.time.i64[added] = time;
    this.#batch.version.i64[added] = version;
    const columns = new Set<number>();
    for (const { reader, block, row } of rows) {
      for (const { id, type } of block.layout.columns()) this.#types.set(id, type);
      const { slabs, dictionary } = reader;
      addVector(this.#batch, { slabs, block, row, dictionary }, columns);
      // Only the newest row says which load the combined row belongs to.
      columns.add(LOAD_COLUMN_ID);
    }
  }

  /** The memory of the rows, series and strings, apart from the rows of the current batch. */
  get bytes(): number {
    return this.#tile.memory.bytes;
  }

  /** No row can be added after this call. */
  reader(rows: RowsPerSeries = 'all'): TileReader {
    this.#apply();
    const take = rows === 'last' ? takeLastRows : takeSnapshot;
    const { descriptor } = take(this.#arena, this.#tile, ALL_TIMES);
    return new TileReader(this.#arena.slabs, descriptor);
  }

  #apply(): void {
    if (this.#batch.rows === 0) return;
    const { series, dictionary, id: generation, table } = this.#tile;
    const encoded = this.#encoder.encode({
      generation,
      table,
      series,
      dictionary,
      batch: this.#batch,
      accepted: Int32Array.from({ length: this.#batch.rows }, (_, row) => row),
      columnTypes: (id) => this.#types.get(id) ?? 'double',
    });
    this.#tile.apply(encoded.entry, encoded.entry.series);
    for (const id of encoded.defined) series.isLogged[id] = 1;
    this.#encoder.release(encoded);
    this.#batch.clear();
  }
}
