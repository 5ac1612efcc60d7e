/** A data directory is opened with less memory than it was written with. */
import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { makeDataDir, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const ROWS = 60_000;
const startMs = Date.now() - 3_600_000;

/** Each row takes 2 KB. */
async function write({ url }: Tessera, from: number, count: number): Promise<void> {
  const lineOf = (at: number) =>
    `m,host=a text="${randomBytes(1450).toString('base64')}" ${startMs + at}`;
  const body = Array.from({ length: count }, (_, at) => lineOf(from + at)).join('\n');
  const target = `${url}/api/v2/write?bucket=plant/log&create=all&precision=ms`;
  expect((await fetch(target, { method: 'POST', body })).status).toBe(204);
}

test('a tile that does not fit is refused with advice that works', async () => {
  const dataDir = await makeDataDir();
  const start = async (...args: readonly string[]) => {
    const server = await startTessera({
      dataDir,
      args: ['--auth', 'none', '--memory-limit', ...args],
    });
    onTestFinished(server.dispose);
    return server;
  };
  const roomy = await start('4G');
  for (let from = 0; from < ROWS; from += 1000) await write(roomy, from, 1000);
  await roomy.stop();
  await expect(start('512M')).rejects.toThrow(/tessera: one tile .* --memory-store-limit 64M/);

  const advised = await start('4G', '--memory-store-limit', '64M');
  await write(advised, ROWS, 1);
  await advised.stop();
  const small = await start('512M');
  expect(await rowsOf(small.query, 'SELECT count(*) FROM plant.log')).toEqual([[`${ROWS + 1}`]]);
  expect(small.log()).toContain('"requestThreads":"64 MB"');
});
