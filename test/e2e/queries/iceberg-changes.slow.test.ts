/**
 * What engines see of changes to a table, and to their permissions, with the next request. The
 * server keeps no deleted rows, and would reuse a snapshot for longer than the tests take.
 */
import { DeleteTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  callCatalog,
  fileAccess,
  type LoadedTable,
  loadTable,
  readFile,
  rowCount,
} from '../../support/clients/iceberg-client.ts';
import { createTableUser, type TableUser } from '../../support/clients/iceberg-user.ts';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';

const HOUR_MS = 3_600_000;
const PROPERTIES = {
  ...retention(1, 30),
  MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
};

let clocked: ClockedServer;

beforeAll(async () => {
  clocked = await startClockedServer({
    args: ['--keep-deleted', '0', '--iceberg-snapshot-ttl', '3600'],
  });
});
afterAll(() => clocked.server.dispose());

const load = (table: string) => loadTable(clocked.server, `labs.${table}`);

async function createTable(table: string): Promise<void> {
  await clocked.createTable(table, PROPERTIES);
  await writeDays(table);
}

/** The rows of hosts `a`, `b` and `c` are 1, 2 and 3 days old. */
async function writeDays(table: string): Promise<void> {
  const now = await clocked.now();
  const records = ['a', 'b', 'c'].map((host, at) => point(host, now - (at + 1) * 24 * HOUR_MS, at));
  await clocked.write(table, records);
}

function columnsOf({ metadata }: LoadedTable, id = metadata['current-schema-id']): string {
  const schema = metadata.schemas.find((each) => each['schema-id'] === id);
  return schema?.fields.map(({ name }) => name).join() ?? '';
}

