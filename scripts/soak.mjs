/**
 * `npm run soak -- MINUTES [--seed N] [--only CAMPAIGN,…] [--trino URL]`: runs the campaigns of
 * tests/campaigns.mjs with new seeds, for about the given time. It then prints what each has
 * covered, and the commands that reproduce any failures.
 */
import { createRequire } from 'node:module';
import { availableParallelism } from 'node:os';
import { relative } from 'node:path';
import { parseArgs } from 'node:util';
import { otherNode, testNode } from './other-node.mjs';
import { CAMPAIGNS } from './tests/campaigns.mjs';
import { providePrograms } from './tests/programs.mjs';
import { failuresOf, verdictOf } from './tests/verdict.mjs';
import { runVitest } from './tests/vitest.mjs';

const { prepare, root } = createRequire(import.meta.url)('./prepare.cjs');

/** The tests of the project `cluster` take no seed. */
const PROJECTS = ['unit', 'sim', 'differential', 'server', '*-slow', 'integration', 'soak'].map(
  (name) => `--project=${name}`,
);

const { values, positionals } = parseArgs({
  options: { seed: { type: 'string' }, only: { type: 'string' }, trino: { type: 'string' } },
  allowPositionals: true,
});
const minutes = Number(positionals[0] ?? 30);
const firstSeed = Number(values.seed ?? Math.floor(Math.random() * 1_000_000));
const names = CAMPAIGNS.map(({ name }) => name);
const chosen = values.only?.split(',') ?? names;
if (!(minutes > 0) || !Number.isSafeInteger(firstSeed) || chosen.some((n) => !names.includes(n))) {
  console.error('usage: npm run soak -- MINUTES [--seed N] [--only CAMPAIGN,…] [--trino URL]');
  console.error(`campaigns: ${names.join(', ')}`);
  process.exit(2);
}

prepare();
await providePrograms();
if (values.trino !== undefined) process.env.TESSERA_TRINO_URL = values.trino;
if (process.env.TESSERA_TRINO_URL === undefined) {
  console.log('No --trino URL was given, so query results are not compared with Trino.');
}

const endMs = Date.now() + minutes * 60_000;
const waiting = CAMPAIGNS.filter(({ name }) => chosen.includes(name));
const files = [];
const report = [`first seed: ${firstSeed}`];
while (waiting.length > 0) {
  // What a campaign overruns or leaves unused is spread over all later ones.
  const shares = waiting.reduce((sum, { share }) => sum + share, 0);
  const campaign = waiting.shift();
  await runCampaign(campaign, ((endMs - Date.now()) * campaign.share) / shares);
}
const { isOk, lines } = verdictOf(files);
console.log([...report, ...lines].join('\n'));
process.exitCode = isOk ? 0 : 1;

/** Keeps one job on each core. The first ones start even if no time is left. */
async function runCampaign({ name, jobs: jobsFor, isFinite: endsByItself }, allottedMs) {
  const startMs = Date.now();
  const jobs = jobsFor(allottedMs / 1000);
  let started = 0;
  const lane = async () => {
    for (let hasTime = true; hasTime && !(endsByItself && started === jobs.length);) {
      const [at, jobStartMs] = [started++, Date.now()];
      // Short soaks begin with different jobs, so that they cover all of them over time.
      await runJob(jobs[(firstSeed + at) % jobs.length], firstSeed + Math.floor(at / jobs.length));
      // A job is not cut short, so the next one starts if half of it is likely to fit.
      hasTime = Date.now() + (Date.now() - jobStartMs) / 2 < startMs + allottedMs;
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, lane));
  const seconds = ((Date.now() - startMs) / 1000).toFixed(0);
  report.push(`${name}: ${started} runs of its ${jobs.length} jobs in ${seconds} s`);
}

async function runJob({ args: filters, settings: defaults, node: version }, seed) {
  const args = [...PROJECTS, ...filters];
  const node = testNode();
  const settings = [
    ['TESSERA_TEST_SEED', String(seed)],
    ...(version === undefined ? [] : [['TESSERA_TEST_NODE', otherNode(version)]]),
    ...Object.entries(defaults).map(([name, value]) => [name, process.env[name] ?? value]),
  ];
  const variables = settings.map((setting) => setting.join('=')).join(' ');
  const command = `${variables} ${relative(root, node)} node_modules/vitest/vitest.mjs run ${args.join(' ')}`;
  console.log(`soak: ${command}`);
  // Unlike the flag --maxWorkers, the variable overrides the settings of projects.
  const environment = { ...Object.fromEntries(settings), VITEST_MAX_WORKERS: '1' };
  const own = await runVitest(node, args, environment);
  if (failuresOf(own).length > 0) report.push(`to reproduce a failure: ${command}`);
  files.push(...own);
}
