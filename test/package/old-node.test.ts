/**
 * Tests that the program works on the oldest supported Node, whose limits the type checker does not
 * know, and that an older one gets a one-sentence error from a checkout and from the program.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeVersions } from '../../src/host/process/node-support.ts';
import { NPM_ONLINE } from '../harness/environment.ts';
import { needs } from '../harness/needs.ts';
import { scaled } from '../harness/scale.ts';
import { PROGRAM, startTessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

/** Versions of Node that Linux distributions with long support include. */
const VERSIONS = ['12.22.12', '18.20.8'];
/** Each has a thousand rows, and together they have enough for a bulk load. */
const DEVICES = scaled(300, 60);

function nodeOf(version: string): string {
  const env = { ...process.env, ...NPM_ONLINE };
  const find = [join('scripts', 'other-node.mjs'), version];
  return execFileSync(process.execPath, find, { env, encoding: 'utf8' }).trim();
}

test('the oldest Node serves, loads, exports and imports', needs('linux'), async () => {
  const node = nodeOf(`${nodeVersions().oldest}.0`);
  const server = await startTessera({ node });
  const sql = (statement: string) => rowsOf(server.query, statement);
  const run = (...args: string[]) =>
    execFileSync(node, [PROGRAM, ...args, '--data', server.dataDir], { encoding: 'utf8' });
  try {
    await sql('CREATE DATABASE plant');
    await sql(`CREATE TABLE plant.readings AS
      SELECT ago(30d) + i * 1m AS time, 'Gerät ' || CAST(d AS varchar) AS device, 0.5 * i AS celsius
      FROM UNNEST(sequence(1, 1000)) AS a (i), UNNEST(sequence(1, ${DEVICES})) AS b (d)`);
    for (const format of ['parquet', 'csv']) {
      const file = join(server.dataDir, `as-${format}`);
      run('export', '--table', 'plant.readings', '--format', format, '--to', file);
      run('import', file, '--database', 'plant', '--table', format, '--create');
      expect(await sql(`SELECT count(*), max(celsius) FROM plant.${format}`)).toEqual([
        [`${DEVICES * 1000}`, '500.0'],
      ]);
    }
    expect(run('query', 'SELECT min(device) FROM plant.csv', '--format', 'table')).toContain(
      'Gerät 1',
    );
    await sql('CREATE ALERT plant.warm EVERY 1s AS SELECT max(celsius) AS celsius FROM plant.csv');
    await expect.poll(() => sql('SHOW ACTIVE ALERTS FROM plant')).toHaveLength(1);
  } finally {
    await server.dispose();
  }
});

test.each(VERSIONS)('Node %s', needs('linux'), (version) => {
  const node = nodeOf(version);
  for (const file of ['bin/tessera.cjs', 'scripts/start.cjs']) {
    const { status, stdout, stderr } = spawnSync(node, [file, '--version'], { encoding: 'utf8' });
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
    expect(stderr).toMatch(/^tessera: needs Node 20\.19 .* install Node 26.*\n$/);
  }
});
