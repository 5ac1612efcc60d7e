/**
 * `npm run bench [-- NAME [flags]]`: prepares the checkout, compiles the benchmarks and runs
 * bench/NAME.ts. With flags but no name it runs `dashboards`, and with no arguments it runs those
 * in ALL. Data sizes are small by default; each file's header lists its flags.
 */
import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const require = createRequire(import.meta.url);
const { prepare, root } = require('./prepare.cjs');

/** Cheapest first. The other benchmarks write millions of records and run only by name. */
const ALL = [
  'analyse',
  'seal',
  'memory',
  'storage',
  'week',
  'split',
  'series-memory',
  'tile-index',
  'run',
];

prepare();
const compile = spawnSync(
  process.execPath,
  [join(root, 'node_modules', 'typescript', 'bin', 'tsc'), '-p', 'tsconfig.bench.json'],
  { cwd: root, stdio: 'inherit' },
);
if (compile.status !== 0) process.exit(1);
const [first, ...rest] = process.argv.slice(2);
const [named, flags] =
  first?.startsWith('--') === true ? ['dashboards', [first, ...rest]] : [first, rest];
let status = 0;
for (const name of named === undefined ? ALL : [named]) {
  if (named === undefined) console.log(`\n${name}`);
  const program = join(root, 'dist', 'bench', 'bench', `${name}.js`);
  const run = spawnSync(process.execPath, [program, ...flags], { cwd: root, stdio: 'inherit' });
  status ||= run.status ?? 1;
}
process.exit(status);
