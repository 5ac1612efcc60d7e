/**
 * Computes SQL window functions without DuckDB, for scan/execute/by-series/batches.ts. The input is
 * a batch (batch.ts): whole partitions, each already in order of time. The result is one further
 * column (cells.ts).
 *
 *     row_number, rank, dense_rank   count the rows of each partition
 *     shift (lag, lead)              find a row number for each row, and copy the value from there
 *     first, last, min, max          the same, within the frame of each row (frames.ts)
 *     count, sum, avg, variance …    aggregate the frame of each row (moving-aggregates.ts)
 */
import { columnTypeOf, type Operand, type WindowFunction } from '../../../operators/api.ts';
import { viewOf } from '../rows/row-values.ts';
import type { Batch } from './batch.ts';
import { type Arena, type Cells, compareCells, isWide, NO_ROW } from './cells.ts';
import { type Frames, framesOf } from './frames.ts';
import {
  extremeRows,
  movingCounts,
  movingIntegerSums,
  movingMoments,
  movingSums,
  runningExtremeRows,
  valuesBefore,
} from './moving-aggregates.ts';

type ColumnOf = (batch: Batch) => Cells;

/** Compiles a call into a function that computes its result column for a batch. */
export function windowColumn(call: WindowFunction): ColumnOf {
  // Only the ranking functions have this field.
  if ('isFromEnd' in call) return (batch) => bigintsOf(ranksOf(batch, call), batch.space.arena);
  const valuesOf = operandColumn(call.column);
  if (call.kind !== 'shift')
    return (batch) =>
      overFrames(call, valuesOf(batch), framesOf(batch, call.frame), batch.space.arena);
  const { rows, skipsNulls, otherwise } = call;
  const defaultsOf = otherwise && operandColumn(otherwise);
  return (batch) => {
    const { arena } = batch.space;
    const values = valuesOf(batch);
    const valid = skipsNulls && rows !== 0 ? values.valid : undefined;
    const found = valid ? shiftedValues(batch, rows, valid) : shiftedRows(batch, rows);
    const cells = arena.gathered(values, found);
    if (defaultsOf) putDefaults(cells, found, defaultsOf(batch));
    return cells;
  };
}

/** Compiles an argument of a window function, which is a column or a numeric expression. */
function operandColumn(operand: Operand): ColumnOf {
  if (operand.kind !== 'computed') return (batch) => batch.cellsOf(operand);
  const view = viewOf(operand);
  return (batch) => {
    const { arena } = batch.space;
    const cells = arena.cells(columnTypeOf(operand), batch.rows);
    for (const rows of batch.vectors()) {
      view.bind(rows);
      const { slice: first, until: count } = rows;
      const { isAbsent, ints, base, valid } = view;
      if (isAbsent) arena.validOf(cells).fill(0, first, first + count);
      else cells.ints.set(ints.subarray(2 * base, 2 * (base + count)), 2 * first);
      if (valid && !isAbsent) arena.validOf(cells).set(valid.subarray(0, count), first);
    }
    return cells;
  };
}

/** Computes a function that depends on the frame of each row. */
function overFrames(
  call: Extract<WindowFunction, { frame: unknown }>,
  values: Cells,
  frames: Frames,
  arena: Arena,
): Cells {
  const { kind, frame } = call;
  switch (kind) {
    case 'first':
    case 'last': {
      const valid = call.skipsNulls ? values.valid : undefined;
      return arena.gathered(values, nthRows(frames, kind === 'first' ? 1 : -1, valid, arena));
    }
    case 'min':
    case 'max': {
      const find =
        frame.start === undefined && values.type === 'double' ? runningExtremeRows : extremeRows;
      return arena.gathered(values, find(values, frames, kind === 'max' ? 1 : -1, arena));
    }
    case 'count':
      return bigintsOf(movingCounts(values, frames, arena), arena);
    case 'sum':
    case 'avg': {
      const sums = (values.type === 'double' ? movingSums : movingIntegerSums)(
        values,
        frames,
        arena,
      );
      const counts = movingCounts(values, frames, arena);
      // The sum and the average of a frame without values are NULL.
      for (let row = counts.indexOf(0); row >= 0; row = counts.indexOf(0, row + 1))
        arena.validOf(sums)[row] = 0;
      if (kind === 'avg') divide(sums.doubles, counts);
      return sums;
    }
    default:
      return movingMoments(kind, values, frames, arena);
  }
}

