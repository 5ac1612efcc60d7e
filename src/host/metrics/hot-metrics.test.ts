import * as prom from 'prom-client';
import { expect, test } from 'vitest';
import * as hot from './hot-metrics.ts';

function scrape({ Counter, Histogram }: typeof hot): Promise<string> {
  const registry = new prom.Registry();
  const common = { help: 'Help.', registers: [registry] };
  const labelNames = ['operation', 'status'];
  const buckets = [0.001, 0.5, 2];
  new Counter({ name: 'unused_total', ...common });
  new Counter({ name: 'unused_labelled_total', labelNames, ...common });
  new Histogram({ name: 'unused_seconds', buckets, ...common });
  const plain = new Counter({ name: 'plain_total', ...common });
  const labelled = new Counter({ name: 'labelled_total', labelNames, ...common });
  const time = new Histogram({ name: 'plain_seconds', buckets, ...common });
  const times = new Histogram({ name: 'labelled_seconds', labelNames, buckets, ...common });
  plain.inc();
  for (const [at, value] of [0, 0.001, 0.002, 0.5, 2, 3, 0, 7].entries()) {
    const labels = { operation: at % 3 === 0 ? 'a"b' : 'c', status: at < 4 ? 200 : '200' };
    plain.inc(value);
    labelled.inc(labels);
    labelled.inc({ operation: 'd', status: at }, value);
    time.observe(value);
    times.observe(labels, value);
  }
  return registry.metrics();
}

test('counters and histograms are scraped exactly like those of prom-client', async () => {
  expect(await scrape(hot)).toBe(await scrape(prom as unknown as typeof hot));
});
