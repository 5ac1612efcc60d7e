/** Tests that a deleted table is invisible to all clients, and can be restored for a day. */
import {
  DeleteTableCommand,
  ListTablesCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Life, point, startLife } from '../support/life.ts';

const TABLE = { DatabaseName: 'life', TableName: 'loads' };

let life: Life;

beforeAll(async () => {
  life = await startLife({});
});
afterAll(() => life?.server.dispose());

const drop = () => life.server.write.send(new DeleteTableCommand(TABLE));
const names = async () => {
  const { Tables = [] } = await life.server.write.send(new ListTablesCommand({}));
  return Tables.map(({ TableName }) => TableName);
};
const count = () => life.rows('SELECT count(*) FROM life.loads');
const deleted = () =>
  life.rows('SELECT schema_name, table_name, kind FROM system.metadata.deleted_tables');
const undelete = () => life.rows('UNDELETE TABLE life.loads');

test('a deleted table is restored with its rows, from memory and from objects', async () => {
  await life.createTable('loads');
  const rows = async () => {
    const now = await life.now();
    return Array.from({ length: 150 }, (_, at) => point(`h${at % 3}`, now - at, at));
  };
  await life.write('loads', await rows());
  await life.advance('2d');
  const recent = await rows();
  await life.write('loads', recent);
  await drop();
  expect(await names()).toEqual([]);
  await expect(count()).rejects.toThrow(/Table life.loads does not exist/);
  const late = new WriteRecordsCommand({ ...TABLE, Records: recent.slice(0, 1) });
  await expect(life.server.write.send(late)).rejects.toThrow(/does not exist/);
  await life.advance('3h');
  await life.server.stop();
  life = await startLife({ dataDir: life.server.dataDir });
  expect(await names()).toEqual([]);
  expect(await deleted()).toEqual([['life', 'loads', 'table']]);
  expect(await undelete()).toEqual([['true']]);
  expect(await deleted()).toEqual([]);
  expect(await count()).toEqual([['300']]);
  await expect(undelete()).rejects.toThrow(/already exists/);
  await life.write('loads', [point('h0', await life.now(), 1)]);
  expect(await count()).toEqual([['301']]);
});

test('its name becomes available, and its files are deleted after a day', async () => {
  await drop();
  await life.createTable('loads');
  expect(await count()).toEqual([['0']]);
  await expect(undelete()).rejects.toThrow(/already exists/);
  await drop();
  expect((await life.objects('tiles/')).length).toBeGreaterThan(0);
  expect(await deleted()).toHaveLength(2);
  await life.advance('25h');
  expect(await deleted()).toEqual([]);
  expect(await life.objects('tiles/')).toEqual([]);
  expect(await life.metric('tessera_memory_rows')).toBe(0);
  await expect(undelete()).rejects.toThrow('There is no deleted table life.loads to bring back.');
});
