/**
 * An HTTP proxy in front of a real object store that drops or replaces responses, to imitate
 * network failures and other vendors' stores.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';

/**
 * The outcome of a request:
 *
 *   pass      the store's response is forwarded
 *   lose      the store executes it, but the connection breaks before or during the response
 *   a status  the request is not forwarded; an error code, if given, is returned in S3's format
 *   a page    the request is not forwarded, and the proxy answers with a text of its own
 */
export type Fate = 'pass' | 'lose' | number | Refusal | Page;

interface Page {
  readonly status: number;
  readonly text: string;
}

interface Refusal {
  readonly status: number;
  readonly code: string;
}

export interface LossyGateway {
  readonly endpoint: string;
  close(): Promise<void>;
}

export async function openLossyGateway(
  store: string,
  decide: (request: IncomingMessage) => Fate,
): Promise<LossyGateway> {
  const server = createServer((incoming, answer) => {
    const fate = decide(incoming);
    if (fate === 'pass' || fate === 'lose') return forward(store, incoming, answer, fate);
    const { status, text } = pageOf(fate);
    incoming.resume();
    answer.writeHead(status, { connection: 'close' });
    answer.end(text);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('no port was given');
  return {
    endpoint: `http://127.0.0.1:${address.port}`,
    async close() {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
}

function pageOf(fate: number | Refusal | Page): Page {
  if (typeof fate === 'number') return { status: fate, text: '' };
  if ('text' in fate) return fate;
  const { status, code } = fate;
  return { status, text: `<Error><Code>${code}</Code><Message>${code}</Message></Error>` };
}

function forward(
  store: string,
  incoming: IncomingMessage,
  answer: ServerResponse,
  fate: 'pass' | 'lose',
): void {
  const { method, url, headers } = incoming;
  // The Host header is signed, so it is forwarded unchanged.
  const outgoing = request(store + url, { method, headers }, (response) => {
    if (fate === 'pass') {
      answer.writeHead(response.statusCode ?? 500, response.headers);
      response.pipe(answer);
      return;
    }
    response.once('data', (chunk: Buffer) => {
      answer.writeHead(response.statusCode ?? 500, response.headers);
      answer.write(chunk.subarray(0, chunk.length / 2), () => answer.destroy());
    });
    response.once('end', () => answer.destroy());
  });
  outgoing.on('error', () => answer.destroy());
  incoming.pipe(outgoing);
}
