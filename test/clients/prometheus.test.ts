/** Prometheus, its node exporter, promtool, vmalert and Alertmanager against the server, unmodified. */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../src/cli/processes/free-ports.ts';
import { type ApiResponse, differenceOf, matrixOf, promqlClient } from '../promql/client.ts';
import { runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const PATIENT = { timeout: 120_000, interval: 500 };
/** Rules for vmalert that read a lookup table. */
const RULES = `groups:
  - name: plant
    interval: 1s
    rules:
      - alert: TooWarm
        expr: last_over_time(sensors_celsius[5s]) > on (room) max_celsius{__table__="rooms"}
        for: 1s
      - alert: SensorSilent
        expr: max_celsius{__table__="rooms"} unless on (room) present_over_time(sensors_celsius[5s])
      - record: plant:celsius:max
        expr: max(sensors_celsius)
`;
/** The kinds of panel that dashboards for the node exporter have. */
const PANELS = [
  '100 * (1 - avg(rate(node_cpu_seconds_total{mode="idle", job="node"}[8s])))',
  'sum by (mode) (irate(node_cpu_seconds_total[8s])) / scalar(count(count(node_cpu_seconds_total) by (cpu)))',
  'scalar(node_load1) * 100 / count(count(node_cpu_seconds_total) by (cpu))',
  '(1 - node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes) * 100',
  '(node_memory_SwapTotal_bytes - node_memory_SwapFree_bytes) / node_memory_SwapTotal_bytes',
  'irate(node_network_receive_bytes_total{device!~"veth.*"}[8s]) * 8',
  'node_time_seconds - node_boot_time_seconds',
  'increase(node_context_switches_total[1m]) * on (instance) group_left (release) node_uname_info',
  'avg_over_time({__name__=~"node_load1|nothing"}[5s]) and up',
];

let server: Tessera;
const children: ChildProcess[] = [];

beforeAll(async () => {
  server = await startTessera({});
});
afterAll(async () => {
  await Promise.all(children.map(stop));
  await server.dispose();
});

async function stop(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

function start(command: string): ChildProcess {
  const env = {
    ...process.env,
    AWS_ACCESS_KEY_ID: server.accessKeyId,
    AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
  };
  children.push(
    spawn('sh', ['-c', `exec ${command}`], { cwd: server.dataDir, env, stdio: 'ignore' }),
  );
  return children.at(-1)!;
}

const address = async () => `127.0.0.1:${(await freePorts(1))[0]}`;
const save = (name: string, content: string) => writeFileSync(join(server.dataDir, name), content);

async function imported(
  store: string,
  source: string,
  database: string,
  from = Date.now() - 3_600_000,
) {
  const flags = {
    source,
    database,
    from: new Date(from).toISOString(),
    data: server.dataDir,
    progress: join(server.dataDir, 'progress'),
  };
  return await runCommand([
    'import',
    store,
    ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
  ]);
}

test('the panels of a node dashboard and imported history agree with Prometheus', {
  timeout: 400_000,
}, async () => {
  const [node, prometheus] = [await address(), await address()];
  const key = `${server.accessKeyId}:${server.secretAccessKey}`;
  const remote = {
    url: `${server.url}/api/v1/write?db=metrics&create=all`,
    authorization: { credentials: key },
    queue_config: { batch_send_deadline: '200ms', max_shards: 1 },
    metadata_config: { send_interval: '2s' },
  };
  const job = { job_name: 'node', scrape_interval: '1s', static_configs: [{ targets: [node] }] };
  save('prometheus.yml', JSON.stringify({ scrape_configs: [job], remote_write: [remote] }));
  const collectors = 'cpu loadavg meminfo netdev stat time uname'.replace(/\w+/g, '--collector.$&');
  const exporter = start(
    `prometheus-node-exporter --web.listen-address=${node} --collector.disable-defaults ${collectors}`,
  );
  start(
    `prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb --web.listen-address=${prometheus}`,
  );
  const client = promqlClient(server, 'metrics');
  const value = async (query: string) =>
    Number(matrixOf(await client.call('query', { query }))[0]?.values[0]?.[1]);
  await expect.poll(() => value('sum_over_time(up[5m])'), PATIENT).toBeGreaterThan(8);
  await stop(exporter);
  await expect.poll(() => value('max_over_time(up[4s])'), PATIENT).toBe(0);

  // Prometheus 2 includes the start of a range, so the steps lie between the scrapes.
  const end = Math.round((await value('timestamp(up)')) * 1000 - 1500) / 1000;
  for (const query of PANELS) {
    const range = { query, start: `${end - 60}`, end: `${end}`, step: '1' };
    const response = await fetch(
      `http://${prometheus}/api/v1/query_range?${new URLSearchParams(range)}`,
    );
    const expected = matrixOf((await response.json()) as ApiResponse);
    expect(expected, query).not.toEqual([]);
    expect(
      differenceOf(matrixOf(await client.call('query_range', range)), expected, { distance: 1e-9 }),
      query,
    ).toBeUndefined();
  }
  expect(await imported('prometheus', `http://${prometheus}`, 'history')).toMatchObject({
    code: 0,
  });
  for (const query of ['{job="node"}[1h]', '{job="node"}']) {
    const instant = { query, time: `${end}` };
    const response = await fetch(
      `http://${prometheus}/api/v1/query?${new URLSearchParams(instant)}`,
    );
    const found = matrixOf(await promqlClient(server, 'history').call('query', instant));
    expect(
      differenceOf(found, matrixOf((await response.json()) as ApiResponse), { share: 0 }),
    ).toBeUndefined();
  }
  const url = `${server.url.replace('//', `//${server.accessKeyId}:${encodeURIComponent(server.secretAccessKey)}@`)}/prometheus/metrics`;
  const promtool = (...args: string[]) => `${execFileSync('promtool', ['query', ...args])}`;
  expect(promtool('instant', url, 'up')).toContain(`up{instance="${node}", job="node"} => 0`);
  expect(promtool('range', url, 'node_load1')).toContain('node_load1');
  expect(promtool('series', '--match=node_load1', url)).toContain(node);
  expect(promtool('labels', url, 'job')).toBe('node\n');
  expect((await client.call('metadata')).data).toMatchObject({ node_load1: [{ type: 'gauge' }] });
});

test('history comes from VictoriaMetrics, or from a file of its export', {
  timeout: 400_000,
}, async () => {
  const url = `http://${await address()}`;
  start(`victoria-metrics -httpListenAddr=${new URL(url).host} -storageDataPath=victoria`);
  const nowMs = Date.now();
  const samples = Array.from(
    { length: 12_000 },
    (_, at) => [at % 999 ? at / 4 : -Infinity, BigInt(nowMs - 3_100_000 + 250 * at)] as const,
  );
  const series = [{ labels: { __name__: 'a:b', note: '"values":[NaN]' }, samples }];
  await expect.poll(() => promqlClient({ url }, 'any').write(series), PATIENT).toBeUndefined();
  await promqlClient(server, 'direct').write(series);
  const exported = async () => (await fetch(`${url}/api/v1/export?match[]=a:b`)).text();
  await expect.poll(exported, PATIENT).toContain(`${samples.at(-1)![1]}`);
  const file = join(server.dataDir, 'export.jsonl.gz');
  writeFileSync(file, gzipSync(await exported()));
  const all = (database: string) =>
    promqlClient(server, database).call('query', { query: 'a:b[2h]' });
  for (const [database, source] of Object.entries({ url, file })) {
    expect((await imported('victoriametrics', source, database)).stderr).toContain(
      'Imported 12,000 samples',
    );
    expect(await all(database)).toEqual(await all('direct'));
  }
  writeFileSync(file, gzipSync(await exported()).subarray(0, 999));
  expect(await imported('victoriametrics', file, 'cut')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('export.jsonl.gz'),
  });
});

test('an import of history counts stored and rounded samples apart from rejected ones', async () => {
  const timestamps = Array.from({ length: 6 }, (_, at) => Date.now() - 600_000 + 1000 * at);
  const labels = { __name__: 'ratio', title: 'a\u2028(b)' };
  const stored = [1, 1 / 3, 1 / 7].map((value, at) => [value, BigInt(timestamps[at]!)] as const);
  await promqlClient(server, 'overlap').write([{ labels, samples: stored }]);
  const [file, report] = [
    join(server.dataDir, 'overlap.jsonl'),
    join(server.dataDir, 'report.json'),
  ];
  const values = [1, 0.333333333333, 0.143, 4, 5, 6];
  writeFileSync(file, `${JSON.stringify({ metric: labels, values, timestamps })}\n`);
  const flags = ['--source', file, '--database', 'overlap', '--data', server.dataDir];
  const files = ['--report', report, '--progress', `${report}.progress`];
  const { code, stderr } = await runCommand(['import', 'victoriametrics', ...flags, ...files]);
  expect(stderr).toMatch(/Imported 3 samples.*\n2 were stored already.\n1 were rejected/);
  expect([code, JSON.parse(readFileSync(report, 'utf8'))]).toMatchObject([
    1,
    { succeeded: false, tables: [{ sourceRows: 6, copied: 3, rounded: 1, missing: 1 }] },
  ]);
});

test('an import of history resumes, and asks for less if the source has a limit', async () => {
  const from = Math.floor(Date.now() / 1000) * 1000 - 3_600_000;
  const starts: number[] = [];
  const source = createServer(async (request, response) => {
    const form = new URLSearchParams(`${await request.toArray()}`);
    const [first, end] = [1000 * Number(form.get('start')), 1000 * Number(form.get('end'))];
    if (end - first > 900_000) return response.writeHead(422).end('the limit is exceeded');
    if (starts.push(first) === 5) return response.writeHead(401).end('no longer');
    const timestamps = Array.from({ length: 60 }, (_, at) => from + 60_000 * at);
    return response.end(
      JSON.stringify({ metric: { __name__: 'x' }, timestamps, values: timestamps }),
    );
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void source.close());
  await once(source, 'listening');
  const run = () =>
    imported(
      'victoriametrics',
      `http://127.0.0.1:${(source.address() as AddressInfo).port}`,
      'resumed',
      from,
    );
  expect((await run()).stderr).toContain('answers 401: no longer');
  expect((await run()).stderr).toMatch(/Resuming at \d+%.*Imported 60 samples/s);
  // Each run first asks for the newest minute.
  expect(starts[6]).toBe(starts[4]);
});

test("the guide's alerts fire and resolve, and its rule is recorded", {
  timeout: 400_000,
}, async () => {
  const [manager, evaluator] = [await address(), await address()];
  const headers = { authorization: `Token ${server.accessKeyId}:${server.secretAccessKey}` };
  const alertsAt = async (celsius: number, rooms = ['cellar', 'attic']) => {
    await fetch(`${server.url}/write?db=plant&create=all`, {
      method: 'POST',
      headers,
      body: rooms.map((room) => `sensors,room=${room} celsius=${celsius}`).join('\n'),
    });
    return await (await fetch(`http://${manager}/api/v2/alerts`)).json();
  };
  for (const sql of [
    'CREATE SCHEMA plant',
    'CREATE TABLE plant.rooms (room varchar PRIMARY KEY, max_celsius double)',
    "INSERT INTO plant.rooms VALUES ('cellar', 18), ('attic', 35)",
  ])
    await rowsOf(server.query, sql);
  save('rules.yml', RULES);
  save('alertmanager.yml', 'route: {receiver: team}\nreceivers: [{name: team}]\n');
  start(
    'prometheus-alertmanager --config.file=alertmanager.yml --storage.path=alerts ' +
      `--web.listen-address=${manager} --cluster.listen-address=`,
  );
  const token = '"$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY"';
  start(
    `vmalert -rule=rules.yml -httpListenAddr=${evaluator} -notifier.url=http://${manager} ` +
      `-datasource.url=${server.url}/prometheus/plant/sensors -datasource.bearerToken=${token} ` +
      `-remoteWrite.url=${server.url}/prometheus/plant/recorded -remoteWrite.bearerToken=${token}`,
  );
  await expect
    .poll(() => alertsAt(31), PATIENT)
    .toMatchObject([{ labels: { alertname: 'TooWarm', room: 'cellar' } }]);
  await expect
    .poll(() => alertsAt(15, ['cellar']), PATIENT)
    .toMatchObject([{ labels: { alertname: 'SensorSilent', room: 'attic' } }]);
  await expect.poll(() => alertsAt(15), PATIENT).toEqual([]);
  const recorded = () =>
    promqlClient(server, 'plant/recorded').call('query', { query: 'plant:celsius:max' });
  await expect.poll(recorded, PATIENT).toHaveProperty('data.result.0.value.1', '15');
});
