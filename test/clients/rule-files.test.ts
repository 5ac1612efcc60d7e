/** Prometheus's rule files, compared with promtool, and alerts in a real Alertmanager. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { freePorts } from '../../src/cli/processes/free-ports.ts';
import { matrixOf, numberOf, promqlClient } from '../promql/client.ts';
import { compressed, requestOf, type SentSeries } from '../support/clients/messages.ts';
import { type ClockedServer, clockedServerOf } from '../support/servers/clocked-server.ts';
import { runCommand, startTessera } from '../support/servers/tessera.ts';

const RULES = join(import.meta.dirname, 'rules.yml');
const START_MS = Date.UTC(2026, 0, 1);
const MINUTES = 24;
const NUMBERS = [
  0,
  0.5,
  2.5,
  0.125,
  -0.00012345,
  59.99,
  99.995,
  3725,
  999999,
  1234567,
  1.7e9 + 0.25,
  -90061,
  1e15,
  Infinity,
];

/** The value of each series in a minute: `_` if it has no sample, or `stale`. */
const SERIES: Record<string, (minute: number) => number | '_' | 'stale'> = {
  'up{instance="a.example.com:9100",job="web"}': (m) =>
    Number(![3, 4, 8, 9, 10, 11, 12].includes(m)),
  'up{instance="b.example.com:9100",job="web"}': (m) =>
    m < 14 ? 1 : m < 18 ? 0 : m === 18 ? 'stale' : '_',
  'up{instance="c.example.com:9100",job="batch"}': (m) =>
    m < 5 ? 1 : m === 5 ? 'stale' : m < 15 ? '_' : 1,
  'requests_total{code="200",instance="a.example.com:9100"}': (m) =>
    1000 + 30 * m + 300 * (Math.min(Math.max(m, 4), 9) - 4) + 120 * Number(m > 13),
  'requests_total{code="500",instance="a.example.com:9100"}': (m) => 1000 + Math.floor(m / 7),
  'requests_total{code="200",instance="b.example.com:9100"}': (m) => (m < 12 ? 1000 + 90 * m : '_'),
  'disk_free_bytes{mountpoint="/"}': (m) => (m < 16 ? 6e9 - 3e8 * m : 9e9),
  'disk_free_bytes{mountpoint="/var lib"}': (m) => 4e9 - 1.23e8 * m,
  ...Object.fromEntries(NUMBERS.map((value, at) => [`number{at="${at}"}`, () => value])),
};
const RECORDED = [
  'instance:requests:rate',
  'instance:errors:ratio',
  'fleet:requests:rate',
  'fleet:constant',
  'alerts:firing:count',
  // promtool cannot expect NaN, but this is 1 for it.
  'fleet:spare:ratio != bool fleet:spare:ratio',
  'ALERTS',
  'count_over_time(ALERTS{alertname!="Numbers"}[630s])',
];

type ListedAlert = Record<'labels' | 'annotations', Record<string, string>> & { state: string };
/** A group of rules, or one of its rules. */
type Listed = { name: string; file: string; interval: number; rules: readonly Listed[] };

let clocked: ClockedServer;
let manager: string;

beforeAll(async () => {
  manager = `127.0.0.1:${(await freePorts(1))[0]}`;
  const args = [
    '--clock',
    'manual',
    '--clock-start',
    `${START_MS}`,
    '--alert-destinations',
    `am=alertmanager:http://${manager}`,
  ];
  clocked = clockedServerOf(await startTessera({ args }));
});
afterAll(() => clocked?.server.dispose());

const importRules = (database: string, ...args: readonly string[]) =>
  runCommand([
    'import',
    'prometheus-rules',
    ...args,
    '--database',
    database,
    '--data',
    clocked.server.dataDir,
  ]);

function save(name: string, content: string | Uint8Array): string {
  writeFileSync(join(clocked.server.dataDir, name), content);
  return join(clocked.server.dataDir, name);
}

