import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { afterEach, describe, expect, it } from 'vitest';
import { describeLog } from '../../../test/support/contracts/log-contract.ts';
import { FaultyDisk } from '../../../test/support/faults/faulty-disk.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { LOG_ENTRY_BYTES_MAX, LOG_QUEUE_BYTES_MAX } from '../../base/limits/substrate.ts';
import { systemClock } from '../../host/clock.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { systemRandom } from '../../host/random.ts';
import { InMemoryLogs, LocalLogs, type Logs } from './api.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

const lease = { stillHeld: () => true };
const clock = systemClock;
/** The size is small, so that the tests write several segments. */
const segmentBytes = 4096;

describeLog('in memory', async () => new InMemoryLogs());
describeLog('local on a real disk', onRealDisk);
describeLog('local on a simulated disk', onSimulatedDisk);

describe('local log', () => {
  it('refuses more than the queue holds, and takes entries again later', async () => {
    const log = await (await onRealDisk()).open('shard-0', { writer: 'a' });
    const entry = new Uint8Array(LOG_ENTRY_BYTES_MAX);
    const fitting = Math.floor(LOG_QUEUE_BYTES_MAX / (LOG_ENTRY_BYTES_MAX + 32));
    const accepted = Array.from({ length: fitting }, () => log.append(entry));
    await expect(log.append(entry)).rejects.toMatchObject({ name: 'ThrottlingException' });
    await Promise.all(accepted);
    expect(await log.append(new Uint8Array(3))).toBe(fitting);
  });
});

async function onRealDisk(): Promise<Logs> {
  const directory = await mkdtemp(`${tmpdir()}/tessera-log-`);
  cleanups.push(() => rm(directory, { recursive: true }));
  return new LocalLogs({
    directory,
    disk: nodeDisk,
    clock,
    random: systemRandom,
    lease,
    segmentBytes,
  });
}

async function onSimulatedDisk(): Promise<Logs> {
  const disk = new FaultyDisk();
  await disk.makeDirectory('/logs');
  const random = seededRandom(1);
  return new LocalLogs({ directory: '/logs', disk, clock, random, lease, segmentBytes });
}
