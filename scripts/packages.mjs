/**
 * `node scripts/packages.mjs PROGRAM PACKAGE…`: installs Debian packages, unless the program that
 * they contain is installed already. Tests use it for servers of other projects, such as NATS.
 *
 * It needs root and apt only when something is missing, and does not start any service.
 */
import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Maximum time to wait for another installation to release the package manager's lock. */
const LOCK_WAIT_SECONDS = 120;
const STEP_MS_MAX = 300_000;

const [program, ...packages] = process.argv.slice(2);
if (program === undefined || packages.length === 0) {
  fail('usage: node scripts/packages.mjs PROGRAM PACKAGE…');
}
if (!isInstalled(program)) install(program, packages);

function install(wanted, names) {
  const byHand = `Install it: apt-get install ${names.join(' ')}`;
  if (process.getuid?.() !== 0 || !isInstalled('apt-get')) {
    fail(`${wanted} is missing, and only root on Debian can have it installed here. ${byHand}`);
  }
  console.error(`tessera: installing ${names.join(', ')} …`);
  // The package lists of a fresh machine are empty or old, so that the first attempt finds nothing.
  const done = apt('install', ...names) || (apt('update') && apt('install', ...names));
  if (!done || !isInstalled(wanted)) fail(`${wanted} could not be installed. ${byHand}`);
}

function apt(command, ...names) {
  const lock = `DPkg::Lock::Timeout=${LOCK_WAIT_SECONDS}`;
  const options = ['-qq', '-y', '--no-install-recommends', '-o', lock];
  const run = spawnSync('apt-get', [...options, command, ...names], {
    // At run level 1 the packages' scripts do not start their services.
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive', RUNLEVEL: '1' },
    stdio: ['ignore', 2, 2],
    timeout: STEP_MS_MAX,
  });
  return run.status === 0;
}

function isInstalled(name) {
  const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin', '/usr/bin'];
  return folders.some((folder) => isExecutable(join(folder, name)));
}

function isExecutable(file) {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false; // not in this folder
  }
}

function fail(message) {
  console.error(`tessera: ${message}`);
  process.exit(1);
}
