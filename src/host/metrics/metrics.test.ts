import { Counter, Gauge, Histogram } from 'prom-client';
import { expect, test } from 'vitest';
import { createRegistry } from './metrics.ts';

test('a renamed metric is also exported under its alias, whose help names the replacement', async () => {
  const registry = createRegistry();
  const name = 'tessera_wal_entries_total';
  const entries = new Counter({
    name,
    help: 'Entries.',
    labelNames: ['log'],
    registers: [registry],
  });
  entries.inc({ log: 'shard-0' }, 3);
  const alias = 'tessera_log_entries_total';
  expect(await registry.metrics()).toContain(`
# HELP ${name} Entries.
# TYPE ${name} counter
${name}{log="shard-0"} 3

# HELP ${alias} Deprecated: use ${name}, which has the same values.
# TYPE ${alias} counter
${alias}{log="shard-0"} 3
`);
});

test('the alias of a histogram has its buckets, sum and count', async () => {
  const registry = createRegistry();
  const name = 'tessera_wal_fsync_duration_seconds';
  new Histogram({ name, help: 'Syncs.', buckets: [1], registers: [registry] }).observe(0.5);
  expect(await registry.metrics()).toContain(`
# TYPE tessera_log_fsync_duration_seconds histogram
tessera_log_fsync_duration_seconds_bucket{le="1"} 1
tessera_log_fsync_duration_seconds_bucket{le="+Inf"} 1
tessera_log_fsync_duration_seconds_sum 0.5
tessera_log_fsync_duration_seconds_count 1
`);
});

test('a gauge is collected once per scrape, so that its alias has the same value', async () => {
  const registry = createRegistry();
  new Gauge({
    name: 'tessera_memory_cache_bytes',
    help: 'Bytes.',
    registers: [registry],
    collect() {
      this.inc();
    },
  });
  const text = await registry.metrics();
  expect(text).toContain('\ntessera_memory_cache_bytes 1\n');
  expect(text).toContain('\ntessera_memory_brought_bytes 1\n');
});

test('an alias is not exported by a process that lacks its metric', async () => {
  expect(await createRegistry().metrics()).not.toContain('Deprecated: use');
});
