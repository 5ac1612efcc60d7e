/** Runs Vitest once, and returns the outcome of each test file. Nothing is ever retried. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { failuresOf } from './verdict.mjs';

const { root } = createRequire(import.meta.url)('../prepare.cjs');
const VITEST = join(root, 'node_modules', 'vitest', 'vitest.mjs');
const REPORTERS = ['--reporter=dot', '--reporter=./scripts/tests/results-reporter.mjs'];

/** The run has a temporary directory of its own, so whatever its tests leave there is removed. */
export async function runVitest(node, args, settings = {}) {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'tessera-')));
  // When root runs the tests, some of them start processes as an ordinary user.
  if (process.getuid?.() === 0) chmodSync(folder, 0o1777);
  const results = join(folder, 'results.json');
  const child = spawn(node, [VITEST, 'run', ...REPORTERS, ...args], {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
    env: {
      ...process.env,
      ...settings,
      TMPDIR: folder,
      // Hundreds of processes and their threads load the same modules.
      NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? join(folder, 'compiled'),
      VITEST_RESULTS_FILE: results,
    },
  });
  const [status] = await once(child, 'exit');
  const { files, errors } = readResults(results);
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  const isExplained = status === 0 || errors.length > 0 || failuresOf(files).length > 0;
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
