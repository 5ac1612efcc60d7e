/** The watermark that the backup leader publishes, and what members make of it. */
import { expect, test } from 'vitest';
import { systemClock } from '../../host/clock.ts';
import { systemTimers } from '../../host/timers.ts';
import type { Bus } from '../../substrate/bus/api.ts';
import { STATE_UNKNOWN } from '../../substrate/nats/api.ts';
import { BackupWatermark } from './watermark.ts';

type Heartbeat = Parameters<Bus['beat']>[0];

/** Returns a member whose heartbeats are only delivered by `deliver`. */
function newMember() {
  const sent: Heartbeat[] = [];
  let listener = (_: Heartbeat): void => {};
  const bus: Pick<Bus, 'beat' | 'watch'> = {
    beat: (heartbeat) => void sent.push(heartbeat),
    watch(_role, onBeat) {
      listener = onBeat;
      return () => {};
    },
  };
  const watermark = new BackupWatermark({
    bus: bus as Bus,
    member: 'a',
    clock: systemClock,
    timers: { ...systemTimers, every: () => () => {} },
    natsState: () => STATE_UNKNOWN,
  });
  return { watermark, sent, deliver: (heartbeat: Heartbeat) => listener(heartbeat) };
}

test('a late heartbeat does not move the watermark of the backup leader back', () => {
  const { watermark, sent, deliver } = newMember();
  watermark.lead(() => ({ lagMs: 0 }));
  watermark.retain(new Map([['metadata', 10]]));
  const late = sent.at(-1)!;
  watermark.retain(new Map([['metadata', 20]]));
  deliver(late);
  expect(watermark.retainedFrom('metadata')).toBe(20);

  // A member that no longer leads the backup follows the heartbeats again.
  watermark.resign();
  deliver(late);
  expect(watermark.retainedFrom('metadata')).toBe(10);
});

test('the log of an added shard is retained until it is archived or all logs are released', () => {
  const { watermark } = newMember();
  watermark.retain(new Map([['shard-0', 10]]));
  expect(watermark.retainedFrom('shard-1')).toBe(0);
  watermark.retain(new Map());
  expect(watermark.retainedFrom('shard-1')).toBe(Number.POSITIVE_INFINITY);
});