async function write(database: string, series: readonly SentSeries[]): Promise<void> {
  const { url, accessKeyId, secretAccessKey } = clocked.server;
  const response = await fetch(`${url}/api/v1/write?db=${database}&create=all`, {
    method: 'POST',
    headers: { authorization: `Bearer ${accessKeyId}:${secretAccessKey}` },
    body: compressed(requestOf(series)),
  });
  expect(response.status, await response.text()).toBe(204);
}

function samplesAt(minute: number): readonly SentSeries[] {
  return Object.entries(SERIES).flatMap(([selector, valueAt]) => {
    const pairs = [...selector.matchAll(/(\w+)="(.*?)"/g)].map(([, name, text]) => [name, text]);
    const labels = { __name__: selector.split('{')[0]!, ...Object.fromEntries(pairs) };
    const value = valueAt(minute);
    return value === '_' ? [] : { labels, samples: [[value, BigInt(START_MS + 60_000 * minute)]] };
  });
}

test('a rule file fires and records as under promtool, at every evaluation', async () => {
  await write('metrics', samplesAt(0));
  const imported = await importRules('metrics', RULES);
  expect([imported.code, imported.stderr]).toEqual([
    0,
    expect.stringContaining('Rules: 12 created.'),
  ]);

  const { call } = promqlClient(clocked.server, 'metrics');
  const alertTests: object[] = [];
  const seriesTests: object[] = [];
  const fired = new Set<string>();
  for (let minute = 0; minute < MINUTES; minute++) {
    if (minute > 0) await write('metrics', samplesAt(minute));
    await clocked.advance(minute > 0 ? '1m' : '0s');
    const alerts: readonly ListedAlert[] = (await call('alerts')).data.alerts;
    for (const alertname of [
      'InstanceDown',
      'JobMissing',
      'Busy',
      'DiskFills',
      'Numbers',
      'RuleFailing',
    ]) {
      const firing = alerts.filter(
        (each) => each.state === 'firing' && each.labels['alertname'] === alertname,
      );
      if (firing.length > 0) fired.add(alertname);
      const exp_alerts = firing.map(({ labels, annotations }) => ({
        exp_labels: labels,
        exp_annotations: annotations,
      }));
      alertTests.push({ eval_time: `${minute}m`, alertname, exp_alerts });
    }
    for (const expr of RECORDED) {
      const exp_samples = matrixOf(await call('query', { query: expr })).map(
        ({ metric, values }) => ({
          labels: `{${Object.entries(metric).map(([name, text]) => `${name}=${JSON.stringify(text)}`)}}`,
          value: numberOf(values[0]![1]),
        }),
      );
      seriesTests.push({ eval_time: `${minute}m`, expr, exp_samples });
    }
  }
  expect([...fired].sort()).toEqual(['Busy', 'DiskFills', 'InstanceDown', 'JobMissing', 'Numbers']);

  const input_series = Object.entries(SERIES).map(([series, valueAt]) => ({
    series,
    values: Array.from({ length: MINUTES }, (_, minute) =>
      `${valueAt(minute)}`.replace('Infinity', 'Inf'),
    ).join(' '),
  }));
  const tests = [
    { interval: '1m', input_series, alert_rule_test: alertTests, promql_expr_test: seriesTests },
  ];
  const file = save(
    'promtool.yml',
    stringify({ rule_files: [RULES], evaluation_interval: '1m', tests }),
  );
  expect(execFileSync('promtool', ['test', 'rules', file], { encoding: 'utf8' })).toContain(
    'SUCCESS',
  );
});

test("Prometheus's API lists the groups with their rules in order", async () => {
  const { call } = promqlClient(clocked.server, 'metrics');
  const groups: readonly Listed[] = (await call('rules')).data.groups;
  expect(
    groups.map(({ name, file, interval, rules }) => [name, file, interval, rules.length]).sort(),
  ).toEqual([
    ['disks', RULES, 60, 2],
    ['node', RULES, 60, 10],
  ]);
  const [node]: [Listed] = (await call('rules', { type: 'alert', 'rule_group[]': 'node' })).data
    .groups;
  expect(node.rules.map(({ name }) => name)).toEqual([
    'InstanceDown',
    'JobMissing',
    'Busy',
    'Busy',
  ]);
  expect(node.rules[0]).toMatchObject({
    type: 'alerting',
    query: 'up == 0',
    duration: 120,
    health: 'ok',
    state: 'inactive',
  });
  expect((await call('rules', { type: 'other' })).errorType).toBe('bad_data');
});

