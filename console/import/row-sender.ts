/** Sends the records of an import to the console's server. */
import type { BatchOutcome, SenderOptions } from '../../src/import/send/api.ts';
import { callWith } from '../server/request.ts';

const WAIT_MS = 500;

export function senderOptions(
  target: {
    readonly database: string;
    readonly table: string;
    readonly load: string;
  },
  signal: AbortSignal,
): SenderOptions {
  return {
    ...target,
    async post(body) {
      const response = await callWith<{ readonly Outcomes: readonly BatchOutcome[] }>(
        'LoadColumns',
        body,
        { signal },
      );
      return response.Outcomes;
    },
    async pause(error) {
      // Retry after a delay: an overloaded server regains capacity once it has flushed its rows.
      if (!/^(?:Throttling|ServiceUnavailable)/.test(error.name)) throw error;
      await new Promise((resolve) => setTimeout(resolve, WAIT_MS));
      signal.throwIfAborted();
    },
  };
}
