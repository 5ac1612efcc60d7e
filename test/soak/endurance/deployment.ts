/** A single server or a cluster, with a backup, request threads and a clock that the run moves. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { paginateListObjectsV2, S3Client } from '@aws-sdk/client-s3';
import { sumOf } from '../../../src/base/arithmetic.ts';
import { CLUSTER_ZONES, startCluster } from '../../support/cluster.ts';
import { newS3Account, type S3Account } from '../../support/s3-server.ts';
import { startTessera, type Tessera } from '../../support/tessera.ts';

export interface Deployment {
  readonly backup: { readonly target: string; readonly environment: NodeJS.ProcessEnv };
  servers(): readonly Tessera[];
  /** Kills processes, which depend on the turn, and starts them again. */
  crash(turn: number): Promise<void>;
  /** The size of the data directories, the streams and the bucket of the tables. */
  storedBytes(): Promise<number>;
  backupBytes(): Promise<number>;
  dispose(): Promise<void>;
}

export type StartDeployment = (directory: string, nowMs: () => number) => Promise<Deployment>;

const SETTINGS = '--request-threads 1 --memory-limit 2G --tile-rows 4000';

export function clockFlags(nowMs: number): readonly string[] {
  return ['--clock', 'manual', '--clock-start', String(nowMs)];
}

export const oneServer: StartDeployment = async (directory, nowMs) => {
  const target = join(directory, 'backup');
  const start = () =>
    startTessera({
      dataDir: join(directory, 'data'),
      args: [...SETTINGS.split(' '), ...clockFlags(nowMs()), '--backup', target],
      startMsMax: 120_000,
    });
  let server = await start();
  return {
    backup: { target, environment: {} },
    servers: () => [server],
    async crash() {
      await server.kill();
      server = await start();
    },
    storedBytes: () => directoryBytes(server.dataDir),
    backupBytes: () => directoryBytes(target),
    dispose: () => server.kill(),
  };
};

export const threeZones: StartDeployment = async (_directory, nowMs) => {
  const s3 = await newS3Account();
  await s3.newBucket('backups');
  const target = 's3://backups/fleet';
  const { accessKeyId, secretAccessKey } = s3.credentials;
  const store = `--backup-endpoint ${s3.endpoint} --backup-access-key ${accessKeyId} --backup-secret-key ${secretAccessKey}`;
  const cluster = await startCluster(`${SETTINGS} --backup ${target} ${store}`.split(' '), {
    s3,
    // With more shards, the speed of the clock would split tiles until none is worth re-tiling.
    argsOf: () => [...clockFlags(nowMs()), '--shards', '1'],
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
    async crash(turn) {
      const zone = CLUSTER_ZONES[turn % CLUSTER_ZONES.length]!;
      await cluster.member(zone).kill();
      if (turn % 2 === 1) {
        await nats.kill(zone);
        await nats.start(zone);
        await nats.healthy();
      }
      await cluster.start(zone);
    },
    async storedBytes() {
      const sizes = await Promise.all([
        ...servers().map(({ dataDir }) => directoryBytes(dataDir)),
        bucketBytes(s3, 'tessera'),
        ...nats.monitors.map(streamBytes),
      ]);
      return sumOf(sizes, Number);
    },
    backupBytes: () => bucketBytes(s3, 'backups'),
    dispose: cluster.dispose,
  };
};

/** du fails if a file vanishes meanwhile, and still prints the total. */
function directoryBytes(directory: string): Promise<number> {
  return new Promise((resolve) => {
    execFile('du', ['-sk', directory], (_, output) => resolve(Number.parseInt(output, 10) * 1024));
  });
}

async function bucketBytes({ endpoint, region, credentials }: S3Account, Bucket: string) {
  const client = new S3Client({ endpoint, region, credentials, forcePathStyle: true });
  let bytes = 0;
  for await (const { Contents = [] } of paginateListObjectsV2({ client }, { Bucket }))
    bytes += sumOf(Contents, ({ Size = 0 }) => Size);
  client.destroy();
  return bytes;
}

async function streamBytes(monitor: string): Promise<number> {
  const response = await fetch(new URL('/jsz', monitor));
  return JSON.parse(await response.text()).bytes;
}
