/**
 * Runs a server until it receives a signal.
 *
 * SIGTERM or SIGINT starts a graceful shutdown: in-flight requests complete and no new ones are
 * accepted. A second signal exits immediately. A forked server sends `ready` to its parent and
 * stops when the parent exits. A server started by npm stops when npm exits.
 */

import type { Logger } from '../host/logger.ts';
import { tuneForServing } from '../host/process/compiler.ts';
import { endProcess } from '../host/process/end-process.ts';
import { systemTimers } from '../host/timers.ts';
import { StartFailure } from '../server/processes/start-failure.ts';
import { CommandError, EXIT, exitWith } from './exit.ts';
import { onceNpmIsGone } from './processes/npm-parent.ts';
import type { Started } from './started.ts';

export async function runUntilSignal(start: () => Promise<Started>, logger: Logger): Promise<void> {
  process.on('uncaughtException', (error) => {
    logger.fatal({ err: error }, 'unexpected failure; stopping');
    endProcess(EXIT.failed);
  });
  const npmIsGone = new Promise<void>((resolve) => onceNpmIsGone(systemTimers, resolve));
  try {
    const started = await start();
    tuneForServing();
    // Install the handlers first: a caller may send a signal as soon as it sees the banner.
    const stopOnce = stopOnSignal(started);
    process.stdout.write(`${started.banner.join('\n')}\n`);
    void npmIsGone.then(stopOnce);
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error;
    exitWith(new CommandError(EXIT.failed, error.message));
  }
}

/** Returns a function that starts a graceful shutdown, unless one is in progress. */
function stopOnSignal(started: Started): () => void {
  let stopping = false;
  const stop = (): void => {
    if (stopping) endProcess(EXIT.interrupted);
    stopping = true;
    void started.stop().then((code) => endProcess(code ?? EXIT.ok));
  };
  const stopOnce = (): void => {
    if (!stopping) stop();
  };
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
  if (process.send === undefined) return stopOnce;
  process.on('disconnect', stopOnce);
  // The parent process may have ended meanwhile.
  if (process.connected) process.send('ready');
  else stopOnce();
  return stopOnce;
}
