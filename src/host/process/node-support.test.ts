/** Tests of which versions of Node a server warns, and that the package names the same oldest one. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeVersions, nodeWarning } from './node-support.ts';
import { PROGRAM_DIRECTORY } from './program-directory.ts';

const ADVICE = 'Tessera is made for Node 26: install that, and start it again';

test.each([
  ['v20.19.0', '2026-04-30', undefined],
  ['v20.20.2', '2026-12-01', `Node v20.20.2 gets no fixes since 2026-04-30; ${ADVICE}`],
  ['v21.7.3', '2026-12-01', `Node v21.7.3 has no long-term support; ${ADVICE}`],
  ['v22.24.0', '2026-12-01', undefined],
  ['v22.24.0', '2027-05-01', `Node v22.24.0 gets no fixes since 2027-04-30; ${ADVICE}`],
  ['v24.0.0', '2026-12-01', undefined],
  ['v27.1.0', '2027-05-01', `Node v27.1.0 has no long-term support; ${ADVICE}`],
  ['v28.0.0', '2028-04-30', undefined],
])('%s on %s', (version, day, warning) => {
  expect(nodeWarning(version, new Date(`${day}T12:00:00Z`))).toBe(warning);
});

test('the package and the README name the versions of the program', () => {
  const read = (name: string) => readFileSync(join(PROGRAM_DIRECTORY, name), 'utf8');
  const { oldest, madeFor } = nodeVersions();
  const { engines } = JSON.parse(read('package.json')) as { engines: { node: string } };
  expect(engines.node).toBe(`>=${oldest}`);
  expect(read('README.md')).toMatch(
    new RegExp(`Node ${oldest} or\\s+newer \\(${madeFor} is recommended`, 's'),
  );
});
