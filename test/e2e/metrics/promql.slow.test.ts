/** PromQL through its HTTP API and in SQL, and what remote write and OTLP store for it. */
import { readdirSync, rmSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { readManifest, saveManifest } from '../../../src/cli/transfer/export-manifest.ts';
import { matrixOf, nameOf, promqlClient } from '../../promql/client.ts';
import { runScripts } from '../../promql/run-scripts.ts';
import { codeBlockWith } from '../../support/clients/guide-blocks.ts';
import { field, type SentSeries } from '../../support/clients/messages.ts';
import { attributesOf, postOtlp } from '../../support/clients/otlp.ts';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';
import { makeDataDir, runCommand } from '../../support/servers/tessera.ts';

let clocked: ClockedServer;
let nowMs: number;

const client = (location = 'metrics') => promqlClient(clocked.server, location);
const sql = async (text: string) => (await clocked.rows(text)).join(' ');
const text = (number: number, value: string) => field(number, Buffer.from(value));

/** The values are a minute apart, and the last is of now. */
function series(
  labels: SentSeries['labels'],
  ...values: readonly (number | 'stale')[]
): SentSeries {
  return {
    labels,
    samples: values.map((value, at) => [value, BigInt(nowMs - (values.length - 1 - at) * 60_000)]),
  };
}

async function ask(query: string, location?: string): Promise<string> {
  const found = matrixOf(await client(location).call('query', { query, time: nowMs / 1000 }));
  return found.map((each) => `${nameOf(each)} ${each.values.map(([, value]) => value)}`).join(' ');
}

async function run(command: string): Promise<string> {
  const { code, stderr } = await runCommand([
    ...command.split(' '),
    '--data',
    clocked.server.dataDir,
  ]);
  expect(code, stderr).toBe(0);
  return stderr;
}

beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 100_000 });
});
afterAll(() => clocked.server.dispose());

test('the scripts pass on hot and on sealed rows', async () => {
  const outcomes = await runScripts(clocked, 'test/promql/scripts');
  expect(new Set(outcomes.map(({ verdict, problem }) => problem ?? verdict))).toEqual(
    new Set(['passed']),
  );
});

