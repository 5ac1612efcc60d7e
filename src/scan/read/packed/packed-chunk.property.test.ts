/** Tests that packed vectors restore their values bit for bit, and what they cost. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../../test/harness/scale.ts';
import { createMemoryStore } from '../../../memory/api.ts';
import type { CellKind } from '../../../operators/api.ts';
import { NO_DICTIONARY, Vector } from '../../kernel/rows/vector.ts';
import { packChunk } from './pack-chunk.ts';
import { PackedChunk } from './packed-chunk.ts';

type Value = number | bigint | null;

const { blocks, slabs } = createMemoryStore({ memoryLimitBytes: 2 ** 26 });

function pack(kind: CellKind, values: readonly Value[]): Uint8Array {
  const { buffer } =
    kind === 'integer'
      ? BigInt64Array.from(values, (value) => BigInt(value ?? -1))
      : new (kind === 'double' ? Float64Array : Int32Array)(
          values.map((value) => Number(value ?? -1)),
        );
  // As in decoded chunks, the bits after the last row are set.
  const bits = new Uint8Array(Math.ceil(values.length / 8)).fill(0xff);
  for (const [row, value] of values.entries())
    if (value === null) bits[row >> 3]! ^= 1 << (row & 7);
  const validBits = values.includes(null) ? bits : undefined;
  return packChunk({ kind, rows: values.length, cells: new Int32Array(buffer), validBits }).bytes;
}

function valueAt(kind: CellKind, chunk: PackedChunk, position: number): Value {
  const cells = new Vector();
  const row = position % 1024;
  if (!chunk.locate(position - row, cells) || cells.isNull(row)) return null;
  const { doubles, ints, bytes, base } = cells;
  const integer = new BigInt64Array(ints.buffer);
  return { double: doubles, code: ints, boolean: bytes, integer }[kind][base + row]!;
}

const some = <T>(value: fc.Arbitrary<T>) => fc.array(value, { minLength: 1, maxLength: 5 });
const edges = fc.constantFrom(0, 1, 255, 256, 65_535, 65_536, 2 ** 31 - 1, 2 ** 32 - 1, 2 ** 32);
const int64 = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const VALUES: Record<CellKind, fc.Arbitrary<readonly Value[]>> = {
  boolean: some(fc.constantFrom(0, 1)),
  code: some(edges.filter((code) => code < 2 ** 31)),
  integer: fc.oneof(
    some(int64),
    fc
      .tuple(int64, fc.constantFrom(1n, 1000n, 10n ** 6n, 10n ** 9n), some(edges))
      .map(([base, scale, all]) =>
        all.map((each) => BigInt.asIntN(64, base + scale * BigInt(each))),
      ),
  ),
  double: fc.oneof(
    some(fc.double()),
    some(fc.constantFrom(0, -0, 0.1, 0.30000000000000004, Number.NaN, Infinity)),
    fc
      .tuple(some(fc.oneof(fc.integer(), edges)), fc.constantFrom(1, -10, 1000, 1e5))
      .map(([all, scale]) => all.map((each) => each / scale)),
  ),
};

test.each(Object.keys(VALUES) as CellKind[])(
  'vectors of kind %s keep their values',
  async (kind) => {
    const rows = fc.constantFrom(1, 7, 1024, 1025, 2100);
    await fc.assert(
      fc.property(VALUES[kind], rows, fc.constantFrom(1, 1, 2, 37, 2048), (pool, length, step) => {
        const values = Array.from({ length }, (_, row) =>
          row % step === 0 ? pool[(row / step) % pool.length]! : null,
        );
        const block = blocks.add(pack(kind, values));
        const chunk = new PackedChunk(kind, NO_DICTIONARY);
        chunk.moveTo(slabs, block.address, length);
        const isWrong = (value: Value, row: number): boolean => {
          const { bounds, nulls } = chunk.zoneOf(row & -1024);
          if (!Object.is(valueAt(kind, chunk, row), value)) return true;
          if (value === null) return nulls === 'none';
          const isWithin = bounds[0]! <= Number(value) && Number(value) <= bounds[1]!;
          return !(isWithin || (Number.isNaN(bounds[0]) && Number.isNaN(bounds[1])));
        };
        expect(values.findIndex(isWrong)).toBe(-1);
        blocks.drop(block);
      }),
      { numRuns: scaled(300) },
    );
  },
);

test.each<[string, CellKind, (row: number) => Value, number]>([
  ['a dimension', 'code', (row) => row >> 11, 0.05],
  ['a status', 'integer', (row) => 200 + (row % 5), 1.05],
  ['a time in seconds', 'integer', (row) => BigInt(1_700_000_000 + 10 * row) * 10n ** 9n, 2.05],
  ['a temperature', 'double', (row) => (row % 4000) / 100, 2.05],
  ['a double in one row of a hundred', 'double', (row) => (row % 100 ? null : Math.PI), 0.25],
])('%s takes few bytes per row', (_, kind, valueIn, bytesMax) => {
  const values = Array.from({ length: 10_240 }, (_, row) => valueIn(row));
  expect(pack(kind, values).length / values.length).toBeLessThan(bytesMax);
});
