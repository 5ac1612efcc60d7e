/** Both forms in which records go from one member to another. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { recordsOf, writeLines } from '../../../test/support/components/line-reader.ts';
import { newIngest } from '../../../test/support/components/new-ingest.ts';
import type { ShardId } from '../../base/brand.ts';
import { encodeBatch, ForwardedBatches } from '../../cluster/forwarded-batch.ts';
import { batchToJson } from '../../cluster/forwarded-json.ts';
import {
  BIGINT,
  BOOLEAN,
  DOUBLE,
  MeasureShape,
  RecordBatch,
  Series,
  TIMESTAMP,
  VARCHAR,
} from '../../ingest/api.ts';
import { WriteRecordsDecoder } from './write-records/decoder.ts';
import { mergeRecords } from './write-records/merge.ts';

type Forward = (batch: RecordBatch, records: readonly number[]) => RecordBatch;

const batches = new ForwardedBatches();
const decoder = new WriteRecordsDecoder({ allowsEmptyStrings: true });
const FORMS: Readonly<Record<string, Forward>> = {
  binary: (batch, records) => batches.decode(encodeBatch(batch, records)),
  JSON: (batch, records) => mergeRecords(decoder.decode(batchToJson(batch, records)), 0),
};

const text = fc.oneof(fc.constantFrom('', 'ÿþ', 'x'.repeat(300)), fc.string({ unit: 'binary' }));
const natural = fc.bigInt({ min: 0n, max: 2n ** 63n - 1n });
const measure = fc.oneof(
  fc.tuple(fc.constant(DOUBLE), fc.double({ noNaN: true, noDefaultInfinity: true })),
  fc.tuple(
    fc.constant(BIGINT),
    natural.map((value) => ~value),
  ),
  fc.tuple(fc.constant(TIMESTAMP), natural),
  fc.tuple(fc.constant(BOOLEAN), fc.boolean()),
  fc.tuple(fc.constant(VARCHAR), text),
);
const record = fc.record({
  dimensions: fc.tuple(text, text),
  measures: fc.array(measure, { minLength: 1, maxLength: 3 }),
  time: natural,
  version: natural,
});

describe.each(Object.entries(FORMS))('records that are forwarded as %s', (_, forward) => {
  test('arrive as they are', async () => {
    const contentsOf = (batch: RecordBatch) =>
      recordsOf(batch).map((each, row) => ({ ...each, line: 0, version: batch.version.i64[row] }));
    await fc.assert(
      fc.property(fc.array(record, { minLength: 2 }), (records) => {
        const batch = RecordBatch.take('iot', 'sensors');
        for (const [row, { dimensions, measures, time, version }] of records.entries()) {
          const types = measures.map(([type]) => type);
          const isSingle = types.length === 1 && types[0] !== TIMESTAMP;
          for (const [, value] of measures) batch.addValue(value);
          [batch.time.i64[row], batch.version.i64[row]] = [time, version];
          const shape = new MeasureShape(
            types.map((_, at) => (isSingle ? '' : `é${at}`)),
            types,
          );
          batch.add(Series.of('größe', ['a', 'þ'], dimensions), shape, row);
        }
        const sent = forward(batch, [...records.keys()].slice(1));
        expect(contentsOf(sent)).toEqual(contentsOf(batch).slice(1));
      }),
    );
  });

  test('amend the points of their owner if they come from lines', async () => {
    const world = await newIngest();
    const at = Math.floor(world.clock.nowMs());
    const target = { table: world.table().id, shards: new Set([0 as ShardId]) };
    const lines = `swap,host=a total=8i,used=3i ${at}\nswap,host=a used=4i ${at}`;
    await writeLines('sensors', lines, (batch) =>
      world.ingest.writeShards(forward(batch, [0, 1]), target),
    );
    expect(world.rows()).toMatchObject([{ total: 8n, used: 4n }]);
  });
});
