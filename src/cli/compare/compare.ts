/**
 * `tessera compare`: a proxy for validating a migration. Applications use it as their Timestream
 * endpoint, and it reports where the results of two servers differ.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { addressFor } from '../../cells/api.ts';
import { EXIT } from '../exit.ts';
import { endpointLines } from '../export-lines.ts';
import type { CompareFlags } from '../flags.ts';
import { twoServers } from '../two-servers.ts';
import { type Comparison, RequestMirror } from './request-mirror.ts';

const TYPE = { 'Content-Type': 'application/x-amz-json-1.0' };
const STATEMENT_CHARACTERS_MAX = 200;

export async function compare(flags: CompareFlags): Promise<void> {
  const { source: first, target: second } = twoServers(flags, 'QUERY');
  const counts = { equal: 0, different: 0 };
  const sides = new RequestMirror(first, second, (comparison) => report(comparison, counts));
  const server = createServer((request, response) => void handleRequest(request, response, sides));
  server.listen(Number(flags.port), '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : flags.port;
  const url = `http://127.0.0.1:${port}`;
  process.stdout.write(
    `Responses of ${first.url}, compared with those of ${second.url}. Point an AWS SDK here:\n` +
      `${endpointLines(url).join('\n')}\n`,
  );
  await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
  server.close();
  server.closeIdleConnections();
  await sides.end();
  process.stderr.write(`${counts.equal} responses were equal, ${counts.different} were not.\n`);
  process.exit(counts.different === 0 ? EXIT.ok : EXIT.failed);
}

function report(
  { statement, differences }: Comparison,
  counts: { equal: number; different: number },
) {
  if (differences.length === 0) {
    counts.equal++;
    return;
  }
  counts.different++;
  const text = statement.replaceAll(/\s+/g, ' ').slice(0, STATEMENT_CHARACTERS_MAX);
  process.stdout.write(`different: ${text}\n${differences.map((one) => `  ${one}\n`).join('')}`);
}

async function handleRequest(
  request: IncomingMessage,
  response: ServerResponse,
  sides: RequestMirror,
): Promise<void> {
  try {
    const operation = String(request.headers['x-amz-target']).split('.').at(-1) ?? '';
    const written = await text(request);
    const isDiscovery = operation === 'DescribeEndpoints';
    const { host = '', 'user-agent': userAgent = '' } = request.headers;
    const Address = addressFor({ name: 'compare' }, { host, userAgent, scheme: 'http' });
    const here = [{ Address, CachePeriodInMinutes: 1440 }];
    const body = isDiscovery ? { Endpoints: here } : await sides.call(operation, written);
    response.writeHead(200, TYPE).end(JSON.stringify(plain(body)));
  } catch (error) {
    const { name, message, $metadata, ...more } = error as Error & {
      readonly $metadata?: { readonly httpStatusCode?: number };
    };
    const { RejectedRecords } = more as { readonly RejectedRecords?: object };
    const body = { __type: name, message, ...(RejectedRecords && { RejectedRecords }) };
    response.writeHead($metadata?.httpStatusCode ?? 500, TYPE).end(JSON.stringify(body));
  }
}

/** The SDK makes dates of times, which the API has as seconds. */
function plain(value: unknown): unknown {
  if (value instanceof Date) return value.getTime() / 1000;
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, plain(one)]));
}
