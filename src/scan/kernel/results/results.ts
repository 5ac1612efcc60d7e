/** Computes the columns of a kernel's result from the states of its slots. */

import type { ScanColumn, ScanDictionary } from '../../../engine/api.ts';
import type { KernelColumn } from '../../../operators/api.ts';
import { seriesCode } from '../rows/series-filter.ts';
import { Vector } from '../rows/vector.ts';
import { newInts } from '../small-arrays.ts';
import type { EdgeRows } from '../states/edge-rows.ts';

export interface ResultColumn {
  /**
   * Writes the results of the slots `from` up to, not including, `until` into the rows from 0 on.
   */
  write(out: ScanColumn, from: number, until: number): void;
  /** Present if results can be large. Returns the slot up to which one call should write them. */
  writtenUntil?(from: number, until: number): number;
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

/** Writes doubles, and NULL where the result is undefined. */
/** `resultOf` returns undefined for NULL. */
export function statisticColumn(resultOf: (slot: number) => number | undefined): ResultColumn {
  return {
    write(out, from, until) {
      const { doubles } = out;
      for (let slot = from; slot < until; slot++) {
        const result = resultOf(slot);
        if (result === undefined) out.setNull(slot - from);
        else doubles[slot - from] = result;
      }
    },
  };
}

/** Looks up a column in the first or last row of each group. */
export function edgeColumn(states: EdgeRows, column: KernelColumn): ResultColumn {
  if (column.kind === 'time')
    return { write: (out, from, until) => writeTimes(states, out, from, until) };
  const cells = new Vector();
  /** Returns the number of the slot's cell, or -1 for NULL. */
  const cellOf = (slot: number): number => {
    const source = states.sources[states.source[slot]!];
    if (source === undefined || !cells.locate(source, states.slice[slot]!, column)) return -1;
    return cells.isNull(states.row[slot]!) ? -1 : cells.base + states.row[slot]!;
  };
  if (column.kind === 'measure' && column.type !== 'varchar') return edgeCells(cells, cellOf);
  return textResults(
    (slot) => {
      const source = states.sources[states.source[slot]!];
      return source?.reader ? source.dictionary : source?.chunkOf(column)?.dictionary;
    },
    (slot) => {
      const source = states.sources[states.source[slot]!]!;
      if (source.reader && column.kind !== 'measure')
        return seriesCode(source, source.reader.seriesOf(states.slice[slot]!), column);
      const cell = cellOf(slot);
      return cell < 0 ? -1 : cells.ints[cell]!;
    },
  );
}

function writeTimes(states: EdgeRows, out: ScanColumn, from: number, until: number): void {
  const { cells32 } = out;
  for (let slot = from; slot < until; slot++) {
    if (states.source[slot]! < 0) out.setNull(slot - from);
    else setInteger(cells32, slot - from, states.timeLow[slot]!, states.timeHigh[slot]!);
  }
}

function edgeCells(cells: Vector, cellOf: (slot: number) => number): ResultColumn {
  return {
    write(out, from, until) {
      const bytes = out.type === 'boolean' ? out.bytes : undefined;
      const { cells32 } = out;
      for (let slot = from; slot < until; slot++) {
        const cell = cellOf(slot);
        if (cell < 0) out.setNull(slot - from);
        else if (bytes !== undefined) bytes[slot - from] = cells.bytes[cell]!;
        else setInteger(cells32, slot - from, cells.ints[cell * 2]!, cells.ints[cell * 2 + 1]!);
      }
    },
  };
}

/** Writes strings. Each slot has a code in its own dictionary, and is NULL if it has none. */
export function textResults(
  dictionaryOf: (slot: number) => ScanDictionary | undefined,
  codeOf: (slot: number) => number,
): ResultColumn {
  return {
    write(out, from, until) {
      const codes = newInts(until - from);
      for (let slot = from; slot < until; ) {
        const row = slot - from;
        const dictionary = dictionaryOf(slot);
        for (; slot < until && dictionaryOf(slot) === dictionary; slot++) {
          if (dictionary === undefined) out.setNull(slot - from);
          else codes[slot - from] = codeOf(slot);
        }
        if (dictionary !== undefined)
          out.putCodes(dictionary, codes, { from: row, until: slot - from, row });
      }
    },
  };
}