describe('with samples', () => {
  beforeAll(async () => {
    nowMs = await clocked.now();
    await client().write([
      series(
        { __name__: 'http_requests_total', instance: 'a', time: 'x' },
        600,
        660,
        720,
        780,
        840,
        900,
      ),
      series({ __name__: 'rule:ratio', instance: 'b' }, 4, Number.NaN, -Infinity, 'stale'),
    ]);
  });

  test('SQL sees neither markers nor their table', async () => {
    expect(
      await sql(
        "SELECT count(*), avg(measure_value::double) FROM metrics.prometheus WHERE instance = 'b'",
      ),
    ).toBe('1,4.0');
    expect(await sql('SHOW TABLES FROM metrics')).toBe('prometheus');
    expect(
      await sql('SELECT "$value", "$stale" FROM metrics."prometheus$markers" ORDER BY time'),
    ).toBe('NaN, -Infinity, ,true');
  });

  test('markers follow their table', async () => {
    const expectIn = async (table: string, values = '1,NaN') =>
      expect(await ask('x[5m]', `moved/${table}`)).toBe(`{__name__=x} ${values}`);
    await client('moved/first').write([series({ __name__: 'x' }, 1, Number.NaN)]);
    await sql('ALTER TABLE moved.first RENAME TO moved.second');
    await sql('ALTER TABLE moved.second SET PROPERTIES retention = 9d');
    await sql('DROP TABLE moved.second');
    await sql('UNDELETE TABLE moved.second');
    await expectIn('second');
    expect(await sql('SHOW CREATE TABLE moved."second$markers"')).toContain("'9d'");
    const backup = await makeDataDir();
    onTestFinished(() => rmSync(backup, { recursive: true }));
    for (const args of [
      `create ${backup}`,
      `restore ${backup} --table moved.second --as moved.copy`,
    ]) {
      const { code, stderr } = await runCommand([
        'backup',
        ...args.split(' '),
        '--data',
        clocked.server.dataDir,
      ]);
      expect(code, stderr).toBe(0);
    }
    await expectIn('copy');
    await sql('DROP TABLE moved.second');
    await client('moved/second').write([series({ __name__: 'x' }, 2)]);
    await expectIn('second', '2');
    for (const each of ['TABLE moved.second', 'TABLE moved.copy', 'SCHEMA moved'])
      await sql(`DROP ${each}`);
  });

  test('markers are deleted, restored, relabelled and erased with their samples', async () => {
    const table = 'changed.prometheus';
    const left = () => ask('x[5m]', 'changed');
    await client('changed').write([
      series({ __name__: 'x', user: 'a' }, 1, Number.NaN),
      series({ __name__: 'y', team: 't' }, 1),
    ]);
    for (const [condition, expected] of [
      ["user = 'a' AND team IS NULL", ''],
      ["team = 't'", '{__name__=x,user=a} 1,NaN'],
      ['coalesce(measure_value::double, 1) = 1', '{__name__=x,user=a} NaN'],
    ]) {
      const result = await sql(`DELETE FROM ${table} WHERE ${condition} RETURNING mutation_id`);
      expect(await left()).toBe(expected);
      await sql(`UNDELETE FROM ${table} MUTATION '${result.split(',')[1]}'`);
      expect(await left()).toBe('{__name__=x,user=a} 1,NaN');
    }

    const update = `UPDATE ${table} SET user = 'b', team = 'u' WHERE user = 'a'`;
    const refusal = await sql(update).catch(({ message }) => message);
    await sql(refusal.split('First run: ')[1]);
    expect(await sql(update)).toBe('1');
    expect(await left()).toBe('{__name__=x,team=u,user=b} 1,NaN');

    await sql(`DELETE FROM ${table} WHERE user = 'b' PERMANENTLY`);
    expect(await sql('SELECT count(*) FROM changed."prometheus$markers"')).toBe('0');
    await sql(`DELETE FROM ${table} WHERE team = 't'`);
    expect(await sql(`UNDELETE FROM ${table} WHERE team = 't'`)).toBe('1');
  });

  test.each([
    ['labels', {}, ['__name__', 'instance', 'time']],
    ['labels', { 'match[]': 'rule:ratio' }, ['__name__', 'instance']],
    ['label/__name__/values', {}, ['http_requests_total', 'rule:ratio']],
    ['label/instance/values', { limit: 1 }, ['a']],
    ['label/U___74_ime/values', {}, ['x']],
    ['series', { 'match[]': '{instance="b"}' }, [{ __name__: 'rule:ratio', instance: 'b' }]],
    ['series', { 'match[]': '{instance="b"}', end: '2020-01-01T00:00:00Z' }, []],
    [
      'query',
      { query: '1e21', time: 1.5 },
      { resultType: 'scalar', result: [1.5, `1${'0'.repeat(21)}`] },
    ],
    ['rules', {}, { groups: [] }],
    ['query_exemplars', {}, []],
    ['status/buildinfo', {}, expect.objectContaining({ version: '3.14.0' })],
  ])('%s with %j', async (path, parameters, data) => {
    expect((await client().call(path, parameters)).data).toEqual(data);
  });

  test.each([
    [400, 'query', { query: 'sum(' }, '"query": 1:5: parse error'],
    [400, 'query', { query: 'up offset (4m) % Inf' }, 'duration out of range'],
    [400, 'query', { query: 'limitk(1, up)' }, '"limitk" is experimental'],
    [400, 'query', { query: 'up{a=~"(?=b)"}' }, 'error parsing regexp'],
    [400, 'query', { query: `up{a=~"${'a{999}'.repeat(99)}"}` }, 'too large'],
    [400, 'query', { query: '('.repeat(9999) }, 'levels deep'],
    [400, 'query', { query: `1${'+1'.repeat(9999)}` }, 'levels deep'],
    [400, 'query', { query: 'up[1y:1s]' }, 'subquery has more'],
    [400, 'query', { query: '1', time: 'soon' }, 'valid timestamp'],
    [400, 'query_range', { query: '1', start: 0, end: 11_001, step: 1 }, '11,000 points'],
    [400, 'series', {}, 'no match[]'],
    [422, 'query', { query: 'count_values("v", vector(time()))[9d:1s]' }, 'too many samples'],
    [
      503,
      'query',
      { query: 'stddev_over_time(vector(1)[5d:1s])[5d:1s]', timeout: '50ms' },
      'timed out',
    ],
  ])('%i from %s, case %#', async (status, path, parameters, error) => {
    expect(await client().call(path, parameters)).toMatchObject({
      status,
      error: expect.stringContaining(error),
    });
  });

  test('a wrong key, path, database or table is named', async () => {
    const stranger = promqlClient({ url: clocked.server.url }, 'metrics');
    expect((await stranger.call('labels')).status).toBe(401);
    expect(await (await fetch(`${clocked.server.url}/api/v1/labels`)).text()).toContain(
      '/prometheus/DATABASE',
    );
    expect((await client('missing').call('labels')).status).toBe(404);
    expect((await client('metrics/typo').call('query', { query: 'up' })).warnings).toEqual([
      'The table metrics.typo does not exist.',
    ]);
  });

  test('both versions of remote write store metadata', async () => {
    await client().write(
      Buffer.from(field(3, [8, 1, ...text(2, 'a_total'), ...text(4, 'Counts.')])),
    );
    const symbols = ['', '__name__', 'b_bucket', 'Waits.', 'seconds'].flatMap((each) =>
      text(4, each),
    );
    await client().write(
      Buffer.from([
        ...symbols,
        ...field(5, [...field(1, [1, 2]), ...field(5, [8, 3, 24, 3, 32, 4])]),
      ]),
    );
    expect((await client().call('metadata')).data).toEqual({
      a_total: [{ type: 'counter', help: 'Counts.', unit: '' }],
      b: [{ type: 'histogram', help: 'Waits.', unit: 'seconds' }],
    });
  });

  test('OTLP metrics have the names of Prometheus', async () => {
    const point = { startTimeUnixNano: '5000000', timeUnixNano: `${nowMs}000000` };
    const sum = (aggregationTemporality: number) => ({
      aggregationTemporality,
      isMonotonic: true,
      dataPoints: [{ ...point, asInt: 3 }],
    });
    const buckets = { ...point, count: 3, bucketCounts: [1, 2], explicitBounds: [1e-7] };
    const metrics = [
      { name: 'net.io', unit: 'By', description: 'Traffic.', sum: sum(2) },
      { name: 'steps', unit: '{step}', sum: sum(1) },
      { name: 'cpu.use', unit: '1', gauge: { dataPoints: [{ ...point, asDouble: 'NaN' }] } },
      {
        name: 'gone',
        gauge: {
          dataPoints: [
            { timeUnixNano: `${nowMs - 1}000000`, asInt: 1 },
            { ...point, flags: 1 },
          ],
        },
      },
      { name: 'wait', unit: 'ms', histogram: { aggregationTemporality: 2, dataPoints: [buckets] } },
    ];
    const attributes = attributesOf({
      'service.namespace': 'shop',
      'service.name': 'cart',
      'service.instance.id': '7',
      'host.name': 'h',
    });
    await postOtlp(clocked.server, {
      resourceMetrics: [{ resource: { attributes }, scopeMetrics: [{ metrics }] }],
    });
    expect(
      await ask('net_io_bytes_total{job="shop/cart", instance="7", host_name="h"}', 'otel'),
    ).toBe('{__name__=net_io_bytes_total,host_name=h,instance=7,job=shop/cart} 3');
    expect(await ask('sum by (le) (wait_milliseconds_bucket or cpu_use_ratio)', 'otel')).toBe(
      '{} NaN {le=+Inf} 3 {le=0.0000001} 1',
    );
    expect(await ask('gone', 'otel')).toBe('');
    await expect(ask('rate(steps[5m])', 'otel')).rejects.toThrow('sum_over_time');
    expect((await client('otel').call('metadata', { metric: 'net_io_bytes_total' })).data).toEqual({
      net_io_bytes_total: [{ type: 'counter', help: 'Traffic.', unit: 'bytes' }],
    });
    expect(
      await sql(
        'SELECT measure_name, to_milliseconds("$start") FROM otel."metrics$markers" WHERE "$start" IS NOT NULL ORDER BY 1',
      ),
    ).toBe('net.io,5 steps,5 wait_count,5');
    await expect(ask('steps * on (job) target_info', 'otel')).rejects.toThrow('without a join');
    expect(await ask('{__name__=~"none.+", __name__!="target_info"}', 'otel')).toBe('');
  });

  test('the start of a delta is stored unless the previous point ends there', async () => {
    const nanos = (ago: number) => `${nowMs - ago}000000`;
    for (const spans of [
      [[90, 80]],
      [
        [80, 70],
        [70, 60],
      ],
      [
        [50, 40],
        [40, 30],
      ],
    ] as const) {
      const dataPoints = spans.map(([start, end]) => {
        return { startTimeUnixNano: nanos(start), timeUnixNano: nanos(end), asInt: 1 };
      });
      const metrics = [{ name: 'clicks', sum: { aggregationTemporality: 1, dataPoints } }];
      await postOtlp(clocked.server, { resourceMetrics: [{ scopeMetrics: [{ metrics }] }] });
    }
    expect(
      await sql(`SELECT ${nowMs} - to_milliseconds("$start") FROM otel."metrics$markers"
        WHERE measure_name = 'clicks' ORDER BY time`),
    ).toBe('90 50');
  });

  test.each([
    ['parquet', 'its directory', undefined],
    ['json', 'all entries', /./],
    ['lines', 'the data files', /^\d/],
  ])(
    'an export as %s that is imported by %s keeps markers and names, and is undone whole',
    { timeout: 180_000 },
    async (format, _, pattern) => {
      const directory = await makeDataDir();
      onTestFinished(() => rmSync(directory, { recursive: true }));
      await run(`export --table otel.metrics --format ${format} --to ${directory}`);
      const entries = readdirSync(directory).filter((name) => pattern?.test(name));
      const paths = entries.map((name) => `${directory}/${name}`).join(' ') || directory;
      const printed = await run(
        `import ${paths} --table copies.${format} --progress ${directory}/progress`,
      );
      const all = '{__name__=~".+"}';
      const copied = await ask(all, `copies/${format}`);
      expect(copied).toMatch(/cpu_use_ratio\S* NaN/);
      expect(copied).toBe(await ask(all, 'otel'));
      await sql(`UNDO IMPORT '${/--undo (\w+)/.exec(printed)![1]}' FROM copies."${format}"`);
      expect(await ask(all, `copies/${format}`)).toBe('');
    },
  );

  test('an import of a part of an export keeps the names, and reports the markers', async () => {
    const directory = await makeDataDir();
    onTestFinished(() => rmSync(directory, { recursive: true }));
    await run(`export --table otel.metrics --format parquet --to ${directory}`);
    const manifest = readManifest(directory)!;
    saveManifest(directory, { ...manifest, files: [...manifest.files, { name: 'more', rows: 1 }] });
    const paths = manifest.files.map(({ name }) => `${directory}/${name}`).join(' ');
    expect(await run(`import ${paths} --table copies.part --progress ${directory}/p`)).toContain(
      `ignored ${directory}/markers`,
    );
    expect(await ask('count(net_io_bytes_total)', 'copies/part')).toBe('{} 1');
  });

  test('numbers and booleans of any table are metrics', async () => {
    await sql(
      'CREATE TABLE labs.pumps (at timestamp, id integer, rpm bigint, is_on boolean, note varchar, PRIMARY KEY (at, id))',
    );
    await sql(
      "INSERT INTO labs.pumps VALUES (now() - 1m, 1, 900, false, 'a'), (now(), 1, NULL, true, 'b')",
    );
    expect(await ask('{id="1"}[2m]', 'labs/pumps')).toBe(
      '{__name__=metrics_is_on,id=1} 0,1 {__name__=metrics_rpm,id=1} 900',
    );
  });

  test('promql() has a column for each label, and can be joined', async () => {
    await sql(
      "CREATE TABLE metrics.machines WITH (primary_key = ARRAY['instance']) AS SELECT 'a' AS instance, 'core' AS team",
    );
    expect(await sql(codeBlockWith('docs/guides/promql.md', 'JOIN'))).toMatch(/core,1\.0$/);
    const call = (expression: string) => `promql(metrics.prometheus, '${expression}')`;
    await sql(
      `CREATE VIEW labs.latest AS SELECT ":time", value FROM ${call('sum by (time) (http_requests_total)')}`,
    );
    expect(await sql('SELECT * FROM labs.latest')).toBe('x,900.0');
    expect(await sql(`SELECT "__labels__" FROM ${call('http_requests_total')}`)).toBe(
      '{"time":"x"}',
    );
    expect(
      await sql(
        `SELECT count(*) FROM metrics.prometheus WHERE instance IN (SELECT instance FROM ${call('http_requests_total')})`,
      ),
    ).toBe('6');
    expect(
      await clocked.explain(`SELECT * FROM ${call('http_requests_total{instance=~"a|c"}')}`),
    ).toContain('instance in [a, c]');
    await expect(sql(`SELECT * FROM ${call('up[5m]')}`)).rejects.toThrow('not a range vector');
  });
});
