/**
 * Decides whether a gateway may retry a request on another member when the outcome of the first
 * attempt is unknown. That is safe only for idempotent requests, whose second execution changes
 * nothing and returns the same response. The operation table marks them. Other requests are left to
 * the SDKs, which retry every request themselves.
 *
 * An UPDATE may increment a value. Members execute it once per ClientToken, which all SDKs send, so
 * only an UPDATE without a token is not retried.
 */
import type { HttpRequest } from '../../http/messages.ts';
import { OPERATIONS, operationOf } from './operations/table.ts';

const NO_BODY = new Uint8Array();
/**
 * The InfluxDB, Prometheus and OTLP paths are idempotent: duplicate rows are harmless, and a
 * database is created only once. The Trino path only plans a statement, and /v1/query is read-only.
 */
const OTHER_PATHS =
  /^\/(write|query|api\/v2\/write|api\/v3\/write_lp|api\/v1(\/prom)?\/(write|read)|v1\/(metrics|statement|query)|prometheus\/[^?]+\/api\/v1\/[^?]+)(\?|$)/;

const UPDATE = /\bUPDATE\b/i;
const CLIENT_TOKEN = /"ClientToken"/;

export function isIdempotent(
  { method, url = '', headers }: Pick<HttpRequest, 'method' | 'url' | 'headers'>,
  body: Uint8Array = NO_BODY,
): boolean {
  if (method !== 'POST') return method === 'GET' || method === 'HEAD';
  const target = headers['x-amz-target'];
  if (target === undefined) return OTHER_PATHS.test(url);
  const operation = operationOf(String(target));
  if (operation === OPERATIONS['Query']) {
    const text = Buffer.from(body.buffer, body.byteOffset, body.length).toString('latin1');
    if (UPDATE.test(text) && !CLIENT_TOKEN.test(text)) return false;
  }
  return operation?.isIdempotent === true;
}
