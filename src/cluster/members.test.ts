import { expect, onTestFinished, test } from 'vitest';
import { InProcessBus } from '../../test/support/components/in-process-bus.ts';
import { MEMBER_SILENCE_MS, MEMBER_UPGRADE_MS_MAX } from '../base/limits/cluster.ts';
import { systemClock } from '../host/clock.ts';
import { systemTimers } from '../host/timers.ts';
import { MEMBER_ROLE, Members } from './members.ts';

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

test('a stopped member of an older release counts until it is replaced, or for a while', async () => {
  const bus = new InProcessBus(systemTimers);
  let elapsedMs = 0;
  const members = new Members({
    bus,
    clock: { nowMs: Date.now, elapsedMs: () => elapsedMs },
    timers: { ...systemTimers, every: () => () => {} },
    self: { name: 'self', zone: 'a', url: '' },
    recordsFormat: 12,
    owned: () => new Map(),
    held: () => [],
  });
  onTestFinished(() => members.stop());
  /** Resolves with the common format when the member has been silent after one heartbeat. */
  const hear = async (member: string, zone: string, recordsFormat: number) => {
    bus.beat({ role: MEMBER_ROLE, member, status: { zone, recordsFormat } });
    await expect.poll(() => members.present.map(({ name }) => name)).toContain(member);
    elapsedMs += 2 * MEMBER_SILENCE_MS;
    return members.commonFormat;
  };
  expect(await hear('neighbour', 'b', 12)).toBe(12);
  expect(await hear('old', 'b', 10)).toBe(10);
  expect(await hear('neighbour', 'b', 12)).toBe(10);
  expect(await hear('elsewhere', 'c', 11)).toBe(10);
  expect(await hear('successor', 'b', 12)).toBe(11);
  elapsedMs += MEMBER_UPGRADE_MS_MAX;
  expect(members.commonFormat).toBe(12);
});
