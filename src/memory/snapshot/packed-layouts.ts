/**
 * The layouts of a snapshot as integers, which can be posted to a thread: for each layout the
 * number of its columns, then every column packed (shape.ts).
 *
 * Many small queries each take a snapshot, usually with a single layout. So a layout is packed only
 * once, and an array that was not posted is unpacked only once.
 */
import { assertDefined } from '../../base/assert.ts';
import { ChunkLayout, type ColumnDefinition } from '../chunks/layout.ts';
import { packColumn, unpackColumn } from '../chunks/shape.ts';

const PACKED = new WeakMap<ChunkLayout, Int32Array>();
const UNPACKED = new WeakMap<Int32Array, readonly ChunkLayout[]>();

/** The result is shared: do not change or transfer it. */
export function packLayouts(layouts: readonly ChunkLayout[]): Int32Array {
  if (layouts.length === 1) return packLayout(layouts[0]!);
  const packed = new Int32Array(layouts.reduce((sum, { columns }) => sum + 1 + columns.length, 0));
  let at = 0;
  for (const layout of layouts) {
    packed.set(packLayout(layout), at);
    at += 1 + layout.columns.length;
  }
  return packed;
}

function packLayout(layout: ChunkLayout): Int32Array {
  let packed = PACKED.get(layout);
  if (packed === undefined) {
    packed = new Int32Array([layout.columns.length, ...layout.columns.map(packColumn)]);
    PACKED.set(layout, packed);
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
