/**
 * Tests that an unsupported Node version gets a one-sentence error, both from a checkout and from
 * the installed program.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NPM_ONLINE } from '../harness/environment.ts';
import { needs } from '../harness/needs.ts';

/** Versions of Node that Linux distributions with long support include. */
const VERSIONS = ['12.22.12', '18.20.8'];

test.each(VERSIONS)('Node %s', needs('linux'), (version) => {
  const env = { ...process.env, ...NPM_ONLINE };
  const find = [join('scripts', 'other-node.mjs'), version];
  const node = execFileSync(process.execPath, find, { env, encoding: 'utf8' }).trim();
  for (const file of ['bin/tessera.cjs', 'scripts/start.cjs']) {
    const { status, stdout, stderr } = spawnSync(node, [file, '--version'], { encoding: 'utf8' });
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
    expect(stderr).toMatch(/^tessera: needs Node 20\.19 .* install Node 24.*\n$/);
  }
});
