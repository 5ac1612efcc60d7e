/** Prometheus's own engine evaluates the alert rules on the real metrics of a process of each role. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';
import { cluster, shareCluster } from './shared-cluster.ts';

const RULES = resolve('deploy', 'prometheus', 'alerts.yaml');
const ROLES = ['single', 'member', 'ingest', 'query', 'worker', 'gateway'];
const FLAGS = { a: [], b: ['--role', 'ingest'], c: ['--role', 'query'] };
/** The time for which a scrape is repeated, which is more than any rule waits. */
const MINUTES = 70;

shareCluster([], { workers: 1, argsOf: (zone) => FLAGS[zone] });

let processes: readonly Tessera[];
beforeAll(async () => {
  const members = (['a', 'b', 'c'] as const).map(cluster.member);
  processes = [await startTessera(), ...members, ...cluster.workers, await cluster.startGateway()];
});
afterAll(() => processes?.[0]?.dispose());

const scrape = () =>
  Promise.all(processes.map(async ({ url }) => (await fetch(`${url}/metrics`)).text()));

/** Returns promtool's complaint unless just this process is reported, after it has gone down. */
async function evaluate(selector: string, down?: string): Promise<string> {
  const rules = readFileSync(RULES, 'utf8');
  const input_series = (await scrape()).flatMap((text, at) => {
    const target = `job="any",instance="${ROLES[at]}"`;
    const isDown = ROLES[at] === down;
    const samples = [...text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)];
    const own = samples
      .filter(([, name]) => rules.includes(name!))
      .map(([, name, labels = '', value]) => ({
        series: `${name}{${target},${labels}}`,
        values: `${value}+0x${isDown ? 10 : MINUTES}`,
      }));
    return [...own, { series: `up{${target}}`, values: `1+0x10 ${isDown ? 0 : 1}+0x${MINUTES}` }];
  });
  const expr = `sum by (alertname, instance) (ALERTS{alertstate="firing",${selector}})`;
  const exp_samples = down
    ? [{ labels: `{alertname="TesseraDown",instance="${down}"}`, value: 1 }]
    : [];
  const promql_expr_test = [{ expr, eval_time: `${MINUTES}m`, exp_samples }];
  const file = join(processes[0]!.dataDir, 'rules-test.json');
  const tests = [{ interval: '1m', input_series, promql_expr_test }];
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], {
    encoding: 'utf8',
  });
  return status === 0 ? '' : `${stdout}${stderr}`;
}

test('every metric of the rules is exported by some role', async () => {
  const exported = (await scrape()).join('');
  const names = readFileSync(RULES, 'utf8').match(/tessera_\w+/g) ?? [];
  const isExported = (name: string) => exported.includes(`# TYPE ${name.replace(/_bucket$/, '')} `);
  expect(names.filter((name) => !isExported(name))).toEqual([]);
});

test('no alert fires while all are healthy', async () => {
  // A busy test machine does block event loops.
  const firing = () => evaluate('alertname!="TesseraEventLoopBlocked"');
  await expect.poll(firing, { timeout: 60_000, interval: 1000 }).toBe('');
});

test.each(ROLES)('TesseraDown fires for the role %s', async (role) => {
  expect(await evaluate('alertname="TesseraDown"', role)).toBe('');
});
