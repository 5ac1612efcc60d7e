/**
 * One request of a client, sent on to a member of the cluster as it came: method, path, headers and
 * body, of which the signature covers most. Only what is about a single connection is left out, and
 * the scheme is added that the client has used, for its addresses of the server.
 */
import type { IncomingMessage } from 'node:http';
import { GATEWAY_CONNECT_MS_MAX } from '../base/limits/cluster.ts';
import type { Outgoing } from '../host/outgoing.ts';
import { FORWARDED_SCHEME, schemeOf } from './claim-of.ts';

export interface MemberAnswer {
  readonly status: number;
  readonly reason: string;
  /** Names and values in turn, as the member has sent them. */
  readonly headers: readonly string[];
  readonly body: Uint8Array;
}

/**
 * What became of a request: `unreached` when the member has not got it, `broken` when the member
 * may have got it and carried it out.
 */
export type Outcome = MemberAnswer | 'unreached' | 'broken';

export interface Asking {
  readonly outcome: Promise<Outcome>;
  hangUp(): void;
}

export interface MemberCall {
  readonly body: Uint8Array;
  readonly outgoing: Outgoing;
  /** Whether the request may go on a connection that was used before. */
  readonly use: 'kept' | 'single';
}

const OF_ONE_CONNECTION = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'expect',
]);

export function askMember(
  url: string,
  asked: IncomingMessage,
  { body, outgoing, use }: MemberCall,
): Asking {
  const { method, url: path, rawHeaders, headers: named } = asked;
  const headers = endToEnd(rawHeaders);
  if (named[FORWARDED_SCHEME] === undefined) headers.push(FORWARDED_SCHEME, schemeOf(asked));
  headers.push('x-forwarded-for', asked.socket.remoteAddress ?? '');
  if (named['transfer-encoding'] !== undefined) headers.push('Content-Length', `${body.length}`);
  const timeout = GATEWAY_CONNECT_MS_MAX;
  const sent = outgoing.request(url, use, { method, path, headers, timeout });
  let isConnected = false;
  sent.once('socket', (socket) => {
    isConnected = sent.reusedSocket;
    if (isConnected) return;
    // The request is sent only once the member's certificate has been accepted.
    socket.once(url.startsWith('https:') ? 'secureConnect' : 'connect', () => {
      isConnected = true;
    });
  });
  // A member that has the request may take its time: only one that was never reached is given up.
  sent.on('timeout', () => {
    if (!isConnected) sent.destroy();
  });
  const outcome = new Promise<Outcome>((resolve) => {
    const fail = (): void => resolve(isConnected ? 'broken' : 'unreached');
    sent.on('error', fail).on('close', fail);
    sent.on('response', (response) => {
      const pieces: Buffer[] = [];
      response.on('error', fail);
      response.on('data', (piece: Buffer) => pieces.push(piece));
      response.on('end', () => {
        resolve(answerOf(response, Buffer.concat(pieces)));
        // The member has answered before all of the request was sent, and the rest must not follow.
        if (!sent.writableFinished) sent.destroy();
      });
    });
  });
  sent.end(body);
  return { outcome, hangUp: () => void sent.destroy() };
}

function answerOf(response: IncomingMessage, body: Uint8Array): MemberAnswer {
  const { statusCode: status = 0, statusMessage: reason = '', rawHeaders } = response;
  return { status, reason, headers: endToEnd(rawHeaders), body };
}

function endToEnd(headers: readonly string[]): string[] {
  return headers.filter((_, at) => {
    const name = headers[at - (at % 2)] ?? '';
    return !OF_ONE_CONNECTION.has(name.toLowerCase());
  });
}
