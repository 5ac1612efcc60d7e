/**
 * Writes a response of unknown length with backpressure. A client that stops reading is
 * disconnected, but the time that the server needs to produce the next bytes is not limited.
 */
import type { Readable } from 'node:stream';
import { ServiceError } from '../../base/errors.ts';
import { RESULT_SILENCE_MS_MAX } from '../../base/limits/requests.ts';
import { closeWhenSilent } from '../../host/network/silent-socket.ts';
import type { Exchange } from '../../http/exchange.ts';
import type { MemberResponse } from '../../http/proxy-to-member.ts';

type Connection = Pick<Exchange, 'request' | 'response'>;

/**
 * Resolves when the bytes have left the process or the connection has closed, so that their memory
 * can be reused. Only one call may be pending at a time.
 */
export function send(
  { request, response }: Connection,
  pieces: readonly Uint8Array[],
): Promise<void> {
  if (response.destroyed || pieces.length === 0) return Promise.resolve();
  closeWhenSilent(request.socket, RESULT_SILENCE_MS_MAX);
  return new Promise((resolve) => {
    const onSent = (): void => {
      response.off('close', resolve);
      closeWhenSilent(request.socket, 0);
      resolve();
    };
    response.once('close', resolve);
    for (const piece of pieces.slice(0, -1)) response.write(piece);
    response.write(pieces.at(-1), onSent);
  });
}

/** Writes the last bytes, and ends the response as complete. */
export function finish({ request, response }: Connection, pieces: readonly Uint8Array[]): void {
  closeWhenSilent(request.socket, RESULT_SILENCE_MS_MAX);
  for (const piece of pieces) response.write(piece);
  response.end();
}

/** Copies a member's response to the client. Throws if it is incomplete. */
async function relay(source: Readable, client: Connection, signal: AbortSignal): Promise<void> {
  const stop = (): void => void source.destroy();
  signal.addEventListener('abort', stop, { once: true });
  if (signal.aborted) stop();
  try {
    for await (const chunk of source) await send(client, [chunk]);
  } catch {
    throw new ServiceError('ServiceUnavailableException', 'The result was interrupted.');
  } finally {
    signal.removeEventListener('abort', stop);
  }
  finish(client, []);
}

/** Sends on what a member or another cell has answered. */
export async function relayResponse(
  proxied: MemberResponse,
  exchange: Exchange,
  signal: AbortSignal,
): Promise<void> {
  exchange.closeIfDraining();
  exchange.response.writeHead(proxied.status, proxied.reason, [...proxied.headers]);
  if (proxied.stream === undefined) exchange.response.end(proxied.body);
  else await relay(proxied.stream, exchange, signal);
}
