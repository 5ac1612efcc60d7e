/** Writes a handler's reply, with its request id and its length. */
import type { HttpResponse } from './messages.ts';

/** A body too large to concatenate. Its chunks are sent in sequence. */
export interface ChunkedBody {
  readonly parts: readonly (string | Uint8Array)[];
  /** Called when the chunks are no longer read. May not be called if the response is never sent. */
  readonly release?: () => void;
}

export type ReplyBody = string | Uint8Array | ChunkedBody;

export interface Reply {
  readonly status: number;
  readonly contentType: string;
  readonly body: ReplyBody;
  readonly headers?: Readonly<Record<string, string>>;
}

const NO_CONTENT = 204;

export function sendReply(response: HttpResponse, reply: Reply, requestId: string): void {
  if (response.destroyed || response.headersSent) return;
  const { status, contentType, body, headers } = reply;
  // The unread rest of a rejected body must not be parsed as the next request.
  if (!response.req.complete) response.setHeader('connection', 'close');
  const own =
    status === NO_CONTENT
      ? { 'x-amzn-RequestId': requestId }
      : {
          'x-amzn-RequestId': requestId,
          'Content-Type': contentType,
          'Content-Length': bytesOf(body),
        };
  response.writeHead(status, headers === undefined ? own : { ...headers, ...own });
  if (response.req.method === 'HEAD') response.end();
  else if (typeof body === 'string' || body instanceof Uint8Array) response.end(body);
  else {
    // The response closes when the last byte has left the process, or the client has hung up.
    if (body.release) response.on('close', body.release);
    const last = body.parts.length - 1;
    for (let at = 0; at < last; at++) response.write(body.parts[at]);
    response.end(body.parts[last]);
  }
}

function bytesOf(body: ReplyBody): number {
  if (typeof body === 'string') return Buffer.byteLength(body);
  if (body instanceof Uint8Array) return body.length;
  let bytes = 0;
  for (const part of body.parts) bytes += bytesOf(part);
  return bytes;
}
