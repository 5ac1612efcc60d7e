/**
 * `npm run soak -- MINUTES [--seed N] [--trino URL]`: runs the randomised tests with new seeds for
 * about the given time. It then prints what it covered, and the commands that reproduce any
 * failures.
 */
import { createRequire } from 'node:module';
import { parseArgs } from 'node:util';
import { failedTests, runTests } from './run-tests.mjs';

const { prepare } = createRequire(import.meta.url)('./prepare.cjs');

/** Each of these runs separately, so that a soak stops soon after its time is up. */
const CAMPAIGNS = [
  ['test/sim/'],
  ['test/differential/differential'],
  ['test/fuzz/'],
  ['test/crash/', 'test/e2e/crash'],
  ['.property.test', 'jetstream-faults', 'written-tables'],
  ['test/cluster/random-faults'],
];

/** Each campaign is longer than in `npm test`, unless the environment says how long. */
const LENGTHS = {
  TESSERA_SIM_STEPS: '1000',
  TESSERA_CELL_STEPS: '100',
  TESSERA_DIFFERENTIAL_QUERIES: '1000',
  TESSERA_FUZZ_SECONDS: '60',
  TESSERA_CRASH_ROUNDS: '20',
  TESSERA_CRASH_LIVES: '60',
  TESSERA_POWER_CUTS: '4',
  TESSERA_TABLES: '3000',
  TESSERA_DAMAGED_FILES: '2000',
  TESSERA_CLUSTER_SECONDS: '600',
};

const { values, positionals } = parseArgs({
  options: { seed: { type: 'string' }, trino: { type: 'string' } },
  allowPositionals: true,
});
const minutes = Number(positionals[0] ?? 10);
const first = Number(values.seed ?? Math.floor(Math.random() * 1_000_000));
if (!(minutes > 0) || !Number.isSafeInteger(first)) {
  console.error('usage: npm run soak -- MINUTES [--seed N] [--trino URL]');
  process.exit(2);
}

prepare();
process.env = { ...LENGTHS, ...process.env };
if (values.trino !== undefined) process.env.TESSERA_TRINO_URL = values.trino;
if (process.env.TESSERA_TRINO_URL === undefined) {
  console.log('No --trino URL was given, so query results are not compared with Trino.');
}
const until = Date.now() + minutes * 60_000;
const runs = [];
for (let at = 0; Date.now() < until; at++) {
  const filters = CAMPAIGNS[at % CAMPAIGNS.length];
  const seed = first + Math.floor(at / CAMPAIGNS.length);
  process.env.TESSERA_TEST_SEED = String(seed);
  runs.push({ seed, ...runTests(process.execPath, filters) });
}

const findings = runs.flatMap(({ seed, files, firstFailures }) =>
  [...firstFailures, ...files.flatMap(failedTests)].map((failure) => ({ seed, ...failure })),
);
for (const { seed, name, message } of findings) {
  const [path] = name.split(':');
  console.log(`found: ${name}\n${message}\nTESSERA_TEST_SEED=${seed} npx vitest run ${path}\n`);
}
const tests = runs.flatMap(({ files }) => files.flatMap((file) => file.tests));
const last = runs.at(-1).seed;
console.log(`seeds ${first} to ${last}: ${tests.length} tests run, ${findings.length} findings`);
process.exitCode = findings.length > 0 ? 1 : 0;
