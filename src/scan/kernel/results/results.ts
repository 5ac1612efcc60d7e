/**
 * Writes the results of a GROUP BY that has run without SQL into output columns. Each group has a
 * slot, an index into the arrays that hold its keys and the states of its aggregates. The code that
 * owns those arrays (states/, groups/) uses the functions here to describe each output column as a
 * ResultColumn, which converts a range of slots into rows on request.
 *
 * A 64-bit value is written as two halves, its low and high 32 bits, into `cells32`.
 */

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

/** Writes counts as bigints. */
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

/** Writes doubles. With `isMean`, each is a sum that is divided by its count in `has`. */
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

/** Writes bigints or times that are stored as separate arrays of their low and high halves. */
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

/** Writes doubles that are computed for each slot. `resultOf` returns undefined for NULL. */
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

/**
 * Writes the value that a column has in the first or last row of each group, as for max_by(x,
 * time). `states` has only the location of that row, so the value is read from its source here.
 */
export function edgeColumn(states: EdgeRows, column: KernelColumn): ResultColumn {
  if (column.kind === 'time')
    return { write: (out, from, until) => writeTimes(states, out, from, until) };
  const cells = new Vector();
  /** Points `cells` to the slot's vector, and returns the index of its value, or -1 for NULL. */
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

/**
 * Writes strings, each given as a code in the dictionary of its slot. A slot is NULL if it has no
 * dictionary, or a negative code.
 */
export function textResults(
  dictionaryOf: (slot: number) => ScanDictionary | undefined,
  codeOf: (slot: number) => number,
): ResultColumn {
  return {
    write(out, from, until) {
      const codes = newInts(until - from);
      for (let slot = from; slot < until;) {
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
