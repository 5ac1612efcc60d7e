/**
 * Installs Python packages for tests in a directory of this checkout, where later runs reuse them.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Whether there is a Python that is new enough for all of the packages. */
export const hasPip =
  spawnSync('python3', ['-c', 'import pip, sys; sys.exit(sys.version_info < (3, 11))']).status ===
  0;

/** Installs the packages unless they are there, and returns the variables that let Python see them. */
export function pythonPackages(name: string, packages: readonly string[]): NodeJS.ProcessEnv {
  const directory = join(process.cwd(), 'node_modules', '.cache', name);
  const list = join(directory, 'packages.txt');
  if (!existsSync(list) || readFileSync(list, 'utf8') !== packages.join(' ')) {
    rmSync(directory, { recursive: true, force: true });
    const staged = `${directory}.${process.pid}`;
    const args = ['-m', 'pip', 'install', '--quiet', '--target', staged, ...packages];
    const { status, stderr } = spawnSync('python3', args, { encoding: 'utf8' });
    if (status !== 0) throw new Error(stderr);
    writeFileSync(join(staged, 'packages.txt'), packages.join(' '));
    renameSync(staged, directory);
  }
  return { PYTHONPATH: directory, PYTHONDONTWRITEBYTECODE: '1' };
}
