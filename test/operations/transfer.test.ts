/**
 * Tests `tessera import` and `tessera export` with real files and a real server. Importing an
 * export yields an identical table, even if both commands are killed midway.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import {
  CreateTableCommand,
  DescribeTableCommand,
  type _Record as Record,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { someOf } from '../harness/scale.ts';
import { runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf, type Value } from '../support/sql/rows.ts';

const HOUR_MS = 3_600_000;
const PROGRAM = join(process.cwd(), 'bin', 'tessera.cjs');

let server: Tessera;
let directory: string;
/** An hour ago, which is within the memory store of every table. */
const startMs = Date.now() - HOUR_MS;

beforeAll(async () => {
  server = await startTessera();
  directory = mkdtempSync(join(tmpdir(), 'tessera-transfer-'));
});

afterAll(async () => {
  await server.dispose();
  rmSync(directory, { recursive: true, force: true });
});

const run = (command: string, ...args: readonly string[]) =>
  runCommand([command, ...args, '--data', server.dataDir]);

/** Keeps the files of an import in the test's own directory. */
const importInto = (table: string, ...args: readonly string[]) =>
  run(
    ...(['import', ...args, '--table', table, '--database', 'plant', '--create'] as const),
    ...['--progress', join(directory, `${table}.progress`)],
    ...['--rejected', join(directory, `${table}.rejected`)],
  );

/** The names of the columns, and all rows. */
async function tableOf(table: string): Promise<readonly (readonly Value[])[]> {
  const columns = await rowsOf(server.query, `DESCRIBE plant.${table}`);
  const sql = `SELECT * FROM plant.${table} ORDER BY time, measure_name`;
  return [columns.map(([name]) => name ?? ''), ...(await rowsOf(server.query, sql))];
}

function file(name: string, content: string | Uint8Array): string {
  const path = join(directory, name);
  writeFileSync(path, content);
  return path;
}

