/**
 * The client for the server's public API, which is the only interface that the console uses.
 *
 * The API's URL is the directory of the page, so that a proxy can serve both under a path prefix.
 * If the local clock is skewed, the server rejects the signature; the client then corrects its time
 * from the response's Date header.
 */
import { signal } from '@preact/signals';
import { type AccessKey, type Endpoint, type RequestBody, signatureHeaders } from './sign.ts';

/** An error response from the API. `name` is the API's error code. */
export class ServiceFailure extends Error {
  constructor(name: string, message: string) {
    super(message);
    this.name = name;
  }
}

/** The server was unreachable, or its response did not arrive. */
export class NoResponse extends Error {}

/** The key that signs requests; undefined until the user has signed in. */
export const accessKey = signal<AccessKey | undefined>(undefined);
/**
 * Whether the server has rejected the current key. For example, an in-memory server has a new key
 * after each restart.
 */
export const isKeyRejected = signal(false);
/** Whether the last request received a response. */
export const isReachable = signal(true);

const TARGET_PREFIX = 'Timestream_20181101.';
/** The error codes that indicate a missing or invalid access key. */
const KEY_ERRORS = new Set([
  'UnrecognizedClientException',
  'InvalidSignatureException',
  'MissingAuthenticationTokenException',
]);
/** Smaller clock skew is ignored; the server accepts signatures from the last 15 minutes. */
const SKEW_MS_MIN = 60_000;

let clockOffsetMs = 0;

function api(): URL {
  return new URL('.', location.href);
}

export function isKeyError(error: unknown): boolean {
  return error instanceof ServiceFailure && KEY_ERRORS.has(error.name);
}

/** Whether the request was authenticated but not authorised. */
export function isDenied(error: unknown): boolean {
  return error instanceof ServiceFailure && error.name === 'AccessDeniedException';
}

interface CallOptions {
  readonly signal?: AbortSignal;
  readonly key?: AccessKey;
}

/** Throws ServiceFailure, NoResponse, or the reason of `signal`. */
export function call<T>(operation: string, input: object, options: CallOptions = {}): Promise<T> {
  return callWith(operation, JSON.stringify(input), options);
}

/** Like call(), but takes a serialised body. */
export async function callWith<T>(
  operation: string,
  body: RequestBody,
  { signal: stop, key = accessKey.value }: CallOptions,
): Promise<T> {
  const endpoint = { path: '', query: '', target: TARGET_PREFIX + operation };
  const response = await send(endpoint, body, { key, stop });
  const payload = await response.json().catch(() => undefined);
  stop?.throwIfAborted();
  if (response.ok && payload === undefined) {
    throw new NoResponse('The connection was lost before the response was complete.');
  }
  if (response.ok) return payload as T;
  throw failureOf(response, payload, key);
}

/** Runs a read-only statement, and returns its whole result as a file. Throws like call(). */
export async function queryFile(sql: string, format: 'arrow' | 'parquet'): Promise<Blob> {
  const key = accessKey.value;
  const endpoint = { path: 'v1/query', query: `format=${format}` };
  const response = await send(endpoint, sql, { key, stop: undefined });
  if (!response.ok) throw failureOf(response, await response.json().catch(() => undefined), key);
  return await response.blob().catch(() => {
    throw new NoResponse('The query failed, or the connection was lost, before the last row.');
  });
}

function failureOf(
  response: Response,
  payload: Readonly<Record<string, string>> | undefined,
  key: AccessKey | undefined,
): ServiceFailure {
  const { __type: type = `Status ${response.status}`, message, Message } = payload ?? {};
  const name = String(type).split('#').at(-1) ?? '';
  const failure = new ServiceFailure(name, message ?? Message ?? '');
  if (isKeyError(failure) && key && key === accessKey.value) isKeyRejected.value = true;
  return failure;
}

/** Calls a create operation, and ignores the error if the resource already exists. */
export async function callUnlessThere(operation: string, input: object): Promise<void> {
  await call(operation, input).catch((error) => {
    const isThere = error instanceof ServiceFailure && error.name === 'ConflictException';
    if (!isThere) throw error;
  });
}

interface Sending {
  readonly key: AccessKey | undefined;
  readonly stop: AbortSignal | undefined;
}

async function send(endpoint: Endpoint, body: RequestBody, sending: Sending): Promise<Response> {
  const first = await post(endpoint, body, sending);
  const serverMs = Date.parse(first.headers.get('Date') ?? '');
  const offsetMs = Number.isNaN(serverMs) ? 0 : serverMs - Date.now();
  const isSkewed = Math.abs(offsetMs - clockOffsetMs) > SKEW_MS_MIN;
  if (first.ok || !isSkewed) return first;
  clockOffsetMs = offsetMs;
  return await post(endpoint, body, sending);
}

async function post(
  endpoint: Endpoint,
  body: RequestBody,
  { key, stop }: Sending,
): Promise<Response> {
  const url = new URL(endpoint.path, api());
  url.search = endpoint.query;
  const atMs = Date.now() + clockOffsetMs;
  const signed = key && signatureHeaders(key, { ...endpoint, body, host: url.host, atMs });
  const type = endpoint.target === undefined ? 'application/sql' : 'application/x-amz-json-1.0';
  const headers = { 'Content-Type': type, ...signed };
  try {
    const response = await fetch(url, {
      method: 'POST',
      headers,
      body,
      ...(stop && { signal: stop }),
    });
    isReachable.value = true;
    return response;
  } catch (error) {
    if (stop?.aborted) throw error;
    isReachable.value = false;
    throw new NoResponse('The server is not responding. Is it still running?');
  }
}

/** Fetches an unauthenticated endpoint, such as the metrics. */
export async function readPage(name: string, otherStatus?: number): Promise<string> {
  const response = await fetch(new URL(name, api()));
  if (!response.ok && response.status !== otherStatus)
    throw new NoResponse(`${name}: status ${response.status}`);
  return await response.text();
}
