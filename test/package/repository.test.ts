/** Installs the program with npm from a git repository, which contains only the sources. */
import { execFileSync } from 'node:child_process';
import { cp, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, test } from 'vitest';
import { expectMainJob, expectReadmeExamples, shell } from './installed.ts';

let directory: string;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tessera-repository-'));
});

afterAll(async () => {
  await rm(directory, { recursive: true, force: true });
});

/** Makes a repository of the files as they are here, whether they are committed or not. */
async function makeRepository(): Promise<string> {
  const repository = join(directory, 'repository');
  const directories = ['bin', 'console', 'deploy', 'examples', 'scripts', 'src'];
  const parts = [...directories, 'package.json', 'package-lock.json', '.npmrc'];
  for (const part of parts) await cp(part, join(repository, part), { recursive: true });
  const git = (...args: readonly string[]) => execFileSync('git', args, { cwd: repository });
  git('init', '--quiet');
  git('add', '--all');
  git('-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '--quiet', '-m', 'All');
  return repository;
}

test('from its git repository', async () => {
  const repository = await makeRepository();
  const cwd = join(directory, 'project');
  await mkdir(cwd);
  await shell(`npm install git+file://${repository}`, { cwd });
  const program = join(cwd, 'node_modules', '.bin', 'tessera');
  await expectMainJob({ program, command: 'npx tessera-db', cwd });
  await expectReadmeExamples(cwd);
});