describe('the metadata location', () => {
  test.each([
    ['deleted', "DELETE FROM $ WHERE host = 'a'", 2],
    ['purged', "DELETE FROM $ WHERE host = 'a' PERMANENTLY", 2],
    ['updated', "UPDATE $ SET measure_value::bigint = 9 WHERE host = 'a'", 3],
    ['converted', 'ALTER TABLE $ ALTER COLUMN load SET DATA TYPE double', 3],
    ['renamed', 'ALTER TABLE $ RENAME COLUMN host TO machine', 3],
    ['extended', 'ALTER TABLE $ ADD COLUMN celsius double', 3],
    ['commented', "COMMENT ON COLUMN $.host IS 'The machine.'", 3],
  ])('changes, with the snapshot, when rows or columns are %s', async (table, sql, rows) => {
    await createTable(table);
    const before = await load(table);
    expect((await load(table))['metadata-location']).toBe(before['metadata-location']);
    await clocked.rows(sql.replace('$', `labs.${table}`));
    const after = await load(table);
    expect(after['metadata-location']).not.toBe(before['metadata-location']);
    expect([after.metadata.snapshots.length, rowCount(after)]).toEqual([2, rows]);
    // The earlier snapshot keeps its columns, and each location keeps its contents.
    expect(columnsOf(after, after.metadata.snapshots[0]?.['schema-id'])).toBe(columnsOf(before));
    for (const each of [before, after]) {
      expect(JSON.parse(await readFile(each, each['metadata-location']))).toEqual(each.metadata);
    }
  });

  test('changes when a shorter retention period expires rows', async () => {
    await createTable('expired');
    expect(rowCount(await load('expired'))).toBe(3);
    await clocked.updateTable('expired', retention(1, 1));
    expect(rowCount(await load('expired'))).toBe(1);
  });

  test('changes for a period of the table as well', async () => {
    await createTable('periods');
    const day = new Date((await clocked.now()) - 24 * HOUR_MS).toISOString().slice(0, 10);
    expect(rowCount(await load(`periods~${day}`))).toBe(1);
    await clocked.rows("DELETE FROM labs.periods WHERE host = 'a'");
    expect(rowCount(await load(`periods~${day}`))).toBe(0);
  });

  test('changes when the table is renamed, and comments are part of the metadata', async () => {
    await createTable('before');
    const before = await load('before');
    await clocked.rows('ALTER TABLE labs.before RENAME TO later');
    expect((await load('later'))['metadata-location']).not.toBe(before['metadata-location']);
    await clocked.rows("COMMENT ON TABLE labs.later IS 'Hall 3.'");
    await clocked.rows("COMMENT ON COLUMN labs.later.host IS 'The machine.'");
    const { metadata } = await load('later');
    expect(metadata.properties['comment']).toBe('Hall 3.');
    expect(metadata.schemas.at(-1)?.fields[0]).toMatchObject({ name: 'host', doc: 'The machine.' });
  });

  test('changes when a mutation is undone, on a server that keeps deleted rows', async () => {
    const own = await startClockedServer({ args: ['--iceberg-snapshot-ttl', '3600'] });
    onTestFinished(() => own.server.dispose());
    const rowsAfter = async (sql: string) => {
      await own.rows(sql);
      return rowCount(await loadTable(own.server, 'labs.undone'));
    };
    await own.createTable('undone', PROPERTIES);
    await own.write('undone', [point('a', await own.now(), 1)]);
    const [[, id] = []] =
      await own.rows(`INSERT INTO labs.undone (time, host, measure_name, measure_value::bigint)
      VALUES (ago(1d), 'b', 'load', 1), (ago(1m), 'c', 'load', 2) RETURNING mutation_id`);
    expect(await rowsAfter("DELETE FROM labs.undone WHERE host = 'a'")).toBe(2);
    expect(await rowsAfter("UNDELETE FROM labs.undone WHERE host = 'a'")).toBe(3);
    expect(await rowsAfter(`UNDO IMPORT '${id}' FROM labs.undone`)).toBe(1);
    await own.rows('DROP TABLE labs.undone');
    expect(await rowsAfter('UNDELETE TABLE labs.undone')).toBe(1);
  });

  test('changes when a materialized view is refreshed', async () => {
    await createTable('source');
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.hourly AS
      SELECT bin(time, 1h) AS hour, host, count(*) AS n FROM labs.source GROUP BY 1, 2`);
    await clocked.advance('11m');
    expect(rowCount(await load('hourly'))).toBe(3);
    await clocked.rows("DELETE FROM labs.source WHERE host = 'a'");
    await clocked.advance('11m');
    expect(rowCount(await load('hourly'))).toBe(2);
  });

  test('of a view has the bins that are not stored, in place of their outdated rows', async () => {
    await createTable('busy');
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.hours AS
      SELECT bin(time, 1h) AS hour, host, count(*) AS n FROM labs.busy GROUP BY 1, 2`);
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.days AS
      SELECT bin(hour, 1d) AS day, host, sum(n) AS n FROM labs.hours GROUP BY 1, 2`);
    await clocked.advance('11m');
    const now = await clocked.now();
    const old = now - 24 * HOUR_MS - 11 * 60_000;
    await clocked.write('busy', [point('new', now, 1), point('late', old, 1)]);
    const counts = async () => [rowCount(await load('hours')), rowCount(await load('days'))];
    expect(await counts()).toEqual([5, 5]);
    const day = new Date(old).toISOString().slice(0, 10);
    expect(rowCount(await load(`hours~${day}`))).toBe(2);
    await clocked.rows("DELETE FROM labs.busy WHERE host IN ('new', 'a')");
    expect(await counts()).toEqual([3, 3]);
  });
});

describe('the credentials for the files of a table', () => {
  const refusalsOf = ({ accessKeyId }: TableUser) =>
    clocked.server
      .log()
      .split('\n')
      .filter((line) => line.includes('"trail":"refusal"') && line.includes(`"${accessKeyId}"`))
      .map((line) => JSON.parse(line));
  const rename = () => clocked.rows('ALTER TABLE labs.moved RENAME TO elsewhere');
  const drop = () =>
    clocked.server.write.send(
      new DeleteTableCommand({ DatabaseName: 'labs', TableName: 'dropped' }),
    );

  test.each<[string, (user: TableUser) => Promise<unknown>, string]>([
    ['key_disabled', (user) => user.disableKey(), 'InvalidAccessKeyId'],
    ['key_deleted', (user) => user.deleteKey(), 'InvalidAccessKeyId'],
    ['policy_deleted', (user) => user.deletePolicy(), 'AccessDenied'],
    ['moved', rename, 'AccessDenied'],
    ['dropped', drop, 'AccessDenied'],
  ])('are denied and logged at once: %s', async (table, revoke, error) => {
    await createTable(table);
    const user = await createTableUser(clocked.server, `labs.${table}`);
    const loaded = await loadTable({ ...user, url: clocked.server.url }, `labs.${table}`);
    expect(await fileAccess(loaded)).toBe('allowed');
    await revoke(user);
    expect(await fileAccess(loaded)).toBe(error);
    await expect.poll(() => refusalsOf(user)).toMatchObject([{ operation: 's3:GetObject' }]);
  });

  test('are not issued without permission, which is logged', async () => {
    const user = await createTableUser(clocked.server, 'labs.own');
    const engine = { ...user, url: clocked.server.url };
    for (const path of ['other', 'other/credentials']) {
      expect((await callCatalog(engine, `namespaces/labs/tables/${path}`)).status).toBe(403);
    }
    const denial = { resource: 'database/labs/table/other', outcome: 'AccessDeniedException' };
    await expect
      .poll(() => refusalsOf(user))
      .toMatchObject([
        { ...denial, operation: 'iceberg:loadTable' },
        { ...denial, operation: 'iceberg:loadCredentials' },
      ]);
  });
});
