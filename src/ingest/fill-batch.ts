/**
 * Converts merged records to rows of a WriteBatch for each generation: it finds their tiles, series
 * ids, columns and cells. The table's schema contains all of their names by now. Records are left
 * out if they are rejected, stored already, or belong to another process.
 */
import { assertDefined } from '../base/assert.ts';
import type { GenerationId, ShardId } from '../base/brand.ts';
import { multiplyInt64 } from '../base/int64.ts';
import { LOAD_COLUMN_ID } from '../base/load-column.ts';
import type { MeasureType } from '../base/types.ts';
import type { TableEntry } from '../catalog/api.ts';
import {
  type MemoryStore,
  type SeriesDefinition,
  spaceOf,
  type WriteBatch,
} from '../memory/api.ts';
import type { Tile } from '../tiles/api.ts';
import type { DecodedWrite } from './decoded-write.ts';
import type { DimensionGroup, KnownSeries } from './dimensions.ts';
import type { MeasureGroup } from './measures.ts';
import { copyCell, measureCell } from './merge.ts';
import type { MergedRows } from './merged-rows.ts';
import type { TileRoutes } from './tile-routes.ts';
import { TIMESTAMP, typeName, VARCHAR } from './value-type.ts';

export interface BatchTarget {
  readonly table: TableEntry;
  readonly memory: MemoryStore;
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
  decoded: DecodedWrite,
  rows: MergedRows,
  target: BatchTarget,
): Tile | undefined {
  rows.batches.clear();
  const { i32 } = rows.time;
  let last: Tile | undefined;
  let remoteShard: ShardId | undefined;
  for (let row = 0; row < rows.count; row++) {
    if (!isLeft(rows, row)) continue;
    const series = seriesOf(rows, row, target);
    const tile = target.routes.find(series.space, i32[row * 2]!, i32[row * 2 + 1]!);
    if (tile !== last) remoteShard = target.remoteShard(tile);
    last = tile;
    if (remoteShard !== undefined) {
      rows.remoteShard[row] = remoteShard;
      continue;
    }
    const generation = tile.active;
    if (generation === undefined || target.isHeld(tile)) return tile;
    if (series.generation !== generation)
      resolveSeriesId(series, generation, { rows, row, target });
    addRow(decoded, rows, row, { series, batch: rows.batches.of(tile, generation), target });
  }
  return undefined;
}

function isLeft({ rejection, isStored, remoteShard }: MergedRows, row: number): boolean {
  return rejection[row] === undefined && isStored[row] === 0 && remoteShard[row] === undefined;
}

interface RowTarget {
  readonly series: KnownSeries;
  readonly batch: WriteBatch;
  readonly target: BatchTarget;
}

function addRow(decoded: DecodedWrite, rows: MergedRows, row: number, into: RowTarget): void {
  const { batch } = into;
  batch.schema = into.target.table.schema;
  const added = batch.addRow(into.series.seriesId, row);
  copyCell(rows.time, row, batch.time, added);
  copyCell(rows.version, row, batch.version, added);
  const measures = rows.measures[row];
  if (measures === undefined) addScalar(rows, row, batch);
  else {
    const columns = assertDefined(measures.resolve(into.target.table.schema), 'columns');
    addMeasures(decoded, rows, row, { columns, batch });
  }
  if (decoded.load !== '') addLoad(decoded.load, batch);
}

/** All rows of the batch share one string. */
function addLoad(load: string, batch: WriteBatch): void {
  batch.loadText ??= batch.texts.push(load) - 1;
  batch.addHalves(LOAD_COLUMN_ID, batch.loadText, 0);
}

function addScalar(rows: MergedRows, row: number, batch: WriteBatch): void {
  const { scalar } = rows;
  const type = rows.type[row]!;
  // Columns 0 … 3 are in the order of the type codes.
  const column = type - 1;
  const lo = scalar.i32[row * 2]!;
  if (type === VARCHAR) batch.addText(column, rows.texts[lo]!);
  else batch.addHalves(column, lo, scalar.i32[row * 2 + 1]!);
}

function addMeasures(
  decoded: DecodedWrite,
  rows: MergedRows,
  row: number,
  into: { readonly columns: Int32Array; readonly batch: WriteBatch },
): void {
  const { columns, batch } = into;
  const { types, common, isCopied } = rows.measures[row] as MeasureGroup;
  const { i32 } = decoded.cells;
  if (isCopied && common.length === 0) {
    batch.addCells(columns, i32, decoded.cellStart[row]!);
    return;
  }
  for (let i = 0; i < columns.length; i++) {
    const cell = measureCell(decoded, row, i);
    const lo = i32[cell * 2]!;
    const type = types[i]!;
    if (type === VARCHAR) batch.addText(columns[i]!, decoded.texts[lo]!);
    else {
      batch.addHalves(columns[i]!, lo, i32[cell * 2 + 1]!);
      if (type === TIMESTAMP) toNanos(batch, rows.nanosPerUnit[row]!);
    }
  }
}

/** Converts the last cell to nanoseconds. It has been checked that the result fits 64 bits. */
function toNanos(batch: WriteBatch, factor: number): void {
  multiplyInt64(batch.cells.i32, batch.cellCount - 1, factor);
}

const NOT_PLACED = 0 as GenerationId;

function seriesOf(rows: MergedRows, row: number, target: BatchTarget): KnownSeries {
  const group = rows.dimensions[row]!;
  const measureName = rows.measureName[row]!;
  const series = group.seriesOf(measureName);
  if (series !== undefined) return series;
  const made: KnownSeries = {
    type: typeName(rows.type[row]!) as MeasureType,
    space: spaceOf(definitionOf(group, measureName, target.table)),
    generation: NOT_PLACED,
    seriesId: -1,
  };
  group.remember(measureName, made);
  return made;
}

/** The series of a row that has been routed. */
export function seriesDefinition(
  rows: MergedRows,
  row: number,
  table: TableEntry,
): SeriesDefinition {
  const [group, measureName] = [rows.dimensions[row]!, rows.measureName[row]!];
  const { space } = assertDefined(group.seriesOf(measureName), 'the place of a routed series');
  return { ...definitionOf(group, measureName, table), space };
}

/** Looks up the number of the series in the generation. */
function resolveSeriesId(
  series: KnownSeries,
  generation: GenerationId,
  where: { readonly rows: MergedRows; readonly row: number; readonly target: BatchTarget },
): void {
  const { rows, row, target } = where;
  const definition = seriesDefinition(rows, row, target.table);
  series.seriesId = target.memory.resolveSeries(generation, definition);
  series.generation = generation;
}

function definitionOf(
  group: DimensionGroup,
  measureName: string,
  { schema, partitionKey }: TableEntry,
): SeriesDefinition {
  const ids = group.writes.dimensionIds(schema, group.names);
  const dimensions = ids.map((id, i) => ({
    id,
    name: assertDefined(schema.seriesKey(id), 'a dimension'),
    value: group.values[i]!,
  }));
  if (partitionKey.kind === 'measure') {
    return { dimensions, measureName, partitionKey: measureName };
  }
  // The record may have a former name of the dimension.
  const keyId = schema.dimensionId(partitionKey.name);
  const value = dimensions.find(({ id }) => id === keyId)?.value ?? '';
  return { dimensions, measureName, partitionKey: value };
}
