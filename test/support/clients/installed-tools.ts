/** Installs third-party clients for tests inside this checkout, where later runs reuse them. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { NPM_ONLINE, TOOLS } from '../../harness/environment.ts';

/** It installs Python packages with a fraction of the CPU time that pip takes. */
const UV = 'uv==0.14.1';

/**
 * Arguments of `go run` and `go install` for programs that take longer to compile than to run. The
 * standard library stays optimized, because the build of nats-server has already cached it.
 */
export const QUICK_GO_BUILD = ['-gcflags=all=-N -l -dwarf=false', '-gcflags=std=', '-ldflags=-s'];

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
  const python = execFileSync('python3', ['-c', 'import sys; print(sys.executable)'], {
    encoding: 'utf8',
  }).trim();
  const directory = installed([python, ...packages], (target) => {
    const installer = installed([UV], (into) =>
      runInstaller('python3', '-m', 'pip', 'install', '--quiet', '--target', into, UV),
    );
    const install = ['pip', 'install', '--quiet', '--python', python, '--no-python-downloads'];
    runInstaller(join(installer, 'bin', 'uv'), ...install, '--target', target, ...packages);
  });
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
  return pythonPackages(['boto3==1.45.15', 'pytest==9.2.0']);
}
