/** External engines on a cluster: any member serves them all rows, even if it holds few itself. */
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { expect, it } from 'vitest';
import { assertDefined } from '../../src/base/assert.ts';
import { ICEBERG_PACKAGES, startReader } from '../support/iceberg-reader.ts';
import { point } from '../support/life.ts';
import { hasPip, pythonPackages } from '../support/python-packages.ts';
import { cluster, shareCluster } from './shared-cluster.ts';

shareCluster([], { another: 'a' });

const HOSTS = 90;
const timeout = 300_000;

const python = hasPip ? '' : ' (python3 and pip are not here)';
it.skipIf(!hasPip)(`any member serves all rows to PyIceberg${python}`, { timeout }, async () => {
  const table = { DatabaseName: 'engines', TableName: 'sensors' };
  const first = cluster.member('a');
  await first.write.send(new CreateDatabaseCommand(table));
  await first.write.send(new CreateTableCommand(table));
  const hosts = Array.from({ length: HOSTS }, (_, at) => `host-${at}`);
  const Records = hosts.map((host, at) => point(host, Date.now() - at, at));
  await first.write.send(new WriteRecordsCommand({ ...table, Records }));

  const packages = pythonPackages('iceberg', ICEBERG_PACKAGES);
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
