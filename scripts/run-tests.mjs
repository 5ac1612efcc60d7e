/**
 * Runs Vitest on a given Node version and returns the outcome of each test file.
 *
 * Tests with real processes wait for failure detection, so a machine that stalls for seconds can
 * make them fail. Their files are retried once, in isolation. Tests that pass only on the retry are
 * reported too.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const { root } = createRequire(import.meta.url)('./prepare.cjs');

const HAS_PROCESSES = /^test\/(?!sim|tidy)/;
/** If more files than this fail, the cause is not a stalled machine. */
const SECOND_TRIES_MAX = 4;
const MESSAGE_LENGTH_MAX = 1500;

/** Returns the files' results, and the failed tests of the files that were retried. */
export function runTests(node, args) {
  const files = runOnce(node, args);
  const failing = files.filter(hasFailed);
  const mayTry =
    failing.length <= SECOND_TRIES_MAX && failing.every(({ path }) => HAS_PROCESSES.test(path));
  if (failing.length === 0 || !mayTry) return { files, firstFailures: [] };
  const paths = failing.map(({ path }) => path);
  const again = runOnce(node, paths);
  return {
    files: [...files.filter((file) => !failing.includes(file)), ...again],
    firstFailures: failing.flatMap(failedTests),
  };
}

export function hasFailed(file) {
  return failedTests(file).length > 0;
}

export function failedTests({ path, tests, message }) {
  const failed = tests.filter(({ state }) => state === 'failed');
  const named = failed.map(({ name, message }) => failure(`${path}: ${name}`, message));
  return message === '' ? named : [...named, failure(path, message)];
}

function runOnce(node, args) {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-test-'));
  const results = join(folder, 'results.json');
  const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
  const reporters = ['--reporter=default', '--reporter=./scripts/results-reporter.mjs'];
  const { status } = spawnSync(node, [vitest, 'run', ...reporters, ...args], {
    cwd: root,
    stdio: 'inherit',
    env: { ...process.env, VITEST_RESULTS_FILE: results },
  });
  const { files, errors } = readResults(results);
  rmSync(folder, { recursive: true, force: true });
  const isExplained = status === 0 || errors.length > 0 || files.some(hasFailed);
  const outside = isExplained ? errors : [`Vitest ended with exit code ${status}`];
  if (outside.length === 0) return files;
  return [...files, { path: 'vitest', seconds: 0, tests: [], message: outside.join('\n') }];
}

function readResults(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch (error) {
    return { files: [], errors: [`Vitest left no results: ${error.message}`] };
  }
}

/** Removes Vitest's own frames from a stack trace. */
function failure(name, message) {
  const lines = message.split('\n').filter((line) => !line.includes('/node_modules/'));
  return { name, message: lines.join('\n').slice(0, MESSAGE_LENGTH_MAX) };
}
