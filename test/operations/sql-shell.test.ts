/**
 * Tests `tessera sql` and the output formats of `tessera query`, as people and scripts use them.
 */
import { spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { parquetReadObjects } from 'hyparquet';
import { compressors } from 'hyparquet-compressors';
import readWorkbook from 'read-excel-file/universal';
import { expect, test } from 'vitest';
import { sharedTessera } from '../support/servers/shared-tessera.ts';

const server = sharedTessera();

function start(args: readonly string[]) {
  const program = join(process.cwd(), 'bin', 'tessera.cjs');
  const { url, accessKeyId, secretAccessKey } = server;
  const key = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  const env = { ...process.env, ...key };
  return spawn(process.execPath, [program, ...args, '--endpoint', url], { env });
}

async function run(args: readonly string[], input = '') {
  const child = start(args);
  child.stdin.end(input);
  const chunks: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
  const [stderr, code] = await Promise.all([
    text(child.stderr),
    new Promise((resolve) => child.on('close', resolve)),
  ]);
  return { code, stderr, bytes: Buffer.concat(chunks), stdout: Buffer.concat(chunks).toString() };
}

test('piped statements run in order, and may span several lines', async () => {
  const { code, stdout } = await run(['sql'], "SELECT 1 AS a;\nSELECT\n  ';' AS b");
  expect({ code, stdout }).toEqual({ code: 0, stdout: 'a\n1\nb\n;\n' });
});

test('the first failing statement stops piped input, and its error is shown', async () => {
  const { code, stdout, stderr } = await run(['sql'], 'SELEC 1;\nSELECT 2;');
  expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
  expect(stderr).toContain('^ expected SELECT');
});

test('rows can be output as JSON and Parquet, even with duplicate column names', async () => {
  const sql = "SELECT 1 AS n, 'ü' AS t, timestamp '2026-01-31 09:30:00.000000001' AS at, 2 AS n";
  const json = await run(['query', sql, '--format', 'json']);
  const at = '2026-01-31 09:30:00.000000001';
  expect(JSON.parse(json.stdout)).toEqual([{ n: 1, t: 'ü', at, n_2: 2 }]);
  const { bytes } = await run(['query', sql, '--format', 'parquet']);
  const file = bytes.buffer.slice(bytes.byteOffset, bytes.byteOffset + bytes.length);
  expect(await parquetReadObjects({ file, compressors })).toMatchObject([{ n: 1, t: 'ü', n_2: 2 }]);
});

test('a workbook has one sheet for each statement, and cannot be mixed with text', async () => {
  const sheetsOf = async ({ bytes }: { bytes: Buffer }) =>
    (await readWorkbook(Uint8Array.from(bytes).buffer)).map(({ data }) => data);
  const sql = "SELECT '=1+1' AS s, -2 AS n";
  const sheet = [
    ['s', 'n'],
    ['=1+1', -2],
  ];
  expect(await sheetsOf(await run(['query', sql, '--format', 'xlsx']))).toEqual([sheet]);
  const script = `\\format xlsx\n${sql};\nSELECT 1 AS none WHERE false`;
  expect(await sheetsOf(await run(['sql'], script))).toEqual([sheet, [['none']]]);
  expect(await run(['sql'], `SELECT 1;\n${script}`)).toMatchObject({
    code: 2,
    stderr: 'tessera: xlsx cannot be mixed with other output\n',
  });
});

test('an unknown format is rejected with a list of the valid ones', async () => {
  const { code, stderr } = await run(['query', 'SELECT 1', '--format', 'xml']);
  expect(code).toBe(2);
  expect(stderr).toContain('table, csv, tsv, json, jsonl, markdown, parquet');
});

test('an interrupted query is also cancelled on the server', async () => {
  const many = 'UNNEST(sequence(1, 10000))';
  const sql = `SELECT count(sqrt(a * b + c)) FROM ${many} AS x (a), ${many} AS y (b), ${many} AS z (c)`;
  const child = start(['query', sql]);
  const running = async () => {
    const { Rows = [] } = await server.query.send(
      new QueryCommand({ QueryString: 'SHOW QUERIES' }),
    );
    return Rows.some(({ Data }) => Data?.some(({ ScalarValue }) => ScalarValue === sql));
  };
  await expect.poll(running, { timeout: 60_000 }).toBe(true);
  child.kill('SIGINT');
  await expect.poll(running).toBe(false);
});

test('a statement can be read from standard input', async () => {
  const { code, stdout } = await run(['query', '-'], '-- one\nSELECT 1 AS a;\n');
  expect({ code, stdout }).toEqual({ code: 0, stdout: 'a\n1\n' });
});

test('databases and tables are created by name, only once', async () => {
  expect((await run(['create', 'mill'])).stdout).toBe('created database mill\n');
  expect((await run(['create', 'mill.line.one'])).stdout).toMatch(/^created table line\.one in /);
  expect(await run(['create', 'mill.line.one'])).toMatchObject({
    code: 0,
    stdout: 'there is already a table line.one in database mill\n',
  });
  expect((await run(['query', 'SHOW TABLES FROM mill'])).stdout).toBe('Table\nline.one\n');
  expect(await run(['create', 'm'])).toMatchObject({ code: 0, stdout: 'created database m\n' });
  expect(await run(['create', 'a b'])).toMatchObject({ code: 1, stdout: '' });
  await run(['query', 'DROP SCHEMA m']);
});

test.each([
  ['SELECT valeu FROM hints.sensors', '        ^ did you mean value?'],
  ['SELECT 1 FROM hints.sensor', 'did you mean sensors?'],
  ['SELECT 1 FROM hnits.sensors', 'did you mean hints?'],
])('%s is rejected with the intended name as a suggestion', async (sql, advice) => {
  await run(['create', 'hints.sensors']);
  const Records = [
    {
      Dimensions: [{ Name: 'line', Value: 'a' }],
      MeasureName: 'climate',
      MeasureValueType: 'MULTI' as const,
      MeasureValues: [{ Name: 'value', Value: '1', Type: 'DOUBLE' as const }],
      Time: String(Date.now()),
    },
  ];
  const table = { DatabaseName: 'hints', TableName: 'sensors' };
  await server.write.send(new WriteRecordsCommand({ ...table, Records }));
  const { code, stderr } = await run(['query', sql]);
  expect(code).toBe(1);
  expect(stderr).toContain(advice);
});

test('a large result costs about the same to print as a table as it does as CSV', () => {
  const many = 'UNNEST(sequence(1, 100)) AS a (x), UNNEST(sequence(1, 1000)) AS b (y)';
  const sql = `SELECT x, y, 'host-' || cast(y AS varchar) AS host, x * 1.5e0 AS cpu FROM ${many}`;
  const secondsOf = (format: string): number => {
    const { url, accessKeyId, secretAccessKey } = server;
    const key = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
    const query = `"$0" bin/tessera.cjs query "$1" --endpoint ${url} --format ${format}`;
    const { stdout, stderr } = spawnSync(
      'bash',
      ['-c', `TIMEFORMAT='%U'; time ${query} | wc -l`, process.execPath, sql],
      { env: { ...process.env, ...key }, encoding: 'utf8' },
    );
    expect(Number(stdout)).toBeGreaterThan(100_000);
    return Number(stderr.trim().split('\n').at(-1));
  };
  expect(secondsOf('table')).toBeLessThan(2 * secondsOf('csv'));
});
