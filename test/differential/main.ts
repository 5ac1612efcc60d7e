/**
 * `npm run differential`: runs campaigns of generated queries, one for each seed, and prints the
 * differences that they find. Exits with 1 if there are any.
 */
import { parseArgs } from 'node:util';
import { runCampaign, summaryOf } from './campaign.ts';
import { EXECUTORS } from './database.ts';

const USAGE =
  'usage: npm run differential -- [--seed N] [--seeds N] [--queries N] [--layouts N] [--executor PREFIX] [--trino URL] [--verbose]';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '1' },
    queries: { type: 'string', default: '1000' },
    layouts: { type: 'string', default: '7' },
    executor: { type: 'string', default: '' },
    trino: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
});

function numberOf(name: 'seed' | 'seeds' | 'queries' | 'layouts'): number {
  const number = Number(values[name]);
  if (Number.isSafeInteger(number) && number > 0) return number;
  process.stderr.write(`--${name} must be a positive integer\n${USAGE}\n`);
  process.exit(2);
}

const options = {
  queries: numberOf('queries'),
  layouts: numberOf('layouts'),
  executors: EXECUTORS.filter((name) => name.startsWith(values.executor)),
  trinoUrl: values.trino,
};
for (let seed = numberOf('seed'); seed < numberOf('seed') + numberOf('seeds'); seed++) {
  const report = await runCampaign({ ...options, seed, findingsMax: 10 });
  const lines = [
    `seed ${seed}: ${summaryOf(report)}`,
    ...(values.verbose ? [...report.rejected, ...new Set(report.unevaluated)] : []),
    ...report.findings,
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
  if (report.findings.length > 0) process.exitCode = 1;
}
