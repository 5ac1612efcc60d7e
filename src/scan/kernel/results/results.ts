/** Computes the columns of a kernel's result from the states of its slots. */
import { assertNever } from '../../../base/assert.ts';
import type { StoredType } from '../../../base/types.ts';
import type { ColumnType, ScanColumn } from '../../../engine/api.ts';
import type { TileReader } from '../../../memory/api.ts';
import type { OpenTile } from '../rows/open-tile.ts';
import { seriesCode } from '../rows/series-filter.ts';
import type { KernelColumn, Moment, Operand, PairStatistic } from '../scan-kernel.ts';
import { newInts } from '../small-arrays.ts';
import type { EdgeRows } from '../states/edge-rows.ts';
import type { IntegerSums } from '../states/integer-sums.ts';
import type { Moments } from '../states/moments.ts';

export interface ResultColumn {
  /**
   * Writes the results of the slots `from` up to, not including, `until` into the rows from 0 on.
   */
  write(out: ScanColumn, from: number, until: number): void;
}

const LIMB = 2 ** 32;

function setInteger(cells32: Int32Array, row: number, low: number, high: number): void {
  cells32[row * 2] = low;
  cells32[row * 2 + 1] = high;
}

export function countColumn(countOf: (slot: number) => number): ResultColumn {
  return {
    write({ cells32 }, from, until) {
      for (let slot = from; slot < until; slot++) {
        const count = countOf(slot);
        setInteger(cells32, slot - from, count, Math.floor(count / LIMB));
      }
    },
  };
}

/** `has` is 0 in slots whose result is NULL. The arrays are fetched each time, as they may grow. */
type SlotCells<Cells> = () => Cells & { readonly has?: Float64Array | Int32Array };

export function doubleColumn(
  cells: SlotCells<{ readonly values: Float64Array; readonly isMean?: boolean }>,
): ResultColumn {
  return {
    write(out, from, until) {
      const { doubles } = out;
      const { has, values, isMean } = cells();
      for (let slot = from; slot < until; slot++) {
        const count = has?.[slot] ?? 1;
        if (count === 0) out.setNull(slot - from);
        else doubles[slot - from] = isMean ? values[slot]! / count : values[slot]!;
      }
    },
  };
}

export function halvesColumn(
  cells: SlotCells<{ readonly low: Int32Array; readonly high: Int32Array }>,
): ResultColumn {
  return {
    write(out, from, until) {
      const { cells32 } = out;
      const { has, low, high } = cells();
      for (let slot = from; slot < until; slot++) {
        if (has?.[slot] === 0) out.setNull(slot - from);
        else setInteger(cells32, slot - from, low[slot]!, high[slot]!);
      }
    },
  };
}

export function integerSumColumn(states: IntegerSums): ResultColumn {
  return {
    write(out, from, until) {
      const { cells32 } = out;
      const { state } = states;
      for (let slot = from; slot < until; slot++) {
        if (state.counts[slot] === 0) out.setNull(slot - from);
        else if (!states.fits(slot)) throw new RangeError('bigint addition overflow');
        else setInteger(cells32, slot - from, state.low[slot]!, state.middle[slot]!);
      }
    },
  };
}

/** Writes doubles, and NULL where the result is undefined. */
export function momentColumn(states: Moments, statistic: Moment | PairStatistic): ResultColumn {
  return {
    write(out, from, until) {
      const { doubles } = out;
      for (let slot = from; slot < until; slot++) {
        const result = states.result(slot, statistic);
        if (result === undefined) out.setNull(slot - from);
        else doubles[slot - from] = result;
      }
    },
  };
}

/** Looks up a column in the first or last row of each group. */
export function edgeColumn(states: EdgeRows, column: KernelColumn): ResultColumn {
  switch (column.kind) {
    case 'time':
      return { write: (out, from, until) => writeTimes(states, out, from, until) };
    case 'measure_name':
    case 'dimension':
      return textColumn(states, (tile, slot) =>
        seriesCode(tile, tile.reader.seriesOf(states.slice[slot]!), column),
      );
    case 'measure':
      return edgeMeasure(states, column);
    default:
      return assertNever(column, 'column');
  }
}

