/**
 * Derives smaller snapshots from a snapshot: pieces that several threads can read in parallel, and
 * filtered subsets. They refer to the same memory, so they are valid as long as the original is.
 */
import type { SnapshotDescriptor } from '../contract.ts';
import { SLICE, SLICE_INTS } from './snapshot.ts';
import type { SliceFilter } from './tile-cursor.ts';

/**
 * Partitions a snapshot into pieces of whole slices, in order. The first piece has at least `first`
 * rows and the others at least `rows`, except that the last piece may be smaller.
 */
export function cutSnapshot(
  descriptor: SnapshotDescriptor,
  { first, rows }: { readonly first: number; readonly rows: number },
): readonly SnapshotDescriptor[] {
  const { slices } = descriptor;
  const pieces: SnapshotDescriptor[] = [];
  let from = 0;
  let count = 0;
  for (let at = 0; at < slices.length; at += SLICE_INTS) {
    count += slices[at + SLICE.rowUntil]! - slices[at + SLICE.rowFrom]!;
    const until = at + SLICE_INTS;
    if (count < (pieces.length === 0 ? first : rows) && until < slices.length) continue;
    pieces.push(pieceOf(descriptor, slices.slice(from, until), count));
    from = until;
    count = 0;
  }
  return pieces;
}

/**
 * Removes the slices without a selected row, and trims the others to their first and last selected
 * rows. Unselected rows in between remain.
 */
export function trimmedSnapshot(
  descriptor: SnapshotDescriptor,
  filter: SliceFilter,
): SnapshotDescriptor {
  const { slices } = descriptor;
  const kept = new Int32Array(slices.length);
  let length = 0;
  let rows = 0;
  for (let at = 0; at < slices.length; at += SLICE_INTS) {
    const selected = filter.rowsOf(at / SLICE_INTS);
    if (selected === undefined) continue;
    const first = selected.order[selected.from]!;
    const end = selected.order[selected.until - 1]! + 1;
    kept.set(slices.subarray(at, at + SLICE_INTS), length);
    kept[length + SLICE.rowFrom] = first;
    kept[length + SLICE.rowUntil] = end;
    length += SLICE_INTS;
    rows += end - first;
  }
  return pieceOf(descriptor, kept.slice(0, length), rows);
}

/** Each slice has a fixed cost, so one with more runs of selected rows is only trimmed. */
const SELECTED_RUNS_MAX = 16;

/**
 * Like trimmedSnapshot(), but also removes the rows between a few selected ones, by making a slice
 * of each run of consecutive rows.
 */
export function selectedSnapshot(
  descriptor: SnapshotDescriptor,
  filter: SliceFilter,
): SnapshotDescriptor {
  const { slices } = descriptor;
  const kept: number[] = [];
  let rows = 0;
  for (let at = 0; at < slices.length; at += SLICE_INTS) {
    const selected = filter.rowsOf(at / SLICE_INTS);
    if (selected === undefined) continue;
    const { order, from, until } = selected;
    const starts = [from];
    for (let i = from + 1; i < until && starts.length <= SELECTED_RUNS_MAX; i++) {
      if (order[i] !== order[i - 1]! + 1) starts.push(i);
    }
    if (starts.length > SELECTED_RUNS_MAX) starts.length = 1;
    for (const [run, start] of starts.entries()) {
      const first = order[start]!;
      const end = order[(starts[run + 1] ?? until) - 1]! + 1;
      kept.push(...slices.subarray(at, at + SLICE.rowFrom), first, end);
      rows += end - first;
    }
  }
  return pieceOf(descriptor, Int32Array.from(kept), rows);
}

/** Samples one row in every `step`. The stride varies, to avoid aliasing with periodic values. */
export function sampledSnapshot(descriptor: SnapshotDescriptor, step: number): SnapshotDescriptor {
  const { slices } = descriptor;
  const sample: number[] = [];
  let ahead = step >> 1;
  for (let at = 0; at < slices.length; at += SLICE_INTS) {
    const until = slices[at + SLICE.rowUntil]!;
    let row = slices[at + SLICE.rowFrom]! + ahead;
    for (
      ;
      row < until;
      row += 1 + ((Math.imul(sample.length, 0x9e3779b1) >>> 8) % (2 * step - 1))
    ) {
      sample.push(...slices.subarray(at, at + SLICE.rowFrom), row, row + 1);
    }
    ahead = row - until;
  }
  return pieceOf(descriptor, Int32Array.from(sample), sample.length / SLICE_INTS);
}

/** Keeps these slices, in this order. Those of a series must stay together and in time order. */
export function snapshotOfSlices(
  descriptor: SnapshotDescriptor,
  order: Int32Array,
): SnapshotDescriptor {
  const { slices } = descriptor;
  const kept = new Int32Array(order.length * SLICE_INTS);
  let rows = 0;
  for (let nth = 0, to = 0; nth < order.length; nth++) {
    const at = order[nth]! * SLICE_INTS;
    for (let field = 0; field < SLICE_INTS; field++) kept[to++] = slices[at + field]!;
    rows += slices[at + SLICE.rowUntil]! - slices[at + SLICE.rowFrom]!;
  }
  return pieceOf(descriptor, kept, rows);
}

/** The time range stays that of the whole snapshot: readers treat it only as an outer bound. */
function pieceOf(
  descriptor: SnapshotDescriptor,
  slices: Int32Array,
  rows: number,
): SnapshotDescriptor {
  const { statistics } = descriptor;
  let series = 0;
  for (let at = 0; at < slices.length; at += SLICE_INTS) {
    if (at === 0 || slices[at + SLICE.series] !== slices[at - SLICE_INTS + SLICE.series]) series++;
  }
  const bytes = Math.round((statistics.bytes * rows) / statistics.rows);
  const own = { ...statistics, rows, bytes, series, slices: slices.length / SLICE_INTS };
  return { ...descriptor, slices, statistics: own };
}
