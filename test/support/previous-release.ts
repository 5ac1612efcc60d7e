/** Builds the previous release from this repository's history, with its own locked packages. */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { installed, runInstaller } from './installed-tools.ts';

export const PREVIOUS_RELEASE = { version: '0.4.0', commit: '2676a7c1' } as const;

export function hasReleasedCommit(): boolean {
  return spawnSync('git', ['cat-file', '-e', `${PREVIOUS_RELEASE.commit}^{commit}`]).status === 0;
}

/** Returns the path of its `tessera` program. */
export function previousProgram(): string {
  const { commit } = PREVIOUS_RELEASE;
  const directory = installed(['release', commit], (target) => {
    const archive = join(target, 'sources.tar');
    execFileSync('git', ['archive', '--output', archive, commit, ':!test', ':!docs']);
    execFileSync('tar', ['-xf', archive, '-C', target]);
    runInstaller('npm', 'ci', '--silent', '--prefer-offline', '--prefix', target);
  });
  return join(directory, 'bin', 'tessera.cjs');
}
