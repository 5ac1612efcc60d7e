/**
 * Several workers run queries at once that need more memory than they may use. The queries spill to
 * disk without disturbing each other, and the next start removes what a killed server had spilled.
 */
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { makeDataDir, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

let server: Tessera | undefined;

afterEach(async () => {
  await server?.dispose();
});

/** This query sorts about 40 MB, which is more than a worker's share of the memory below. */
const SPILLING = `
  SELECT count(*), sum(n) FROM (
    SELECT row_number() OVER (PARTITION BY s ORDER BY x) AS n FROM (
      SELECT x, concat('a text too long to be kept within its cell ', cast(y AS varchar)) AS s
      FROM UNNEST(sequence(1, 1000)) a(x), UNNEST(sequence(1, 300)) b(y)))`;
const LIMITED = ['--query-memory-limit', '64M'];

test('queries of several workers spill at the same time', async () => {
  server = await startTessera({ args: LIMITED });
  const { query, dataDir } = server;
  const seen = new Set<string>();
  const watch = setInterval(async () => {
    for (const file of await spilledFiles(dataDir)) seen.add(dirname(file));
  }, 20);
  try {
    const answers = await Promise.all(Array.from({ length: 4 }, () => rowsOf(query, SPILLING)));
    for (const rows of answers) expect(rows).toEqual([['300000', '150150000']]);
  } finally {
    clearInterval(watch);
  }
  expect(seen.size).toBe(2);
  await expect.poll(() => spilledFiles(dataDir)).toEqual([]);
});

/** The names of the spill files; empty if a file disappears during the listing. */
async function spilledFiles(dataDir: string): Promise<readonly string[]> {
  const names = await readdir(join(dataDir, 'spill'), { recursive: true }).catch(() => []);
  return names.filter((name) => name.endsWith('.tmp'));
}

test('startup removes leftover spill files, and a query that exceeds the spill limit fails', async () => {
  const dataDir = await makeDataDir();
  const left = join(dataDir, 'spill', '2');
  await mkdir(left, { recursive: true });
  await writeFile(join(left, 'duckdb_temp_storage_DEFAULT-0.tmp'), 'left behind');
  server = await startTessera({ dataDir, args: [...LIMITED, '--spill-limit', '1M'] });
  expect(await readdir(join(dataDir, 'spill'))).not.toContain('2');
  const { query } = server;
  await expect(rowsOf(query, SPILLING)).rejects.toMatchObject({
    name: 'QueryExecutionException',
    message: expect.stringContaining('--spill-limit'),
  });
  expect(await rowsOf(query, 'SELECT 1')).toEqual([['1']]);
});