test('ALERTS has the samples that another Prometheus has stored, beside the own ones', async () => {
  const { call } = promqlClient(clocked.server, 'metrics');
  const labels = { __name__: 'ALERTS', alertname: 'Elsewhere', alertstate: 'firing' };
  const same = { __name__: 'ALERTS', alertname: 'Numbers', alertstate: 'firing', at: '0' };
  const samples = [[1, BigInt((await clocked.now()) - 1)]] as const;
  await write(
    'metrics',
    [labels, same].map((each) => ({ labels: each, samples })),
  );
  const query = 'count by (alertname) (ALERTS{alertname=~"Elsewhere|Numbers"})';
  const counts = matrixOf(await call('query', { query })).map(({ metric, values }) => [
    metric['alertname'],
    values[0]![1],
  ]);
  expect(counts.sort()).toEqual([
    ['Elsewhere', '1'],
    ['Numbers', `${NUMBERS.length}`],
  ]);
});

test('a real Alertmanager gets what it has missed, and names outside of ASCII', async () => {
  await clocked.rows('CREATE DATABASE plant');
  await clocked.rows(
    'CREATE TABLE plant.readings ("Gerät" varchar, time timestamp, celsius double)',
  );
  await clocked.rows(
    `INSERT INTO plant.readings ("Gerät", time, celsius) VALUES ('冷凍庫', now(), -3)`,
  );
  await clocked.rows(`CREATE ALERT plant."zu_wärm" EVERY 1m WITH (severity = 'critical') AS
    SELECT "Gerät", max(celsius) AS "°C" FROM plant.readings WHERE time > ago(2m) GROUP BY 1`);
  await clocked.advance('0s');
  const config = save('alertmanager.yml', 'route: {receiver: none}\nreceivers: [{name: none}]\n');
  const args = [
    `--config.file=${config}`,
    `--storage.path=${config}.data`,
    `--web.listen-address=${manager}`,
  ];
  const child = spawn('prometheus-alertmanager', [...args, '--cluster.listen-address='], {
    stdio: 'ignore',
  });
  onTestFinished(async () => void (child.kill('SIGKILL') && (await once(child, 'exit'))));
  const ofPlant = async () =>
    await (await fetch(`http://${manager}/api/v2/alerts?filter=tessera_database=plant`)).json();
  await expect.poll(ofPlant, { timeout: 60_000, interval: 250 }).toMatchObject([
    {
      labels: { alertname: 'zu_wärm', U__Ger_e4_t: '冷凍庫', severity: 'critical' },
      annotations: { summary: '°C = -3' },
      status: { state: 'active' },
    },
  ]);
  await clocked.advance('3m');
  await expect.poll(ofPlant, { timeout: 60_000, interval: 250 }).toEqual([]);
});

