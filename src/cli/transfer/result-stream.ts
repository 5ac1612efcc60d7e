/**
 * Requests the whole result of a query from /v1/query, as Arrow or Parquet. The request uses the
 * credentials, region and connections of an SDK client.
 */
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import {
  DescribeEndpointsCommand,
  type TimestreamQueryClient,
} from '@aws-sdk/client-timestream-query';
import { SignatureV4 } from '@smithy/signature-v4';
import type { ServerAddress } from '../client.ts';

export interface StreamedQuery {
  readonly client: TimestreamQueryClient;
  readonly server: ServerAddress;
  readonly sql: string;
}

/** An error response, named as the SDK would name it. */
export class ServerError extends Error {
  readonly status: number;

  constructor(status: number, body: string) {
    const { __type: type = 'UnknownError', message = `status ${status}` } = parsed(body);
    super(message);
    this.name = type.split('#').at(-1) ?? type;
    this.status = status;
  }
}

/** The statuses of a server without the endpoint, and of another cell. */
const WRONG_SERVER = new Set([404, 421]);

/**
 * Resolves with the response, with the error that the server has returned instead, or with
 * undefined if it does not have the endpoint. Throws if the server cannot be reached.
 */
export async function requestResult(
  query: StreamedQuery,
  format: 'arrow' | 'parquet',
): Promise<IncomingMessage | Error | undefined> {
  const { client, server } = query;
  // Amazon Timestream has no URL here.
  if (!URL.canParse(server.url)) return undefined;
  const url = new URL(server.url);
  let response = await post(url, query, format);
  if (server.isDiscovered && isWrongServer(response)) {
    const { Endpoints: [own] = [] } = await client.send(new DescribeEndpointsCommand({}));
    const cell = new URL(`${url.protocol}//${own?.Address ?? url.host}`);
    if (cell.host !== url.host) response = await post(cell, query, format);
  }
  return response instanceof ServerError && response.status === 404 ? undefined : response;
}

function isWrongServer(response: IncomingMessage | ServerError): boolean {
  return response instanceof ServerError && WRONG_SERVER.has(response.status);
}

async function post(
  url: URL,
  { client: { config }, sql }: StreamedQuery,
  format: string,
): Promise<IncomingMessage | ServerError> {
  const { credentials, region, sha256, requestHandler, systemClockOffset } = config;
  const body = Buffer.from(sql);
  const signer = new SignatureV4({ service: 'timestream', credentials, region, sha256 });
  const request = {
    method: 'POST',
    protocol: url.protocol,
    hostname: url.hostname,
    ...(url.port !== '' && { port: Number(url.port) }),
    path: `${url.pathname.replace(/\/$/, '')}/v1/query`,
    query: { format },
    headers: { host: url.host, 'content-length': String(body.length) },
    body,
  };
  const signingDate = new Date(Date.now() + systemClockOffset);
  const { response } = await requestHandler.handle(await signer.sign(request, { signingDate }), {});
  const { statusCode, headers, body: stream } = response;
  if (statusCode === 200 && headers['x-tessera-query-id'] !== undefined) return stream;
  return new ServerError(statusCode, await text(stream));
}

function parsed(body: string): { readonly __type?: string; readonly message?: string } {
  try {
    return JSON.parse(body) ?? {};
  } catch {
    return {};
  }
}
