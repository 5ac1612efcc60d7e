/**
 * Installs the tarball that npm would publish outside this checkout, and runs the program. It is
 * installed by URL, as users without a registry would, globally, and in a GitHub Actions job.
 */
import { readFileSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  expectAction,
  expectMainJob,
  expectReadmeExamples,
  serveFile,
  shell,
} from './installed.ts';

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
  await shell(`npm install --ignore-scripts --allow-remote=root ${await serveFile(file)}`, { cwd });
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
  await expectAction('', { cwd: await mkdtemp(join(directory, 'job-')) });
});
