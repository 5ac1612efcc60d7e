/**
 * Provides the third-party programs of the second tier and the soak, and says what it installs.
 * Cluster benchmarks and screenshots need them too: `node scripts/tests/programs.mjs`.
 */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';

/** The Debian packages, each with a file that shows that it is installed. */
const DEBIAN_PACKAGES = {
  awscli: '/usr/bin/aws',
  busybox: '/bin/busybox',
  'ceph-mon': '/usr/bin/ceph-mon',
  'ceph-osd': '/usr/bin/ceph-osd',
  'chromium-headless-shell': '/usr/bin/chromium-headless-shell',
  curl: '/usr/bin/curl',
  e2fsprogs: '/sbin/mkfs.ext4',
  fish: '/usr/bin/fish',
  iproute2: '/bin/ip',
  openssl: '/usr/bin/openssl',
  prometheus: '/usr/bin/promtool',
  'prometheus-alertmanager': '/usr/bin/prometheus-alertmanager',
  'prometheus-node-exporter': '/usr/bin/prometheus-node-exporter',
  radosgw: '/usr/bin/radosgw',
  'victoria-metrics': '/usr/bin/vmalert',
  zsh: '/bin/zsh',
};

/** The version that docs/guides/cluster.md recommends. */
const NATS_VERSION = 'v2.15.4';
/** The guides need `AWS_ENDPOINT_URL`, which Debian's AWS CLI is too old to know. */
const AWS_CLI = 'awscli==1.46.3';
/** Its `bin` comes first on the PATH of tests (test/harness/environment.ts). */
const TOOLS = join(import.meta.dirname, '..', '..', 'node_modules', '.cache', 'test-tools');
/** Maximum time to wait for another installation to release the package manager's lock. */
const LOCK_WAIT_SECONDS = 120;
const STEP_MS_MAX = 900_000;

/** Exits with instructions if a program is missing that this user cannot install. */
export async function providePrograms() {
  const missing = Object.keys(DEBIAN_PACKAGES).filter((name) => !existsSync(DEBIAN_PACKAGES[name]));
  const installing = installDebianPackages(missing);
  const [recommended] = await Promise.all([recommendedNats(), installing, providePython()]);
  const link = join(TOOLS, 'bin', 'nats-server');
  const nats = recommended ?? (await installedNats());
  mkdirSync(join(TOOLS, 'bin'), { recursive: true });
  rmSync(link, { force: true });
  symlinkSync(nats, link);
  const { status, stdout } = spawnSync(link, ['--version'], { encoding: 'utf8' });
  if (status !== 0) fail(`${nats} does not run.`);
  console.log(`tessera: the tests use ${stdout.trim()}`);
  console.log(
    'tessera: tests install the previous release, and clients from npm, PyPI, Maven and Go, ' +
      `into ${TOOLS}`,
  );
}

/**
 * Provides `python3` and `aws`. A version manager chooses Python by the working directory, so tests
 * in other directories would not get the one of `.python-version`.
 */
async function providePython() {
  const options = { cwd: join(import.meta.dirname, '..', '..'), encoding: 'utf8' };
  const found = spawnSync('python3', ['-c', 'import pip, sys; print(sys.executable)'], options);
  if (found.status !== 0) fail('these tests need the Python of .python-version, with pip.');
  const python = found.stdout.trim();
  const target = join(TOOLS, AWS_CLI);
  if (!existsSync(join(target, 'bin', 'aws'))) {
    console.log(`tessera: installing ${AWS_CLI} into ${target} …`);
    const install = ['-m', 'pip', 'install', '--quiet', '--upgrade', '--target', target, AWS_CLI];
    if (!(await run(python, install, { PIP_ROOT_USER_ACTION: 'ignore' })))
      fail(`${AWS_CLI} could not be installed.`);
  }
  mkdirSync(join(TOOLS, 'bin'), { recursive: true });
  const provide = (name, command) =>
    writeFileSync(join(TOOLS, 'bin', name), `#!/bin/sh\n${command} "$@"\n`, { mode: 0o755 });
  provide('python3', `exec "${python}"`);
  provide('aws', `PYTHONPATH="${target}" exec "${python}" -m awscli`);
}

/** Returns the server that NATS_SERVER names, or else the recommended one if it can be built. */
async function recommendedNats() {
  if (process.env.NATS_SERVER) return resolve(process.env.NATS_SERVER);
  const GOBIN = join(TOOLS, `nats-${NATS_VERSION}`);
  const built = join(GOBIN, 'nats-server');
  if (!existsSync(built) && find('go')) {
    console.log(`tessera: building nats-server ${NATS_VERSION} into ${GOBIN} …`);
    const module = `github.com/nats-io/nats-server/v2@${NATS_VERSION}`;
    await run('go', ['install', '-ldflags=-s', module], { GOBIN, CGO_ENABLED: '0', GOGC: '400' });
  }
  return existsSync(built) ? built : undefined;
}

async function installedNats() {
  console.log(`tessera: nats-server ${NATS_VERSION} cannot be built; NATS_SERVER can name one`);
  if (!find('nats-server')) await installDebianPackages(['nats-server']);
  return find('nats-server');
}

async function installDebianPackages(names) {
  if (names.length === 0) return;
  const byHand = `sudo apt-get install --no-install-recommends ${names.join(' ')}`;
  if (process.getuid?.() !== 0 || !find('apt-get')) {
    fail(`these tests need Debian packages. Install them with:\n  ${byHand}`);
  }
  console.log(`tessera: installing Debian packages, with their dependencies: ${names.join(', ')}`);
  await apt('update');
  if (!(await apt('install', ...names))) fail(`the installation has failed. Try:\n  ${byHand}`);
}

function apt(...args) {
  const lock = `DPkg::Lock::Timeout=${LOCK_WAIT_SECONDS}`;
  const options = ['-qq', '-y', '--no-install-recommends', '-o', lock];
  // At run level 1 the packages' scripts do not start their services.
  const variables = { DEBIAN_FRONTEND: 'noninteractive', RUNLEVEL: '1' };
  return run('apt-get', [...options, ...args], variables);
}

function run(program, args, variables) {
  const env = { ...process.env, ...variables };
  const options = { env, stdio: ['ignore', 'ignore', 'inherit'], timeout: STEP_MS_MAX };
  return new Promise((resolve) => {
    spawn(program, args, options)
      .on('error', () => resolve(false))
      .on('exit', (status) => resolve(status === 0));
  });
}

function find(name) {
  const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin'];
  return folders.map((folder) => join(folder, name)).find((file) => existsSync(file));
}

function fail(message) {
  console.error(`tessera: ${message}`);
  process.exit(1);
}

if (import.meta.filename === process.argv[1]) await providePrograms();
