/**
 * Tests that deleted rows appear in no UNLOAD, export or restored backup, and that UNDELETE still
 * works after a restore.
 */
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { makeDataDir, runCommand } from '../../support/servers/tessera.ts';

const DELETED = "FROM labs.loads WHERE host = 'h1'";

let clocked: ClockedServer;
/** Holds the backup, the exports and the restored data. */
let directory: string;

beforeAll(async () => {
  directory = await makeDataDir();
  clocked = await startClockedServer({ args: ['--backup', join(directory, 'backup')] });
  await clocked.createTable('loads');
  // Old rows are in objects, new ones in memory.
  for (const _ of ['old', 'new']) {
    const now = await clocked.now();
    const rows = Array.from({ length: 120 }, (_, at) => point(`h${at % 4}`, now - at, at));
    await clocked.write('loads', rows);
    await clocked.advance('1d');
  }
  expect(await clocked.rows(`DELETE ${DELETED}`)).toEqual([['60']]);
});
afterAll(async () => {
  await clocked?.server.dispose();
  await rm(directory, { recursive: true, force: true });
});

/** The lines of all files of CSV, without their headers. */
async function linesIn(path: string): Promise<readonly string[]> {
  const entries = await readdir(path, { recursive: true, withFileTypes: true });
  const files = entries.filter(({ name }) => name.endsWith('.csv'));
  const texts = await Promise.all(
    files.map(({ parentPath, name }) => readFile(join(parentPath, name), 'utf8')),
  );
  return texts.flatMap((text) => text.trimEnd().split('\n').slice(1));
}

test('UNLOAD and export contain only the remaining rows', async () => {
  const options = "WITH (format = 'CSV', compression = 'NONE', include_header = 'true')";
  const { dataDir } = clocked.server;
  await mkdir(join(dataDir, 'buckets', 'results'), { recursive: true });
  await clocked.rows(`UNLOAD (SELECT host FROM labs.loads) TO 's3://results/' ${options}`);
  const unloaded = await linesIn(join(dataDir, 'buckets', 'results'));
  const to = join(directory, 'export');
  const table = ['--database', 'labs', '--table', 'loads'];
  const { code } = await runCommand(['export', ...table, '--to', to, '--data', dataDir]);
  expect(code).toBe(0);
  for (const lines of [unloaded, await linesIn(to)]) {
    expect(lines).toHaveLength(180);
    expect(lines.filter((line) => line.includes('h1'))).toEqual([]);
  }
});

test('a restored backup has the remaining rows, and can undelete the others', async () => {
  await clocked.server.stop();
  const into = join(directory, 'restored');
  const { code, stderr } = await runCommand([
    'backup',
    'restore',
    join(directory, 'backup'),
    '--into',
    into,
  ]);
  expect(stderr).not.toContain('error');
  expect(code).toBe(0);
  const restored = await startClockedServer({ dataDir: into });
  try {
    expect(await restored.rows('SELECT count(*) FROM labs.loads')).toEqual([['180']]);
    expect(await restored.rows(`UNDELETE ${DELETED}`)).toEqual([['60']]);
    expect(await restored.rows('SELECT count(*) FROM labs.loads')).toEqual([['240']]);
  } finally {
    await restored.server.dispose();
  }
});
