/**
 * Tests a cells file whose addresses have another port than the discovery endpoint. The SDK for
 * JavaScript takes only the host of a discovered address, and keeps its own scheme and port.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ListDatabasesCommand } from '@aws-sdk/client-timestream-write';
import { expect, onTestFinished, test, vi } from 'vitest';
import { portAt } from '../../src/cli/processes/free-ports.ts';
import { discoveringClient } from '../support/clients/discovering-client.ts';
import { changeCells } from '../support/servers/cells.ts';
import { makeDataDir, startTessera } from '../support/servers/tessera.ts';

const ACCOUNT = '123456789012';
const KEY = { accessKeyId: 'AKIDOFTHEONLYACCOUNT', secretAccessKey: 'secret-of-the-only-account' };
const WARNING = 'another scheme or port';

test('a cell on another port is forwarded to if it has the same host, and is logged otherwise', async () => {
  const dataDir = await makeDataDir();
  const [cellsFile, keysFile] = [join(dataDir, 'cells.json'), join(dataDir, 'keys.json')];
  const [cellPort, port] = [await portAt('127.0.0.1', 0), await portAt('127.0.0.1', 0)];
  const at = (host: string) => {
    const url = `http://${host}:${cellPort}`;
    return { cells: { cell1: { ingest: url, query: url } }, defaultCell: 'cell1' };
  };
  writeFileSync(cellsFile, JSON.stringify(at('127.0.0.1')));
  const keys = { keys: [{ accountId: ACCOUNT, ...KEY }], cellSecrets: ['a secret of the cells'] };
  writeFileSync(keysFile, JSON.stringify(keys), { mode: 0o600 });
  const files = ['--cells-file', cellsFile, '--credentials-file', keysFile];
  const [cell, discovery] = await Promise.all([
    startTessera({ key: KEY, args: [...files, '--cell', 'cell1', '--port', `${cellPort}`] }),
    startTessera({ key: KEY, dataDir, args: [...files, '--port', `${port}`] }),
  ]);
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await Promise.all([cell.dispose(), discovery.dispose()]);
  });
  const list = () => {
    const account = { ...KEY, id: ACCOUNT, cell: 'cell1', url: cell.url };
    const client = discoveringClient(discovery.url, account);
    return client.send(new ListDatabasesCommand({})).finally(() => client.destroy());
  };
  expect(await list()).toMatchObject({ Databases: [] });
  expect(discovery.log() + cell.log()).not.toContain(WARNING);

  changeCells(cellsFile, () => at('127.0.0.2'));
  await expect.poll(() => discovery.log()).toContain('the cells file has changed');
  await expect(list()).rejects.toThrow(`ECONNREFUSED 127.0.0.2:${port}`);
  expect(discovery.log()).toContain(WARNING);
  expect(discovery.log()).toContain(`cells.cell1.ingest is http://127.0.0.2:${cellPort}`);
});
