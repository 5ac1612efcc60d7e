/** Reads of the object store are shared fairly, repeated when slow, and dropped when cancelled. */
import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { planRequests } from '../../src/magnetic/disk-cache/plan-requests.ts';
import { RangeRead, ReadScheduler } from '../../src/magnetic/disk-cache/read-scheduler.ts';
import { ReadCancelled, Requester } from '../../src/magnetic/disk-cache/requester.ts';
import { magneticMetrics } from '../../src/magnetic/metrics.ts';
import { SimTime } from './cell/sim-time.ts';

const MB = 2 ** 20;

/** `delayOf` gives the time of the n-th request. */
function newStore(delayOf: (nth: number) => number = () => 30) {
  const time = new SimTime();
  const sent: { readonly key: string; readonly atMs: number; readonly signal: AbortSignal }[] = [];
  const scheduler = new ReadScheduler({
    objects: {
      async getRange(key, _offset, _bytes, signal) {
        await time.sleep(delayOf(sent.push({ key, atMs: time.nowMs, signal: signal! }) - 1));
        return new Uint8Array(1);
      },
    },
    clock: { elapsedMs: () => time.nowMs },
    timers: time,
    metrics: magneticMetrics(new Registry(), () => ({ objects: 0, bytes: 0 })),
  });
  /** Resolves with the time at which all reads have ended. */
  const read = async (requester: Requester, key: string, count = 1, bytes = 100) => {
    const one = () => scheduler.wait(new RangeRead(key, [0, bytes], async () => {}), requester);
    await Promise.all(Array.from({ length: count }, one));
    return time.nowMs;
  };
  return { time, sent, read, run: <T>(work: Promise<T>) => time.until(work, 600_000) };
}

test('a small query does not wait for a scan, and background work waits for both', async () => {
  const { sent, read, run } = newStore();
  const [scan, other, background] = [
    new Requester('query'),
    new Requester('query'),
    new Requester('background'),
  ];
  const ends = await run(
    Promise.all([
      read(scan, 'scan', 240, MB),
      read(new Requester('query'), 'small', 3),
      read(other, 'other', 80, MB),
      read(background, 'background', 16, MB),
    ]),
  );
  expect(ends[1]).toBe(30);
  expect(ends[2]).toBeLessThan(ends[0]!);
  expect(sent.findIndex(({ key }) => key === 'background')).toBeGreaterThan(
    sent.findLastIndex(({ key }) => key === 'other'),
  );
  expect(scan.traffic).toEqual({ requests: 240, bytes: 240, waitMs: ends[0] });
});

test('the indexes of 190 objects take one round trip', async () => {
  const { read, run } = newStore();
  expect(await run(read(new Requester('query'), 'index', 190))).toBe(30);
});

test('a slow read is sent again, also twice, and the slow requests are aborted', async () => {
  const { time, sent, read, run } = newStore((nth) => (nth === 20 || nth === 21 ? 5000 : 30));
  await run(read(new Requester('query'), 'usual', 20));
  const startMs = time.nowMs;
  expect((await run(read(new Requester('query'), 'slow'))) - startMs).toBeLessThan(500);
  expect(sent.slice(20).map(({ signal }) => signal.aborted)).toEqual([true, true, false]);
});

test('a store that has become slow gets few further requests', async () => {
  const { sent, read, run } = newStore((nth) => (nth < 20 ? 30 : 2000));
  await run(read(new Requester('query'), 'usual', 20));
  await run(read(new Requester('query'), 'scan', 500, MB));
  expect(sent.length).toBeLessThan(520 + 20);
});

test('a cancelled query aborts its requests, and sends no further ones', async () => {
  const { time, sent, read, run } = newStore();
  const requester = new Requester('query');
  time.after(40, () => requester.cancel());
  await expect(run(read(requester, 'scan', 1000, MB))).rejects.toThrow(ReadCancelled);
  await run(time.sleep(1000));
  expect(sent.map(({ atMs, signal }) => `${atMs} ${signal.aborted}`)).toEqual([
    ...Array(24).fill('0 false'),
    ...Array(24).fill('30 true'),
  ]);
  expect(await run(read(new Requester('query'), 'next', 24, MB))).toBe(1070);
});

test('near ranges are joined within a quarter of their bytes, and long ones are cut', () => {
  const ranges = [
    [0, 1000],
    [1100, 2000],
    [2500, 3000],
    [9000, 10_000],
  ] as const;
  expect(planRequests(ranges, 0)).toEqual([
    [0, 3000],
    [9000, 10_000],
  ]);
  expect(planRequests(ranges, 6000)).toEqual([[0, 10_000]]);
  expect(planRequests([[0, 1.5 * MB]], 0)).toEqual([
    [0, 0.75 * MB],
    [0.75 * MB, 1.5 * MB],
  ]);
});
