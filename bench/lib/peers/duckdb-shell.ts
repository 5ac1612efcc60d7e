/** Finds or installs a DuckDB shell with the extension `httpfs`, which reads from object stores. */
import { execFile } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { textFlag } from '../flags.ts';
import { installConda } from './packages.ts';

const run = promisify(execFile);

/** The latest release for which conda-forge has both the shell and the extension. */
const VERSION = '1.5.1';
/**
 * Before version 2, each thread waits for one request at a time. For remote files, "Tuning
 * Workloads" in DuckDB's manual therefore recommends two to five threads for each core.
 */
const THREADS_PER_CORE = 5;

export class DuckDbShell {
  readonly version: string;
  readonly #program: string;

  /** Uses the shell that `--duckdb` names, or else installs one into `programs`. */
  static async install(programs: string): Promise<DuckDbShell> {
    const program =
      textFlag('duckdb') ??
      join(
        await installConda(programs, ['duckdb-cli', 'duckdb-extension-httpfs'], VERSION),
        'bin',
        'duckdb',
      );
    const version = await execute(program, ['SELECT version()']);
    return new DuckDbShell(program, version.trim().replace(/^v/, ''));
  }

  private constructor(program: string, version: string) {
    this.#program = program;
    this.version = version;
  }

  /** Runs the commands in a new process, and resolves with their output as CSV. */
  execute(commands: readonly string[]): Promise<string> {
    const threads = `SET threads = ${THREADS_PER_CORE * availableParallelism()}`;
    const tuning = this.version.startsWith('1.') ? [threads] : [];
    return execute(this.#program, [...tuning, ...commands]);
  }
}

async function execute(program: string, commands: readonly string[]): Promise<string> {
  const all = ['SET autoinstall_known_extensions = false', 'LOAD httpfs', ...commands];
  // The extension that conda-forge builds does not have DuckDB's signature.
  const args = ['-unsigned', '-csv', '-noheader', ...all.flatMap((command) => ['-c', command])];
  const env = { ...process.env, AWS_EC2_METADATA_DISABLED: 'true' };
  return (await run(program, args, { env })).stdout;
}
