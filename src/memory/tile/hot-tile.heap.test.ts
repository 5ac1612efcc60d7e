import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { retainedBytes } from '../../../test/support/retained-bytes.ts';
import type { GenerationId, TableId } from '../../base/brand.ts';
import { TILE_EXACT_LAYOUTS_MAX } from '../../base/limits/store.ts';
import { ALL_TIMES } from '../../base/types.ts';
import { SharedArena } from '../chunks/arena.ts';
import { isNull } from '../chunks/block.ts';
import { EntryEncoder } from '../log/entry-encoder.ts';
import { WriteBatch } from '../log/write-batch.ts';
import { takeSnapshot } from '../snapshot/snapshot.ts';
import { TileReader } from '../snapshot/tile-reader.ts';
import { HotTile } from './hot-tile.ts';

interface Row {
  /** Values by dimension id. */
  readonly dimensions: readonly (readonly [number, string])[];
  readonly columns: readonly number[];
  readonly text?: string;
  readonly time?: number;
}

const IDS = { generation: 1 as GenerationId, table: 1 as TableId };
const TEXT_COLUMN = 2;
const encoder = new EntryEncoder();
const batch = new WriteBatch();

/** Writes the rows in entries of 100. Each double is the number of its row. */
function write(tile: HotTile, rows: number, rowAt: (row: number) => Row): void {
  for (let row = 0; row < rows; row++) {
    const { dimensions, columns, text, time = row } = rowAt(row);
    const series = tile.series.resolve({
      dimensions: dimensions.map(([id, value]) => ({ id, name: '', value })),
      measureName: 'm',
      partitionKey: 'm',
      space: { high: 0, low: 0 },
    });
    batch.time.i64[batch.addRow(series, 0)] = BigInt(time);
    for (const column of columns) batch.addDouble(4 + column, row);
    if (text !== undefined) batch.addText(TEXT_COLUMN, text);
    if (batch.rows < 100 && row < rows - 1) continue;
    const encoded = encoder.encode({
      ...IDS,
      batch,
      accepted: Int32Array.from({ length: batch.rows }, (_, at) => at),
      columnTypes: (id) => (id === TEXT_COLUMN ? 'varchar' : 'double'),
      series: tile.series,
      dictionary: tile.dictionary,
    });
    tile.apply(encoded.entry, encoded.entry.series);
    encoder.release(encoded);
    batch.clear();
  }
}

/** A pseudo-random choice of `count` numbers below `of`. */
function someOf(count: number, of: number, seed: number): readonly number[] {
  const chosen = new Set<number>();
  for (let state = Math.imul(seed + 1, 0x9e3779b1); chosen.size < count;) {
    state = (Math.imul(state, 1103515245) + 12345) >>> 0;
    chosen.add(Math.floor((state / 2 ** 32) * of));
  }
  return [...chosen].sort((a, b) => a - b);
}

const ID_BYTES = 36;
const uniqueId = (row: number): string => `${row}`.padStart(ID_BYTES, 'x');
const device = (row: number): Row['dimensions'] => [[0, `d${row % 100}`]];

/** Shapes of data, each with its number of rows and the most bytes that a row may take. */
const SHAPES: readonly (readonly [string, number, number, (row: number) => Row])[] = [
  [
    'a new series in each row',
    40_000,
    300 + ID_BYTES,
    (row) => ({ dimensions: [...device(row), [1, uniqueId(row)]], columns: [0] }),
  ],
  [
    'new series with ten dimensions',
    30_000,
    300 + ID_BYTES,
    (row) => ({
      dimensions: Array.from({ length: 10 }, (_, id) => [
        id,
        id ? `${id}.${row % 50}` : uniqueId(row),
      ]),
      columns: [0],
    }),
  ],
  [
    'new series with five of 2,000 labels',
    30_000,
    300,
    (row) => ({ dimensions: someOf(5, 2000, row).map((id) => [id, `v${id}`]), columns: [0] }),
  ],
  [
    'log lines of 2 KB',
    4000,
    2300,
    (row) => ({ dimensions: device(row), columns: [], text: `${row}`.padEnd(2000, 'x') }),
  ],
  [
    'five of 30 fields',
    20_000,
    600,
    (row) => ({ dimensions: device(row), columns: someOf(5, 30, row) }),
  ],
  [
    'five of 1,000 fields',
    5000,
    1500,
    (row) => ({ dimensions: device(row), columns: someOf(5, 1000, row) }),
  ],
];

