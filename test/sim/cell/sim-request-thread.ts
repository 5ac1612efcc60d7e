/**
 * A request thread of a simulated member. Both sides are the product's own. Their messages are
 * cloned as between threads, and take simulated time, so that other work can come between them.
 */
import { Registry } from 'prom-client';
import { ThreadCalls, type ThreadCallsDeps, ThreadOperations } from '../../../src/api/api.ts';
import { ServiceError } from '../../../src/base/errors.ts';
import type { ReplyBody } from '../../../src/http/send-reply.ts';
import { queryMetrics } from '../../../src/query/execute/api.ts';
import type { ServerDeps } from '../../../src/server/deps.ts';

const MESSAGE_MS = 1;

/** Resolves with undefined if the main thread has to serve the request. */
export type SimRequestThread = (
  operation: string,
  body: Uint8Array,
  fencingTokens: string,
) => Promise<ReplyBody | undefined>;

export function simRequestThread(
  { clock, platform, config }: ServerDeps,
  deps: ThreadCallsDeps,
): SimRequestThread {
  const sendTo =
    <Message>(receive: (message: Message) => void) =>
    (message: Message): void => {
      const copy = structuredClone(message);
      platform.timers.after(MESSAGE_MS, () => receive(copy));
    };
  const thread: ThreadOperations = new ThreadOperations({
    clock,
    metrics: queryMetrics(new Registry()),
    send: sendTo((message) => main.receive(message)),
  });
  const main = new ThreadCalls(
    deps,
    sendTo((message) => thread.receive(message)),
  );
  return async (operation, body, fencingTokens) => {
    const sender = {
      accessKeyId: undefined,
      keysVersion: thread.keysVersion,
      region: config.region,
      address: '',
      scheme: 'http',
      forwardedFor: undefined,
      requestId: '',
    } as const;
    if (operation === 'Query') return await thread.query(body, sender);
    if (operation !== 'WriteRecords') return undefined;
    const written = await thread.write(body, sender, {
      fencingTokens,
      isSentAgain: false,
      countsRepeated: false,
    });
    const error = written?.error;
    if (error !== undefined) throw new ServiceError(error.name, error.message, error);
    return written?.body;
  };
}
