/**
 * `npm test`: installs and builds if necessary, checks the sources, then runs every test. `npm test
 * -- FILTER…` runs the test files whose paths contain one of the filters.
 *
 * The summary lists the slowest files, the failures with their causes, and one line of totals, in
 * which each check step counts as one test.
 */
import { createRequire } from 'node:module';
import { NEWEST_NODE, otherNode } from './other-node.mjs';
import { failedTests, runTests } from './run-tests.mjs';

const { prepare } = createRequire(import.meta.url)('./prepare.cjs');

prepare();
const { runSteps, STEPS } = await import('./check.mjs');

/** Other supported Node versions, and the tests for behaviour that differs on them. */
const OTHER_NODES = [
  {
    version: '20.19.0',
    tests: [
      'test/e2e/thread-messages',
      'test/e2e/server',
      'test/e2e/unload',
      'test/package/install',
    ],
  },
  { version: '22.24.0', tests: ['test/e2e/thread-messages'] },
];

/**
 * Maximum share of the total test time that one file may take. Files run in parallel, so one slow
 * file leaves the machine idle at the end.
 */
const FILE_SHARE_MAX = 0.1;
const SLOWEST_SHOWN = 10;

const filters = process.argv.slice(2);
const isWhole = filters.length === 0;
const checks = await runSteps(STEPS);

// Servers that tests start run on the Node that users have, whatever this one is.
const runs = [
  runTests(process.execPath, ['--project=unit', '--project=sim', ...passing(filters)]),
  runTests(nodeOf(NEWEST_NODE), ['--project=system', '--project=cluster', ...passing(filters)]),
];
const files = runs.flatMap((run) => run.files);
if (isWhole) {
  printSlowest(files);
  checks.push({ name: 'time of each test file', isOk: keepBudget(files) });
  runs.push(...OTHER_NODES.map(({ version, tests }) => runTests(nodeOf(version), tests)));
}
report(runs);

/** With filters, one of the runs may have no files. */
function passing(filters) {
  return isWhole ? [] : ['--passWithNoTests', ...filters];
}

/** npm provides other Node versions for Linux. */
function nodeOf(version) {
  const isHere = process.versions.node === version || process.platform !== 'linux';
  return isHere ? process.execPath : otherNode(version);
}

function printSlowest(files) {
  const total = totalSeconds(files);
  const slowest = files.toSorted((a, b) => b.seconds - a.seconds).slice(0, SLOWEST_SHOWN);
  console.log(
    `the slowest of ${files.length} test files, which took ${total.toFixed(0)} s in all:`,
  );
  for (const { path, seconds } of slowest) {
    const share = ((100 * seconds) / total).toFixed(1);
    console.log(`${seconds.toFixed(1).padStart(8)} s ${share.padStart(5)} %  ${path}`);
  }
}

function keepBudget(files) {
  const secondsMax = FILE_SHARE_MAX * totalSeconds(files);
  const over = files.filter(({ seconds }) => seconds > secondsMax);
  for (const { path } of over) {
    console.log(`${path} takes more than ${100 * FILE_SHARE_MAX} % of the time of all test files`);
  }
  return over.length === 0;
}

function totalSeconds(files) {
  return files.reduce((sum, { seconds }) => sum + seconds, 0);
}

function report(runs) {
  const files = runs.flatMap((run) => run.files);
  const states = files.flatMap(({ tests }) => tests.map(({ state }) => state));
  const failed = files.flatMap(failedTests);
  const failedChecks = checks.filter(({ isOk }) => !isOk);
  for (const { name, message } of runs.flatMap((run) => run.firstFailures)) {
    console.log(`failed at the first try of two: ${name}\n${message}\n`);
  }
  for (const { name, message } of failed) console.log(`failed: ${name}\n${message}\n`);
  for (const { name } of failedChecks) console.log(`failed check: ${name}`);
  const skipped = states.filter((state) => state === 'skipped').length;
  if (skipped > 0) console.log(`${skipped} tests were left out, for the reasons in their names`);
  const passed = states.filter((state) => state === 'passed').length;
  const failedCount = failed.length + failedChecks.length;
  console.log(`${passed + checks.length - failedChecks.length} passed, ${failedCount} failed`);
  process.exitCode = failedCount > 0 ? 1 : 0;
}
