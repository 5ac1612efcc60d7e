/**
 * Proxies one client request to a member or a cell. Method, path, headers and body are unchanged,
 * because the signature covers most of them. Hop-by-hop headers are removed, and the client's
 * scheme is added so that the member can build URLs for it.
 */
import type { IncomingMessage } from 'node:http';
import { GATEWAY_CONNECT_MS_MAX } from '../base/limits/cluster.ts';
import { REQUEST_HEADER_BYTES_MAX } from '../base/limits/requests.ts';
import type { Outgoing } from '../host/network/outgoing.ts';
import type { HttpRequest } from './messages.ts';
import { FORWARDED_SCHEME, schemeOf } from './request-info.ts';

export interface MemberResponse {
  readonly status: number;
  readonly reason: string;
  /** Alternating names and values, as sent by the member. */
  readonly headers: readonly string[];
  readonly body: Uint8Array;
  /** Replaces `body` if the response is streamed. The caller must read or destroy it. */
  readonly stream?: IncomingMessage;
}

/**
 * `unreached`: the member did not receive the request. `broken`: it may have received and executed
 * it.
 */
export type Outcome = MemberResponse | 'unreached' | 'broken';

export interface ProxiedRequest {
  readonly outcome: Promise<Outcome>;
  hangUp(): void;
  /** Closes the connection as soon as the whole request has been sent. */
  hangUpOnceSent(): void;
}

export interface MemberCall {
  /** Without it, the body is passed on as it arrives. */
  readonly body?: Uint8Array;
  readonly outgoing: Outgoing;
  /** Further headers, as alternating names and values. */
  readonly added: readonly string[];
  /** Whether the request may reuse a keep-alive connection. */
  readonly use: 'kept' | 'single';
  /** Whether a response with content is returned as a stream, instead of being buffered. */
  readonly isStreamed?: boolean;
}

const HOP_BY_HOP_HEADERS = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'expect',
]);

export function proxyToMember(
  url: string,
  incoming: HttpRequest,
  { body, outgoing, use, isStreamed, added }: MemberCall,
): ProxiedRequest {
  const { method, url: path, rawHeaders, headers: byName } = incoming;
  const headers = endToEnd(rawHeaders);
  if (byName[FORWARDED_SCHEME] === undefined) headers.push(FORWARDED_SCHEME, schemeOf(incoming));
  headers.push('x-forwarded-for', incoming.socket.remoteAddress ?? '');
  headers.push(...added);
  if (byName['transfer-encoding'] !== undefined)
    headers.push(
      ...(body ? ['Content-Length', `${body.length}`] : ['Transfer-Encoding', 'chunked']),
    );
  const timeout = GATEWAY_CONNECT_MS_MAX;
  // A Trino client gets its prepared statement in a header, and sends it back in one.
  const maxHeaderSize = REQUEST_HEADER_BYTES_MAX;
  const sent = outgoing.request(url, use, { method, path, headers, timeout, maxHeaderSize });
  let isConnected = false;
  sent.once('socket', (socket) => {
    isConnected = sent.reusedSocket;
    if (isConnected) return;
    // The request is sent only once the member's certificate has been accepted.
    socket.once(url.startsWith('https:') ? 'secureConnect' : 'connect', () => {
      isConnected = true;
    });
  });
  // Only connecting can time out. A member that has the request may take as long as it needs.
  sent.on('timeout', () => {
    if (!isConnected) sent.destroy();
  });
  const outcome = new Promise<Outcome>((resolve) => {
    const fail = (): void => resolve(isConnected ? 'broken' : 'unreached');
    sent.on('error', fail).on('close', fail);
    sent.on('response', (response) => {
      const chunks: Buffer[] = [];
      response.on('error', fail);
      if (isStreamed && (response.statusCode === 200 || response.statusCode === 206)) {
        resolve({ ...responseOf(response, new Uint8Array()), stream: response });
        return;
      }
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => {
        resolve(responseOf(response, Buffer.concat(chunks)));
        // The member responded before the request was fully sent; do not send the rest.
        if (!sent.writableFinished) sent.destroy();
      });
    });
  });
  if (body === undefined) incoming.pipe(sent);
  else sent.end(body);
  const hangUp = (): void => void sent.destroy();
  const hangUpOnceSent = (): void => {
    if (sent.writableFinished) hangUp();
    else sent.once('finish', hangUp);
  };
  return { outcome, hangUp, hangUpOnceSent };
}

function responseOf(response: IncomingMessage, body: Uint8Array): MemberResponse {
  const { statusCode: status = 0, statusMessage: reason = '', rawHeaders } = response;
  return { status, reason, headers: endToEnd(rawHeaders), body };
}

function endToEnd(headers: readonly string[]): string[] {
  return headers.filter((_, at) => {
    const name = headers[at - (at % 2)] ?? '';
    return !HOP_BY_HOP_HEADERS.has(name.toLowerCase());
  });
}
