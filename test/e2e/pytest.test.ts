/** Runs the pytest example of docs/guides/testing.md with the fixtures of deploy/pytest. */
import { spawnSync } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { CommandFolder } from '../support/command-folder.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const hasPytest = spawnSync('python3', ['-c', 'import boto3, pytest']).status === 0;
const directory = new CommandFolder();

afterAll(() => directory.remove());

test.skipIf(!hasPytest)('the example of the guide passes, each test on an empty server', () => {
  const guide = readFileSync(join(ROOT, 'docs', 'guides', 'testing.md'), 'utf8');
  const example = /```python\n([\s\S]*?)```/.exec(guide)?.[1] ?? '';
  copyFileSync(join(ROOT, 'deploy', 'pytest', 'conftest.py'), join(directory.path, 'conftest.py'));
  writeFileSync(join(directory.path, 'test_rows.py'), example);
  // A duplicate of the first test, which would fail if that one left any state behind.
  writeFileSync(join(directory.path, 'test_rows_again.py'), example);
  const { status, stdout, stderr } = directory.run('python3 -m pytest -q');
  expect(status, `${stdout}\n${stderr}`).toBe(0);
  expect(stdout).toContain('2 passed');
});
