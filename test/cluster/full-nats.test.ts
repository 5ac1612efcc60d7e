/**
 * NATS servers and streams that reach their storage limits. Members reject writes before JetStream
 * does, so that nothing else fails, and accept them again once there is free space.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { DiscardPolicy, jetstreamManager } from '@nats-io/jetstream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { NATS_USED_SHARE_MAX } from '../../src/base/limits/substrate.ts';
import { CLUSTER_ZONES, type Cluster, startCluster } from '../support/servers/cluster.ts';
import { metric } from '../support/servers/metric.ts';
import { updateStream } from '../support/servers/nats-servers.ts';
import { rowsOf } from '../support/sql/rows.ts';

const DatabaseName = 'brim';
const TableName = 'texts';
const REFUSED = { name: 'ThrottlingException', message: expect.stringMatching(/NATS .* full/) };
/** Pauses between writes, so that members poll at least once while the remaining space fills. */
const PAUSE_MS = { usual: 50, near: 300 };
const ROWS_PER_WRITE = 100;
const TEXT_LENGTH = 2000;
/** Leader elections of restarted servers can take minutes on a slow machine. */
const UNTIL_SETTLED = { timeout: 240_000, interval: 500 };

const START_MS = Date.now() - 600_000;

let cluster: Cluster;
let maxFile = '64MB';
let written = 0;
/** Whether the last write failed with an unknown outcome. */
let isInDoubt = false;

beforeAll(async () => {
  cluster = await startCluster([], { natsMaxFile: () => maxFile });
  const { write: client } = cluster.member('a');
  await client.send(new CreateDatabaseCommand({ DatabaseName }));
  await client.send(new CreateTableCommand({ DatabaseName, TableName }));
});
afterAll(async () => await cluster?.dispose());

/** Writes rows of 2 KB, each with a unique string. */
async function write(): Promise<void> {
  const Records = Array.from({ length: ROWS_PER_WRITE }, (_, at) => ({
    Dimensions: [{ Name: 'host', Value: `h${at % 10}` }],
    MeasureName: 'text',
    MeasureValueType: 'VARCHAR' as const,
    MeasureValue: `${written + at} `.padEnd(TEXT_LENGTH, String(written)),
    Time: String(START_MS + written + at),
  }));
  const command = new WriteRecordsCommand({ DatabaseName, TableName, Records });
  try {
    await cluster.member('a').write.send(command);
  } catch (error) {
    isInDoubt ||= !REFUSED.message.asymmetricMatch((error as Error).message);
    throw error;
  }
  written += Records.length;
  isInDoubt = false;
}

/** Returns how full each NATS server is as member a sees it, the fullest first. */
async function fillLevels(): Promise<number[]> {
  const levels = CLUSTER_ZONES.map((zone) =>
    metric(cluster.member('a').url, `tessera_cluster_nats_store_used_ratio{server="${zone}"}`),
  );
  return (await Promise.all(levels)).sort((a, b) => b - a);
}

/** Retries a write until it is stored. If it never is, the failure shows the last refusal. */
async function writeEventually(): Promise<void> {
  await expect.poll(() => write().then(() => 'stored', String), UNTIL_SETTLED).toBe('stored');
}

async function expectAllRows(): Promise<void> {
  for (const zone of CLUSTER_ZONES) {
    const sql = `SELECT count(DISTINCT measure_value::varchar) FROM ${DatabaseName}.${TableName}`;
    const count = Number((await rowsOf(cluster.member(zone).query, sql)).flat()[0]);
    expect(count).toBeGreaterThanOrEqual(written);
    expect(count).toBeLessThanOrEqual(written + (isInDoubt ? ROWS_PER_WRITE : 0));
  }
}

it('writes are rejected before the servers are full, and resume once space is free', async () => {
  let outcome = '';
  // On a busy machine a write may not be answered in time, and is sent again.
  while (!REFUSED.message.asymmetricMatch(outcome)) {
    outcome = await write().then(() => 'stored', String);
    const [fullest = 0] = await fillLevels();
    expect(fullest).toBeLessThan(1);
    await sleep(fullest > 0.8 ? PAUSE_MS.near : PAUSE_MS.usual);
  }
  expect(outcome).toContain(REFUSED.name);
  // A quorum needs two servers, so writes are refused when the second one is nearly full.
  await expect.poll(async () => (await fillLevels())[1]).toBeGreaterThan(NATS_USED_SHARE_MAX);
  await expectAllRows();
  // Requests that are needed to free space are still accepted.
  const { write: client } = cluster.member('b');
  await client.send(new CreateTableCommand({ DatabaseName, TableName: 'another' }));

  maxFile = '1GB';
  for (const zone of CLUSTER_ZONES) {
    await cluster.nats.stop(zone);
    await cluster.nats.start(zone);
    await cluster.nats.healthy();
  }
  await writeEventually();
  await expectAllRows();
});

it('a stream with its own size limit is monitored too', async () => {
  const connection = await cluster.nats.connect();
  const manager = await jetstreamManager(connection);
  const streams = await manager.streams.list().next();
  const [largest] = streams.toSorted((a, b) => b.state.bytes - a.state.bytes);
  const { name } = largest!.config;
  const max_bytes = Math.round(largest!.state.bytes / 0.97);
  await updateStream(connection, name, { max_bytes, discard: DiscardPolicy.New });
  const ratio = `tessera_cluster_nats_stream_used_ratio{stream="${name}"}`;
  const fillLevel = () => metric(cluster.member('a').url, ratio);
  await expect.poll(fillLevel, UNTIL_SETTLED).toBeGreaterThan(NATS_USED_SHARE_MAX);
  await expect(write()).rejects.toMatchObject(REFUSED);
  // A limit that loses no data does not prevent a member from starting.
  await cluster.member('c').stop();
  await cluster.start('c');

  await updateStream(connection, name, { max_bytes: -1 });
  await writeEventually();
  await expectAllRows();
});
