/** Mutation ids, and the statements that undo exactly one DELETE or one import. */
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { runCommand } from '../../support/servers/tessera.ts';

const DAY_MS = 86_400_000;

let clocked: ClockedServer;
let now: number;
let tables = 0;
/** Each test has a table of its own. */
let name: string;
let table: string;

beforeAll(async () => {
  clocked = await startClockedServer({});
});
afterAll(() => clocked?.server.dispose());
beforeEach(async () => {
  name = `table${++tables}`;
  table = `labs.${name}`;
  await clocked.createTable(name, {
    ...retention(1, 30),
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  now = await clocked.now();
});

const shown = async (sql: string) => (await clocked.rows(sql)).join(' ');
const values = () => shown(`SELECT host, measure_value::bigint FROM ${table} ORDER BY host`);

/** Resolves with the mutation id. */
async function deleteWhere(condition: string): Promise<string> {
  const [row] = await clocked.rows(`DELETE FROM ${table} WHERE ${condition} RETURNING mutation_id`);
  return String(row?.[1]);
}

const undelete = (id: string) => shown(`UNDELETE FROM ${table} MUTATION '${id}'`);

test('UNDELETE rejects an id that is unknown, used or expired', async () => {
  await clocked.write(name, [point('a', now, 1), point('b', now, 2)]);
  const used = await deleteWhere("host = 'b'");
  await clocked.advance('5s');
  const id = await deleteWhere('true');
  const listed = await clocked.rows(`SHOW MUTATIONS FROM ${table}`);
  expect(listed.map(([mutation, , rows]) => `${mutation} ${rows}`)).toEqual([
    `${id} 1`,
    `${used} 1`,
  ]);
  await expect(undelete('UNKNOWN')).rejects.toThrow(/Mutation 'UNKNOWN' has no deleted rows/);
  await undelete(used);
  await expect(undelete(used)).rejects.toThrow(/restored already/);
  await clocked.advance('25h');
  await expect(undelete(id)).rejects.toThrow(/expired/);
  expect(await values()).toBe('b,2');
});

test('the id is returned only on request, is the same for a retry, and is in the audit log', async () => {
  await clocked.write(name, [point('a', now, 1)]);
  const update = `UPDATE ${table} SET measure_value::bigint = measure_value::bigint + 1 WHERE true`;
  expect(await clocked.rows(update)).toEqual([['1']]);
  const input = { QueryString: `${update} RETURNING mutation_id`, ClientToken: randomUUID() };
  const first = await clocked.server.query.send(new QueryCommand(input));
  expect(first.ColumnInfo?.map(({ Name }) => Name)).toEqual(['rows', 'mutation_id']);
  expect((await clocked.server.query.send(new QueryCommand(input))).Rows).toEqual(first.Rows);
  expect(await values()).toBe('a,3');
  const id = first.Rows?.[0]?.Data?.[1]?.ScalarValue;
  await expect.poll(() => clocked.server.log()).toContain(`"mutationId":"${id}"`);
});

test('DELETE … PERMANENTLY takes rows that are past the retention but still stored', async () => {
  const oldest = now - 30 * DAY_MS;
  await clocked.write(name, [point('kim', oldest, 1), point('lee', oldest + 2 * DAY_MS, 2)]);
  await clocked.advance('25h');
  expect(await shown(`DELETE FROM ${table} WHERE host = 'kim' PERMANENTLY`)).toBe('1');
  await clocked.updateTable(name, retention(1, 90));
  expect(await values()).toBe('lee,2');
});

const cli = (...args: readonly string[]) =>
  runCommand(['import', ...args, '--table', table, '--data', clocked.server.dataDir]);

/** Imports one value for the hosts a, b and c, and resolves with the command's messages. */
async function importValue(value: number | string, type = 'double'): Promise<string> {
  const path = join(clocked.server.dataDir, `${name}-${value}.csv`);
  writeFileSync(
    path,
    `time,host,v\n${['a', 'b', 'c'].map((host) => `${now},${host},${value}\n`).join('')}`,
  );
  const mapping = ['--time-format', 'ms', '--dimensions', 'host', '--measures', `v:${type}`];
  const files = ['--progress', `${path}.progress`, '--rejected', `${path}.rejected`];
  return (await cli(path, '--replace', ...mapping, ...files)).stderr;
}

describe('UNDO IMPORT', () => {
  const load = async (value: number) => /--undo (\w+)/.exec(await importValue(value))?.[1] ?? '';
  const undo = (id: string) => shown(`UNDO IMPORT '${id}' FROM ${table}`);
  const imported = () => shown(`SELECT host, v FROM ${table} ORDER BY host`);

  async function writeLine(host: string, fields: string): Promise<void> {
    const { url, accessKeyId, secretAccessKey } = clocked.server;
    const headers = { authorization: `Token ${accessKeyId}:${secretAccessKey}` };
    const target = `${url}/api/v2/write?bucket=labs/${name}&precision=ms`;
    const body = `${name},host=${host} ${fields} ${now}`;
    expect((await fetch(target, { method: 'POST', body, headers })).status).toBe(204);
  }

  test('in the wrong order names the import to undo first, and changes nothing', async () => {
    await load(1);
    const [second, third] = [await load(2), await load(3)];
    await expect(undo(second)).rejects.toThrow(`Undo import ${third} first`);
    expect((await cli('--undo', second)).stderr).toContain(`Undo import ${third} first`);
    expect(await shown(`UNDELETE FROM ${table} WHERE ts_replaced_by = '${second}'`)).toBe('0');
    expect(await imported()).toBe('a,3.0 b,3.0 c,3.0');
    expect([await undo(third), await undo(second)]).toEqual(['3,3', '3,3']);
    expect(await imported()).toBe('a,1.0 b,1.0 c,1.0');
  });

  test.each(['in memory', 'in objects'])(
    'leaves rows %s that line protocol has amended',
    async (where) => {
      const id = await load(1);
      if (where === 'in objects') await clocked.advance('2h');
      await writeLine('a', 'fan=900');
      await writeLine('b', 'v=1');
      expect(await undo(id)).toBe('1,0');
      expect(await shown(`SELECT host, v, fan FROM ${table} ORDER BY host`)).toBe(
        'a,1.0,900.0 b,1.0,',
      );
    },
  );

  test('leaves rows that an UPDATE has changed, which then block no earlier undo', async () => {
    const [first, second] = [await load(1), await load(2)];
    await clocked.rows(`UPDATE ${table} SET v = 5 WHERE host = 'a'`);
    expect([await undo(second), await undo(first)]).toEqual(['2,2', '2,0']);
    expect(await imported()).toBe('a,5.0');
  });
});

describe('dropping a measure', () => {
  const double = () => ({ ...point('c', now, 1.5), MeasureValueType: 'DOUBLE' as const });

  test.each(['COLUMN', 'MEASURE'])(
    'by DROP %s frees its type once it has no rows',
    async (word) => {
      await clocked.write(name, [
        point('a', now, 1),
        { ...point('b', now, 2), MeasureName: 'other' },
      ]);
      const drop = `ALTER TABLE ${table} DROP ${word} load`;
      await expect(clocked.rows(drop)).rejects.toThrow(
        /Measure 'load' cannot be dropped, because it has rows/,
      );
      await deleteWhere('true');
      await expect(clocked.write(name, [double()])).rejects.toThrow();
      expect(await shown(drop)).toBe('true');
      await expect(clocked.rows(drop)).rejects.toThrow(/'load' does not exist/);
      await clocked.write(name, [double()]);
      // Rows of the old type do not come back, and writes of it are rejected.
      expect(await shown(`UNDELETE FROM ${table} WHERE true`)).toBe('1');
      await expect(clocked.write(name, [point('a', now, 1)])).rejects.toThrow();
      expect(await values()).toBe('b,2 c,');
    },
  );

  test('is suggested when an import has a type conflict', async () => {
    await importValue(1);
    expect(await importValue('high', 'varchar')).toContain('DROP COLUMN');
  });
});
