/**
 * Moves an account from a shared cell to a new one, by hand, as releases before 0.6.0 did: the
 * account is mapped to the new cell, the data directory is copied, and both cells are started. The
 * account's unmodified client finds its rows, and the other account is unaffected.
 */
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  DescribeTableCommand,
  ListTablesCommand,
  type TimestreamWriteClient,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import type { CellsJson } from '../../src/cells/cells-file.ts';
import { discoveringClient, expireAddresses } from '../support/clients/discovering-client.ts';
import { type Account, changeCells } from '../support/servers/cells.ts';
import { makeDataDir, runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const WAIT = { timeout: 30_000, interval: 100 };
const account = (id: string, cell: string): Account => ({
  id: id.repeat(12),
  cell,
  url: '',
  accessKeyId: `KEY${id}`,
  secretAccessKey: `secret${id}`,
});
const stays = account('1', 'cell1');
const moves = account('2', 'cell1');
const running: Tessera[] = [];
let directory: string;
let files: readonly string[];
let port: string;

const urlOf = (cell: string) => `http://127.0.0.${Number(cell.slice(4)) + 1}:${port}`;
const addressesOf = (cell: string) => ({ [cell]: { ingest: urlOf(cell), query: urlOf(cell) } });

async function startCell(cell: string): Promise<Tessera> {
  const { hostname } = new URL(urlOf(cell));
  const args = [...files, '--cell', cell, '--host', hostname, '--port', port];
  const server = await startTessera({ dataDir: join(directory, cell), args });
  running.push(server);
  return server;
}

beforeAll(async () => {
  directory = await makeDataDir();
  const [cellsFile, keysFile] = [join(directory, 'cells.json'), join(directory, 'keys.json')];
  files = ['--cells-file', cellsFile, '--credentials-file', keysFile];
  const keys = [stays, moves].map(({ id, ...key }) => ({ ...key, accountId: id }));
  await writeFile(keysFile, JSON.stringify({ keys }));
  port = '1';
  const map: CellsJson = { cells: addressesOf('cell1'), defaultCell: 'cell1' };
  await writeFile(cellsFile, JSON.stringify({ ...map, cachePeriodMinutes: 1 }));
  const discovery = await startTessera({ dataDir: directory, args: files });
  running.push(discovery);
  // The cells use the port of the discovery, which the system has chosen.
  port = new URL(discovery.url).port;
  changeCells(cellsFile, (file) => ({ ...file, cells: addressesOf('cell1') }));
  await vi.waitFor(() => expect(discovery.log()).toContain('the cells file has changed'), WAIT);
});

afterAll(async () => {
  for (const server of running.reverse()) await server.dispose();
});

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

async function writeRow(client: TimestreamWriteClient, database: string, value: string) {
  const row = { MeasureName: 'value', MeasureValue: value, Time: String(Date.now()) };
  const Dimensions = [{ Name: 'host', Value: value }];
  const table = { DatabaseName: database, TableName: 'rows' };
  await client.send(new WriteRecordsCommand({ ...table, Records: [{ ...row, Dimensions }] }));
}

async function tablesOf(client: TimestreamWriteClient): Promise<readonly unknown[]> {
  const { Tables = [] } = await client.send(new ListTablesCommand({}));
  return Tables.map(({ DatabaseName }) => DatabaseName);
}

test('an account moves with its rows, and its client keeps working unchanged', async () => {
  const cell1 = await startCell('cell1');
  const [discovery] = running;
  const staying = discoveringClient(discovery?.url ?? '', stays);
  const moving = discoveringClient(discovery?.url ?? '', moves);
  for (const [client, DatabaseName] of [
    [staying, 'office'],
    [moving, 'plant'],
  ] as const) {
    await client.send(new CreateDatabaseCommand({ DatabaseName }));
    await client.send(new CreateTableCommand({ DatabaseName, TableName: 'rows' }));
    await writeRow(client, DatabaseName, '1');
  }

  // Step 1 adds a new cell to the file and maps the account to it. From now on the old cell rejects
  // its requests.
  changeCells(join(directory, 'cells.json'), (file) => ({
    ...file,
    cells: { ...file.cells, ...addressesOf('cell2') },
    accounts: { [moves.id]: 'cell2' },
  }));
  const refused = expect.objectContaining({ name: 'InvalidEndpointException' });
  await vi.waitFor(() => expect(tablesOf(moving)).rejects.toEqual(refused), WAIT);
  await expect(writeRow(moving, 'plant', '2')).rejects.toEqual(refused);
  await writeRow(staying, 'office', '2');

  // Step 2 copies the directory while the old cell is stopped.
  expect(await cell1.stop()).toBe(0);
  await cp(join(directory, 'cell1'), join(directory, 'cell2'), { recursive: true });
  const again = await startCell('cell1');
  const cell2 = await startCell('cell2');

  // In step 3 the program finds its rows, and writes more.
  await writeRow(staying, 'office', '3');
  expireAddresses();
  await writeRow(moving, 'plant', '3');
  const hosts = await rowsOf(cell2.query, 'SELECT host FROM plant.rows ORDER BY time');
  expect(hosts).toEqual([['1'], ['3']]);
  const { Table } = await moving.send(
    new DescribeTableCommand({ DatabaseName: 'plant', TableName: 'rows' }),
  );
  expect(Table?.Arn).toContain(`:${moves.id}:database/plant/`);

  expect(await tablesOf(moving)).toEqual(['plant']);
  expect(await tablesOf(staying)).toEqual(['office']);

  // In step 4 the databases that each cell has of the other's account are dropped.
  for (const [cell, server, { id }] of [
    ['cell1', again, moves],
    ['cell2', cell2, stays],
  ] as const) {
    const occupied = await runCommand(['cells', 'move', id, '--to', cell, ...files]);
    expect(occupied.stderr).toContain('the cell has other data of this account');
    expect(
      await runCommand(['cells', 'remove', id, '--from', cell, '--keep', '0', ...files]),
    ).toMatchObject({ code: 0 });
    await vi.waitFor(() => expect(server.log()).toContain('removed the copy of an account'), WAIT);
  }
  expect([await tablesOf(moving), await tablesOf(staying)]).toEqual([['plant'], ['office']]);
  staying.destroy();
  moving.destroy();
});