function writeTimes(states: EdgeRows, out: ScanColumn, from: number, until: number): void {
  const { cells32 } = out;
  for (let slot = from; slot < until; slot++) {
    if (states.tile[slot]! < 0) out.setNull(slot - from);
    else setInteger(cells32, slot - from, states.timeLow[slot]!, states.timeHigh[slot]!);
  }
}

interface Measure {
  readonly columnId: number;
  readonly type: StoredType;
}

function edgeMeasure(states: EdgeRows, measure: Measure): ResultColumn {
  const { columnId, type } = measure;
  const cells = new FoundCells(states, columnId);
  if (type === 'varchar') {
    return textColumn(states, ({ reader }, slot) => {
      const byte = cells.byteOf(reader, slot);
      return byte < 0 ? -1 : reader.slabs.i32[cells.slab]![byte >>> 2]!;
    });
  }
  const isBoolean = type === 'boolean';
  return {
    write(out, from, until) {
      const bytes = isBoolean ? out.bytes : undefined;
      const { cells32 } = out;
      for (let slot = from; slot < until; slot++) {
        const reader = states.tiles[states.tile[slot]!]?.reader;
        const byte = reader === undefined ? -1 : cells.byteOf(reader, slot);
        if (reader === undefined || byte < 0) {
          out.setNull(slot - from);
        } else if (bytes !== undefined) {
          bytes[slot - from] = reader.slabs.u8[cells.slab]![byte]!;
        } else {
          const ints = reader.slabs.i32[cells.slab]!;
          setInteger(cells32, slot - from, ints[byte >>> 2]!, ints[(byte >>> 2) + 1]!);
        }
      }
    },
  };
}

/** Finds the values of a column in the first or last rows of groups. */
class FoundCells {
  /** The slab of the value that was looked up last. */
  slab = 0;
  readonly #states: EdgeRows;
  readonly #columnId: number;
  /** The layout of the row before, which most rows share. */
  #layout: ReturnType<TileReader['layoutOf']> | undefined;
  #columnSlot = -1;

  constructor(states: EdgeRows, columnId: number) {
    this.#states = states;
    this.#columnId = columnId;
  }

  /** Returns where the value begins in its slab, or -1 for NULL. */
  byteOf(reader: TileReader, slot: number): number {
    const slice = this.#states.slice[slot]!;
    const row = this.#states.row[slot]!;
    const layout = reader.layoutOf(slice);
    if (layout !== this.#layout) {
      this.#layout = layout;
      this.#columnSlot = layout.slotOf(this.#columnId);
    }
    const columnSlot = this.#columnSlot;
    if (columnSlot < 0) return -1;
    this.slab = reader.slabOf(slice);
    if (reader.mayHaveNulls(slice, columnSlot)) {
      const bits = reader.slabs.u8[this.slab]!;
      const byte = bits[reader.nullsByte(slice, columnSlot) + (row >>> 3)]!;
      if ((byte & (1 << (row & 7))) !== 0) return -1;
    }
    return reader.columnByte(slice, columnSlot) + row * layout.cellBytesAt(columnSlot);
  }
}

function textColumn(
  states: EdgeRows,
  codeOf: (tile: OpenTile, slot: number) => number,
): ResultColumn {
  return textResults((slot) => states.tiles[states.tile[slot]!], codeOf);
}

/**
 * Writes strings. Each slot has a code in the dictionary of a tile, which may differ from slot to
 * slot.
 */
export function textResults(
  tileOf: (slot: number) => OpenTile | undefined,
  codeOf: (tile: OpenTile, slot: number) => number,
): ResultColumn {
  return {
    write(out, from, until) {
      const codes = newInts(until - from);
      for (let slot = from; slot < until; ) {
        const first = slot;
        const tile = tileOf(slot);
        for (; slot < until && tileOf(slot) === tile; slot++) {
          if (tile === undefined) out.setNull(slot - from);
          else codes[slot - from] = codeOf(tile, slot);
        }
        if (tile === undefined) continue;
        const row = first - from;
        out.putCodes(tile.dictionary, codes, { from: row, until: slot - from, row });
      }
    },
  };
}

export function columnTypeOf(column: Operand): ColumnType {
  if (column.kind === 'time') return 'bigint';
  if (column.kind !== 'measure' && column.kind !== 'computed') return 'varchar';
  return column.type === 'timestamp' ? 'bigint' : column.type;
}
