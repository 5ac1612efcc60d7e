/** `tessera clock advance 6h`: moves the clock of a server that runs with `--clock manual`. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { request as secureRequest } from 'node:https';
import { json } from 'node:stream/consumers';
import { findServer } from './client.ts';
import { CommandError, EXIT, exitWith } from './exit.ts';
import { explainFailure } from './explain-failure.ts';
import type { EndpointFlags } from './flags.ts';
import { agentFor } from './secure-agent.ts';

export async function advanceClock(by: string, flags: EndpointFlags): Promise<void> {
  const server = findServer(flags, 'WRITE');
  try {
    const url = `${server.url.replace(/\/$/, '')}/clock/advance`;
    const send = url.startsWith('https:') ? secureRequest : request;
    const sent = send(url, { method: 'POST', agent: agentFor(server) });
    sent.end(JSON.stringify({ by }));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const result = (await json(response)) as { now?: string; message?: string };
    if (response.statusCode === 404) {
      throw new CommandError(
        EXIT.failed,
        `the server at ${server.url} does not run with --clock manual`,
      );
    }
    if (!result.now) throw new CommandError(EXIT.failed, result.message ?? 'no answer');
    process.stdout.write(`${result.now}\n`);
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}
