import { expect, test } from 'vitest';
import { ServiceError } from '../../base/errors.ts';
import { BATCH_RECORDS_MAX } from '../../base/limits/write.ts';
import { nextTurn } from '../../host/timers.ts';
import { MeasureShape } from '../batch/measure-shape.ts';
import { Series } from '../batch/series.ts';
import { loadWriter } from './load-writer.ts';

test.each([
  [false, [0, 1, 2]],
  [true, [1, 2, 0]],
])('other batches overtake one that is retried only if they may: %s', async (mayReorder, order) => {
  const stored: number[] = [];
  let hasFailed = false;
  const writer = loadWriter({
    database: 'iot',
    table: 'events',
    accountId: '',
    version: 1n,
    mayReorder,
    ingest: {
      async write({ position }) {
        if (!hasFailed) {
          hasFailed = true;
          throw new ServiceError('ThrottlingException', 'The memory store is full.');
        }
        stored.push(position[0]!);
        return { kind: 'ingested', memoryStore: 0, magneticStore: 0, repeated: 0 };
      },
    },
    backoff: { wait: () => nextTurn(), reset() {} },
    hasCapacity: () => true,
    onStored() {},
    onRefused() {},
  });
  for (const [position, host] of ['a', 'a', 'b'].entries()) {
    for (let row = 0; row < BATCH_RECORDS_MAX; row++) {
      writer.batch.time.i64[row] = BigInt(row);
      writer.add(Series.of('m', ['host'], [host]), new MeasureShape([], []), position);
    }
  }
  await writer.settled();
  expect(stored).toEqual(order);
});
