import { expect, onTestFinished, test } from 'vitest';
import { InProcessBus } from '../../test/support/in-process-bus.ts';
import { systemClock } from '../host/clock.ts';
import { systemTimers } from '../host/timers.ts';
import { Members } from './members.ts';

test('a new member learns the trusted times of those that have one', async () => {
  const bus = new InProcessBus(systemTimers);
  const join = (name: string): Members => {
    const members = new Members({
      bus,
      clock: systemClock,
      timers: systemTimers,
      self: { name, zone: name, url: '' },
      owned: () => new Map(),
      held: () => [],
    });
    onTestFinished(() => members.stop());
    return members;
  };
  join('old').trustedMs = () => 1_700_000_000_000;
  join('starting');
  const members = join('new');
  const limit = { timeout: 20_000 };
  await expect.poll(() => members.present.length, limit).toBe(3);
  await expect.poll(() => members.trustedTimes, limit).toEqual([1_700_000_000_000]);
});
