/** Files that earlier releases have imported are recognized after the upgrade. */

import { spawnSync } from 'node:child_process';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { someOf } from '../harness/scale.ts';
import {
  PREVIOUS_RELEASE,
  previousProgram,
  RELEASE_BEFORE_ARRIVAL,
} from '../support/servers/previous-release.ts';
import { makeDataDir, PROGRAM, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const START_MS = Date.now() - 3_600_000;
const sales = (count: number, first = 0) =>
  Array.from({ length: count }, (_, at) => `${START_MS + (at >> 1)},till,${first + at}`);

/** Imports with the release, upgrades the server, and returns a function that imports again. */
async function upgradedFrom(release: { readonly commit: string }, lines: readonly string[]) {
  const [dataDir, cwd] = [await makeDataDir(), await makeDataDir()];
  let server: Tessera = await startTessera({ program: previousProgram(release), dataDir });
  onTestFinished(async () => {
    await server.dispose();
    await rm(cwd, { recursive: true });
  });
  const run = async (program: string, name: string, rows: readonly string[], flags: string[]) => {
    await writeFile(join(cwd, name), `time,place,n\n${rows.join('\n')}\n`);
    const target = ['--database', 'shop', '--table', 'sales', '--create', '--append-only'];
    const args = [program, 'import', name, ...target, '--data', dataDir, ...flags];
    const { status, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
    const [totals] = await rowsOf(server.query, 'SELECT count(*), min(n) FROM shop.sales');
    return { status, stderr, totals: totals!.join() };
  };
  expect(await run(previousProgram(release), 'a.csv', lines, [])).toMatchObject({ status: 0 });
  await server.stop();
  server = await startTessera({ dataDir });
  return (name: string, rows: readonly string[], ...flags: string[]) =>
    run(PROGRAM, name, rows, flags);
}

test.for(someOf([1500, 30], 1))('a file of %d rows from 0.6.0', needs('history'), async (count) => {
  const again = await upgradedFrom(PREVIOUS_RELEASE, sales(count));
  expect(await again('a.csv', sales(count))).toMatchObject({ status: 0, totals: `${count},0` });
  const grown = sales(count + 5);
  expect(await again('b.csv', grown)).toMatchObject({ status: 0, totals: `${count + 5},0` });
  expect(await again('c.csv', sales(4, 9000))).toMatchObject({ totals: `${count + 9},0` });
});

test('a corrected file from 0.6.0 is asked about, and replaced', needs('history'), async () => {
  const again = await upgradedFrom(PREVIOUS_RELEASE, sales(1500));
  const corrected = (row: number) => sales(1500).with(row, `${START_MS + (row >> 1)},till,-1`);
  // The hash that 0.6.0 has stored covers only the first of these rows.
  for (const row of [10, 1200, 1499])
    expect(await again('a.csv', corrected(row)), `${row}`).toMatchObject({
      status: 2,
      totals: '1500,0',
    });
  const { stderr } = await again('a.csv', corrected(1200));
  const flags = /--replace-import \w+/.exec(stderr)![0].split(' ');
  const replaced = await again('a.csv', corrected(1200), ...flags);
  expect(replaced).toMatchObject({ status: 0, totals: '1500,-1' });
});

test('a file from 0.5.0', needs('history'), async () => {
  const again = await upgradedFrom(RELEASE_BEFORE_ARRIVAL, sales(30));
  expect(await again('a.csv', sales(35))).toMatchObject({ status: 0, totals: '35,0' });
  expect(await again('b.csv', sales(38))).toMatchObject({ status: 0, totals: '38,0' });
});
