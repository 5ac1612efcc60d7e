import { describe, expect, it } from 'vitest';
import { newIngest } from '../../test/support/components/new-ingest.ts';
import { WRITE_DELAY_MS_MAX } from '../base/limits/write.ts';
import { systemTimers } from '../host/timers.ts';
import { writeDelayMs } from './write-delay.ts';

const delayAt = (percent: number, kibibytes: number): number =>
  writeDelayMs({ usedBytes: percent, limitBytes: 100 }, kibibytes * 1024);

describe('the delay of a response to a write', () => {
  it('rises from nothing at 85 % of the memory store to its maximum at 100 %', () => {
    const delays = [0, 85, 90, 95, 100, 300].map((percent) => delayAt(percent, 900));
    expect(delays).toEqual([0, 0, 100, 400, 900, 900]);
  });

  it('slows a writer down more and more before the store is full', async () => {
    const delays: number[] = [];
    const sleep = async (delayMs: number): Promise<void> => void delays.push(delayMs);
    const world = await newIngest({
      memoryLimitBytes: 4 * 2 ** 20,
      timers: { ...systemTimers, sleep },
    });
    const Time = `${Math.floor(world.clock.nowMs())}`;
    for (let request = 0; !world.memory.isFull(); request++) {
      const records = Array.from({ length: 100 }, (_, row) => ({
        Dimensions: [{ Name: 'session', Value: `${request}.${row}`.padEnd(500, 'x') }],
        MeasureName: 'm',
        MeasureValue: '1',
        Time,
      }));
      if (!world.memory.isFull(0.85)) expect(delays).toEqual([]);
      await world.write(records);
    }
    expect(delays.length).toBeGreaterThan(3);
    expect(delays).toEqual(delays.toSorted((a, b) => a - b));
  });

  it('is short for small requests, and bounded for large ones', () => {
    expect([0.1, 50, 1e6].map((size) => delayAt(100, size))).toEqual([0, 50, WRITE_DELAY_MS_MAX]);
  });
});
