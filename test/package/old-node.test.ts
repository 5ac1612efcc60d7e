/**
 * Tests that an unsupported Node version gets a one-sentence error, both from a checkout and from
 * the installed program.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';

/** Versions of Node that Linux distributions with long support include. */
const VERSIONS = ['12.22.12', '18.20.8'];

test.runIf(process.platform === 'linux').each(VERSIONS)('Node %s', (version) => {
  const find = [join('scripts', 'other-node.mjs'), version];
  const node = execFileSync(process.execPath, find, { encoding: 'utf8' }).trim();
  for (const file of ['bin/tessera.cjs', 'scripts/start.cjs']) {
    const { status, stdout, stderr } = spawnSync(node, [file, '--version'], { encoding: 'utf8' });
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
    expect(stderr).toMatch(/^tessera: needs Node 20\.19 .* install Node 24.*\n$/);
  }
});