describe('tessera import prometheus-rules', () => {
  const fileOf = (...rules: readonly string[]) =>
    `groups:\n- name: g\n  rules:\n${rules.map((rule) => `  - {${rule}}\n`).join('')}`;
  const names = async (database: string) =>
    (await clocked.rows(`SHOW ALERTS FROM ${database}`)).map(([, name]) => name);

  test('lists what is not supported, imports the rest, and fails', async () => {
    const file = save(
      'mixed.yml',
      `${fileOf(
        'alert: Good, expr: up == 0, debug: true, annotations: {at: "{{ $externalURL }}"}',
        'alert: Function, expr: up, annotations: {a: "{{ $value | toTime }}"}',
        'alert: Define, expr: up, annotations: {a: \'{{ define "x" }}{{ end }}\'}',
        'alert: Field, expr: up, fro: 5m',
        'alert: Duration, expr: up, for: soon',
        'alert: State, expr: ALERTS_FOR_STATE',
        'record: MetricsQL, expr: rollup(up)',
      )}- {name: h, type: graphite, rules: [{alert: Graphite, expr: a.b}]}\n`,
    );
    const missing = await importRules('mixed', file);
    expect([missing.code, missing.stderr]).toEqual([1, expect.stringContaining('add --create')]);
    const { code, stderr } = await importRules('mixed', file, '--create');
    expect([code, ...stderr.split('\n').filter((line) => /^([gh]\/|Rules)/.test(line))]).toEqual([
      1,
      'g/Good: debug has no effect',
      'g/Good: $externalURL is empty',
      expect.stringMatching(/^g\/Function: not imported: .*the function "toTime" is not supported/),
      expect.stringMatching(/^g\/Define: not imported: .*\{\{define\}\} is not supported/),
      'g/Field: not imported: the field fro of an alert is not supported',
      "g/Duration: not imported: for is 'soon', which is not a duration such as 5m",
      'g/State: not imported: there is no metric ALERTS_FOR_STATE',
      expect.stringMatching(/^g\/MetricsQL: not imported: .*rollup/),
      'h/Graphite: not imported: groups of the type graphite are not supported',
      'Rules: 1 created, 7 not imported.',
    ]);
    expect(await names('mixed')).toEqual(['g/Good']);
  });

  test('applies the changes of a file, and drops or takes over rules only if told to', async () => {
    const [a, b] = ['alert: A, expr: up == 0', 'alert: B, expr: up == 1'];
    const file = save('own.yml', fileOf(a, b));
    const verdict = async (...args: string[]) => (await importRules('again', ...args)).stderr;
    expect(await verdict(file, '--create')).toContain('Rules: 2 created.');
    save('own.yml', fileOf(a, `${b}, for: 1h`));
    expect(await verdict(file, '--dry-run')).toContain(
      '1 unchanged, 1 replaced. This was a dry run',
    );
    expect(await verdict(file)).toContain('Rules: 1 unchanged, 1 replaced.');
    save('own.yml', fileOf(a));
    expect(await verdict(file)).toContain('g/B: not in the files any more, but still runs');
    const other = save('other.yml', fileOf(a));
    expect(await verdict(other, '--prune')).toContain(`${file} has defined a rule of this name`);
    expect(await names('again')).toEqual(['g/A', 'g/B']);
    expect(await verdict(other, '--replace', '--prune')).toContain('Rules: 1 replaced.');
    expect(await verdict(file, '--replace')).toContain('Rules: 1 replaced.');
    mkdirSync(join(clocked.server.dataDir, 'moved'));
    const moved = save('moved/own.yml', fileOf(a));
    expect(await verdict(moved, '--replace', '--prune')).toContain('Rules: 1 replaced, 1 dropped.');
    expect(await names('again')).toEqual(['g/A']);
  });

  test('reads a file however it was saved, or names the cause', async () => {
    const text = readFileSync(RULES, 'utf8').replace('InstanceDown', 'Ausgefällt');
    const file = save('saved.yml', text);
    expect((await importRules('saved', file, '--create')).stderr).toContain('12 created');
    const resource = `kind: PrometheusRule\nspec:\n${text.replace(/^(?=.)/gm, '  ')}---\n`;
    for (const form of [
      `\ufeff${text.replaceAll('\n', '\r\n')}`,
      Buffer.from(`\ufeff${text}`, 'utf16le'),
      resource,
    ]) {
      save('saved.yml', form);
      expect((await importRules('saved', file)).stderr).toContain('Rules: 12 unchanged.');
    }
    for (const [form, cause] of [
      [Buffer.from(text, 'latin1'), 'it is not encoded as UTF-8'],
      ['groups: [', 'it is not valid YAML'],
      ['scrape_configs: []', 'it is not a rule file'],
    ] as const) {
      save('saved.yml', form);
      expect(await importRules('saved', file)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(cause),
      });
    }
  });
});
