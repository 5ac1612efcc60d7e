/**
 * Checks that the alert rules for Prometheus, and the dashboard of the server, name metrics, labels
 * and runbooks that exist.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const ROOT = join(import.meta.dirname, '..', '..');
const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

const rules = read('deploy/prometheus/alerts.yaml');
const expressions = [...rules.matchAll(/^ +expr: (.+)$/gm)].map(([, text = '']) => text);

/** The labels of each metric, as the reference has them. A histogram has three series. */
const metrics = new Map(
  [
    ...read('docs/reference/metrics.md').matchAll(/^\| `(tessera_\w+)`((?: `\w+`)*) \| (\w+) /gm),
  ].flatMap(([, name = '', labels = '', type]) => {
    const own = [...labels.matchAll(/\w+/g)].map(String);
    const ends = type === 'histogram' ? ['_bucket', '_sum', '_count'] : [''];
    return ends.map((end) => [name + end, own] as const);
  }),
);

/** Labels that Prometheus itself gives a metric, and `le` of histograms. */
const GIVEN = ['instance', 'le'];

test('every alert has one expression and one runbook', () => {
  const alerts = rules.match(/^ +- alert: \w+$/gm) ?? [];
  expect(alerts.length).toBeGreaterThan(10);
  expect(new Set(alerts).size).toBe(alerts.length);
  expect(expressions).toHaveLength(alerts.length);
  expect(rules.match(/runbook: /g)).toHaveLength(alerts.length);
});

/** Grafana puts in the chosen servers, and a time that suits the graph. */
const shown = [...read('deploy/grafana/server.json').matchAll(/"expr": (".+")/g)].map(
  ([, text = '']) => JSON.parse(text) as string,
);

test('the dashboard has more than one graph', () => {
  expect(shown.length).toBeGreaterThan(10);
});

test.each([...expressions, ...shown])(
  '%s uses only metrics and labels that the server exports',
  (expression) => {
    const names = expression.match(/tessera_\w+/g) ?? [];
    expect(names.filter((name) => !metrics.has(name))).toEqual([]);
    const labels = [...expression.matchAll(/by \(([^)]*)\)|[{,](\w+)=/g)].flatMap(
      ([, grouped, matched]) => grouped?.split(', ') ?? [matched],
    );
    const known = [...GIVEN, ...names.flatMap((name) => metrics.get(name) ?? [])];
    expect(labels.filter((label) => !known.includes(label ?? ''))).toEqual([]);
  },
);

test("every alert's runbook exists", () => {
  for (const [, file = '', anchor] of rules.matchAll(/runbook: ([^#\s]+)(?:#(\S+))?/g)) {
    expect(existsSync(join(ROOT, file)), file).toBe(true);
    const headings = [...read(file).matchAll(/^#+ (.+)$/gm)].map(([, text = '']) =>
      text.toLowerCase().replaceAll(' ', '-'),
    );
    if (anchor !== undefined) expect(headings).toContain(anchor);
  }
});
