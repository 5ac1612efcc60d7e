/**
 * `node scripts/other-node.mjs VERSION`: installs another Node version for compatibility tests and
 * prints its path. The binaries are npm packages that need no install scripts. Each takes 100 MB in
 * node_modules/.cache.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The version recommended to users. */
const NEWEST_NODE = '26.15.1';

const cache = fileURLToPath(new URL('../node_modules/.cache', import.meta.url));

/** Returns the Node that runs the tests. Only for Linux does npm have every version. */
export function testNode() {
  const isUsable = process.versions.node === NEWEST_NODE || process.platform !== 'linux';
  return isUsable ? process.execPath : otherNode(NEWEST_NODE);
}

export function otherNode(version) {
  const name = `node-${process.platform}-${process.arch}`;
  const folder = join(cache, `node-${version}`);
  const program = join(folder, 'node_modules', name, 'bin', 'node');
  if (existsSync(program)) return program;
  console.error(`tessera: installing Node ${version} into ${folder} …`);
  mkdirSync(folder, { recursive: true });
  const quiet = ['--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  const install = ['install', '--prefix', folder, ...quiet, `${name}@${version}`];
  const { status } = spawnSync('npm', install, { stdio: ['ignore', 2, 2] });
  if (status !== 0) throw new Error(`Node ${version} could not be installed as ${name}`);
  return program;
}

if (import.meta.filename === process.argv[1]) console.log(otherNode(process.argv[2]));
