/** Builds an earlier release from this repository's history, with its own locked packages. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installed, runInstaller } from '../clients/installed-tools.ts';

export const PREVIOUS_RELEASE = { version: '0.6.0', commit: '3347794d' } as const;
/** This release would misread appended and upserted rows of later ones. */
export const RELEASE_BEFORE_ARRIVAL = { version: '0.5.0', commit: '1c53dffc' } as const;
/** The oldest release that `--compatible-with` accepts. */
export const RELEASE_BEFORE_RETILING = { version: '0.4.0', commit: '2676a7c1' } as const;

/** These packages are large, and the build of a release needs none of them. */
const TEST_PACKAGES = [
  '@biomejs/biome',
  'dependency-cruiser',
  'knip',
  'playwright-core',
  'typescript-native',
  'vitest',
  'wabt',
];

export function hasReleasedCommit(): boolean {
  return (
    spawnSync('git', ['cat-file', '-e', `${RELEASE_BEFORE_RETILING.commit}^{commit}`]).status === 0
  );
}

/** Returns the path of its `tessera` program. */
export function previousProgram({
  commit,
}: {
  readonly commit: string;
} = PREVIOUS_RELEASE): string {
  const directory = installed(['release', commit], (target) => {
    // Its build would take a directory below node_modules for a package.
    const sources = mkdtempSync(join(tmpdir(), 'tessera-release-'));
    const archive = join(sources, 'sources.tar');
    execFileSync('git', ['archive', '--output', archive, commit, ':!test', ':!docs']);
    execFileSync('tar', ['-xf', archive, '-C', sources]);
    const unused = TEST_PACKAGES.map((name) => `devDependencies.${name}`);
    execFileSync('npm', ['pkg', 'delete', ...unused], { cwd: sources });
    runInstaller(
      'npm',
      'ci',
      '--silent',
      '--prefer-offline',
      '--ignore-scripts',
      '--prefix',
      sources,
    );
    execFileSync(process.execPath, [join(sources, 'scripts', 'build.mjs')], { cwd: sources });
    for (const part of ['bin', 'dist', 'package.json', 'node_modules/@duckdb']) {
      cpSync(join(sources, part), join(target, part), { recursive: true });
    }
    rmSync(sources, { recursive: true });
  });
  return join(directory, 'bin', 'tessera.cjs');
}
