/**
 * Installs the tarball that npm would publish outside this checkout, and runs the program. It is
 * installed by URL, as users without a registry would, globally, and in a GitHub Actions job.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { NPM_ONLINE } from '../harness/environment.ts';
import { expectMainJob, expectReadmeExamples, shell } from './installed.ts';

let directory: string;
let file: string;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tessera-package-'));
  const name = await shell(`npm pack --silent --pack-destination ${directory}`, { cwd: '.' });
  file = join(directory, name.trim());
});

afterAll(async () => {
  await rm(directory, { recursive: true, force: true });
});

test('by URL, as a dependency, which installs DuckDB and runs no script', async () => {
  const cwd = join(directory, 'project');
  await mkdir(cwd);
  const files = createServer((_, response) => createReadStream(file).pipe(response));
  await once(files.listen(0, '127.0.0.1'), 'listening');
  const { port } = files.address() as AddressInfo;
  await shell(`npm install --ignore-scripts http://127.0.0.1:${port}/${basename(file)}`, { cwd });
  files.close();
  const packages = await readdir(join(cwd, 'node_modules'));
  expect(packages.filter((name) => !name.startsWith('.'))).toEqual([
    '@duckdb',
    'detect-libc',
    'tessera-db',
  ]);
  const program = join(cwd, 'node_modules', '.bin', 'tessera');
  await expectMainJob({ program, command: 'npx tessera-db', cwd });
  await expectReadmeExamples(cwd);
});

test('has an SBOM that lists the bundled packages and DuckDB, but no build tools', async () => {
  const sbom = JSON.parse(
    await shell(`tar -xzOf ${file} package/dist/sbom.cdx.json`, { cwd: '.' }),
  );
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  const purlOf = (name: string) =>
    `pkg:npm/${name.replace('@', '%40')}@${packages[`node_modules/${name}`].version}`;
  const purls = sbom.components.map(({ purl }: { purl: string }) => purl);
  const shipped = ['commander', '@aws-sdk/client-s3', 'preact', '@duckdb/node-bindings'];
  expect(purls).toEqual(expect.arrayContaining(shipped.map(purlOf)));
  expect(purls).not.toContain(purlOf('vitest'));
  expect(new Set(purls).size).toBe(purls.length);
  expect(sbom.components.filter(({ licenses }: { licenses?: unknown }) => !licenses)).toEqual([]);
});

test('has the notices of code that bundled packages have adapted from others', async () => {
  const path = 'package/dist/third-party-notices.txt';
  expect(await shell(`tar -xzOf ${file} ${path}`, { cwd: '.' })).toContain('foliojs/brotli.js');
});

test('globally', async () => {
  const prefix = join(directory, 'global');
  await shell(`npm install --global --prefix ${prefix} ${file}`, { cwd: directory });
  const programs = join(prefix, 'bin');
  const program = join(programs, 'tessera');
  await expectMainJob({ program, command: 'tessera', cwd: directory, programs });
});

test('by the GitHub Action, for the later steps of a job', async () => {
  const action = readFileSync(join('deploy', 'github-action', 'action.yml'), 'utf8');
  const [, script = ''] = /^ {6}run: \|\n((?: {8}.*\n)+)/m.exec(action) ?? [];
  const cwd = join(directory, 'job');
  await mkdir(cwd);
  const paths = { GITHUB_ENV: join(cwd, 'env'), GITHUB_PATH: join(cwd, 'path') };
  // As in a job, no npm waits for the server.
  const noNpm = { npm_lifecycle_event: undefined };
  // The server stays, as that of a job does, and ends with the group of processes.
  const step: ChildProcess = spawn('bash', ['--noprofile', '-eo', 'pipefail', '-c', script], {
    cwd,
    detached: true,
    env: {
      ...process.env,
      ...NPM_ONLINE,
      ...noNpm,
      ...paths,
      RUNNER_TEMP: cwd,
      PACKAGE: '',
      GITHUB_ACTION_PATH: join(process.cwd(), 'deploy', 'github-action'),
      FLAGS: '--in-memory --port 0',
    },
    stdio: 'inherit',
  });
  try {
    expect((await once(step, 'exit'))[0]).toBe(0);
    const programs = readFileSync(paths.GITHUB_PATH, 'utf8').trim();
    const settings = `set -a; . ${paths.GITHUB_ENV}; set +a`;
    const answer = await shell(`${settings}; tessera query "SELECT 41 + 1"`, { cwd, programs });
    expect(answer).toBe('_col0\n42\n');
  } finally {
    process.kill(-(step.pid ?? 0));
  }
});
