/**
 * The layouts of a snapshot as integers, which can be posted to a thread: for each layout the
 * number of its columns, then every column packed (shape.ts).
 *
 * Most snapshots have a single layout, and many small queries each take one. So such a layout is
 * packed only once, and an array that was not posted is unpacked only once.
 */
import { assertDefined } from '../../base/assert.ts';
import { ChunkLayout, type ColumnDefinition } from '../chunks/layout.ts';
import { packColumn, unpackColumn } from '../chunks/shape.ts';

const PACKED = new WeakMap<ChunkLayout, Int32Array>();
const UNPACKED = new WeakMap<Int32Array, readonly ChunkLayout[]>();

/** The result is shared: do not change or transfer it. */
export function packLayouts(layouts: readonly ChunkLayout[]): Int32Array {
  if (layouts.length !== 1) return pack(layouts);
  let packed = PACKED.get(layouts[0]!);
  if (packed === undefined) {
    packed = pack(layouts);
    PACKED.set(layouts[0]!, packed);
  }
  return packed;
}

function pack(layouts: readonly ChunkLayout[]): Int32Array {
  const packed = new Int32Array(layouts.reduce((sum, { columns }) => sum + 1 + columns.length, 0));
  let at = 0;
  for (const { columns } of layouts) {
    packed[at++] = columns.length;
    for (const column of columns) packed[at++] = packColumn(column);
  }
  return packed;
}

/** Unpacks the layouts. Their ids are their indexes. */
export function unpackLayouts(packed: Int32Array): readonly ChunkLayout[] {
  let layouts = UNPACKED.get(packed);
  if (layouts === undefined) {
    layouts = unpacked(packed);
    UNPACKED.set(packed, layouts);
  }
  return layouts;
}

function unpacked(packed: Int32Array): readonly ChunkLayout[] {
  const layouts: ChunkLayout[] = [];
  for (let at = 0; at < packed.length; ) {
    const count = packed[at]!;
    const columns: ColumnDefinition[] = [];
    for (let i = 1; i <= count; i++)
      columns.push(assertDefined(unpackColumn(packed[at + i]!), 'column'));
    layouts.push(new ChunkLayout(layouts.length, columns));
    at += 1 + count;
  }
  return layouts;
}