function divide(sums: Float64Array, counts: Int32Array): void {
  for (let row = 0; row < sums.length; row++) sums[row]! /= counts[row]!;
}

/**
 * Returns the nth row of each frame, or NO_ROW if the frame is too short. 1 is the first row, and
 * -1 the last. With `valid`, only non-NULL rows count (IGNORE NULLS).
 */
function nthRows(frames: Frames, nth: number, valid: Uint8Array | undefined, arena: Arena) {
  const { from, until } = frames;
  const [found, counted] = [arena.ints(from.length), arena.ints(valid?.length ?? 0)];
  const before = valid && valuesBefore(valid, arena);
  // Lists the non-NULL rows. `start`, `end` and `at` below are then indexes into this list.
  for (let row = 0; before && row < counted.length; row++) counted[before[row]!] = row;
  for (let row = 0; row < found.length; row++) {
    const start = before ? before[from[row]!]! : from[row]!;
    const end = before ? before[until[row]!]! : until[row]!;
    const at = nth > 0 ? start + nth - 1 : end + nth;
    if (at < start || at >= end) found[row] = NO_ROW;
    else found[row] = before ? counted[at]! : at;
  }
  return found;
}

/** Finds the rows for lead (`rows` > 0) or lag (`rows` < 0) with IGNORE NULLS. */
function shiftedValues(batch: Batch, rows: number, valid: Uint8Array): Int32Array {
  const [start, end] = rows > 0 ? [1n, undefined] : [undefined, -1n];
  return nthRows(framesOf(batch, { unit: 'rows', start, end }), rows, valid, batch.space.arena);
}

/** Returns `row + distance` for each row, or NO_ROW if that is outside its partition. */
function shiftedRows({ rows, starts, space }: Batch, distance: number): Int32Array {
  const found = space.arena.ints(rows);
  for (let partition = 1; partition < starts.length; partition++) {
    const [start, end] = [starts[partition - 1]!, starts[partition]!];
    for (let row = start, at = start + distance; row < end; row++, at++)
      found[row] = at >= start && at < end ? at : NO_ROW;
  }
  return found;
}

/** Writes the default argument of lag or lead into the rows for which no row was found. */
function putDefaults(cells: Cells, found: Int32Array, { ints, valid }: Cells): void {
  const width = isWide(cells) ? 2 : 1;
  for (let row = 0; row < found.length; row++) {
    if (found[row] !== NO_ROW) continue;
    for (let at = width * row; at < width * (row + 1); at++) cells.ints[at] = ints[at]!;
    cells.valid![row] = valid?.[row] ?? 1;
  }
}

/**
 * Numbers the rows of each partition. Except in row_number, rows with equal times have the same
 * rank. `isFromEnd` stands for ORDER BY time DESC.
 */
function ranksOf(
  batch: Batch,
  { kind, isFromEnd }: Extract<WindowFunction, { isFromEnd: boolean }>,
) {
  const { starts, times } = batch;
  const ranks = batch.space.arena.ints(batch.rows);
  const step = isFromEnd ? -1 : 1;
  for (let partition = 1; partition < starts.length; partition++) {
    const [start, end] = [starts[partition - 1]!, starts[partition]!];
    let row = isFromEnd ? end - 1 : start;
    for (let nth = 1, rank = 0; nth <= end - start; nth++, row += step) {
      if (kind === 'row_number' || nth === 1 || compareCells(times, row, times, row - step) !== 0)
        rank = kind === 'dense_rank' ? rank + 1 : nth;
      ranks[row] = rank;
    }
  }
  return ranks;
}

/** Widens non-negative integers into a bigint column. */
function bigintsOf(counts: Int32Array, arena: Arena): Cells {
  const cells = arena.cells('bigint', counts.length);
  const ints = cells.ints.fill(0);
  for (let row = 0; row < counts.length; row++) ints[2 * row] = counts[row]!;
  return cells;
}
