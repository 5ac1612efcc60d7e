/**
 * The client endpoint of a member. It handles a request as TimestreamEndpoint does, but skips the
 * signature check.
 */

import type { MemberHandlers } from '../../../src/api/api.ts';
import type { RequestContext } from '../../../src/api/timestream/operation.ts';
import { ServiceError } from '../../../src/base/errors.ts';
import {
  fencingTokensOf,
  invocationOf,
  isSentAgain,
} from '../../../src/host/network/sent-again.ts';
import type { BufferedRoute } from '../../../src/http/buffered-route.ts';
import { errorResponse } from '../../../src/http/respond.ts';
import type { ReplyBody } from '../../../src/http/send-reply.ts';
import { ACCOUNT, OWNER } from '../../support/components/new-catalog.ts';
import type { SimRequestThread } from './sim-request-thread.ts';

const TARGET = 'x-amz-target';
/** The clients of this table stand for those that ask how many of their records were stored before. */
const REPORTED_TABLE = '"TableName":"late"';
export const CONTEXT = {
  requestId: '',
  caller: OWNER,
  accountId: ACCOUNT,
  region: 'us-east-1',
  address: '',
  scheme: 'http' as const,
  host: '',
  userAgent: '',
};

/** Once the member has a request thread, every other request arrives there. */
export function apiRoute(handlers: MemberHandlers & { thread?: SimRequestThread }): BufferedRoute {
  let requests = 0;
  return {
    method: 'POST',
    path: '/',
    async handle(body, { headers }, signal) {
      const name = headers[TARGET]?.split('.')[1];
      const operation = handlers.operations?.find((one) => one.name === name);
      if (operation === undefined) {
        throw new ServiceError('ServiceUnavailableException', 'The server is starting.');
      }
      const fencingTokens = fencingTokensOf(headers);
      // Such writes are checked against the stored rows, like those of INSERT and of imports.
      const reportRepeated = Buffer.from(body).includes(REPORTED_TABLE) ? () => {} : undefined;
      const invocation = invocationOf(headers);
      const inThread =
        ++requests % 2 === 0 && reportRepeated === undefined && invocation === 0
          ? await handlers.thread?.(operation.name, body, fencingTokens)
          : undefined;
      const answer =
        inThread ??
        (await operation.run(body, {
          ...CONTEXT,
          signal,
          fencingTokens,
          reportRepeated,
          invocation,
          isSentAgain: isSentAgain(headers),
        } satisfies RequestContext));
      return { status: 200, contentType: '', body: bytesOf(answer) };
    },
    formatError: (thrown) => ({ contentType: '', ...errorResponse(thrown) }),
  };
}

function bytesOf(answer: ReplyBody): Uint8Array {
  if (typeof answer === 'string') return Buffer.from(answer);
  if (answer instanceof Uint8Array) return Uint8Array.from(answer);
  const whole = Buffer.concat(answer.parts.map((part) => Buffer.from(part as string)));
  answer.release?.();
  return whole;
}
