/** Runs the statements of the guide to downsampling, and compares the results with its numbers. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { codeBlocks } from '../../support/clients/guide-blocks.ts';
import { resetClockedServer } from '../../support/servers/clocked-server.ts';

const GUIDE = 'docs/guides/downsampling.md';
const text = readFileSync(GUIDE, 'utf8').replaceAll(/(?<!\|)\n/g, ' ');
const clocked = await resetClockedServer();

async function insert(
  readings: readonly (readonly [time: string, celsius: string])[],
  day: string,
) {
  const values = readings.map(
    ([time, celsius]) => `(TIMESTAMP '${day} ${time}:00', 's', ${celsius})`,
  );
  await clocked.rows(`INSERT INTO plant.readings VALUES ${values.join(', ')}`);
}

test('the guide has the numbers that its statements give', async () => {
  const statements = codeBlocks(GUIDE).flatMap(({ code }) =>
    code.split(';\n').filter((sql) => sql.trim()),
  );
  await clocked.rows('CREATE SCHEMA plant');
  for (const sql of statements) await clocked.rows(sql);
  const day = new Date((await clocked.now()) - 2 * 86_400_000).toISOString().slice(0, 10);
  const readings = [...text.matchAll(/(\d+) °C at (\d\d:\d\d)/g)].map(
    ([, celsius, time]) => [time!, celsius!] as const,
  );
  const steps = [...text.matchAll(/^\| (.+?) \| ([\d.]+) \| ([\d.]+) \| (\d+) \|$/gm)];
  expect([readings.length, steps.length]).toEqual([3, 5]);

  for (const [, step = '', ...expected] of steps) {
    const [late, days] = [/(\d+) °C for (\d\d:\d\d)/.exec(step), /^(\d+) days/.exec(step)];
    if (late) await insert([[late[2]!, late[1]!]], day);
    else if (days) await clocked.advance(`${days[1]}d`);
    else if (step.startsWith('`')) await clocked.rows(step.slice(1, -1));
    else await insert(readings, day);
    for (const _ of ['before the refresh', 'after it']) {
      const found = await clocked.rows(
        'SELECT mean, peak, samples FROM plant.hourly WHERE hour(hour) = 10',
      );
      expect(found, step).toEqual([expected]);
      await clocked.advance('11m');
    }
  }

  expect(await clocked.rows('SELECT count(*) FROM plant.readings')).toEqual([['0']]);
  const [[weighted] = []] = await clocked.rows('SELECT round(mean, 1) FROM plant.daily');
  const [[unweighted] = []] = await clocked.rows('SELECT avg(mean) FROM plant.hourly');
  expect(text).toContain(`a mean of ${weighted} °C and not ${unweighted} °C`);
  expect(await clocked.rows('SELECT hour(hour), peak FROM plant.hot_hours')).toEqual([
    ['11', '30.0'],
  ]);
  const progress = await clocked.rows(statements.find((sql) => sql.includes('stale_bins'))!);
  expect(progress.map((row) => row.slice(0, 3))).toEqual([
    ['daily', '0', '1.0'],
    ['hourly', '0', '1.0'],
  ]);
});
