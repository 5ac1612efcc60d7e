/**
 * Tests that acknowledged rows survive a power cut, which loses all data that was written but not
 * synced. The cut hits a single server, or all zones of a cluster at once.
 *
 * Each disk is a file system in its own file (test/support/faults/power-disk.ts).
 * TESSERA_POWER_CUTS sets the number of cuts.
 */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { afterEach, describe, expect, test } from 'vitest';
import type { LogIndex } from '../../src/base/brand.ts';
import { JetStreamLogs } from '../../src/substrate/wal/api.ts';
import { Traffic } from '../cluster/traffic.ts';
import { testSetting } from '../harness/environment.ts';
import { needs } from '../harness/needs.ts';
import { PowerDisk } from '../support/faults/power-disk.ts';
import { type NatsServers, startNatsServers, ZONES } from '../support/servers/nats-servers.ts';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';
import { LogTraffic } from '../support/workloads/log-traffic.ts';

const CUTS = Number(testSetting('TESSERA_POWER_CUTS') ?? 1);
const WRITING_MS = 700;
/** Number of entries that put the cut into the middle of the traffic. */
const SOME = 100;

const disks: PowerDisk[] = [];
let server: Tessera | undefined;
let servers: NatsServers | undefined;
afterEach(async () => {
  await server?.kill();
  await servers?.dispose();
  for (const disk of disks.splice(0)) await disk.dispose();
});

async function newDisks(count: number): Promise<PowerDisk[]> {
  while (disks.length < count) disks.push(await PowerDisk.make());
  return disks;
}

/**
 * Removes the lock. Otherwise startup would wait ten seconds, in case another machine is using the
 * directory.
 */
async function unlock(directory: string): Promise<void> {
  const locks = (await readdir(directory)).filter((name) => name.startsWith('lock-'));
  for (const lock of locks) await rm(join(directory, lock));
}

describe('acknowledged writes survive a power cut', needs('mounts'), () => {
  test('of a single server', async () => {
    const [disk] = await newDisks(1);
    const dataDir = disk!.directory;
    const DatabaseName = 'power';
    server = await startTessera({ dataDir });
    await server.write.send(new CreateDatabaseCommand({ DatabaseName }));
    for (let cut = 0; cut < CUTS; cut++) {
      const TableName = `cut_${cut}`;
      await server.write.send(new CreateTableCommand({ DatabaseName, TableName }));
      const members = () => [server!];
      const traffic = new Traffic({
        members,
        database: DatabaseName,
        table: TableName,
        writers: 4,
      });
      await sleep(WRITING_MS);
      process.kill(server.pid, 'SIGSTOP');
      await disk!.cut();
      await server.kill();
      await traffic.stop();
      await disk!.restore();
      await unlock(dataDir);
      server = await startTessera({ dataDir });
      expect(traffic.acknowledged.size).toBeGreaterThan(0);
      expect(await traffic.faultsAt(server)).toEqual([]);
    }
  });

  test('of all zones of a cluster', async () => {
    await newDisks(ZONES.length);
    const homes = new Map(ZONES.map((zone, at) => [zone, disks[at]!.directory]));
    servers = await startNatsServers({ homes });
    const { pause, kill, start } = servers;
    const logs = new JetStreamLogs({ connection: await servers.connect(), space: 'power' });
    const traffic = new LogTraffic('before');
    const log = await logs.open('shard-0', { writer: 'a' });
    traffic.start(log);
    for (let cut = 0; cut < CUTS; cut++) {
      await traffic.more(SOME);
      for (const zone of ZONES) pause(zone);
      await Promise.all(disks.map((disk) => disk.cut()));
      await Promise.all(ZONES.map(kill));
      await Promise.all(disks.map((disk) => disk.restore()));
      await Promise.all(ZONES.map(start));
    }
    await traffic.more(SOME);
    await traffic.stop();
    expect(traffic.refusal).toBeUndefined();
    const fresh = await logs.open('shard-0', { writer: 'b' });
    expect(await traffic.faultsOf(fresh.read(0 as LogIndex))).toEqual([]);
    await fresh.close();
  });
});
