/** The disk of a NATS server fills up, and the shipped health check then restarts that server. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import {
  allWell,
  checkHealth,
  cluster,
  DatabaseName,
  fillDisk,
  startOnSmallDisks,
  writeUntil,
} from './small-disks.ts';
import { Traffic } from './traffic.ts';

const run = promisify(execFile);

test(
  'the health check recovers a NATS server that could not write',
  needs('recommended-nats', 'mounts'),
  async () => {
    await startOnSmallDisks();
    const load = { writers: 2, database: DatabaseName, table: 'beside_full_disk' };
    const traffic = new Traffic({ members: () => [cluster.member('a')], ...load });
    await fillDisk('b', writeUntil('b', /not enabled|write error/i));
    await allWell();
    // JetStream stays on after an error of another kind, such as a file that may not grow.
    await run('prlimit', ['--pid', `${cluster.nats.pid('c')}`, '--fsize=1']);
    await writeUntil('c', /write error|not enabled/i);
    await checkHealth('c');
    await allWell();
    await traffic.stop();
    expect(await traffic.faultsAt(cluster.member('b'))).toEqual([]);
  },
);
