/** Strings of the maximum length, of which one vector of rows would exceed the memory limit. */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { startClockedServer } from '../support/servers/clocked-server.ts';

const MIB = 2 ** 20;
const ROWS = 600;

test('are written, searched and sealed within the limit', { timeout: 400_000 }, async () => {
  const clocked = await startClockedServer({
    tileRows: 100_000,
    args: ['--auth', 'none', '--memory-limit', '1G'],
  });
  onTestFinished(() => clocked.server.dispose());
  const { url, pid } = clocked.server;
  const now = await clocked.now();
  const search = "SELECT count(*) FROM labs.logs WHERE line LIKE '%<17>%'";

  for (let row = 0; row < ROWS; row++) {
    const body = `logs,host=a line="${`<${row}>`.padStart(MIB, 'x')}" ${now - ROWS + row}`;
    const write = async () => {
      const response = await fetch(`${url}/write?db=labs&precision=ms`, { method: 'POST', body });
      return `${response.status}${await response.text()}`;
    };
    await expect.poll(write, { timeout: 120_000, interval: 200 }).toBe('204');
  }
  await clocked.advance('2d');

  const objects = await clocked.rows('SHOW OBJECTS FROM labs.logs');
  expect(objects.reduce((sum, object) => sum + Number(object[4]), 0)).toBe(ROWS);
  expect(await clocked.rows(search)).toEqual([['1']]);
  if (process.platform !== 'linux') return;
  const peakKib = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1];
  expect(Number(peakKib) / 1024).toBeLessThan(1024);
});
