/**
 * Prepares a checkout to run: installs the locked dependencies and compiles the sources. When
 * nothing has changed since the last time, it takes a few milliseconds and does nothing.
 *
 * npm runs this file as well (`prepare` in package.json): before it packs the program, when it has
 * installed into the checkout, and when it installs the repository. Since version 12, it does not
 * when it links the checkout into another project or globally. bin/build-clone.cjs then does.
 */
require('../bin/node-version.cjs');
const { spawnSync } = require('node:child_process');
const { createHash } = require('node:crypto');
const fs = require('node:fs');
const path = require('node:path');

const root = path.join(__dirname, '..');
const buildStamp = path.join(root, 'dist', '.tessera-build');
/** Lock file with the id of the process that is installing or building. */
const turn = path.join(root, '.tessera-preparing');
const TURN_POLL_MS = 200;
const TURN_MS_MAX = 10 * 60_000;

exports.root = root;

exports.prepare = () => {
  if (isInstalled() && isBuilt()) return;
  takeTurn();
  if (!isInstalled()) {
    console.error('tessera: installing dependencies …');
    // npm passes its own settings on to this script, and they can be those of a global
    // installation.
    const here = ['--no-global', '--include=dev', '--ignore-scripts'];
    run('npm', ['ci', ...here, '--no-audit', '--no-fund', '--loglevel=error']);
  }
  if (!isBuilt()) build();
  fs.rmSync(turn, { force: true });
};

/**
 * Waits until no other process is preparing this checkout, because concurrent installations corrupt
 * each other. That happens if `npx tessera` is called while `npm start` is still installing. A
 * stale lock file of an exited process is ignored.
 */
function takeTurn() {
  for (;;) {
    try {
      fs.writeFileSync(turn, String(process.pid), { flag: 'wx' });
      return;
    } catch (error) {
      if (error.code !== 'EEXIST') return; // installing will say what is wrong with the folder
    }
    if (!isHeld()) fs.rmSync(turn, { force: true });
    else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TURN_POLL_MS);
  }
}

function isHeld() {
  try {
    const { mtimeMs } = fs.statSync(turn);
    if (Date.now() - mtimeMs > TURN_MS_MAX) return false;
    process.kill(Number(fs.readFileSync(turn, 'utf8')) || process.pid, 0);
    return true;
  } catch (error) {
    return error.code === 'EPERM'; // it belongs to another user
  }
}

/**
 * Whether all locked packages are installed for this machine, by the list that npm keeps of them.
 */
function isInstalled() {
  const { packages: installed } = readLock(path.join('node_modules', '.package-lock.json'));
  const { packages: wanted } = readLock('package-lock.json');
  const isThere = ([folder, { integrity, optional, devOptional }]) => {
    const { integrity: found } = installed[folder] || {};
    return folder === '' || optional || devOptional || found === integrity;
  };
  const fits = ({ os = [process.platform], cpu = [process.arch] }) =>
    os.includes(process.platform) && cpu.includes(process.arch);
  return Object.entries(wanted).every(isThere) && Object.values(installed).every(fits);
}

function readLock(file) {
  const text = readText(path.join(root, file));
  return text === undefined ? { packages: {} } : JSON.parse(text);
}

function isBuilt() {
  return readText(buildStamp) === sourcesFingerprint();
}

function build() {
  console.error('tessera: building …');
  const sources = sourcesFingerprint(); // as they are now: they may change while they are read
  run(process.execPath, [path.join(root, 'scripts', 'build.mjs')]);
  fs.writeFileSync(buildStamp, sources);
}

/** Hashes the names, sizes and times of all sources, to detect changes without reading them. */
function sourcesFingerprint() {
  const hash = createHash('sha256');
  const visit = (folder) => {
    const entries = fs.readdirSync(folder, { withFileTypes: true });
    for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const file = path.join(folder, entry.name);
      if (entry.isDirectory()) visit(file);
      else if (!/\.(test|bench)\.ts$/.test(entry.name)) addFile(hash, file);
    }
  };
  for (const folder of ['src', 'console']) visit(path.join(root, folder));
  for (const file of ['build.mjs', 'build-console.mjs']) {
    addFile(hash, path.join(root, 'scripts', file));
  }
  // The build contains the version, and the code of packages.
  for (const file of ['package.json', 'package-lock.json']) addFile(hash, path.join(root, file));
  return hash.digest('hex');
}

function addFile(hash, file) {
  const stat = fs.statSync(file);
  hash.update(`${path.relative(root, file)} ${stat.size} ${stat.mtimeMs}\n`);
}

function readText(file) {
  try {
    return fs.readFileSync(file, 'utf8');
  } catch {
    return undefined; // not there yet
  }
}

function run(command, args) {
  const result = spawnSync(command, args, { cwd: root, stdio: ['ignore', 2, 2] });
  if (result.error) fail(`${command} could not be started: ${result.error.message}`);
  if (result.status !== 0) fail(`${command} ${args.join(' ')} failed with ${result.status}.`);
}

function fail(message) {
  console.error(`tessera: ${message}`);
  process.exit(1);
}

// npm runs this to install the program. Where it is built already, packages for building may be
// missing.
if (require.main === module && !isBuilt()) exports.prepare();
