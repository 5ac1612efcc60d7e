/**
 * A single server or a cluster, with a backup, request threads and a clock that the run moves. The
 * cluster also has workers, and a store that is 30 ms away.
 */

import { execFile } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { paginateListObjectsV2, S3Client } from '@aws-sdk/client-s3';
import { sumOf } from '../../../src/base/numbers/arithmetic.ts';
import { scaled } from '../../harness/scale.ts';
import { DistantStore } from '../../support/faults/distant-store.ts';
import { CLUSTER_KEY, CLUSTER_ZONES, startCluster } from '../../support/servers/cluster.ts';
import { newS3Account, type S3Account } from '../../support/servers/s3-server.ts';
import { startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { probedEnvironment } from './live-memory.ts';

/** Several parts may have the same name. */
export type Part = readonly [name: string, bytes: number];

export interface Deployment {
  readonly backup: { readonly target: string; readonly environment: NodeJS.ProcessEnv };
  servers(): readonly Tessera[];
  workers(): readonly Tessera[];
  /** Kills processes, which depend on the turn, and starts them again. */
  crash(turn: number): Promise<void>;
  /** The size of each part of the data directories, of each stream and of the tables' bucket. */
  stored(): Promise<readonly Part[]>;
  backupBytes(): Promise<number>;
  dispose(): Promise<void>;
}

/** The flags that make a deployment a cell, and the port at which the cells file has it. */
export interface HomeCell {
  readonly flags: readonly string[];
  /** The credentials file, which workers need too. */
  readonly keys: string;
  readonly port: number;
}

export type StartDeployment = (
  directory: string,
  nowMs: () => number,
  cell: HomeCell,
) => Promise<Deployment>;

/** The caches of objects are so small that they fill, because a growing cache would hide a leak. */
const SETTINGS = `--request-threads 1 --memory-limit 2G --object-cache-limit 16M --tile-rows ${scaled(4000, 1000)}`;

const WORKERS = 2;

export function clockFlags(nowMs: number): readonly string[] {
  return ['--clock', 'manual', '--clock-start', String(nowMs)];
}

export const oneServer: StartDeployment = async (directory, nowMs, cell) => {
  const target = join(directory, 'backup');
  const own = [...cell.flags, '--port', `${cell.port}`, '--backup', target];
  const start = () =>
    startTessera({
      dataDir: join(directory, 'data'),
      args: [...SETTINGS.split(' '), ...clockFlags(nowMs()), ...own],
      key: CLUSTER_KEY,
      environment: probedEnvironment(directory),
      startMsMax: 120_000,
    });
  let server = await start();
  return {
    backup: { target, environment: {} },
    servers: () => [server],
    workers: () => [],
    async crash() {
      await server.kill();
      server = await start();
    },
    stored: () => directoryParts(server.dataDir),
    backupBytes: async () => sumOf(await directoryParts(target), ([, bytes]) => bytes),
    dispose: () => server.kill(),
  };
};

export const threeZones: StartDeployment = async (directory, nowMs, cell) => {
  const distant = await DistantStore.before(await newS3Account());
  const s3 = distant.account;
  await s3.newBucket('backups');
  const target = 's3://backups/fleet';
  const { accessKeyId, secretAccessKey } = s3.credentials;
  const store = `--backup-endpoint ${s3.endpoint} --backup-access-key ${accessKeyId} --backup-secret-key ${secretAccessKey}`;
  const common = `${SETTINGS} --deployment cell`.split(' ');
  const cluster = await startCluster([...common, '--credentials-file', cell.keys], {
    s3,
    workers: WORKERS,
    environment: probedEnvironment(directory),
    argsOf: (zone) => [
      ...clockFlags(nowMs()),
      ...cell.flags,
      ...(zone === 'a' ? ['--port', `${cell.port}`] : []),
      // With more shards, the speed of the clock would split tiles until none is worth re-tiling.
      ...`--shards 1 --fragment-values 100000 --backup ${target} ${store}`.split(' '),
    ],
  });
  const { nats } = cluster;
  const servers = () => CLUSTER_ZONES.map(cluster.member);
  const environment = {
    TESSERA_BACKUP_ENDPOINT: s3.endpoint,
    TESSERA_BACKUP_ACCESS_KEY: accessKeyId,
    TESSERA_BACKUP_SECRET_KEY: secretAccessKey,
  };
  return {
    backup: { target, environment },
    servers,
    workers: () => cluster.workers,
    async crash(turn) {
      const zone = CLUSTER_ZONES[turn % CLUSTER_ZONES.length]!;
      await cluster.member(zone).kill();
      if (turn % 2 === 1) {
        await nats.kill(zone);
        await nats.start(zone);
        await nats.healthy();
      }
      await cluster.start(zone);
      if (turn % 3 < WORKERS) {
        await cluster.workers[turn % 3]!.kill();
        await cluster.startWorker(turn % 3);
      }
    },
    async stored() {
      // The proxy would otherwise remember every read.
      distant.take();
      const parts = await Promise.all([
        ...[...servers(), ...cluster.workers].map(({ dataDir }) => directoryParts(dataDir)),
        ...nats.monitors.map(streamParts),
      ]);
      return [...parts.flat(), ['bucket', await bucketBytes(s3, 'tessera')]];
    },
    backupBytes: () => bucketBytes(s3, 'backups'),
    dispose: cluster.dispose,
  };
};

/** du fails if a file vanishes meanwhile, and still prints the totals. */
async function directoryParts(directory: string): Promise<readonly Part[]> {
  const names = await readdir(directory);
  const output = await new Promise<string>((resolve) => {
    execFile('du', ['-sk', ...names], { cwd: directory }, (_, text) => resolve(text));
  });
  return [...output.matchAll(/^(\d+)\s+(.+)$/gm)].map(([, kib, name]) => [
    name!,
    Number(kib) * 1024,
  ]);
}

async function bucketBytes({ endpoint, region, credentials }: S3Account, Bucket: string) {
  const client = new S3Client({ endpoint, region, credentials, forcePathStyle: true });
  let bytes = 0;
  for await (const { Contents = [] } of paginateListObjectsV2({ client }, { Bucket }))
    bytes += sumOf(Contents, ({ Size = 0 }) => Size);
  client.destroy();
  return bytes;
}

async function streamParts(monitor: string): Promise<readonly Part[]> {
  const response = await fetch(new URL('/jsz?streams=true', monitor));
  const { account_details: accounts } = JSON.parse(await response.text());
  const streams: { name: string; state: { bytes: number } }[] = accounts.flatMap(
    ({ stream_detail = [] }) => stream_detail,
  );
  return streams.map(({ name, state }) => [name, state.bytes]);
}
