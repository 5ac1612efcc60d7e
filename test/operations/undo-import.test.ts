/**
 * Tests undoing imports and batch loads: the rows that they stored are removed, and the rows that
 * they replaced are restored.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import {
  CreateBatchLoadTaskCommand,
  DescribeBatchLoadTaskCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ClockedServer, startClockedServer } from '../support/servers/clocked-server.ts';
import { PROGRAM, runCommand } from '../support/servers/tessera.ts';

const DAY_MS = 86_400_000;

let clocked: ClockedServer;
let now: number;

beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 20_000 });
  await clocked.createTable('loads', {
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  now = await clocked.now();
});
afterAll(() => clocked?.server.dispose());

const run = (...args: readonly string[]) =>
  runCommand(['import', ...args, '--data', clocked.server.dataDir]);

/** Hosts with their values. */
const rows = () => clocked.rows('SELECT host, load FROM labs.loads ORDER BY host');

const csv = (lines: readonly (readonly [ageMs: number, host: string, load: number])[]) =>
  `time,host,load\n${lines.map(([age, ...rest]) => `${[now - age, ...rest]}\n`).join('')}`;

type Lines = Parameters<typeof csv>[0];

const imported = (...lines: Lines) => importedWith(['--record-version', '1'], lines);

async function importedWith(flags: readonly string[], lines: Lines): Promise<string> {
  const path = join(clocked.server.dataDir, 'rows.csv');
  writeFileSync(path, csv(lines));
  const { stderr } = await run(
    ...[path, '--table', 'labs.loads', '--time-format', 'ms'],
    ...['--dimensions', 'host', '--measures', 'load:bigint', ...flags],
    ...['--progress', `${path}.progress`, '--rejected', `${path}.rejected`],
  );
  return stderr;
}

test('an import is undone, except for rows that others have written', async () => {
  await imported([1, 'first', 1], [2, 'shared', 2]);
  const lines = [
    [2, 'shared', 2],
    [30 * DAY_MS, 'a', 3],
    [3, 'b', 4],
    [4, 'c', 5],
  ] as const;
  const told = await imported(...lines);
  expect(told).toContain('3 new rows in labs.loads, 1 already stored');
  const id = /To undo: tessera import --undo (\w+) --table labs.loads\n/.exec(told)?.[1] ?? '';
  // Rows are compared without regard to who has stored them.
  expect(await imported(...lines)).toContain('0 new rows in labs.loads, 4 already stored');
  const columns = await clocked.rows('DESCRIBE labs.loads');
  expect(columns.map(([name]) => name)).toEqual(['host', 'measure_name', 'time', 'load']);
  await clocked.write('loads', [
    {
      MeasureName: 'loads',
      MeasureValueType: 'MULTI',
      Time: `${now - 4}`,
      Version: 2,
      Dimensions: [{ Name: 'host', Value: 'c' }],
      MeasureValues: [{ Name: 'load', Value: '6', Type: 'BIGINT' }],
    },
  ]);
  await clocked.advance('2h');
  const undone = await run('--undo', id, '--table', 'labs.loads');
  expect(undone.stderr).toContain('2 rows removed from labs.loads');
  expect(await rows()).toEqual([
    ['c', '6'],
    ['first', '1'],
    ['shared', '2'],
  ]);
  expect((await run('--undo', id, '--table', 'labs.loads')).code).toBe(1);
  expect(await clocked.rows(`UNDELETE FROM labs.loads WHERE ts_load = '${id}'`)).toEqual([['2']]);
});

test('a batch load task is undone by its id alone', async () => {
  const before = await rows();
  const directory = join(clocked.server.dataDir, 'buckets', 'files');
  mkdirSync(directory, { recursive: true });
  writeFileSync(
    join(directory, 'more.csv'),
    csv([
      [5, 'd', 7],
      [40 * DAY_MS, 'e', 8],
    ]),
  );
  const { write } = clocked.server;
  const { TaskId } = await write.send(
    new CreateBatchLoadTaskCommand({
      TargetDatabaseName: 'labs',
      TargetTableName: 'loads',
      DataModelConfiguration: {
        DataModel: {
          TimeColumn: 'time',
          DimensionMappings: [{ SourceColumn: 'host' }],
          MultiMeasureMappings: {
            TargetMultiMeasureName: 'loads',
            MultiMeasureAttributeMappings: [{ SourceColumn: 'load', MeasureValueType: 'BIGINT' }],
          },
        },
      },
      DataSourceConfiguration: {
        DataSourceS3Configuration: { BucketName: 'files', ObjectKeyPrefix: 'more' },
        DataFormat: 'CSV',
      },
      ReportConfiguration: { ReportS3Configuration: { BucketName: 'files' } },
    }),
  );
  const command = new DescribeBatchLoadTaskCommand({ TaskId });
  const state = async () => (await write.send(command)).BatchLoadTaskDescription?.TaskStatus;
  await expect.poll(state, { timeout: 60_000 }).toBe('SUCCEEDED');
  expect(await rows()).toHaveLength(before.length + 2);
  const undone = await run('--undo', TaskId ?? '');
  expect(undone.stderr).toContain('2 rows removed from labs.loads');
  expect(await rows()).toEqual(before);
});

