/** Sends the requests of an import of metrics, and repeats those that fail for a passing reason. */
import { type Agent, type IncomingMessage, request as plainRequest } from 'node:http';
import { request as secureRequest } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError, EXIT } from '../../exit.ts';

export interface Peer {
  /** It may have a user name and a password. */
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly agent: Agent | undefined;
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  /** Undefined if it is too large. */
  readonly body: Buffer | undefined;
}

const RESPONSE_BYTES_MAX = 128 * 1024 * 1024;
const SILENCE_MS_MAX = 300_000;
/** A server that is busy gets some minutes, and one that cannot be reached some seconds. */
const [BUSY_ATTEMPTS, FAILED_ATTEMPTS] = [60, 5];
const BUSY = [429, 502, 503, 504];

/** Throws CommandError. */
export async function post(
  peer: Peer,
  headers: Peer['headers'],
  body: Uint8Array | string,
): Promise<Answer> {
  for (let attempt = 1; ; attempt++) {
    try {
      const answer = await postOnce({ ...peer, headers: { ...headers, ...peer.headers } }, body);
      if (!BUSY.includes(answer.status) || attempt === BUSY_ATTEMPTS) return answer;
    } catch (error) {
      if (attempt >= FAILED_ATTEMPTS)
        throw new CommandError(
          EXIT.cannotConnect,
          `${addressOf(peer)}: ${(error as Error).message}`,
        );
    }
    await sleep(Math.min(5000, 100 * 2 ** attempt));
  }
}

async function postOnce({ url, headers, agent }: Peer, body: Uint8Array | string): Promise<Answer> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = { method: 'POST', headers, agent, timeout: SILENCE_MS_MAX };
    const sent = (url.protocol === 'https:' ? secureRequest : plainRequest)(url, options, resolve);
    sent.on('timeout', () => sent.destroy(new Error('it does not answer')));
    sent.on('error', reject).end(body);
  });
  const head = { status: response.statusCode ?? 0, headers: response.headers };
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > RESPONSE_BYTES_MAX) return { ...head, body: undefined };
  }
  return { ...head, body: Buffer.concat(chunks) };
}

/** Leaves out credentials. */
export function addressOf({ url }: Pick<Peer, 'url'>): string {
  return url.origin + url.pathname;
}

export function refusal(peer: Peer, { status, body }: Answer): CommandError {
  const text = body?.toString('utf8', 0, 500).trim() ?? 'too large a response';
  return new CommandError(EXIT.failed, `${addressOf(peer)} answers ${status}: ${text}`);
}
