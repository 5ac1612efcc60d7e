/**
 * Runs sendPaced() in a child process, for load that is timed while this process reads large
 * responses. Parsing and garbage collection here would delay the handling of acknowledgements and
 * inflate their latency.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { childMessage } from './child-message.ts';
import { sendPaced } from './load.ts';
import type { PreparedRequest } from './signed-requests.ts';

interface PacedLoad {
  readonly port: number;
  readonly requests: readonly PreparedRequest[];
  readonly intervalMs: number;
  /** Warm-up period whose requests are excluded, because a new process is slow at first. */
  readonly earlyMs: number;
}

const SELF = fileURLToPath(import.meta.url);

/** Returns latencies in milliseconds. */
export async function sendPacedFromChild(load: PacedLoad): Promise<readonly number[]> {
  const child = fork(SELF, { serialization: 'advanced' });
  child.send(load);
  return (await childMessage(child)) as readonly number[];
}

if (process.argv[1] === SELF && process.send !== undefined) {
  const [load] = await once(process, 'message');
  const { port, requests, intervalMs, earlyMs } = load as PacedLoad;
  const fromMs = Date.now() + earlyMs;
  const sent = await sendPaced(port, requests, intervalMs);
  const counted = sent.requests.filter(({ sentMs }) => sentMs >= fromMs);
  process.send(
    counted.map(({ sentMs, endMs }) => endMs - sentMs),
    () => process.exit(),
  );
}
