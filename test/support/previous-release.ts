/** Builds the previous release from this repository's history, with its own locked packages. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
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
    // Its build would take a directory below node_modules for a package.
    const sources = mkdtempSync(join(tmpdir(), 'tessera-release-'));
    const archive = join(sources, 'sources.tar');
    execFileSync('git', ['archive', '--output', archive, commit, ':!test', ':!docs']);
    execFileSync('tar', ['-xf', archive, '-C', sources]);
    runInstaller('npm', 'ci', '--silent', '--prefer-offline', '--prefix', sources);
    for (const part of ['bin', 'dist', 'package.json', 'node_modules/@duckdb']) {
      cpSync(join(sources, part), join(target, part), { recursive: true });
    }
    rmSync(sources, { recursive: true });
  });
  return join(directory, 'bin', 'tessera.cjs');
}
