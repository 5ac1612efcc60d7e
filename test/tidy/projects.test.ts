/** Checks that no test file is left out of the tiers, and so of `.ci/run`. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { relative } from 'node:path';
import { expect, test } from 'vitest';
import { TIERS } from '../../scripts/tests/tiers.mjs';

test('every test file is run exactly once by the first two tiers', () => {
  const projects = [1, 2].flatMap((tier) => TIERS[tier]!.flat());
  const args = ['list', '--filesOnly', '--json', ...projects.map((name) => `--project=${name}`)];
  const listed: { file: string }[] = JSON.parse(
    execFileSync(process.execPath, ['node_modules/vitest/vitest.mjs', ...args], {
      encoding: 'utf8',
    }),
  );
  const files = ['src', 'console', 'test'].flatMap((root) =>
    readdirSync(root, { recursive: true, encoding: 'utf8' })
      .filter((path) => /\.test\.tsx?$/.test(path))
      .map((path) => `${root}/${path}`),
  );
  expect(listed.map(({ file }) => relative('.', file)).sort()).toEqual(files.sort());
  expect(new Set(projects).size).toBe(projects.length);
});