describe('the memory of a hot tile', () => {
  it.each(SHAPES)('is small, counted and released: %s', (_shape, rows, rowBytesMax, rowAt) => {
    const arena = new SharedArena();
    // Compiles the code and fills the pools, which are not part of the tile.
    const warm = new HotTile(arena, IDS);
    write(warm, 2000, rowAt);
    warm.drop();
    const before = retainedBytes();
    const slabBytes = arena.reservedBytes;
    const tile = new HotTile(arena, IDS);
    write(tile, rows, rowAt);
    const after = retainedBytes();

    expect(arena.reservedBytes).toBe(slabBytes);
    const outsideSlabs = after.heap - before.heap + after.buffers - before.buffers;
    const allocated = arena.usedBytes - arena.chargedBytes + outsideSlabs;
    expect(tile.memory.bytes).toBe(arena.usedBytes);
    expect(tile.memory.bytes).toBeGreaterThan(0.9 * allocated);
    expect(tile.memory.bytes / rows).toBeLessThan(rowBytesMax);
    tile.drop();
    expect(arena.usedBytes).toBe(0);
  });
});

describe('rows with changing fields', () => {
  it('share a layout once there are many combinations', () => {
    const arena = new SharedArena();
    const tile = new HotTile(arena, IDS);
    write(tile, 5000, (row) => ({ dimensions: [[0, `${row}`]], columns: someOf(5, 30, row) }));
    const reader = new TileReader(arena.slabs, takeSnapshot(arena, tile, ALL_TIMES).descriptor);
    expect(reader.descriptor.layouts.size).toBeLessThanOrEqual(TILE_EXACT_LAYOUTS_MAX + 1);
  });

  it('are read back as a map of points would return them, in any order of time', async () => {
    const data = fc.record({
      width: fc.constantFrom(12, 40, 500),
      series: fc.constantFrom(1, 7, 400),
      isInOrder: fc.boolean(),
      seed: fc.nat(1_000_000),
    });
    const arena = new SharedArena();
    await fc.assert(
      fc.property(data, ({ width, series, isInOrder, seed }) => {
        const tile = new HotTile(arena, IDS);
        const expected = new Map<string, string>();
        write(tile, 800, (row) => {
          const columns = someOf(1 + (row % 6), width, seed + row);
          const time = isInOrder ? row : someOf(1, 600, seed - row)[0]!;
          expected.set(`${row % series} ${time}`, columns.map((id) => `${4 + id}=${row}`).join());
          return { dimensions: [[0, `${row % series}`]], columns, time };
        });
        const snapshot = takeSnapshot(arena, tile, ALL_TIMES);
        expect(pointsOf(new TileReader(arena.slabs, snapshot.descriptor))).toEqual(expected);
        snapshot.release();
        tile.drop();
      }),
      { numRuns: 15 },
    );
  });
});

/** The doubles of each row, by its first dimension and its time. */
function pointsOf(reader: TileReader): Map<string, string> {
  const points = new Map<string, string>();
  for (let slice = 0; slice < reader.sliceCount; slice++) {
    const series = reader.dictionary.text(reader.dimensionCode(reader.seriesOf(slice), 0));
    const block = reader.blockOf(slice);
    const slab = reader.slabOf(slice);
    for (let row = reader.rowFrom(slice); row < reader.rowUntil(slice); row++) {
      const time = reader.timesOf(slice).seek(row).lo;
      const cells = block.layout.columns().flatMap(({ id }, slot) => {
        if (isNull(reader.slabs, block, slot, row)) return [];
        return `${id}=${reader.slabs.f64[slab]![reader.columnByte(slice, slot) / 8 + row]}`;
      });
      points.set(`${series} ${time}`, cells.join());
    }
  }
  return points;
}
