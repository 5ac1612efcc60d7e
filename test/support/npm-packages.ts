/** Installs npm packages for tests in a directory of this checkout, where later runs reuse them. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Installs the packages unless they are there, and returns the directory to load them from. */
export function npmPackages(name: string, packages: readonly string[]): string {
  const directory = join(process.cwd(), 'node_modules', '.cache', name);
  const list = join(directory, 'packages.txt');
  if (!existsSync(list) || readFileSync(list, 'utf8') !== packages.join(' ')) {
    rmSync(directory, { recursive: true, force: true });
    const staged = `${directory}.${process.pid}`;
    // npm may run on an older Node than the tests, which load the packages.
    const flags = ['--silent', '--no-save', '--engine-strict=false', '--prefix', staged];
    execFileSync('npm', ['install', ...flags, ...packages]);
    writeFileSync(join(staged, 'packages.txt'), packages.join(' '));
    renameSync(staged, directory);
  }
  return directory;
}
