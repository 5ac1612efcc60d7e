import { expect, test } from 'vitest';
import { newIngest } from '../../../test/support/new-ingest.ts';
import type { ShardId } from '../../base/brand.ts';
import { forwardedWrite } from '../../cluster/forwarded-write.ts';
import { BatchPool, BatchSet } from '../common/batch.ts';
import { WriteReport } from '../common/write-report.ts';
import { WriteRecordsDecoder } from '../timestream/write-records/decoder.ts';
import { LineMemory, LineReader } from './line-reader.ts';
import { precisionOf } from './precision.ts';

test('lines that are sent on to the owner of their rows amend the points there', async () => {
  const world = await newIngest();
  const at = Math.floor(world.clock.nowMs());
  const reader = new LineReader(
    {
      body: Buffer.from(`swap,host=a total=8i,used=3i ${at}\nswap,host=a used=4i ${at}`),
      precision: precisionOf(new URLSearchParams('precision=ms')),
      table: 'sensors',
      now: { lo: 0, hi: 0 },
      batches: new BatchSet(new BatchPool(), 'iot'),
      report: new WriteReport(),
    },
    new LineMemory(),
  );
  const { body } = forwardedWrite(reader.next()!.decoded, [0, 1]);
  const decoded = new WriteRecordsDecoder().decode(body);
  const shards = new Set([0 as ShardId]);
  const outcomes = await world.ingest.writeShards(decoded, { table: world.table().id, shards });
  expect(outcomes).toEqual([{ kind: 'memory' }, { kind: 'memory' }]);
  expect(world.rows()).toMatchObject([{ total: 8n, used: 4n }]);
});
