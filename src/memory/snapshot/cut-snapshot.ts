/**
 * Makes smaller snapshots of one: pieces that several threads can read at the same time, and what
 * is left without the slices that nobody wants. They refer to the same memory, so they are valid
 * for as long as the snapshot is.
 */
import type { SnapshotDescriptor } from '../contract.ts';
import { SLICE, SLICE_INTS } from './snapshot.ts';
import type { SliceFilter } from './tile-cursor.ts';

/**
 * Cuts a snapshot into pieces of whole slices, in their order, which together have each of its rows
 * once. The first piece has at least `first` rows, and the others have at least `rows`, as long as
 * there are so many.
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
 * Returns the snapshot without the slices that have no wanted row, and without the rows before the
 * first wanted one of a slice and after its last. Others that are not wanted may be left.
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
    const wanted = filter.rowsOf(at / SLICE_INTS);
    if (wanted === undefined) continue;
    const first = wanted.order[wanted.from]!;
    const end = wanted.order[wanted.until - 1]! + 1;
    kept.set(slices.subarray(at, at + SLICE_INTS), length);
    kept[length + SLICE.rowFrom] = first;
    kept[length + SLICE.rowUntil] = end;
    length += SLICE_INTS;
    rows += end - first;
  }
  return pieceOf(descriptor, kept.slice(0, length), rows);
}

/**
 * Returns one row of every `step`. The distances between them vary, so that they follow no rhythm
 * that the values may have.
 */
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

/** Cuts slices before these rows, which are ascending in each slice. */
export function dividedSlices(
  descriptor: SnapshotDescriptor,
  cuts: ReadonlyMap<number, readonly number[]>,
): SnapshotDescriptor {
  const { slices, statistics } = descriptor;
  const added = [...cuts.values()].reduce((sum, { length }) => sum + length, 0);
  const divided = new Int32Array(slices.length + added * SLICE_INTS);
  let to = 0;
  for (let at = 0; at < slices.length; at += SLICE_INTS) {
    const slice = slices.subarray(at, at + SLICE_INTS);
    let from = slice[SLICE.rowFrom]!;
    for (const until of [...(cuts.get(at / SLICE_INTS) ?? []), slice[SLICE.rowUntil]!]) {
      divided.set(slice, to);
      divided[to + SLICE.rowFrom] = from;
      divided[to + SLICE.rowUntil] = until;
      from = until;
      to += SLICE_INTS;
    }
  }
  const own = { ...statistics, slices: divided.length / SLICE_INTS };
  return { ...descriptor, slices: divided, statistics: own };
}

/** The range of times stays that of the whole snapshot: readers treat it as an outer bound only. */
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
