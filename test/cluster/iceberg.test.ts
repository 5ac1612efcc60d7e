/** External engines on a cluster: any member serves them all rows, even if it holds few itself. */
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  DeleteTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { expect, it } from 'vitest';
import { assertDefined } from '../../src/base/assert.ts';
import { needs } from '../harness/needs.ts';
import { fileAccess, loadTable, rowCount } from '../support/clients/iceberg-client.ts';
import { ICEBERG_PACKAGES, startReader } from '../support/clients/iceberg-reader.ts';
import { createTableUser } from '../support/clients/iceberg-user.ts';
import { pythonPackages } from '../support/clients/installed-tools.ts';
import { point } from '../support/servers/clocked-server.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { cluster, shareCluster } from './shared-cluster.ts';

shareCluster([], { another: 'a' });

const HOSTS = 90;
/** The first run installs PyIceberg, which takes minutes on a busy machine. */
const WITH_PYTHON = { ...needs('python'), timeout: 900_000 };

it('any member serves all rows to PyIceberg', WITH_PYTHON, async () => {
  const table = { DatabaseName: 'engines', TableName: 'sensors' };
  const first = cluster.member('a');
  await first.write.send(new CreateDatabaseCommand(table));
  await first.write.send(new CreateTableCommand(table));
  const hosts = Array.from({ length: HOSTS }, (_, at) => `host-${at}`);
  const Records = hosts.map((host, at) => point(host, Date.now() - at, at));
  await first.write.send(new WriteRecordsCommand({ ...table, Records }));

  const packages = pythonPackages(ICEBERG_PACKAGES);
  for (const member of [
    first,
    assertDefined(cluster.another, 'a second member'),
    cluster.member('b'),
  ]) {
    const reader = startReader(member, 'engines.sensors', packages);
    const { rows } = await reader.read().finally(() => reader.stop());
    expect(rows.map(({ host }) => host).sort()).toEqual(hosts.toSorted());
  }
});

async function createTable(DatabaseName: string): Promise<void> {
  const { write } = cluster.member('a');
  const table = { DatabaseName, TableName: 'sensors' };
  await write.send(new CreateDatabaseCommand(table));
  await write.send(new CreateTableCommand(table));
  const Records = ['a', 'b'].map((host) => point(host, Date.now(), 1));
  await write.send(new WriteRecordsCommand({ ...table, Records }));
}

it('changes and revocations at one member apply to the next request at another', async () => {
  const [here, there] = [cluster.member('a'), cluster.member('b')];
  await createTable('revoked');
  const user = await createTableUser(here, 'revoked.sensors');
  const load = () => loadTable({ ...user, url: there.url }, 'revoked.sensors');
  expect(rowCount(await load())).toBe(2);
  await rowsOf(here.query, "UPDATE revoked.sensors SET measure_value::bigint = 2 WHERE host = 'a'");
  expect((await load()).metadata.snapshots).toHaveLength(2);
  const [ofUser, ofOwner] = [await load(), await loadTable(there, 'revoked.sensors')];
  const access = async () => [await fileAccess(ofUser), await fileAccess(ofOwner)];
  await rowsOf(here.query, 'ALTER TABLE revoked.sensors RENAME TO moved');
  expect(await access()).toEqual(['AccessDenied', 'allowed']);
  await rowsOf(here.query, 'ALTER TABLE revoked.moved RENAME TO sensors');
  expect(await access()).toEqual(['allowed', 'allowed']);
  await user.disableKey();
  expect(await access()).toEqual(['InvalidAccessKeyId', 'allowed']);
  await here.write.send(new DeleteTableCommand({ DatabaseName: 'revoked', TableName: 'sensors' }));
  expect(await fileAccess(ofOwner)).toBe('AccessDenied');
});

it('a gateway loads a table from one member, whose first credentials read later snapshots', async () => {
  await createTable('refreshed');
  const engine = { ...cluster.member('a'), url: (await cluster.startGateway()).url };
  const { config } = await loadTable(engine, 'refreshed.sensors');
  for (const host of ['a', 'b']) {
    await rowsOf(engine.query, `DELETE FROM refreshed.sensors WHERE host = '${host}'`);
    const refreshed = await loadTable(engine, 'refreshed.sensors');
    expect(await fileAccess({ ...refreshed, config })).toBe('allowed');
  }
});
