/**
 * Notifies a server started by npm (`npm start`, `npx tessera serve`) when npm exits.
 *
 *   npm ──► sh -c '…' ──► this process        or, if the shell execs:   npm ──► this process
 *
 * Stopping npm should stop the server. But the intermediate shell does not forward signals, and
 * SIGKILL reaches only npm, so the server would keep holding its port and data directory. npm may
 * also exit before the first poll, while `npm start` builds or this process loads. This process has
 * then been reparented to init or a subreaper.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { systemProcesses } from '../../host/process/process-table.ts';
import type { Timers } from '../../host/timers.ts';

/**
 * The names that npm gives to scripts that wait for their server. Other scripts may start one and
 * go on.
 */
const SCRIPTS = new Set(['start', 'npx']);
const POLL_MS = 500;

export function onceNpmIsGone(timers: Timers, callback: () => void): void {
  if (!SCRIPTS.has(process.env['npm_lifecycle_event'] ?? '')) return;
  const above = npmAbove();
  if (takesOrphans(above)) {
    callback();
    return;
  }
  const npm = systemProcesses.identify(above);
  const stopPolling = timers.every(POLL_MS, () => {
    if (systemProcesses.verdict(npm) !== 'dead') return;
    stopPolling();
    callback();
  });
}

function npmAbove(): number {
  const [above, command] = parentOf(process.ppid);
  return /^\S*sh -c /.test(command) ? above : process.ppid;
}

/** In a container, npm itself can be the first process. */
function takesOrphans(pid: number): boolean {
  const [, command] = parentOf(pid);
  const names = ['npm', basename(process.env['npm_execpath'] ?? 'npm')];
  if (names.some((name) => command.includes(name))) return false;
  return pid === 1 || /^\S*systemd /.test(command);
}

/** The id of the process' parent, and the process' own command line. */
function parentOf(pid: number): readonly [number, string] {
  const [parent, command] = existsSync('/proc/self')
    ? [/^PPid:\s*(\d+)/m.exec(read(`/proc/${pid}/status`))?.[1], read(`/proc/${pid}/cmdline`)]
    : ['ppid=', 'args='].map((what) => execFileSync('ps', ['-o', what, '-p', `${pid}`]).toString());
  return [Number(parent), (command ?? '').replaceAll('\0', ' ')];
}

function read(path: string): string {
  return readFileSync(path, 'utf8');
}
