/**
 * `tessera backup restore --table` and `--database`. The property: a table that random writes,
 * mutations and ALTER statements have produced is identical after a restore, and stays identical
 * when both copies go through the same further steps.
 *
 * TESSERA_BACKUP_TABLES sets the number of tables.
 */

import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import {
  CreateDatabaseCommand,
  DeleteTableCommand,
  DescribeTableCommand,
  ListTagsForResourceCommand,
  type _Record as Record,
  TagResourceCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { RESTORE_CHUNK_BYTES } from '../../src/base/limits/backup.ts';
import { callOperation } from '../../src/cli/call-operation.ts';
import type { Random } from '../../src/host/random.ts';
import { testSetting } from '../harness/environment.ts';
import { scaled } from '../harness/scale.ts';
import { seededRandom } from '../support/seeded-random.ts';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../support/servers/clocked-server.ts';
import { makeDataDir, runCommand } from '../support/servers/tessera.ts';
import { testSeed } from '../support/test-seed.ts';

const TABLES = Number(testSetting('TESSERA_BACKUP_TABLES') ?? 1);
const STEPS = scaled(25, 10);
const HOUR = 3_600_000;
const LATE_WRITES = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
const STRINGS = ['1.10', 'a,"b"\n', ' ', '007', 'null', 'größe 🙂'];

let clocked: ClockedServer;
let backup: string;

async function startServer(tileRows: number): Promise<void> {
  backup = await makeDataDir();
  const args = ['--backup', backup, '--query-workers', '1', '--keep-deleted', '8760'];
  clocked = await startClockedServer({ tileRows, args });
}

async function stopServer(): Promise<void> {
  await clocked?.server.dispose();
  await rm(backup, { recursive: true, force: true });
}

beforeAll(() => startServer(50));
afterAll(stopServer);

async function restore(...flags: readonly string[]) {
  await expect.poll(() => clocked.metric('tessera_backup_lag_seconds')).toBe(0);
  return await runCommand([
    'backup',
    'restore',
    backup,
    '--data',
    clocked.server.dataDir,
    ...flags,
  ]);
}

function recordsOf(random: Random, nowMs: number): readonly Record[] {
  const pick = <T>(items: readonly T[]): T => items[random.integer(items.length)]!;
  const startMs = Math.floor(nowMs / HOUR - pick([0, 0, 3, 30])) * HOUR;
  const Version = 1 + random.integer(3);
  const isMulti = random.integer(3) > 0;
  return Array.from({ length: 1 + random.integer(60) }, (_, at): Record => {
    const Dimensions = [{ Name: 'host', Value: `h${at % 6}` }];
    if (at % 6 === 5) Dimensions.push({ Name: pick(['rack', 'site']), Value: pick(STRINGS) });
    const row = { Dimensions, Version, Time: `${startMs - Math.floor(at / 6) * 1000}` };
    if (!isMulti) return { ...row, MeasureName: 'load', MeasureValue: `${random.integer(99) / 7}` };
    const MeasureValues = [
      { Name: 'count', Type: 'BIGINT', Value: `${random.integer(100)}` } as const,
      { Name: pick(['note', 'text']), Type: 'VARCHAR', Value: pick(STRINGS) } as const,
    ];
    return { ...row, MeasureName: 'status', MeasureValueType: 'MULTI', MeasureValues };
  });
}

/** A busy machine throttles statements, which must not make one table differ from the other. */
function change(sql: string): Promise<unknown> {
  const unlessThrottled = (error: Error) =>
    error.name !== 'ThrottlingException' && Promise.reject(error);
  return vi.waitUntil(() => clocked.rows(sql).catch(unlessThrottled), 300_000);
}

/** Returns a step that can be applied to several tables. Its outcome may be an error. */
async function randomStep(random: Random): Promise<(table: string) => Promise<unknown>> {
  const host = `host = 'h${random.integer(6)}'`;
  const statements = [
    `DELETE FROM $ WHERE ${host}`,
    `DELETE FROM $ WHERE "count" % 9 = ${random.integer(9)}`,
    `UNDELETE FROM $ WHERE ${host}`,
    `UPDATE $ SET "count" = "count" + 1 WHERE ${host}`,
    'ALTER TABLE $ RENAME COLUMN note TO remark',
    'ALTER TABLE $ RENAME COLUMN rack TO cabinet',
    'ALTER TABLE $ DROP COLUMN text',
    `DELETE FROM $ WHERE measure_name = 'load'`,
    'ALTER TABLE $ DROP MEASURE load',
    `COMMENT ON COLUMN $.host IS 'comment ${random.integer(9)}'`,
    `COMMENT ON TABLE $ IS 'comment ${random.integer(9)}'`,
  ];
  const statement = statements[random.integer(2 * statements.length)];
  const records = recordsOf(random, await clocked.now());
  return (table) => {
    const done = statement
      ? change(statement.replace('$', `labs."${table}"`))
      : clocked.write(table, records);
    return done.catch((error: Error) => error.name);
  };
}

async function describeTable(TableName: string, DatabaseName = 'labs') {
  const { write } = clocked.server;
  const { Table } = await write.send(new DescribeTableCommand({ DatabaseName, TableName }));
  const { Tags } = await write.send(new ListTagsForResourceCommand({ ResourceARN: Table?.Arn }));
  const name = `"${DatabaseName}"."${TableName}"`;
  const comment = `SELECT comment FROM system.metadata.table_comments
    WHERE schema_name = '${DatabaseName}' AND table_name = '${TableName}'`;
  const sorted = async (sql: string) =>
    (await clocked.rows(sql)).map((row) => JSON.stringify(row)).sort();
  return {
    table: { ...Table, Arn: '', TableName: '', DatabaseName: '' },
    tags: Tags,
    comment: await clocked.rows(comment),
    columns: await clocked.rows(`DESCRIBE ${name}`),
    measures: await clocked.rows(`SHOW MEASURES FROM ${name}`),
    mutations: await sorted(`SHOW MUTATIONS FROM ${name}`),
    rows: await sorted(`SELECT * FROM ${name}`),
  };
}

const seeds = Array.from({ length: TABLES }, (_, at) => testSeed + at);

test.each(seeds)('a restored table is identical to its source (seed %i)', async (seed) => {
  const random = seededRandom(seed);
  const [source, copy] = [`sensor.${seed}`, `copy.${seed}`];
  const key = { Type: 'DIMENSION', Name: 'host', EnforcementInRecord: 'OPTIONAL' } as const;
  await clocked.createTable(source, {
    ...retention(1 + random.integer(3), 5000 + (seed % 5000)),
    ...LATE_WRITES,
    ...(seed % 2 === 0 && { Schema: { CompositePartitionKey: [key] } }),
    Tags: [{ Key: 'team', Value: `team ${seed}` }],
  });
  await clocked.write(source, recordsOf(random, await clocked.now()));
  for (let step = 0; step < STEPS; step++) {
    await (await randomStep(random))(source);
    if (random.integer(8) === 0) await clocked.advance('2h');
  }
  const restored = await restore('--table', `labs.${source}`, '--as', `labs.${copy}`);
  expect(restored.code, restored.stderr).toBe(0);
  expect(await describeTable(copy)).toEqual(await describeTable(source));

  // Versions, former names and deleted rows show only in how a table reacts to further steps.
  await clocked.advance('5h');
  for (let step = 0; step < STEPS; step++) {
    const apply = await randomStep(random);
    expect(await apply(copy)).toEqual(await apply(source));
  }
  const undelete = (table: string) => change(`UNDELETE FROM labs."${table}" WHERE true`);
  expect(await undelete(copy)).toEqual(await undelete(source));
  await clocked.advance('5h');
  const [found, expected] = [await describeTable(copy), await describeTable(source)];
  expect(found.rows).toEqual(expected.rows);
  expect(found.columns).toEqual(expected.columns);
});

test('a database is restored with its tags, and with objects that need several requests', async () => {
  await stopServer();
  await startServer(1_000_000);
  const { write } = clocked.server;
  const { Database } = await write.send(new CreateDatabaseCommand({ DatabaseName: 'plant.eu' }));
  const Tags = [{ Key: 'site', Value: 'north' }];
  await write.send(new TagResourceCommand({ ResourceARN: Database?.Arn, Tags }));
  const nowMs = await clocked.now();
  for (const table of ['empty', 'small', 'large']) await clocked.createTable(table);
  await clocked.write('small', [point('a', nowMs, 1)]);
  const rowBytes = 1400;
  const large = Array.from({ length: 2 * (RESTORE_CHUNK_BYTES / rowBytes) }, (_, at): Record => {
    const MeasureValue = randomBytes(rowBytes).toString('base64');
    return { ...point('a', nowMs - at, 0), MeasureValue, MeasureValueType: 'VARCHAR' };
  });
  await clocked.write('large', large);
  for (const table of ['empty', 'small', 'large']) {
    await clocked.rows(`ALTER TABLE labs.${table} RENAME TO "plant.eu".${table}`);
  }

  const restored = await restore('--database', 'plant.eu', '--as', 'before');
  expect(restored.stdout, restored.stderr).toContain('before.small has 1 row, as of ');
  expect(restored.stdout).toMatch(/timeline {2}[0-9a-f]{12} \(original\)/);
  for (const table of ['empty', 'small', 'large']) {
    expect(await describeTable(table, 'before')).toEqual(await describeTable(table, 'plant.eu'));
  }
  const ResourceARN = Database?.Arn?.replace('plant.eu', 'before');
  expect((await write.send(new ListTagsForResourceCommand({ ResourceARN }))).Tags).toEqual(Tags);
  expect((await clocked.objects('tiles/')).filter((key) => key.endsWith('.chunk'))).toEqual([]);
});

test('a deleted table is restored under its own name, but never over an existing one', async () => {
  await clocked.createTable('deleted');
  await clocked.write('deleted', [point('a', await clocked.now(), 1)]);
  const at = new Date().toISOString();
  const refused = await restore('--table', 'labs.deleted');
  expect(refused.stderr).toContain('there is a table labs.deleted');
  await clocked.server.write.send(
    new DeleteTableCommand({ DatabaseName: 'labs', TableName: 'deleted' }),
  );
  expect((await restore('--table', 'labs.deleted')).stderr).toContain('there was no table');
  expect((await restore('--table', '"labs".deleted', '--at', at)).code).toBe(0);
  expect(await clocked.rows('SELECT host FROM labs.deleted')).toEqual([['a']]);
});

test('an unfinished restore stays invisible, and malformed uploads are rejected', async () => {
  const call = (operation: string, request: object, bytes?: string) => {
    const body = JSON.stringify(request) + (bytes === undefined ? '' : `\n${bytes}`);
    return callOperation(clocked.server.write, operation, Buffer.from(body));
  };
  const schema = { dimensions: ['host'], measures: [], attributes: [] };
  const create = (changes: object) => {
    const Definition = JSON.stringify({
      createdMs: 1,
      updatedMs: 1,
      schema,
      cuts: [null],
      ...changes,
    });
    return call('CreateTableRestore', { DatabaseName: 'labs', TableName: 'hidden', Definition });
  };
  const malformed = [{ createdMs: 'x' }, { schema: { ...schema, attributes: [['a', 'b']] } }];
  for (const changes of malformed) await expect(create(changes)).rejects.toThrow('malformed');
  await expect(create({ cuts: ['t5', null] })).rejects.toThrow('do not cover');
  const { RestoreId, FirstTile: Tile } = (await create({})) as { RestoreId: 0; FirstTile: 0 };
  expect((await clocked.rows('SHOW TABLES FROM labs')).flat()).not.toContain('hidden');
  await expect(clocked.rows('UNDELETE TABLE labs.hidden')).rejects.toThrow('no deleted table');

  const upload = (dimensions: readonly number[], changes = {}) => {
    const description = JSON.stringify([1, 'any', 1, 4, 1234, '0', 0, dimensions, [], null]);
    const request = { RestoreId, Tile, Position: 0, Chunk: 0, Object: description, ...changes };
    return call('UploadRestoredChunk', request, 'PAR1');
  };
  await expect(upload([0])).rejects.toThrow('does not match its checksum');
  await expect(upload([7])).rejects.toThrow('does not fit the table');
  await expect(upload([0], { Tile: 1 })).rejects.toThrow('has no tile 1');
  await expect(upload([0], { RestoreId: 1 })).rejects.toThrow('does not exist');
  await call('DeleteTableRestore', { RestoreId });
  await expect(call('CompleteTableRestore', { RestoreId })).rejects.toThrow('does not exist');
});

test('a table is restored into a database whose name is too short for CreateDatabase', async () => {
  await clocked.rows('CREATE SCHEMA k6');
  await clocked.rows('CREATE TABLE k6.runs (time timestamp, v bigint)');
  await clocked.rows('INSERT INTO k6.runs VALUES (now(), 1)');
  for (const name of ['k6.again', 'k7.runs']) {
    expect(await restore('--table', 'k6.runs', '--as', name)).toMatchObject({ code: 0 });
    expect(await clocked.rows(`SELECT v FROM ${name}`)).toEqual([['1']]);
  }
});
