/**
 * Ends a server's process within two seconds, whatever its threads are doing.
 *
 * `process.exit` waits for every thread, and a thread in which DuckDB plans or computes may not
 * react for an hour.
 *
 *   Node 22.15 and newer   execve replaces the process by another program, which ends with the
 *                          code; all threads end with it
 *   older versions         process.exit, and a shell that kills the process if it still exists
 *                          after a second and a half; only in this case the exit code is lost
 *
 * Unfinished writes to the disk are cut off, as in a crash.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';

/** The types are those of the oldest supported version of Node. */
interface NewerProcess {
  execve?(file: string, args: readonly string[], environment: NodeJS.ProcessEnv): never;
}

const SHELL = '/bin/sh';
const WAIT_SECONDS = 1.5;

/** Calls the process's `exit` listeners first, and then ends the process. */
export function endProcess(code: number): never {
  const execve = process.platform === 'win32' ? undefined : (process as NewerProcess).execve;
  if (execve === undefined) {
    killIfStuck(process.pid);
    process.exit(code);
  }
  try {
    process.emit('exit', code);
  } finally {
    const program = existsSync(SHELL)
      ? ([SHELL, '-c', `exit ${code}`] as const)
      : ([process.execPath, '-e', `process.exit(${code})`] as const);
    execve.call(process, program[0], program, {});
  }
  process.exit(code);
}

/**
 * The shell checks its parent, because the process may have ended, and its id may be in use again.
 */
function killIfStuck(pid: number): void {
  if (!existsSync(SHELL)) return;
  const parent = "cut -d ' ' -f 4 /proc/$$/stat 2>/dev/null || ps -o ppid= -p $$";
  const script = `sleep ${WAIT_SECONDS}; [ $(${parent}) = ${pid} ] && kill -9 ${pid}`;
  const watch = spawn(SHELL, ['-c', script], { detached: true, stdio: 'ignore' });
  // If the shell cannot be started, the process may take longer to end.
  watch.on('error', () => {});
  watch.unref();
}
