import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { sumSamples, withoutGauges } from './metric-samples.ts';

/** The metrics of a thread that has served these requests, each with a name and a duration. */
function metricsOf(requests: readonly (readonly [string, number])[]): Promise<string> {
  const registry = new Registry();
  const about = { help: 'Help.', labelNames: ['name'], registers: [registry] };
  const counter = new Counter({ ...about, name: 'requests_total' });
  const histogram = new Histogram({ ...about, name: 'seconds', buckets: [1, 2] });
  const gauge = new Gauge({ name: 'open', help: 'Help.', registers: [registry] });
  for (const [name, seconds] of requests) {
    counter.inc({ name });
    histogram.observe({ name }, seconds);
    gauge.inc();
  }
  return registry.metrics();
}

test('the metrics of threads add up to those of one thread that has done all the work', async () => {
  const work = [
    [],
    [['a b', 0.5]],
    [
      ['a b', 1.5],
      ['c', 3],
    ],
  ] as const;
  const [main = '', ...others] = await Promise.all(work.map(metricsOf));
  expect(sumSamples(main, ['', ...others])).toBe(await metricsOf(work.flat()));
});

test('a thread that has ended keeps its counts, but has nothing open', async () => {
  const sum = sumSamples(await metricsOf([]), [withoutGauges(await metricsOf([['a', 1]]))]);
  expect(sum).toContain('requests_total{name="a"} 1\n');
  expect(sum).toContain('\nopen 0\n');
});
