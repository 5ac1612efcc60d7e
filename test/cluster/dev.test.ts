/** Tests `tessera cluster dev`, which starts three zones by one command. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { QueryCommand, TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  TimestreamWriteClient,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';

/** Ten processes have to start and hold their first elections, on a machine that may be busy. */
const START_MS_MAX = 110_000;

let cluster: Tessera;
beforeAll(async () => {
  cluster = await startTessera({ command: ['cluster', 'dev'], startMsMax: START_MS_MAX });
});
afterAll(async () => await cluster?.dispose());

const table = { DatabaseName: 'iot', TableName: 'heat' };

/** Its clients retry as those of users do, because NATS may need several elections after a loss. */
function settingsOf(endpoint: string) {
  const { accessKeyId, secretAccessKey } = cluster;
  return { endpoint, region: 'us-east-1', credentials: { accessKeyId, secretAccessKey } };
}

async function write(value: number): Promise<void> {
  const record = {
    Dimensions: [{ Name: 'room', Value: `r${value}` }],
    MeasureName: 'degrees',
    MeasureValue: String(value),
    Time: String(Date.now()),
  };
  const client = new TimestreamWriteClient(settingsOf(cluster.url));
  await client.send(new WriteRecordsCommand({ ...table, Records: [record] }));
  client.destroy();
}

const pidOf = (zone: string, part: string): number =>
  Number(readFileSync(join(cluster.dataDir, zone, `${part}.pid`), 'utf8'));

it('writes in one zone, reads in another, survives losing the third, and exits cleanly', async () => {
  await cluster.write.send(new CreateDatabaseCommand({ DatabaseName: table.DatabaseName }));
  await cluster.write.send(new CreateTableCommand(table));
  await write(1);
  const [, zoneB = ''] = /(\S+) +in zone b/.exec(cluster.banner()) ?? [];
  const client = new TimestreamQueryClient(settingsOf(zoneB));
  const count = async () => {
    const QueryString = 'SELECT count(*) FROM iot.heat';
    const { Rows } = await client.send(new QueryCommand({ QueryString }));
    return Rows?.[0]?.Data?.[0]?.ScalarValue;
  };
  expect(await count()).toBe('1');

  process.kill(pidOf('c', 'member'), 'SIGKILL');
  process.kill(pidOf('c', 'worker'), 'SIGKILL');
  process.kill(pidOf('c', 'nats'), 'SIGKILL');
  await write(2);
  expect(await count()).toBe('2');
  client.destroy();

  const pids = ['a', 'b'].flatMap((zone) => [pidOf(zone, 'member'), pidOf(zone, 'nats')]);
  pids.push(pidOf('b', 'worker'), pidOf('a', 'gateway'), pidOf('b', 'gateway'));
  expect(await cluster.stop()).toBe(0);
  for (const pid of pids) expect(existsSync(`/proc/${pid}`)).toBe(false);
});

it('rejects an invalid port', async () => {
  const { code, stderr } = await runCommand(['cluster', 'dev', '--port', '80000']);
  expect(stderr).toBe("tessera: port is '80000'; expected 0 to 65531\n");
  expect(code).toBe(2);
});
