import { expect, it } from 'vitest';
import { Backoff } from './backoff.ts';

const ERROR = new Error('unavailable');

function newBackoff(signal?: AbortSignal) {
  const time = { nowMs: 0, delays: [] as number[] };
  const sleep = async (delayMs: number) => {
    time.delays.push(delayMs);
    time.nowMs += delayMs;
  };
  const deps = {
    clock: { elapsedMs: () => time.nowMs },
    timers: { sleep },
    ...(signal && { signal }),
  };
  return { time, backoff: new Backoff({ minDelayMs: 10, maxDelayMs: 40, timeLimitMs: 100 }, deps) };
}

it('doubles the delay up to its maximum, and throws after the time limit', async () => {
  const { time, backoff } = newBackoff();
  for (let failure = 0; failure < 4; failure++) await backoff.wait(ERROR);
  expect(time.delays).toEqual([10, 20, 40, 40]);
  await expect(backoff.wait(ERROR)).rejects.toBe(ERROR);
});

it('starts over after a success, however long ago that was', async () => {
  const { time, backoff } = newBackoff();
  await backoff.wait(ERROR);
  backoff.reset();
  time.nowMs += 1000;
  await backoff.wait(ERROR);
  expect(time.delays).toEqual([10, 10]);
});

it('counts the first attempt if it was started before', async () => {
  const { time, backoff } = newBackoff();
  backoff.start();
  time.nowMs += 101;
  await expect(backoff.wait(ERROR)).rejects.toBe(ERROR);
});

it('throws the reason of an aborted signal', async () => {
  const { backoff } = newBackoff(AbortSignal.abort(new Error('stopping')));
  await expect(backoff.wait(ERROR)).rejects.toThrow('stopping');
});
