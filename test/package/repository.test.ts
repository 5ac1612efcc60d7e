/**
 * Installs the program from its repository, which contains only the sources, with the commands of
 * the installation guide and each supported version of npm. Only npm 12 starts from an unbuilt
 * clone, because it is the one that skips the build, and every build takes many seconds.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { someOf } from '../harness/scale.ts';
import { npmPackages } from '../support/clients/installed-tools.ts';
import {
  expectAction,
  expectMainJob,
  expectReadmeExamples,
  serveFile,
  shell,
} from './installed.ts';

const NEWEST_NPM = '12.2.3';
const OLDER_NPMS = ['11.21.3', '10.9.11'];
const GUIDE = readFileSync('docs/guides/install.md', 'utf8');
const { version: VERSION } = JSON.parse(readFileSync('package.json', 'utf8'));
const SUITE = `import { startServer } from 'tessera-db';
  const server = await startServer();
  console.log((await server.reset()) instanceof Date);`;

const directory = mkdtempSync(join(tmpdir(), 'tessera-repository-'));
const repository = join(directory, 'repository');

/** The repository has the files as they are here, whether they are committed or not. */
beforeAll(async () => {
  const directories = ['bin', 'console', 'deploy', 'examples', 'scripts', 'src'];
  const parts = [...directories, 'package.json', 'package-lock.json', '.npmrc'];
  for (const part of parts) await cp(part, join(repository, part), { recursive: true });
  const git = (...args: readonly string[]) => execFileSync('git', args, { cwd: repository });
  git('init', '--quiet');
  git('add', '--all');
  git('-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '--quiet', '-m', 'All');
});

afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Returns the first command in a row of the guide's table, with its placeholder filled in. */
function documented(from: string, source = ''): string {
  const [, command] = new RegExp(`^\\| ${from} \\| \`(.+?)\``, 'm').exec(GUIDE) ?? [];
  if (command === undefined) throw new Error(`the guide has no row for ${from}`);
  return command.replace(/PATH|FILE|URL/, source);
}

/** Returns a new project, in which `npm` and `npx` have the given version. */
function newProject(npm: string) {
  const cwd = mkdtempSync(join(directory, 'project-'));
  writeFileSync(join(cwd, 'package.json'), '{ "name": "project" }');
  writeFileSync(join(cwd, 'suite.mjs'), SUITE);
  return { cwd, programs: join(npmPackages([`npm@${npm}`]), 'node_modules', '.bin') };
}

function newClone(name: string): string {
  execFileSync('git', ['clone', '--quiet', repository, name], { cwd: directory });
  return join(directory, name);
}

describe('a clone that is linked or packed', () => {
  let clone: string;
  beforeAll(() => {
    clone = newClone('clone');
  });

  const withNpms = (name: string, least: number, run: (npm: string) => Promise<void>) =>
    test.each(someOf([NEWEST_NPM, ...OLDER_NPMS], least))(`${name}, with npm %s`, run);

  withNpms('is installed globally', 3, async (npm) => {
    const { cwd, programs } = newProject(npm);
    const install = `npm_config_prefix=${cwd} ${documented('a clone, globally')}`;
    expect(await shell('npm --version', { cwd, programs })).toBe(`${npm}\n`);
    await shell(install, { cwd: clone, programs });
    expect(await shell('bin/tessera --version', { cwd, programs })).toBe(`${VERSION}\n`);
  });

  withNpms('is imported by a project', 1, async (npm) => {
    if (npm === NEWEST_NPM) rmSync(join(clone, 'dist'), { recursive: true, force: true });
    const project = newProject(npm);
    await shell(documented('a clone, in a project', clone), project);
    expect(await shell('node suite.mjs', project)).toBe('true\n');
  });

  withNpms('is installed as a tarball, from a file and from a URL', 1, async (npm) => {
    const [byFile, byUrl] = [newProject(npm), newProject(npm)];
    const name = await shell('npm pack --silent', { ...byFile, cwd: clone });
    const file = join(clone, name.trim());
    const url = await serveFile(file);
    await shell(documented('a tarball', file), byFile);
    await shell(documented('the URL of a tarball', url), byUrl);
    for (const project of [byFile, byUrl]) {
      expect(await shell('npx --no -- tessera --version', project)).toBe(`${VERSION}\n`);
    }
    if (npm === NEWEST_NPM) await expectAction(url, newProject(npm));
  });
});

test(`from a git URL, with npm ${NEWEST_NPM}`, async () => {
  const project = newProject(NEWEST_NPM);
  await shell(documented('a git URL', `file://${repository}`), project);
  const program = join(project.cwd, 'node_modules', '.bin', 'tessera');
  await expectMainJob({ ...project, program, command: 'npx tessera-db' });
  await expectReadmeExamples(project.cwd);
});

test('a clone that cannot build itself says what to run, and never runs an outdated build', () => {
  const cwd = newClone('without-npm');
  writeFileSync(join(cwd, 'suite.mjs'), SUITE);
  const expectAdvice = (program: string) => {
    const env = { ...process.env, PATH: '' };
    const run = spawnSync(process.execPath, [program], { cwd, env, encoding: 'utf8' });
    expect(run).toMatchObject({ status: 1, stdout: '' });
    expect(run.stderr).toContain('could not be built. Run `npm ci && npm run build` there');
  };
  expect(existsSync(join(cwd, 'dist'))).toBe(false);
  expectAdvice('bin/tessera.cjs');
  expectAdvice('suite.mjs');
  mkdirSync(join(cwd, 'dist'));
  writeFileSync(join(cwd, 'dist', '.tessera-version'), '0.0.1');
  writeFileSync(join(cwd, 'dist', 'main.js'), 'console.log("outdated")');
  expectAdvice('bin/tessera.cjs');
});