describe('tessera import', () => {
  test('imports a spreadsheet export, and reports how it was parsed', async () => {
    const text =
      'Zeit;Ort;Temp\r\n18.12.2026 08:00;K\u00f6ln;21,5\r\n18.12.2026 08:01;K\u00f6ln;-3\r\n';
    const path = file('german.csv', gzipSync(Buffer.from(text, 'latin1')));
    const { code, stderr } = await importInto('german', path, '--zone', 'Europe/Berlin');
    expect(stderr).toContain('CSV with semicolons, windows-1252 (guessed');
    expect(stderr).toContain('2 rows in plant.german');
    expect(code).toBe(0);
    expect(await tableOf('german')).toEqual([
      ['Ort', 'measure_name', 'time', 'Temp'],
      ['K\u00f6ln', 'german', '2026-12-18 07:00:00.000000000', '21.5'],
      ['K\u00f6ln', 'german', '2026-12-18 07:01:00.000000000', '-3.0'],
    ]);
    expect(existsSync(join(directory, 'german.progress'))).toBe(false);
  });

  test('writes rejected rows to a file, with line and reason', async () => {
    const [good, late] = [startMs, startMs + 2 * HOUR_MS].map((ms) => new Date(ms).toISOString());
    const path = file(
      'mixed.csv',
      `time,site,n\n${good},a,1\n${good},b,x\n${late},c,3\n${good},d,4\n`,
    );
    const { code, stderr } = await importInto('mixed', path);
    expect(code).toBe(1);
    expect(stderr).toContain('Of 4, 2 rows in plant.mixed');
    const rejected = readFileSync(join(directory, 'mixed.rejected'), 'utf8').split('\n');
    expect(rejected[0]).toBe('file,line,reason,row');
    expect(rejected[1]).toMatch(/mixed\.csv,3,Column n: 'x' is not a number\.,".*,b,x"$/);
    expect(rejected[2]).toMatch(/mixed\.csv,4,.*outside the time range .*,c,3"$/);
  });

  test('counts old rows as the table stores them, and replaces values only on request', async () => {
    const day = (value: number) =>
      `time,site,n\n2026-10-01 08:00,a,1\n2026-10-01 08:00,a,1\n2026-10-01 08:01,a,${value}\n`;
    const first = await importInto('old', file('old.csv', `${day(2)}2026-10-01 08:01,a,3\n`));
    expect(first.code).toBe(1);
    expect(first.stderr).toContain('Of 4, 2 new rows in plant.old, 1 already stored');
    expect(first.stderr).toMatch(/old\.csv line 5: A record already exists with the same time/);
    const again = await importInto('old', file('old.csv', day(2)));
    expect(again.code).toBe(0);
    expect(again.stderr).toContain('0 new rows in plant.old, 3 already stored');
    const corrected = file('old.csv', day(4));
    expect((await importInto('old', corrected)).stderr).toContain('use --replace to overwrite');
    expect((await importInto('old', corrected, '--replace')).code).toBe(0);
    expect(await rowsOf(server.query, 'SELECT n FROM plant.old ORDER BY time')).toEqual([
      ['1'],
      ['4'],
    ]);
  });

  test('skips and counts rows without values, such as those of a silent sensor', async () => {
    const path = file('silent.csv', 'time,site,n\n2026-10-01 08:00,a,1\n2026-10-01 08:01,a,\n');
    const { code, stderr } = await importInto('silent', path);
    expect(stderr).toContain('1 row in plant.silent, 1 row without values: ');
    expect(code).toBe(0);
    expect(existsSync(join(directory, 'silent.rejected'))).toBe(false);
  });

  test('merges the fields of a point that an InfluxDB export lists separately', async () => {
    const lines = ['a x=1 1', 'a x=2 2', 'a y=1 1', 'a y=2 2', 'b x=3 1'].map((text) => {
      const [host, field, at] = text.split(' ');
      return `cpu,host=${host} ${field} 179084160${at}000000000\n`;
    });
    const { code, stderr } = await importInto('points', file('points.lp', lines.join('')));
    expect(stderr).toContain('3 rows in plant.points');
    expect(code).toBe(0);
    const rows = await rowsOf(server.query, 'SELECT x, y FROM plant.points ORDER BY x');
    expect(rows).toEqual([
      ['1.0', '1.0'],
      ['2.0', '2.0'],
      ['3.0', null],
    ]);
  });

  test('asks what distinguishes the files of a directory, and can use their names', async () => {
    const loggers = join(directory, 'loggers');
    mkdirSync(loggers);
    for (const name of ['north', 'south']) {
      file(`loggers/${name}.csv`, `time,celsius\n2026-10-01 08:00,${name.length}\n`);
    }
    file('loggers/south.csv', 'time,celsius\n2026-10-01 08:00,7\n');
    const asked = await importInto('loggers', loggers);
    expect(asked.code).toBe(2);
    expect(asked.stderr).toMatch(/--file-dimension file .*\(north, south\)/);
    expect((await importInto('loggers', loggers, '--file-dimension', 'logger')).code).toBe(0);
    const sql = 'SELECT logger, celsius FROM plant.loggers ORDER BY logger';
    expect(await rowsOf(server.query, sql)).toEqual([
      ['north', '5'],
      ['south', '7'],
    ]);
  });

  test('writes to the server of --data, whatever the environment sets, and says so', async () => {
    const elsewhere = { AWS_ENDPOINT_URL_TIMESTREAM_WRITE: 'http://127.0.0.1:1' };
    const path = file('mine.csv', 'time,site,n\n2026-10-01 08:00,a,1\n');
    const target = ['--database', 'plant', '--table', 'mine', '--create'];
    const args = ['import', path, ...target, '--progress', join(directory, 'mine.progress')];
    const found = await runCommand([...args, '--data', server.dataDir], elsewhere);
    expect(found).toMatchObject({ code: 0, stderr: expect.stringContaining(server.url) });
    const nobody = await runCommand([...args, '--data', directory], elsewhere);
    expect(nobody).toMatchObject({ code: 3, stderr: expect.stringContaining('no server runs on') });
  });

  test('parses a large file in other threads, and reports the lines of rejected rows', async () => {
    const note = 'n'.repeat(1000);
    const rows = Array.from({ length: 6000 }, (_, at) => `${startMs + at},a,${at},${note}${at}`);
    const future = `${startMs + 2 * HOUR_MS},a,1,late`;
    const path = file('large.csv', `time,site,n,note\n${[...rows, future].join('\n')}\n`);
    const { stderr } = await importInto('threads', path, '--dimensions', 'site');
    expect(stderr).toContain('Of 6,001, 6,000 rows in plant.threads');
    expect(stderr).toContain('line 6002: The record timestamp');
  });

  test('writes to servers without LoadColumns, such as Timestream itself', async () => {
    const refusal = '{"__type":"com.amazon.coral.service#UnknownOperationException"}';
    const asked = new Set<string>();
    const other = await startProxy((operation, answer) => {
      asked.add(operation);
      if (operation === 'LoadColumns')
        answer.writeHead(404, { 'content-type': 'application/x-amz-json-1.0' }).end(refusal);
    });
    const rows = Array.from({ length: 250 }, (_, at) => `${startMs + at},a,${at}`);
    const future = `${startMs + 2 * HOUR_MS},a,250`;
    const path = file('other.csv', `time,site,n\n${[...rows, future].join('\n')}\n`);
    const { code, stderr } = await importInto('other', path, '--endpoint', other);
    expect(stderr).toContain('Of 251, 250 rows in plant.other');
    expect(stderr).toContain('line 252: The record timestamp');
    expect(code).toBe(1);
    expect([...asked]).toEqual(expect.arrayContaining(['LoadColumns', 'WriteRecords']));
    expect(await tableOf('other')).toHaveLength(251);
  });

  test('accepts database and table as one qualified name, as in SQL', async () => {
    const path = file(
      'dotted.csv',
      `time,site,celsius\n${new Date(startMs).toISOString()},a,1.5\n`,
    );
    const progress = join(directory, 'dotted.progress');
    const names = ['--table', 'plant.dotted', '--progress', progress];
    const { code, stderr } = await run('import', path, ...names, '--create');
    expect(code, stderr).toBe(0);
    const rows = await rowsOf(server.query, 'SELECT site, celsius FROM plant.dotted');
    expect(rows).toEqual([['a', '1.5']]);
  });

  test('rejects invalid table names before reading', async () => {
    const path = file('invalid-name.csv', 'time,site,n\n2026-12-18 08:00,a,1\n');
    const { code, stderr } = await importInto('t!', path);
    expect(stderr).toContain("a table cannot be called 't!'; expected 1 to 256 letters");
    expect(code).toBe(2);
  });

  test('asks when a date is ambiguous, and writes nothing', async () => {
    const path = file('dates.csv', 'time,site,n\n01/02/2026 08:00,a,1\n');
    const { code, stderr } = await importInto('dates', path);
    expect(code).toBe(2);
    expect(stderr).toMatch(
      /line 2, column time: '01\/02\/2026 08:00'\. .*--time-format dmy or --time-format mdy/,
    );
    expect((await rowsOf(server.query, 'SHOW TABLES FROM plant')).flat()).not.toContain('dates');
  });

  test('uses the column names and types of an existing table', async () => {
    const time = new Date(startMs).toISOString();
    await importInto('known', file('first.csv', `time,Site,load\n${time},a,1.5\n`));
    const next = file('next.csv', `TIME,SITE,LOAD,seen\n${time},b,2,by eye\n`);
    expect((await importInto('known', next)).code).toBe(0);
    expect((await tableOf('known'))[0]).toEqual(['Site', 'measure_name', 'time', 'load', 'seen']);
  });

  test('never overwrites its input file with rejected rows', async () => {
    const time = new Date(startMs).toISOString();
    const path = file('corrected.rejected', `time,site,n\n${time},a,1\n`);
    const { code, stderr } = await importInto('corrected', path);
    expect(code).toBe(2);
    expect(stderr).toMatch(/corrected\.rejected is an input file.* another --rejected file/);
    expect(existsSync(path)).toBe(true);
  });

  test('accepts a corrected mapping after a failed run', async () => {
    const path = file('day.csv', 'day,clock,site,n\n2026-12-18,08:00,a,1\n');
    const mapping = (clock: string, measure: string) =>
      file(
        'mapping.json',
        JSON.stringify({
          time: { column: 'day', clock, format: 'iso' },
          dimensions: { site: 'site' },
          measureName: { value: 'm' },
          measures: { n: { column: measure, type: 'bigint' } },
        }),
      );
    const args = [path, '--mapping', mapping('clock', 'm')];
    expect((await importInto('mapped', ...args)).stderr).toContain('there is no column m, which');
    mapping('clok', 'n');
    expect((await importInto('mapped', ...args)).stderr).toContain('there is no column clok');
    mapping('clock', 'n');
    expect((await importInto('mapped', ...args)).code).toBe(0);
    const rows = await rowsOf(server.query, 'SELECT time, n FROM plant.mapped');
    expect(rows).toEqual([['2026-12-18 08:00:00.000000000', '1']]);
  });
});

/** Strings, numbers and names that file formats easily corrupt. */
const ODD_TEXTS = [
  ' ',
  ' before',
  'after ',
  'NULL',
  '\\N',
  'n/a',
  '007',
  '1,5',
  'a "b"',
  '""',
  "it's",
  'two\nlines',
  'two\r\nlines',
  'a\ttab',
  'M\u00fcnchen \u6771\u4eac',
  'Mu\u0308nchen',
  '\\',
  '#1',
  '=1',
];
const ODD_NUMBERS = ['0.1', '1e300', '-5e-324', '123456789.12345679', '0', '100'];

function oddRecords(): readonly Record[] {
  const at = (step: number) => ({ Time: `${startMs}${String(step).padStart(6, '0')}` });
  const multi = ODD_TEXTS.map((Value, step) => ({
    ...at(step),
    MeasureName: 'texts, and times',
    MeasureValueType: 'MULTI' as const,
    Dimensions: [{ Name: 'host name', Value: 'a=1, b' }],
    MeasureValues: [
      { Name: 'text', Value, Type: 'VARCHAR' as const },
      { Name: 'seen', Value: `${startMs}000001`, Type: 'TIMESTAMP' as const },
      { Name: 'count', Value: '-9223372036854775808', Type: 'BIGINT' as const },
    ],
  }));
  const single = ODD_NUMBERS.map((MeasureValue, step) => ({
    ...at(100 + step),
    MeasureName: 'load',
    MeasureValue,
    MeasureValueType: 'DOUBLE' as const,
    Dimensions: [{ Name: 'region', Value: 'NULL' }],
  }));
  return [...multi, ...single];
}

test('UNLOAD output is imported with its partitions', async () => {
  const time = new Date(startMs).toISOString();
  const rows = `${time},north,"a ""b"", c",1.5\n${time},south,\\,2.5\n`;
  await importInto('rooms', file('rooms.csv', `time,room,device,load\n${rows}`));
  mkdirSync(join(server.dataDir, 'buckets', 'exports'), { recursive: true });
  const sql = 'SELECT time, device, load, measure_name, room FROM plant.rooms';
  const options = "format = 'CSV', partitioned_by = ARRAY['room']";
  await rowsOf(server.query, `UNLOAD (${sql}) TO 's3://exports/rooms/' WITH (${options})`);
  const directory = join(server.dataDir, 'buckets', 'exports', 'rooms');
  const result = await importInto('rooms_again', directory);
  expect(result.stderr).toContain('2 rows in plant.rooms_again');
  const ordered = (table: string) =>
    rowsOf(server.query, `SELECT time, room, device, load FROM plant.${table} ORDER BY room`);
  expect(await ordered('rooms_again')).toEqual(await ordered('rooms'));
  expect(await ordered('rooms')).toHaveLength(2);
});

describe('tessera export followed by tessera import yields an identical table', () => {
  beforeAll(async () => {
    await importInto(
      'first',
      file('any.csv', `time,site,n\n${new Date(startMs).toISOString()},a,1\n`),
    );
    const name = { DatabaseName: 'plant', TableName: 'odd' };
    const RetentionProperties = {
      MemoryStoreRetentionPeriodInHours: 30,
      MagneticStoreRetentionPeriodInDays: 300,
    };
    await server.write.send(new CreateTableCommand({ ...name, RetentionProperties }));
    const Records = [...oddRecords()];
    const CommonAttributes = { TimeUnit: 'NANOSECONDS' as const };
    await server.write.send(new WriteRecordsCommand({ ...name, Records, CommonAttributes }));
  });

  test.each(
    someOf(
      [['csv'], ['json', '--gzip'], ['lines'], ['parquet']].map((form) => ({ form })),
      2,
    ),
  )('as $form', async ({ form }) => {
    const to = join(directory, `odd-${form.join('')}`);
    const args = ['--database', 'plant', '--table', 'odd', '--to', to, '--format', ...form];
    expect(await run('export', ...args)).toMatchObject({ code: 0, stdout: '' });
    const table = `odd_${form.join('').replaceAll('-', '')}`;
    const result = await importInto(table, to);
    expect(result.stderr).toMatch(/^25 rows in/m);
    expect(result.code).toBe(0);
    expect(await tableOf(table)).toEqual(await tableOf('odd'));
    const [one, other] = await Promise.all(['odd', table].map(settingsOf));
    expect(other).toEqual(one);
  });

  test.each(someOf(['csv', 'json', 'parquet'], 1))(
    'query results also preserve their strings, as %s',
    async (format) => {
      const to = join(directory, `texts-${format}`);
      const texts = (table: string) =>
        `SELECT time, "host name", text FROM plant.${table} WHERE text IS NOT NULL ORDER BY time`;
      await run('export', 'SELECT nothing', '--to', to);
      await run('export', texts('odd'), '--to', to, '--format', format);
      expect(await importInto(`texts_${format}`, to)).toMatchObject({ code: 0 });
      const found = await rowsOf(server.query, texts(`texts_${format}`));
      expect(found).toEqual(await rowsOf(server.query, texts('odd')));
    },
  );

  test("even if the table's columns changed before the last file", async () => {
    const times = [0, 1, 2].map((step) => new Date(startMs + step).toISOString());
    await importInto('grown', file('a.csv', `time,site,n,text\n${times[0]},a,1,b\n`));
    const to = join(directory, 'grown-export');
    const args = ['--database', 'plant', '--table', 'grown', '--to', to];
    await run('export', ...args);
    const manifest = join(to, 'tessera-export.json');
    const { files, ...rest } = JSON.parse(readFileSync(manifest, 'utf8'));
    const [from, until] = [files[0].until, `${startMs + 10}000000`];
    files.push({ name: '0002.csv', from, until, expected: 1 });
    writeFileSync(manifest, JSON.stringify({ ...rest, files }));
    const grown = file('b.csv', `time,site,room,n,text\n${times[1]},a,r,2,c\n${times[2]},a,,3,\n`);
    expect((await importInto('grown', grown, '--dimensions', 'site,room')).code).toBe(0);
    expect(await run('export', ...args)).toMatchObject({ code: 0 });
    expect(await importInto('grown_again', to)).toMatchObject({ code: 0 });
    const sql = 'SELECT time, site, n, text FROM plant.grown';
    expect(await rowsOf(server.query, `${sql}_again ORDER BY time`)).toEqual(
      await rowsOf(server.query, `${sql} ORDER BY time`),
    );
  });

  test('even if both commands were killed midway', async () => {
    const rows = Array.from(
      { length: 200_000 },
      (_, at) => `${startMs + (at >> 2)},h${at & 3},${at}\n`,
    );
    const source = file('many.csv', `time,host,n\n${rows.join('')}`);
    const progress = join(directory, 'many.progress');
    const args = ['import', source, '--database', 'plant', '--table', 'many', '--create'];
    // Progress is saved once a second, and a fast machine would have finished by then.
    let delayMs = 1100;
    let requests = 0;
    const endpoint = await startProxy((operation, answer) => {
      if (operation !== 'LoadColumns') return undefined;
      // The first request opens a stream, which would report all these rows at once.
      return requests++ === 0 ? answer.writeHead(400).end('{}') : sleep(delayMs);
    });
    args.push('--progress', progress, '--connections', '1', '--endpoint', endpoint);
    await killedAfter(progress, /"place":\{"file":0,"rows":[1-9]/, args);
    delayMs = 0;
    const rest = await run('import', ...args.slice(1));
    expect(rest.stderr).toMatch(/Resuming after [\d,]+ rows/);
    expect(rest.stderr).toContain('200,000 rows in plant.many');
    const to = join(directory, 'many-export');
    const output = ['--database', 'plant', '--table', 'many', '--to', to];
    await killedAfter(join(to, 'tessera-export.json'), /files/, ['export', ...output]);
    expect(await run('export', ...output)).toMatchObject({ code: 0 });
    expect((await importInto('many_again', to)).stderr).toContain('200,000 rows in');
    const sums = 'SELECT count(*), count(DISTINCT n), sum(n), min(time), max(time) FROM plant';
    const [one] = await rowsOf(server.query, `${sums}.many`);
    expect(one?.slice(0, 3)).toEqual(['200000', '200000', '19999900000']);
    expect(await rowsOf(server.query, `${sums}.many_again`)).toEqual([one]);
  });
});

async function settingsOf(TableName: string) {
  const { Table } = await server.write.send(
    new DescribeTableCommand({ DatabaseName: 'plant', TableName }),
  );
  const { RetentionProperties, MagneticStoreWriteProperties, Schema } = Table ?? {};
  return { RetentionProperties, MagneticStoreWriteProperties, Schema };
}

/** Returns the endpoint of a proxy that forwards each request unless `before` has answered it. */
async function startProxy(
  before: (operation: string, answer: ServerResponse) => unknown,
): Promise<string> {
  const proxy = createServer(async (incoming, answer) => {
    const { headers } = incoming;
    // A client may be killed in the middle of its request.
    const body = await buffer(incoming).catch(() => undefined);
    await before(String(headers['x-amz-target']).replace(/^.*\./, ''), answer);
    if (body === undefined || answer.writableEnded || answer.destroyed) return;
    request(server.url, { method: 'POST', headers }, (given) => {
      answer.writeHead(given.statusCode ?? 500, given.headers);
      given.pipe(answer);
    }).end(body);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

/** Runs a command, and kills it as soon as this file contains the given text. */
async function killedAfter(path: string, text: RegExp, args: readonly string[]): Promise<void> {
  const child = spawn(process.execPath, [PROGRAM, ...args, '--data', server.dataDir]);
  const [ended, errors] = [once(child, 'exit'), buffer(child.stderr)];
  const isThere = () => existsSync(path) && text.test(readFileSync(path, 'utf8'));
  while (!isThere() && child.exitCode === null) await sleep(5);
  child.kill('SIGKILL');
  expect((await ended)[1], String(await errors)).toBe('SIGKILL');
}
