import { expect, test } from 'vitest';
import { ServiceError } from '../../base/errors.ts';
import { BATCH_RECORDS_MAX } from '../../base/limits/write.ts';
import { TableSchema } from '../../catalog/api.ts';
import { Backoff } from '../../host/backoff.ts';
import { nextTurn } from '../../host/timers.ts';
import { MeasureShape } from '../batch/measure-shape.ts';
import { Series } from '../batch/series.ts';
import { loadWriter } from './load-writer.ts';

test.each([
  ['append-only', { isAppendOnly: true }, [0, 1, 2]],
  ['plain', {}, [1, 0, 2]],
])(
  'a batch that is retried is overtaken only where that changes nothing: %s',
  async (_, traits, order) => {
    const stored: number[] = [];
    let hasFailed = false;
    const writer = loadWriter({
      database: 'iot',
      table: 'events',
      accountId: '',
      version: 1n,
      schemaOf: () => TableSchema.empty.withTraits(traits),
      mayDelay: true,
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
      excessBytes: () => 0,
      onStored() {},
      onRefused() {},
    });
    for (const [position, host] of ['a', 'b', 'a'].entries()) {
      for (let row = 0; row < BATCH_RECORDS_MAX; row++) {
        writer.batch.time.i64[row] = BigInt(row);
        writer.add(Series.of('m', ['host'], [host]), new MeasureShape([], []), position);
      }
    }
    await writer.settled();
    expect(stored).toEqual(order);
  },
);

/** Writes one row. The memory store has the excess that `excessAt` returns for each second. */
function writeWhenDrained(excessAt: (second: number) => number): Promise<void> {
  let second = 0;
  const writer = loadWriter({
    database: 'iot',
    table: 'events',
    accountId: '',
    version: 1n,
    schemaOf: () => TableSchema.empty,
    ingest: {
      write: async () => ({ kind: 'ingested', memoryStore: 1, magneticStore: 0, repeated: 0 }),
    },
    backoff: new Backoff(
      { minDelayMs: 1000, maxDelayMs: 1000, timeLimitMs: 60_000 },
      { clock: { elapsedMs: () => second * 1000 }, timers: { sleep: async () => void second++ } },
    ),
    excessBytes: () => excessAt(second),
    onStored() {},
    onRefused() {},
  });
  writer.add(Series.of('m', ['host'], ['a']), new MeasureShape([], []), 0);
  return writer.settled();
}

test('a load waits beyond its time limit while seals keep freeing memory', async () => {
  await expect(writeWhenDrained((second) => 20 - Math.floor(second / 50))).resolves.toBeUndefined();
});

test.each([
  ['stays the same', () => 20],
  ['falls and rises again', (second: number) => 20 - (second % 10)],
])('a load stops if the excess of the memory store %s', async (_, excessAt) => {
  await expect(writeWhenDrained(excessAt)).rejects.toThrow('The memory store is full.');
});
