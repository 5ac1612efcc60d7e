/** A dry run predicts which rows an import stores, and an undone import leaves no types behind. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';
import { runCommand } from '../../support/servers/tessera.ts';

let clocked: ClockedServer;
let nowMs: number;
beforeAll(async () => {
  clocked = await startClockedServer({});
  nowMs = await clocked.now();
});
afterAll(() => clocked?.server.dispose());

const ago = (hours: number) => new Date(nowMs - hours * 3_600_000).toISOString();
const undo = (table: string, output: string) =>
  clocked.rows(`UNDO IMPORT '${/--undo (\w+)/.exec(output)?.[1]}' FROM labs.${table}`);

async function imported(table: string, lines: readonly string[], ...flags: readonly string[]) {
  const { dataDir } = clocked.server;
  const path = join(dataDir, 'rows.csv');
  writeFileSync(path, ['time,host,site,load', ...lines].join('\n'));
  const files = ['--progress', `${path}.progress`, '--rejected', `${path}.rejected`];
  const target = ['--data', dataDir, '--table', `labs.${table}`, '--create'];
  return (
    await runCommand(['import', path, '--dimensions', 'host,site', ...target, ...files, ...flags])
  ).stderr;
}

test('a dry run rejects the lines that the import rejects', async () => {
  await clocked.rows(`CREATE TABLE labs.rules (time timestamp, host varchar, site varchar, load double)
    WITH (retention = 2d, partition_key = 'host')`);
  await imported('rules', [`${ago(1)},a,x,1`, `${ago(2)},a,x,1e21`]);
  const lines = [
    `${ago(1)},a,x,2`,
    `${ago(2)},a,x,1e21`,
    `${ago(3)},a,x,3`,
    `${ago(3)},a,x,4`,
    `${ago(99)},a,x,5`,
    `${ago(-9)},a,x,6`,
    `${ago(4)},,x,7`,
  ];
  const rejected = (output: string) => output.match(/(?<=rows.csv line )\d+/g);
  const dry = await imported('rules', lines, '--dry-run');
  expect(dry).toContain('2 rows would be sent');
  expect(rejected(dry)).toEqual(['2', '5', '6', '7', '8']);
  expect(rejected(await imported('rules', lines))).toEqual(rejected(dry));
});

test('a dry run says how many rows depend on the versions of stored ones', async () => {
  const [old, added] = [`${ago(1)},a,x,1`, `${ago(2)},a,x,2`];
  await imported('versions', [old], '--record-version', '5');
  for (const version of ['1', '3']) {
    const dry = await imported('versions', [old, added], '--dry-run', '--record-version', version);
    expect(dry).toMatch(new RegExp(`1 row of them would meet stored rows.* above ${version}`));
  }
  expect(await imported('versions', [added], '--dry-run')).not.toContain('cannot see');
});

test('after an undo, a rejected write names the statement that frees the column', async () => {
  await undo('freed', await imported('freed', [`${ago(1)},a,x,high`]));
  await expect(
    clocked.rows("INSERT INTO labs.freed (time, host, load) VALUES (now(), 'a', 1.5)"),
  ).rejects.toThrow('DROP COLUMN frees the name');
  const record = {
    Dimensions: [{ Name: 'host', Value: 'a' }],
    MeasureName: 'freed',
    MeasureValueType: 'MULTI' as const,
    MeasureValues: [{ Name: 'load', Value: '1.5', Type: 'DOUBLE' as const }],
    Time: `${nowMs}`,
  };
  const error = await clocked.write('freed', [record]).catch((each) => each);
  await clocked.rows(`${/ALTER .*(?= frees the name)/.exec(error.RejectedRecords[0].Reason)}`);
  await clocked.write('freed', [record]);
  expect(await clocked.rows('SELECT load FROM labs.freed')).toEqual([['1.5']]);
});

test('an import after an undo has its own types, also below a row of type names', async () => {
  await undo('types', await imported('types', [`${ago(1)},a,x,high`]));
  await imported('types', [
    'DateTime64(3),String,LowCardinality(String),Float64',
    `${ago(1)},a,x,1.5`,
    `${ago(2)},a,x,2.5`,
  ]);
  expect(await clocked.rows('SELECT sum(load) FROM labs.types')).toEqual([['4.0']]);
});

test('an undo is refused once the rows that the import replaced are gone', async () => {
  await imported('replaced', [`${ago(1)},a,x,1`]);
  const output = await imported('replaced', [`${ago(1)},a,x,2`, `${ago(1)},a,x,3`], '--replace');
  expect(output).not.toContain('use --replace');
  for (const by of ['1d', '2d']) await clocked.advance(by);
  await expect(undo('replaced', output)).rejects.toThrow(/no longer kept/);
  expect(await clocked.rows('SELECT load FROM labs.replaced')).toEqual([['2']]);
});
