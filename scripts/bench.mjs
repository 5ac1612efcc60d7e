/**
 * `npm run bench [-- NAME [flags]]`: prepares the checkout, compiles the benchmarks and runs
 * bench/NAME.ts. With flags but no name it runs `dashboards`, and with no arguments it runs those
 * in ALL. Data sizes are small by default; each file's header lists its flags. Only the files at
 * the top level of bench/ are programs; its subdirectories hold their modules.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const require = createRequire(import.meta.url);
const { prepare, root } = require('./prepare.cjs');

/** Cheapest first. The other benchmarks write millions of records and run only by name. */
const ALL = ['seal', 'memory', 'storage', 'series-memory'];

const [first, ...rest] = process.argv.slice(2);
const [selected, flags] =
  first?.startsWith('--') === true ? ['dashboards', [first, ...rest]] : [first, rest];
const programs = readdirSync(join(root, 'bench'))
  .filter((file) => file.endsWith('.ts'))
  .map((file) => file.slice(0, -'.ts'.length));
if (selected !== undefined && !programs.includes(selected)) {
  console.error(`Unknown benchmark "${selected}". Choose one of: ${programs.join(', ')}.`);
  process.exit(2);
}

prepare();
const compile = spawnSync(
  process.execPath,
  [join(root, 'node_modules', 'typescript', 'bin', 'tsc'), '-p', 'tsconfig.bench.json'],
  { cwd: root, stdio: 'inherit' },
);
if (compile.status !== 0) process.exit(1);
let status = 0;
for (const name of selected === undefined ? ALL : [selected]) {
  if (selected === undefined) console.log(`\n${name}`);
  const program = join(root, 'dist', 'bench', 'bench', `${name}.js`);
  const run = spawnSync(process.execPath, [program, ...flags], { cwd: root, stdio: 'inherit' });
  status ||= run.status ?? 1;
}
process.exit(status);
