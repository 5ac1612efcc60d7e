/**
 * Gives operators the columns of a Parquet object, one row group after the other. object-scan.ts
 * moves it from group to group. A *chunk* is the values of one column in one row group.
 *
 * Each chunk comes from the column cache (PackedChunk) or else is decoded from the file
 * (FileChunk), when an operator first asks for it. A row group in which no row passes a filter
 * therefore costs only that filter's column.
 */

import type { ChunkLocation, RowGroup, RowRange } from '../../codecs/parquet/api.ts';
import { systemClock } from '../../host/clock.ts';
import type { ObjectReader } from '../../magnetic/api.ts';
import type { Slabs } from '../../memory/api.ts';
import {
  type CachedObject,
  fieldIdOf,
  type ObjectSplit,
  type Reading,
  type StoredColumn,
} from '../../operators/api.ts';
import type { ColumnChunk, OpenRowGroup, ZoneMap } from '../kernel/rows/open-tile.ts';
import { FileChunk } from './file-chunk.ts';
import { PackedChunk } from './packed/packed-chunk.ts';
import { PackedTexts } from './packed/packed-texts.ts';

/** Some rows of a row group, in ascending ranges that count from its first row. */
export interface GroupRows {
  readonly group: RowGroup;
  /** The position of the row group in its file. */
  readonly ordinal: number;
  readonly ranges: readonly RowRange[];
}

interface Field {
  /** -1 if the object does not have the column. */
  readonly id: number;
  /** Present if the column is in the column cache. */
  readonly packed: PackedChunk | undefined;
  /** This field and `decoded` belong to the current row group. */
  location: ChunkLocation | undefined;
  decoded: FileChunk | undefined;
}

const UNKNOWN = [Number.NaN, Number.NaN];

export class RowGroupReader implements OpenRowGroup {
  readonly index = 0;
  readonly reader = undefined;
  readonly place: number;
  readonly minTime: bigint;
  readonly maxTime: bigint;
  readonly #source: ObjectSplit;
  readonly #slabs: Slabs;
  readonly #file: ObjectReader;
  readonly #times: ZoneMap;
  readonly #byId = new Map<number, Field>();
  /** Finds a field by object identity. Several StoredColumn objects may name the same field. */
  readonly #byColumn = new Map<StoredColumn, Field>();
  readonly #meter: Reading | undefined;
  #rows: GroupRows | undefined;

  /** The caller closes the file. */
  constructor(source: ObjectSplit, slabs: Slabs, file: ObjectReader, meter?: Reading) {
    this.#meter = meter;
    this.place = source.place;
    this.minTime = source.resident.minTime;
    this.maxTime = source.resident.maxTime;
    this.#source = source;
    this.#slabs = slabs;
    this.#file = file;
    this.#times = { bounds: [Number(this.minTime), Number(this.maxTime)], nulls: 'none' };
  }

  /** Moves to a row group. Only the given rows of it may be read. */
  moveTo(rows: GroupRows): void {
    this.#rows = rows;
    for (const field of this.#byId.values()) this.#enter(field);
  }

  /** From now on, only these rows of the current row group are read. Decoded columns stay. */
  narrowTo(range: RowRange): void {
    this.#rows = { ...this.#rows!, ranges: [range] };
  }

  chunkOf(column: StoredColumn): ColumnChunk | undefined {
    const field = this.#fieldOf(column);
    if (!field.location?.hasValues) return undefined;
    if (field.packed !== undefined) return field.packed;
    field.decoded ??= this.#decode(field.id, field.location);
    return field.decoded;
  }

  /**
   * Returns the bounds of the values, and whether there are NULLs, for the vector that begins at
   * row `first`. Only cached columns have them for each vector. Otherwise those of the row group
   * are used, or for the time those of the object.
   */
  zoneOf(column: StoredColumn, first: number): ZoneMap {
    const { packed, location } = this.#fieldOf(column);
    if (packed !== undefined) return packed.zoneOf(first);
    if (column.kind === 'time') return this.#times;
    return { bounds: location?.bounds ?? UNKNOWN, nulls: location?.hasValues ? 'some' : 'all' };
  }

  /** Frees a decoded column before the end of its row group. */
  release(column: StoredColumn): void {
    release(this.#fieldOf(column));
  }

  /**
   * Like release(), but the column's dictionary stays valid. Returns the uncompressed size of the
   * column in this row group.
   */
  detach(column: StoredColumn): number {
    const field = this.#fieldOf(column);
    field.decoded?.releaseValues();
    field.decoded = undefined;
    return field.location?.uncompressedBytes ?? 0;
  }

  close(): void {
    for (const field of this.#byId.values()) release(field);
  }

  #fieldOf(column: StoredColumn): Field {
    let field = this.#byColumn.get(column);
    if (field === undefined) {
      const id = isStored(column, this.#source.resident) ? fieldIdOf(column) : -1;
      field = this.#byId.get(id) ?? this.#newField(id);
      this.#byColumn.set(column, field);
    }
    return field;
  }

  #newField(id: number): Field {
    const cached = this.#source.cached?.get(id);
    const packed = cached && new PackedChunk(cached.kind, new PackedTexts(this.#slabs, cached));
    const field = { id, packed, location: undefined, decoded: undefined };
    this.#byId.set(id, field);
    this.#enter(field);
    return field;
  }

  #enter(field: Field): void {
    const { group, ordinal } = this.#rows!;
    release(field);
    field.location = group.columns.get(field.id);
    const address = this.#source.cached?.get(field.id)?.chunks[ordinal];
    field.packed?.moveTo(this.#slabs, address!, group.until - group.from);
    if (this.#meter && field.packed) this.#meter.bytes += field.location?.bytes ?? 0;
  }

  #decode(fieldId: number, location: ChunkLocation): FileChunk {
    const { group, ranges } = this.#rows!;
    const needed = { from: ranges[0]!.from, until: ranges.at(-1)!.until };
    const startMs = systemClock.elapsedMs();
    const chunk = new FileChunk(this.#file, group, fieldId, needed);
    if (this.#meter !== undefined) {
      this.#meter.bytes += location.bytes;
      this.#meter.ms += systemClock.elapsedMs() - startMs;
    }
    return chunk;
  }
}

function release(field: Field): void {
  field.decoded?.release();
  field.decoded = undefined;
}

function isStored(column: StoredColumn, { columns, dimensions }: CachedObject): boolean {
  if (column.kind === 'measure') return columns.some(({ id }) => id === column.columnId);
  return column.kind !== 'dimension' || dimensions.some(({ id }) => id === column.dimensionId);
}
