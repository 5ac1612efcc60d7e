/**
 * Converts records to rows of a WriteBatch for each generation: it finds their tiles, series
 * ids, columns and cells. The table's schema contains all of their names by now. Records are left
 * out if they are rejected, stored already, or belong to another process.
 */

import { assertDefined } from '../base/assert.ts';
import type { GenerationId, ShardId } from '../base/brand.ts';
import {
  ARRIVAL_COLUMN_ID,
  LOAD_COLUMN_ID,
  SOURCE_COLUMN_ID,
} from '../base/rows/hidden-columns.ts';
import type { TableEntry } from '../catalog/api.ts';
import type { MemoryStore, SeriesDefinition, WriteBatch } from '../memory/api.ts';
import type { Tile } from '../tiles/api.ts';
import { unpackBytes } from './batch/packed-strings.ts';
import type { RecordBatch, WriteSettings } from './batch/record-batch.ts';
import { NO_GENERATION, type Series } from './batch/series.ts';
import type { RecentSeries } from './recent-series.ts';
import type { RecordStates } from './record-states.ts';
import type { TableWrites } from './table-writes.ts';
import type { TileRoutes } from './tile-routes.ts';

export interface BatchTarget {
  readonly table: TableEntry;
  readonly writes: TableWrites;
  readonly memory: MemoryStore;
  readonly recent?: RecentSeries | undefined;
  readonly routes: TileRoutes;
  /** The tile's shard, if another process has to store the tile's rows. */
  readonly remoteShard: (tile: Tile) => ShardId | undefined;
  /** Whether rows of the tile have to wait until a change of the tile is complete. */
  readonly isHeld: (tile: Tile) => boolean;
}

/**
 * Returns the first tile that cannot take its rows yet, because it is held or has no active
 * generation.
 */
export function fillBatches(
  records: RecordBatch,
  states: RecordStates,
  target: BatchTarget,
): Tile | undefined {
  states.batches.clear();
  const { i32 } = records.time;
  let last: Tile | undefined;
  let remoteShard: ShardId | undefined;
  for (let row = 0; row < states.count; row++) {
    if (!isLeft(states, row)) continue;
    const series = placed(records, row, target);
    const tile = target.routes.find(series, i32[row * 2]!, i32[row * 2 + 1]!);
    if (tile !== last) {
      last = tile;
      remoteShard = target.remoteShard(tile);
      if (remoteShard === undefined && (tile.active === undefined || target.isHeld(tile)))
        return tile;
    }
    if (remoteShard !== undefined) {
      states.remoteShard[row] = remoteShard;
      continue;
    }
    const generation = tile.active!;
    // A probe stores nothing, so it must not add series either.
    if (series.generation !== generation && !records.settings.isProbe)
      resolve(series, generation, target);
    addRow(records, row, states.batches.of(tile, generation), target);
  }
  return undefined;
}

function isLeft({ rejection, isStored, remoteShard }: RecordStates, row: number): boolean {
  return rejection[row] === undefined && isStored[row] === 0 && remoteShard[row] === undefined;
}

function addRow(
  records: RecordBatch,
  row: number,
  batch: WriteBatch,
  { table: { schema }, writes }: BatchTarget,
): void {
  const shape = records.shapes[row]!;
  const first = batch.cellCount;
  const added = batch.addRow(records.series[row]!.id, row);
  batch.schema = schema;
  batch.time.copy(added, records.time, row);
  batch.version.copy(added, records.version, row);
  const columns = assertDefined(writes.columnsOf(shape, schema), 'columns');
  batch.addCells(columns, records.cells.i32, records.cellStart[row]!);
  const { i32 } = batch.cells;
  for (let text = 0; text < shape.texts.length; text++) {
    const at = 2 * (first + shape.texts[text]!);
    i32[at] = batch.texts.addListed(records.texts, i32[at]!);
  }
  const { load, arrivalOffset, source } = records.settings;
  if (arrivalOffset !== undefined || source !== '') addAppendCells(batch, added, records.settings);
  if (load === '') return;
  // All rows of the batch share one string.
  batch.loadText ??= batch.texts.add(load);
  batch.addHalves(LOAD_COLUMN_ID, batch.loadText, 0);
}

function addAppendCells(batch: WriteBatch, row: number, settings: WriteSettings): void {
  const { arrivalOffset, source } = settings;
  const id = ~batch.version.i64[row]!;
  if (id < 0n) return;
  if (arrivalOffset !== undefined) {
    const arrival = arrivalOffset + id;
    batch.addHalves(ARRIVAL_COLUMN_ID, Number(BigInt.asIntN(32, arrival)), Number(arrival >> 32n));
  }
  if (source === '') return;
  batch.sourceText ??= batch.texts.add(source);
  batch.addHalves(SOURCE_COLUMN_ID, batch.sourceText, 0);
}

export type TableTarget = Pick<BatchTarget, 'table' | 'writes'>;

/** Returns the series of a record, with its coordinate in this table until the next await. */
function placed(records: RecordBatch, row: number, target: TableTarget): Series {
  const series = records.series[row]!;
  if (series.admitted?.owner !== target.writes) place(series, records.shapes[row]!.type, target);
  return series;
}

function place(series: Series, type: number, { table, writes }: TableTarget): void {
  const admitted = writes.admitted(series) ?? writes.admit(series.form, type, table);
  const values = unpackBytes(series.packedValues);
  series.admitted = admitted;
  series.spaceHigh = admitted.hasher.high(values) | 0;
  series.spaceLow = admitted.hasher.low(values) | 0;
  series.generation = NO_GENERATION;
}

/** Looks up the id of a placed series in the generation. */
function resolve(
  series: Series,
  generation: GenerationId,
  { memory, recent, table }: BatchTarget,
): void {
  recent?.add(series.spaceLow ^ table.id);
  series.id = memory.resolveSeries(generation, {
    measureName: series.form.measureName,
    dimensionIds: series.admitted!.dimensionIds,
    values: unpackBytes(series.packedValues),
    space: { high: series.spaceHigh >>> 0, low: series.spaceLow >>> 0 },
  });
  series.generation = generation;
}

/** The series of a record that has been routed. Most conflict checks never decode its dimensions. */
export class RoutedSeries {
  readonly measureName: string;
  readonly spaceLow: number;
  readonly #series: Series;
  readonly #ids: readonly number[];

  constructor(records: RecordBatch, row: number, target: TableTarget) {
    const series = placed(records, row, target);
    this.measureName = series.form.measureName;
    this.spaceLow = series.spaceLow >>> 0;
    this.#series = series;
    this.#ids = series.admitted!.dimensionIds;
  }

  get dimensions(): SeriesDefinition['dimensions'] {
    return this.#series
      .dimensions()
      .map(({ name, value }, at) => ({ id: this.#ids[at]!, name, value }));
  }
}
