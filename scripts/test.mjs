/**
 * `npm test` and `npm run test:full`: installs and builds if necessary, and runs tiers of tests
 * (CONTRIBUTING.md). The summary lists the slowest files, the skips and failures with their causes,
 * and one line of totals, in which each check of the sources counts as one test.
 *
 *   FILTER…           only the test files whose paths contain one of these
 *   --tiers 1,2       the tiers to run
 *   --scale 0.25      the share of their iterations that long tests run (test/harness/scale.ts)
 *   --may-lack A,B    the requirements (test/harness/needs.ts) for which tests may be skipped: by
 *                     default any, and none if CI is set
 */
import { createRequire } from 'node:module';
import { parseArgs } from 'node:util';
import { runSteps, STEPS } from './check.mjs';
import { testNode } from './other-node.mjs';
import { providePrograms } from './tests/programs.mjs';
import { TIERS } from './tests/tiers.mjs';
import { verdictOf } from './tests/verdict.mjs';
import { runVitest } from './tests/vitest.mjs';

const { prepare } = createRequire(import.meta.url)('./prepare.cjs');

const SLOWEST_SHOWN = 10;

const { values, positionals: filters } = parseArgs({
  options: {
    tiers: { type: 'string', default: '1' },
    scale: { type: 'string', default: '1' },
    'may-lack': { type: 'string' },
  },
  allowPositionals: true,
});
const tiers = values.tiers.split(',');
if (!tiers.every((tier) => tier in TIERS)) {
  console.error('--tiers is 1, 2 or 1,2');
  process.exit(2);
}
if (!(Number(values.scale) > 0)) {
  console.error('--scale is a number above 0');
  process.exit(2);
}

prepare();
if (tiers.includes('2')) await providePrograms();
const checks = tiers.includes('1') ? await runSteps(STEPS) : [];
const files = [];
for (const projects of tiers.flatMap((tier) => TIERS[tier])) {
  const args = projects.map((name) => `--project=${name}`);
  args.push('--silent=passed-only', '--passWithNoTests', ...filters);
  files.push(...(await runVitest(testNode(), args, { TESSERA_TEST_SCALE: values.scale })));
}
if (files.length === 0) {
  files.push({ path: 'vitest', seconds: 0, tests: [], message: 'no test file matches' });
}

console.log(`the slowest of ${files.length} test files:`);
for (const file of files.toSorted((a, b) => b.seconds - a.seconds).slice(0, SLOWEST_SHOWN)) {
  console.log(`${file.seconds.toFixed(1).padStart(8)} s  ${file.path}`);
}
const tests = checks.map(({ name, isOk }) => {
  return { name, state: isOk ? 'passed' : 'failed', message: 'see its output above' };
});
const mayLack = values['may-lack']?.split(',') ?? (process.env.CI ? [] : undefined);
const { isOk, lines } = verdictOf([{ path: 'check', tests, message: '' }, ...files], mayLack);
console.log(lines.join('\n'));
process.exitCode = isOk ? 0 : 1;
