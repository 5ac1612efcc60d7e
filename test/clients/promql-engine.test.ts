/** Compares random expressions with Prometheus's engine. PROMQL_SEED and PROMQL_QUERIES vary them. */
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { scaled } from '../harness/scale.ts';
import {
  type ApiResponse,
  differenceOf,
  matrixOf,
  promqlClient,
  type Query,
} from '../promql/client.ts';
import { RandomMetrics } from '../promql/random-queries.ts';
import { installed, QUICK_GO_BUILD, runInstaller } from '../support/clients/installed-tools.ts';
import type { SentSeries } from '../support/clients/messages.ts';
import { startClockedServer } from '../support/servers/clocked-server.ts';

const ENGINE = 'github.com/prometheus/prometheus/promql@v0.314.0';
const SEED = Number(process.env['PROMQL_SEED'] ?? 1);
const QUERIES = Number(process.env['PROMQL_QUERIES'] ?? scaled(1500));
const START = 1_767_225_600;

function expectedOf(all: readonly SentSeries[], queries: readonly Query[]): ApiResponse[] {
  const directory = installed([ENGINE], (target) => {
    execFileSync('go', ['-C', target, 'mod', 'init', 'engine'], { stdio: 'ignore' });
    runInstaller('go', '-C', target, 'get', ENGINE);
  });
  const series = all.map(({ labels, samples }) => ({
    labels,
    samples: samples.map((each) => each.map((cell) => (Object.is(cell, -0) ? '-0' : `${cell}`))),
  }));
  const program = resolve('test/clients/programs/promql-engine.go');
  const options = { input: JSON.stringify({ series, queries }), maxBuffer: 2 ** 30 };
  const output = execFileSync('go', ['-C', directory, 'run', ...QUICK_GO_BUILD, program], options);
  return `${output}`
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

function problemOf(actual: ApiResponse, expected: ApiResponse): string | undefined {
  if (!(actual.error || expected.error))
    return differenceOf(matrixOf(actual), matrixOf(expected), { distance: 1e-9 });
  return actual.error && expected.error
    ? undefined
    : `${actual.error} instead of ${expected.error}`;
}

test('hot, sealed and rewritten rows give its results', {
  ...needs('go'),
  timeout: 1_200_000,
}, async () => {
  const random = new RandomMetrics(SEED, START);
  const series = random.series();
  const queries = Array.from({ length: QUERIES }, () => random.query());
  const expected = expectedOf(series, queries);
  const clocked = await startClockedServer({ tileRows: 100_000 });
  onTestFinished(() => clocked.server.dispose());
  const clients = ['sealed', 'both', 'hot'].map((table) =>
    promqlClient(clocked.server, `labs/${table}`),
  );
  const allBut = (third: number) =>
    series.map(({ labels, samples }) => ({
      labels,
      samples: samples.filter((_, at) => at % 3 !== third),
    }));
  await clients[0]!.write(series);
  await clients[1]!.write(allBut(0));
  await clocked.advance('2d');
  await clients[1]!.write(allBut(1));
  await clients[2]!.write(series);

  const problems = [];
  for (const [at, query] of queries.entries()) {
    const problem = problemOf(await clients[at % 3]!.ask(query), expected[at]!);
    if (problem)
      problems.push(
        `${query.query} from ${query.start} by ${query.step}: ${problem.slice(0, 300)}`,
      );
  }
  expect(
    problems.length,
    problems
      .sort((a, b) => a.length - b.length)
      .slice(0, 20)
      .join('\n'),
  ).toBe(0);
  expect(expected.filter(({ data }) => data?.result?.length > 0).length).toBeGreaterThan(
    QUERIES / 2,
  );
});
