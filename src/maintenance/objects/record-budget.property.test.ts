import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { GenerationId, Nanos, TableId, TileId } from '../../base/brand.ts';
import { OBJECT_LISTED_BYTES_MAX } from '../../base/limits/store.ts';
import { METADATA_RECORD_BYTES_MAX } from '../../base/limits/substrate.ts';
import { STALE_RANGES_MAX } from '../../base/limits/views.ts';
import { LABELS_PER_TABLE_MAX, REPLACING_LOADS_MAX } from '../../base/limits/write.ts';
import type { TableSchema } from '../../catalog/api.ts';
import type { ObjectLayout } from '../../magnetic/api.ts';
import { RANGE_CHARS_MAX, SERIES_SAMPLED, SETTLED, tileObjectToJson } from '../../tiles/api.ts';
import type { SealRecord } from '../scheduler/tile-commits.ts';
import { generationsPerSeal, recordBudget, withinListedBytes } from './record-budget.ts';

const LARGE = Number.MAX_SAFE_INTEGER;
const KEY = `tiles/999999/${'f'.repeat(24)}.parquet`;
/** JSON has no longer escape than that of a control character. */
const WORST_TEXT = '\u0001'.repeat(RANGE_CHARS_MAX);

const range = (length: number, first = 0) => Array.from({ length }, (_, at) => first + at);

/** Returns the largest entry that an object with these columns can have. */
function worstEntry(dimensions: number[], columns: number[], listedBytesMax: number) {
  const contents = {
    rows: LARGE,
    minTime: -(2n ** 63n) as Nanos,
    maxTime: (2n ** 63n - 1n) as Nanos,
    dimensions,
    columns,
    measureNames: ['a', 'b'],
    dimensionValues: new Map(dimensions.slice(0, 128).map((id) => [id, [WORST_TEXT, `${id}`]])),
    largeColumns: columns.map((id) => ({ id, textMib: 999_999 })),
    summarySpanNanos: 2n ** 63n,
    index: [LARGE, LARGE, LARGE] as never,
    seriesDigest: 'x'.repeat(24),
    series: {
      count: 2 ** 31,
      slot: SETTLED,
      sample: Array<number>(SERIES_SAMPLED).fill(2 ** 32),
      ranges: range(4).map((id) => [id, WORST_TEXT, WORST_TEXT] as const),
    },
  };
  const file = { key: KEY, bytes: LARGE, crc32: 2 ** 32 };
  return tileObjectToJson({ ...withinListedBytes(contents, listedBytesMax), ...file });
}

function layoutOf(dimensions: number[], columns: number[]): ObjectLayout {
  return [
    ...dimensions.map((dimensionId) => ({ holds: { kind: 'dimension', dimensionId } })),
    ...columns.map((columnId) => ({ holds: { kind: 'measure', columnId, type: 'varchar' } })),
  ] as unknown as ObjectLayout;
}

const upTo = (max: number) => fc.oneof(fc.nat(20), fc.nat(max), fc.constant(max));

test('the record of a seal fits, whatever the table, the rows and the objects are like', async () => {
  const sizes = {
    labels: upTo(LABELS_PER_TABLE_MAX),
    attributes: upTo(1024),
    plainInputs: upTo(5000),
    retiledInputs: upTo(2000),
    outputs: upTo(100_000),
    generations: upTo(1000),
  };
  await fc.assert(
    fc.property(fc.record(sizes), (size) => {
      const [dimensions, columns] = [range(size.labels), range(size.attributes, 1000)];
      const schema = { dimensions, attributes: columns } as unknown as TableSchema;
      const loadGenerations = Math.min(size.generations, generationsPerSeal(schema));
      const inputs = size.plainInputs + size.retiledInputs;
      const layout = layoutOf(dimensions, columns);
      const outputs = 1 + size.outputs;
      const budget = recordBudget({ ...size, layout, inputs, outputs, loadGenerations });
      const parts = budget.objectsMax + budget.rewritesMax + 1;
      const displaced = [LARGE, worstEntry(dimensions, columns, 0)] as const;
      const record: SealRecord = {
        kind: 'tile-sealed',
        read: {
          table: LARGE as TableId,
          tiles: [[LARGE as TileId, 'f'.repeat(64)]],
          schema: [LARGE, LARGE],
          epochs: [[`table ${LARGE as TableId}`, LARGE]],
        },
        tile: LARGE as TileId,
        generations: Array(loadGenerations).fill(LARGE as GenerationId),
        removed: Array(inputs).fill(KEY),
        added: Array(parts).fill(worstEntry(dimensions, columns, budget.listedBytesMax)),
        deleted: Array(parts * loadGenerations).fill(displaced),
        replacing: { loads: Array(REPLACING_LOADS_MAX).fill('x'.repeat(64)), atMs: LARGE },
        changed: Array(STALE_RANGES_MAX).fill([-LARGE, LARGE]),
      };
      expect(budget.objectsMax).toBeGreaterThan(0);
      expect(Buffer.byteLength(JSON.stringify(record))).toBeLessThan(METADATA_RECORD_BYTES_MAX);
    }),
  );
});

test('an ordinary seal gives up nothing', () => {
  const layout = layoutOf(range(10), range(10));
  const size = { layout, inputs: 20, retiledInputs: 16, outputs: 8, loadGenerations: 1 };
  const expected = { objectsMax: 8, rewritesMax: 16, listedBytesMax: OBJECT_LISTED_BYTES_MAX };
  expect(recordBudget(size)).toEqual(expected);
});
