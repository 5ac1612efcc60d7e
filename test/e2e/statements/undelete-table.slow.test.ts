/** Tests that a deleted table is invisible to all clients, and can be restored for a day. */
import {
  DeleteTableCommand,
  ListTablesCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';

const TABLE = { DatabaseName: 'labs', TableName: 'loads' };

let clocked: ClockedServer;

beforeAll(async () => {
  clocked = await startClockedServer({});
});
afterAll(() => clocked?.server.dispose());

const drop = () => clocked.server.write.send(new DeleteTableCommand(TABLE));
const names = async () => {
  const { Tables = [] } = await clocked.server.write.send(new ListTablesCommand({}));
  return Tables.map(({ TableName }) => TableName);
};
const count = () => clocked.rows('SELECT count(*) FROM labs.loads');
const deleted = () =>
  clocked.rows('SELECT schema_name, table_name, kind FROM system.metadata.deleted_tables');
const undelete = () => clocked.rows('UNDELETE TABLE labs.loads');

test('a deleted table is restored with its rows, from memory and from objects', async () => {
  await clocked.createTable('loads');
  const rows = async () => {
    const now = await clocked.now();
    return Array.from({ length: 150 }, (_, at) => point(`h${at % 3}`, now - at, at));
  };
  await clocked.write('loads', await rows());
  await clocked.advance('2d');
  const recent = await rows();
  await clocked.write('loads', recent);
  await drop();
  expect(await names()).toEqual([]);
  await expect(count()).rejects.toThrow(/Table labs.loads does not exist/);
  const late = new WriteRecordsCommand({ ...TABLE, Records: recent.slice(0, 1) });
  await expect(clocked.server.write.send(late)).rejects.toThrow(/does not exist/);
  await clocked.advance('3h');
  await clocked.server.stop();
  clocked = await startClockedServer({ dataDir: clocked.server.dataDir });
  expect(await names()).toEqual([]);
  expect(await deleted()).toEqual([['labs', 'loads', 'table']]);
  expect(await undelete()).toEqual([['true']]);
  expect(await deleted()).toEqual([]);
  expect(await count()).toEqual([['300']]);
  await expect(undelete()).rejects.toThrow(/already exists/);
  await clocked.write('loads', [point('h0', await clocked.now(), 1)]);
  expect(await count()).toEqual([['301']]);
});

test('its name becomes available, and its files are deleted after a day', async () => {
  await drop();
  await clocked.createTable('loads');
  expect(await count()).toEqual([['0']]);
  await expect(undelete()).rejects.toThrow(/already exists/);
  await drop();
  expect((await clocked.objects('tiles/')).length).toBeGreaterThan(0);
  expect(await deleted()).toHaveLength(2);
  await clocked.advance('25h');
  expect(await deleted()).toEqual([]);
  expect(await clocked.objects('tiles/')).toEqual([]);
  expect(await clocked.metric('tessera_memory_rows')).toBe(0);
  await expect(undelete()).rejects.toThrow('There is no deleted table labs.loads to bring back.');
});
