/** What a process says is wrong with it, by what its metrics are. */
import { Counter, Gauge, Registry } from 'prom-client';
import { expect, test, vi } from 'vitest';
import { Findings, findIn } from './findings.ts';
import type { Sample } from './metric-values.ts';

const DAY_MS = Date.parse('2027-01-01');

function sample(values: Readonly<Record<string, number>>): Sample {
  return new Map(
    Object.entries(values).map(([series, value]) => {
      const [, name = '', label = '', text = ''] = /^(\w+)(?:\{(\w+)=(\w+)\})?$/.exec(series) ?? [];
      return [name, [{ labels: label === '' ? {} : { [label]: text }, value }]];
    }),
  );
}

const found = (now: Readonly<Record<string, number>>, before: typeof now = {}) =>
  findIn(sample(now), sample(before), DAY_MS)
    .filter(({ name }) => name !== 'node-old')
    .map(({ text }) => text);

test('nothing is wrong with a process that has nothing to say', () => {
  expect(found({})).toEqual([]);
});

test.each([
  [{ tessera_disk_size_bytes: 100, tessera_disk_free_bytes: 5 }, 'The disk is 95 % full.'],
  [
    { tessera_memory_used_bytes: 91, tessera_memory_limit_bytes: 100 },
    'The memory for new rows is 91 % full.',
  ],
  [
    { 'tessera_table_key_measure_names{table=readings}': 2 },
    'A primary key can occur twice in readings, under different measure names.',
  ],
  [
    { tessera_access_user_keys_unusable: 2 },
    '2 keys of users do not work, because the access keys that encrypt them were removed.',
  ],
  [
    { tessera_accepts_loss: 1 },
    'It runs with --accept-loss, so its next start would pass over lost data too.',
  ],
  [{ tessera_clock_ahead_seconds: 60 }, 'The clock of its machine is 60 s ahead.'],
  [{ tessera_cluster_clock_ahead_seconds: -90 }, 'The clock of its machine is 90 s behind.'],
  [{ 'tessera_cluster_nats_server_ready{server=b}': 0 }, 'The NATS server b is down or behind.'],
  [
    { 'tessera_cluster_nats_server_outdated{server=b}': 1 },
    'The version of the NATS server b can lose rows, and hang on a full disk.',
  ],
  [
    { 'tessera_cluster_nats_store_used_ratio{server=a}': 0.85 },
    'The store of the NATS server a is almost full.',
  ],
  [
    { 'tessera_cluster_nats_stream_used_ratio{stream=metadata}': 0.85 },
    'The NATS stream metadata has almost reached its limit.',
  ],
  [{ 'tessera_cluster_members{zone=c}': 0 }, 'All members of zone c are down.'],
  [
    { tessera_tls_certificate_expiry_timestamp_seconds: DAY_MS / 1000 + 86_400 },
    'The TLS certificate expires on 2027-01-02.',
  ],
  [
    { tessera_backup_missing: 1, tessera_magnetic_objects: 3 },
    'The server has run for more than a day and has data, but no backup.',
  ],
])('%j: %s', (metrics, text) => {
  expect(found(metrics)).toEqual([text]);
});

test('a refused write counts for ten minutes', () => {
  const refused = { 'tessera_ingest_requests_throttled_total{reason=disk}': 3 };
  expect(found(refused)).toHaveLength(1);
  expect(found(refused, refused)).toEqual([]);
});

test('findings are told and counted, until their cause is gone', async () => {
  const registry = new Registry();
  const findings = new Findings(registry);
  const registers = [registry];
  const lost = new Gauge({ name: 'tessera_magnetic_objects_lost', help: '-', registers });
  new Gauge({ name: 'tessera_findings', help: '-', labelNames: ['finding'], registers });
  const failed = new Counter({ name: 'tessera_tile_work_failed_total', help: '-', registers });
  let due: (() => void) | undefined;
  const after = (_: number, callback: () => void) => {
    due = callback;
    return () => {};
  };
  const poll = async () => {
    const callback = await vi.waitUntil(() => due);
    due = undefined;
    callback();
  };
  findings.watch({ after });
  lost.set(2);
  const names = async () => (await findings.current()).map(({ name }) => name);
  await poll();
  await vi.waitFor(async () => expect(await names()).toContain('objects-lost'));
  expect(await registry.metrics()).toContain('tessera_findings{finding="objects-lost"} 1');
  lost.set(0);
  failed.inc(5);
  await poll();
  await vi.waitFor(async () => expect(await names()).toContain('tile-work-fails'));
  expect(await names()).not.toContain('objects-lost');
});
