/** Installs third-party clients for tests inside this checkout, where later runs reuse them. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { NPM_ONLINE, TOOLS } from '../harness/environment.ts';

/**
 * Returns the directory that `install` has filled for these contents. It appears atomically and is
 * never replaced, so concurrent callers cannot disturb each other.
 */
export function installed(
  contents: readonly string[],
  install: (directory: string) => void,
  parent = TOOLS,
): string {
  const name = createHash('sha256').update(contents.join('\n')).digest('hex').slice(0, 12);
  const directory = join(parent, name);
  if (existsSync(directory)) return directory;
  mkdirSync(parent, { recursive: true });
  const staged = mkdtempSync(`${directory}.`);
  try {
    install(staged);
    renameSync(staged, directory);
  } catch (error) {
    rmSync(staged, { recursive: true, force: true });
    const hasLostRace = existsSync(directory);
    if (!hasLostRace) throw error;
  }
  return directory;
}

/** Announces and runs a command that downloads packages. */
export function runInstaller(program: string, ...args: readonly string[]): void {
  console.log(`installing: ${program} ${args.join(' ')}`);
  execFileSync(program, args, { env: { ...process.env, ...NPM_ONLINE }, encoding: 'utf8' });
}

/** Returns the variables that let Python see the packages. */
export function pythonPackages(packages: readonly string[]): NodeJS.ProcessEnv {
  // Python compiles the few modules that a test imports when it first does so.
  const pip = ['-m', 'pip', 'install', '--quiet', '--no-compile', '--no-warn-conflicts'];
  const directory = installed(['pip', ...packages], (target) =>
    runInstaller('python3', ...pip, '--target', target, ...packages),
  );
  return { PYTHONPATH: directory };
}

/** Returns the directory from which the packages can be loaded. */
export function npmPackages(packages: readonly string[]): string {
  return installed(['npm', ...packages], (target) =>
    runInstaller('npm', 'install', '--silent', '--no-save', '--prefix', target, ...packages),
  );
}

/** Returns the variables for the examples in Python that the docs have. */
export function pythonSdk(): NodeJS.ProcessEnv {
  return pythonPackages(['boto3==1.43.117', 'pytest==8.4.2']);
}
