/** Waits for the next message from a child process. Rejects if the process exits first. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';

export async function childMessage(child: ChildProcess): Promise<unknown> {
  const listeners = new AbortController();
  const { signal } = listeners;
  const ended = once(child, 'exit', { signal }).then(([code]) => {
    throw new Error(`a child process of the benchmark exited with ${code}`);
  });
  try {
    const [message] = await Promise.race([once(child, 'message', { signal }), ended]);
    return message;
  } finally {
    listeners.abort();
  }
}
