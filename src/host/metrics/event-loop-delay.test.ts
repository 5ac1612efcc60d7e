import { expect, test } from 'vitest';
import { EventLoopDelay } from './event-loop-delay.ts';

test('a stall is reported for a minute, however often it is read', () => {
  let nowMs = 0;
  let tick = (): void => {};
  const every = (_: number, callback: () => void) => {
    tick = callback;
    return () => {};
  };
  const delay = new EventLoopDelay({ elapsedMs: () => nowMs }, { every });
  const run = (ticks: number, periodMs: number): number => {
    for (let i = 0; i < ticks; i++) {
      nowMs += periodMs;
      tick();
    }
    return delay.maxMs;
  };
  expect([run(400, 20), run(1, 720), run(3000, 20), run(500, 20)]).toEqual([0, 700, 700, 0]);
});
