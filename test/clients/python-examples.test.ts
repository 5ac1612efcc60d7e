import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { CommandFolder } from '../support/clients/command-folder.ts';
import { codeBlockWith } from '../support/clients/guide-blocks.ts';
import { pythonSdk } from '../support/clients/installed-tools.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const directory = new CommandFolder();

afterAll(() => directory.remove());

test('the example of the guide passes, each test on an empty server', needs('python'), () => {
  const guide = readFileSync(join(ROOT, 'docs', 'guides', 'testing.md'), 'utf8');
  const example = /```python\n([\s\S]*?)```/.exec(guide)?.[1] ?? '';
  copyFileSync(join(ROOT, 'deploy', 'pytest', 'conftest.py'), join(directory.path, 'conftest.py'));
  writeFileSync(join(directory.path, 'test_rows.py'), example);
  // A duplicate of the first test, which would fail if that one left any state behind.
  writeFileSync(join(directory.path, 'test_rows_again.py'), example);
  const { status, stdout, stderr } = directory.run('python3 -m pytest -q', pythonSdk());
  expect(status, `${stdout}\n${stderr}`).toBe(0);
  expect(stdout).toContain('2 passed');
});

test("the README's example for boto3 reads what it wrote", needs('python'), async () => {
  await directory.start('npm start');
  const example = codeBlockWith('README.md', 'pip install boto3');
  const script = example.replace(/^.*pip install boto3\n/, '');
  const { stdout, stderr } = directory.run(script, pythonSdk());
  expect(stdout, stderr).toContain("'ScalarValue': 'lab'");
});
