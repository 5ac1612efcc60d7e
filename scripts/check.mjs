/**
 * `npm run check`: runs all checks that do not need a running server. `-- --quick` skips the unit
 * tests.
 *
 * All steps run even if one fails, so that one report shows every problem. The exit code is
 * non-zero if any step failed.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { delimiter, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { testNode } from './other-node.mjs';
import { failuresOf } from './tests/verdict.mjs';
import { runVitest } from './tests/vitest.mjs';

const require = createRequire(import.meta.url);
const { root } = require('./prepare.cjs');

/**
 * The native TypeScript compiler is ten times as fast. The build and the layer check need the
 * JavaScript one, because they call its API.
 */
const TSC = join(root, 'node_modules', 'typescript-native', 'bin', 'tsc');

/** Knip reads only files that have changed since its last run. */
const KNIP_CACHE = ['--cache', '--cache-location', join('node_modules', '.cache', 'knip')];

export const STEPS = [
  { name: 'format and lint', command: ['biome', 'check', '--error-on-warnings', '.'] },
  { name: 'types', command: ['node', TSC, '-p', 'tsconfig.json'] },
  { name: 'types of the console', command: ['node', TSC, '-p', 'tsconfig.console.json'] },
  { name: 'WebAssembly', command: ['node', 'scripts/wasm.mjs', '--check'] },
  { name: 'layers', command: ['node', 'scripts/layers.mjs'] },
  { name: 'private fields', command: ['node', 'scripts/private-fields.mjs'] },
  { name: 'dead code', command: ['knip', '--no-progress', ...KNIP_CACHE] },
];

/**
 * Runs the steps in parallel, because most are single-threaded, and returns which succeeded. Each
 * step's output is printed when it exits.
 */
export async function runSteps(steps) {
  // The tools need a newer Node than the program does.
  const folders = [join(root, 'node_modules', '.bin'), dirname(testNode()), process.env.PATH];
  const env = { ...process.env, PATH: folders.join(delimiter) };
  return await Promise.all(
    steps.map(async (step) => ({ name: step.name, isOk: await succeeds(step, env) })),
  );
}

async function succeeds({ name, command: [program, ...args] }, env) {
  const started = Date.now();
  const child = spawn(program, args, { cwd: root, env, stdio: ['ignore', 'pipe', 'pipe'] });
  const [output, errors, [status]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]);
  process.stdout.write(output + errors);
  const verdict = status === 0 ? 'ok' : 'FAILED';
  console.log(`check: ${name} ${verdict} (${((Date.now() - started) / 1000).toFixed(1)} s)`);
  return status === 0;
}

if (import.meta.filename === process.argv[1]) {
  const steps = await runSteps(STEPS);
  const failed = steps.filter(({ isOk }) => !isOk).map(({ name }) => name);
  if (!process.argv.includes('--quick')) {
    const files = await runVitest(testNode(), ['--project=unit']);
    if (failuresOf(files).length > 0) failed.push('unit tests');
  }
  if (failed.length > 0) console.log(`check: failed: ${failed.join(', ')}`);
  process.exit(failed.length > 0 ? 1 : 0);
}
