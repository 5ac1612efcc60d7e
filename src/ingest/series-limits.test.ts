import { expect, test, vi } from 'vitest';
import { SERIES_READ_BURST_MS } from '../base/limits/write.ts';
import { TableSchema } from '../catalog/api.ts';
import { Series } from './batch/series.ts';
import { SeriesLimits } from './series-limits.ts';

const HOUR_MS = 3_600_000;
const NOW_MS = 1000.5 * HOUR_MS;
const SCHEMA = TableSchema.empty.withTraits({ seriesPerMetric: 1 });

/** The table has the series `stored`, with a row of this age. */
function newLimits(beforeRead: (clock: { ms: number }) => unknown = () => {}, ageMs = 0) {
  const clock = { ms: 0, elapsedMs: () => clock.ms };
  const timeouts: (() => void)[] = [];
  const onReadFailed = vi.fn();
  const limits = new SeriesLimits(SCHEMA, {
    clock,
    timers: {
      after(_, run) {
        timeouts.push(run);
        return () => {};
      },
    },
    async *read() {
      await beforeRead(clock);
      const dimensions = [{ name: 'id', value: 'stored' }];
      yield [{ measureName: 'm', dimensions, lastMs: NOW_MS - ageMs }];
    },
    onReadFailed,
  }).update(SCHEMA, NOW_MS);
  const passes = (id: string) => limits.check(Series.of('m', ['id'], [id])) === undefined;
  return { limits, clock, timeouts, onReadFailed, passes };
}

test('nothing is rejected while the table cannot be read, and the read is repeated later', async () => {
  const read = vi.fn().mockRejectedValueOnce(new Error('the store is down'));
  const { limits, clock, onReadFailed, passes } = newLimits(read);
  await limits.pendingRead();
  expect(onReadFailed).toHaveBeenCalledOnce();
  expect([passes('a'), passes('b'), limits.pendingRead()]).toEqual([true, true, undefined]);
  clock.ms += 60_000;
  await limits.pendingRead();
  expect([passes('c'), passes('stored'), passes('a')]).toEqual([false, true, true]);
});

test('writes stop waiting for a slow read', async () => {
  const { limits, timeouts, passes } = newLimits(() => new Promise(() => {}));
  const waiting = limits.pendingRead();
  expect(limits.pendingRead()).toBe(waiting);
  timeouts[0]!();
  await waiting;
  expect([limits.pendingRead(), passes('a'), passes('b')]).toEqual([undefined, true, true]);
});

test('a lasting flood causes reads for a tenth of the time', async () => {
  let readingMs = 0;
  const { limits, clock } = newLimits((time) => {
    time.ms += 100;
    readingMs += 100;
  });
  for (; clock.ms < 100_000; clock.ms += 10) await limits.readAgain();
  expect(readingMs).toBeGreaterThan(10_000);
  expect(readingMs).toBeLessThan(10_200 + SERIES_READ_BURST_MS);
});

test.each([
  [0, false],
  [HOUR_MS, true],
])(
  'an hour after a read, a series whose row was %i ms old has left: %s',
  async (ageMs, hasLeft) => {
    const { limits, passes } = newLimits(undefined, ageMs);
    await limits.pendingRead();
    expect(passes('a')).toBe(false);
    limits.update(SCHEMA, NOW_MS + HOUR_MS);
    expect(passes('a')).toBe(hasLeft);
  },
);
