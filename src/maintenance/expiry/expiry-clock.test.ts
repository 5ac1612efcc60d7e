/** Tests which time one start leaves to the next, also when its file is gone or damaged. */
import { expect, test } from 'vitest';
import { FaultyDisk } from '../../../test/support/faults/faulty-disk.ts';
import { writeWhole } from '../../host/files/disk.ts';
import { ExpiryClock, trustedClock } from './expiry-clock.ts';

const DAY = 24 * 3_600_000;
const START = Date.UTC(2030, 0, 1);
const QUIET = { info: () => {}, warn: () => {}, error: () => {} };

function startAt(disk: FaultyDisk, nowMs: number) {
  const clock = { nowMs: () => nowMs, elapsedMs: () => 0 };
  return { clock, logger: QUIET, keptIn: { disk, directory: '/data' } };
}

test('the time of the last run outlives it, and a clock that is ahead', async () => {
  const disk = new FaultyDisk();
  await disk.makeDirectory('/data');
  const first = new ExpiryClock(startAt(disk, START));
  expect(first.now()).toBe(0n);
  await first.open(() => undefined);
  await first.store();
  expect((await trustedClock(startAt(disk, START + 60 * DAY))).nowMs()).toBe(START);
  const second = new ExpiryClock(startAt(disk, START + 60 * DAY));
  await second.open(() => undefined);
  await second.store();
  expect((await trustedClock(startAt(disk, START + 60 * DAY))).nowMs()).toBe(START);
  expect((await trustedClock(startAt(disk, START + 1000))).nowMs()).toBe(START + 1000);
});

test('without it, the newest time that is stored is the last one known', async () => {
  const disk = new FaultyDisk();
  await disk.makeDirectory('/data');
  await writeWhole(disk, '/data/clock.json', new TextEncoder().encode('{"believedMs":'));
  const clock = new ExpiryClock(startAt(disk, START + 60 * DAY));
  await clock.open(() => START);
  expect(clock.now()).toBe(BigInt(START) * 1_000_000n);
  expect(clock.aheadMs()).toBe(60 * DAY);
});
