/** Searches everything that servers have stored for a string. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { GetObjectCommand, paginateListObjectsV2, S3Client } from '@aws-sdk/client-s3';
import { jetstreamManager } from '@nats-io/jetstream';
import { CLUSTER_ZONES, type Cluster } from './cluster.ts';

/** Returns the files in a directory that contain the string. */
export async function tracesInFolder(directory: string, text: string): Promise<readonly string[]> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const found: string[] = [];
  for (const entry of entries.filter((each) => each.isFile())) {
    const path = join(entry.parentPath, entry.name);
    const content = await readFile(path).catch(() => Buffer.of());
    if (content.includes(text)) found.push(path.slice(directory.length + 1));
  }
  return found;
}

/** Returns the files of all processes, the objects and the streams that contain the string. */
export async function tracesInCluster(cluster: Cluster, text: string): Promise<readonly string[]> {
  const found: string[] = [];
  for (const { dataDir } of [...CLUSTER_ZONES.map(cluster.member), ...cluster.workers]) {
    found.push(...(await tracesInFolder(dataDir, text)).map((path) => `file ${dataDir}/${path}`));
  }
  return [...found, ...(await inBucket(cluster, text)), ...(await inStreams(cluster, text))];
}

async function inBucket({ s3 }: Cluster, text: string): Promise<readonly string[]> {
  const { endpoint, region, credentials } = s3;
  const client = new S3Client({ endpoint, region, credentials, forcePathStyle: true });
  const Bucket = 'tessera';
  const found: string[] = [];
  for await (const { Contents = [] } of paginateListObjectsV2({ client }, { Bucket })) {
    for (const { Key } of Contents) {
      const got = await client.send(new GetObjectCommand({ Bucket, Key })).catch(unlessGone);
      const content = Buffer.from((await got?.Body?.transformToByteArray()) ?? []);
      if (content.includes(text)) found.push(`object ${Key}`);
    }
  }
  client.destroy();
  return found;
}

function unlessGone(error: Error): undefined {
  if (error.name !== 'NoSuchKey') throw error;
}

async function inStreams({ nats }: Cluster, text: string): Promise<readonly string[]> {
  const { streams } = await jetstreamManager(await nats.connect());
  const found = new Set<string>();
  for await (const { config, state } of streams.list()) {
    for (let seq = state.first_seq; state.messages > 0 && seq <= state.last_seq; seq++) {
      const message = await streams.getMessage(config.name, { seq });
      if (Buffer.from(message?.data ?? []).includes(text)) found.add(`stream ${config.name}`);
    }
  }
  return [...found];
}
