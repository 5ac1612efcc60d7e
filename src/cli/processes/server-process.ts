/**
 * Runs `tessera serve` as a child process. It signals readiness over IPC and stops when its parent
 * exits.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { OPTIONS } from '../../host/config/options.ts';
import { PROGRAM_DIRECTORY } from '../../host/process/program-directory.ts';
import type { ServeFlags } from '../started.ts';
import type { ProcessKind } from './supervised-process.ts';

const PROGRAM = join(PROGRAM_DIRECTORY, 'bin', 'tessera.cjs');

export function serverProcess(flags: ServeFlags, env = process.env): ProcessKind {
  const args = OPTIONS.flatMap(({ name, type }) => {
    const value = flags[name];
    if (value === undefined) return [];
    return type === 'switch' ? [`--${name}`] : [`--${name}`, String(value)];
  });
  return {
    begin: (stderr) =>
      fork(PROGRAM, ['serve', ...args], {
        env,
        detached: true,
        stdio: ['ignore', 'ignore', stderr, 'ipc'],
      }),
    ready: (child) => once(child, 'message').then(() => true),
  };
}
