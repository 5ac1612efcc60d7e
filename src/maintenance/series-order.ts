/**
 * Sorts the series of a snapshot into the row order of objects, so that the engine need not sort
 * the rows. Rows within a series are already in time order, so only the slices are reordered.
 *
 *     slices by series id   3 7 7 9        keys   3: b   7: a   9: NULL
 *     slices by key         7 7 3 9
 *
 * Strings compare bytewise and NULL sorts last, as in DuckDB's ORDER BY.
 */
import { assertNever } from '../base/assert.ts';
import type { ColumnContent } from '../magnetic/api.ts';
import { type Slabs, type SnapshotDescriptor, TileReader } from '../memory/api.ts';

/** One column of a series key. */
export type SeriesKeyPart = Extract<ColumnContent, { readonly kind: 'dimension' | 'measure-name' }>;

/** Returns a snapshot of the same rows, sorted by the key columns, most significant first. */
export function inSeriesOrder(
  slabs: Slabs,
  descriptor: SnapshotDescriptor,
  parts: readonly SeriesKeyPart[],
): SnapshotDescriptor {
  const reader = new TileReader(slabs, descriptor);
  const { sliceCount } = reader;
  if (sliceCount <= 1) return descriptor;
  const columns = parts.map((part) => ranksOf(reader, part));
  const order = Array.from({ length: sliceCount }, (_, slice) => slice).sort((a, b) => {
    for (const ranks of columns) {
      const difference = (ranks[a] ?? 0) - (ranks[b] ?? 0);
      if (difference !== 0) return difference;
    }
    return a - b;
  });
  const ints = descriptor.slices.length / sliceCount;
  const slices = new Int32Array(descriptor.slices.length);
  order.forEach((from, to) => {
    slices.set(descriptor.slices.subarray(from * ints, (from + 1) * ints), to * ints);
  });
  return { ...descriptor, slices };
}

/** Returns each slice's rank when sorted by one key column. */
function ranksOf(reader: TileReader, part: SeriesKeyPart): Int32Array {
  const codes = Int32Array.from({ length: reader.sliceCount }, (_, slice) =>
    codeOf(reader, reader.seriesOf(slice), part),
  );
  const strings = [...new Set(codes)]
    .filter((code) => code >= 0)
    .map((code) => ({ code, bytes: Buffer.from(reader.dictionary.bytes(code)) }))
    .sort((a, b) => Buffer.compare(a.bytes, b.bytes));
  const ranks = new Map(strings.map(({ code }, rank) => [code, rank]));
  return codes.map((code) => ranks.get(code) ?? strings.length);
}

function codeOf(reader: TileReader, series: number, part: SeriesKeyPart): number {
  switch (part.kind) {
    case 'dimension':
      return reader.dimensionCode(series, part.dimensionId);
    case 'measure-name':
      return reader.measureCode(series);
    default:
      return assertNever(part, 'part of a key');
  }
}