/** Resolves with the id of the import. */
async function replaced(...lines: Lines): Promise<string> {
  return /--undo (\w+)/.exec(await importedWith(['--replace'], lines))?.[1] ?? '';
}

const undone = async (id: string) => (await run('--undo', id, '--table', 'labs.loads')).stderr;

test('rows that imports replaced are restored, from memory and from objects', async () => {
  await clocked.rows('DELETE FROM labs.loads WHERE true');
  await imported([50 * DAY_MS, 'old', 1]);
  await clocked.advance('2h');
  await imported([6, 'hot', 2], [7, 'kept', 3]);
  const original = await rows();
  const first = await replaced([50 * DAY_MS, 'old', 10], [6, 'hot', 20], [8, 'new', 40]);
  const afterFirst = await rows();
  expect(afterFirst.join(' ')).toBe('hot,20 kept,3 new,40 old,10');
  const second = await replaced([6, 'hot', 200], [7, 'kept', 300]);
  await clocked.advance('2h');
  expect(await undone(second)).toContain('2 rows removed from labs.loads, and 2 rows restored');
  expect(await rows()).toEqual(afterFirst);
  expect(await undone(first)).toContain('3 rows removed from labs.loads, and 2 rows restored');
  expect(await rows()).toEqual(original);
  // The rows have their versions again, and nothing of the import is left in them.
  expect(await imported([6, 'hot', 2])).toContain('0 new rows in labs.loads, 1 already stored');
  await clocked.rows("DELETE FROM labs.loads WHERE host = 'hot'");
  expect(await undone(first)).toContain('has no rows of the import');
  expect(await clocked.rows("UNDELETE FROM labs.loads WHERE host = 'hot'")).toEqual([['1']]);
  expect(await rows()).toEqual(original);
});

test('replaced rows are not restored by any other UNDELETE, or after a permanent DELETE', async () => {
  const id = await replaced([6, 'hot', 21], [7, 'kept', 31]);
  await clocked.rows("DELETE FROM labs.loads WHERE host = 'hot'");
  expect(await clocked.rows("UNDELETE FROM labs.loads WHERE host = 'hot' AND load = 2")).toEqual([
    ['0'],
  ]);
  await clocked.rows("DELETE FROM labs.loads WHERE host = 'kept' PERMANENTLY");
  expect(await undone(id)).toContain('and 1 row restored');
  expect((await rows()).join(' ')).toBe('hot,2 old,1');
});

test('an unknown import is reported', async () => {
  expect((await run('--undo', 'NOTHING')).stderr).toContain('specify the table of the import');
  expect((await run()).stderr).toContain("missing required argument 'files'");
});

test('an interrupted import says how to undo it, and then starts from scratch', async () => {
  const path = join(clocked.server.dataDir, 'many.csv');
  const progress = `${path}.progress`;
  const lines = Array.from({ length: 100_000 }, (_, at) => [at, 'stopped', at] as const);
  writeFileSync(path, csv(lines));
  const args = [path, '--table', 'labs.loads', '--time-format', 'ms', '--progress', progress];
  args.push('--dimensions', 'host', '--measures', 'load:bigint', '--connections', '1');
  const count = () => clocked.rows("SELECT count(*) FROM labs.loads WHERE host = 'stopped'");
  const child = spawn(process.execPath, [
    PROGRAM,
    'import',
    ...args,
    '--data',
    clocked.server.dataDir,
  ]);
  const told = text(child.stderr);
  await expect.poll(async () => Number(await count()), { interval: 5 }).toBeGreaterThan(1000);
  child.kill('SIGINT');
  const [, id = ''] = /--undo (\w+) --table labs.loads --progress '.+'\n/.exec(await told) ?? [];
  const undone = await run('--undo', id, '--table', 'labs.loads', '--progress', progress);
  expect(undone).toMatchObject({ code: 0 });
  expect(await count()).toEqual([['0']]);
  expect((await run(...args)).stderr).not.toContain('Resuming');
  expect(await count()).toEqual([['100000']]);
});
