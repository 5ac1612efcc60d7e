/**
 * Which requests a gateway may send to another member when nobody knows whether the first one has
 * carried them out: those of which the second time changes nothing, and has the same answer. The
 * table of operations says it of each. A gateway leaves the others to the SDKs, which repeat every
 * request by themselves.
 *
 * An UPDATE may add something to a value. Members carry it out once for a ClientToken, which all
 * SDKs send, so only one without a token is not repeated.
 */
import type { IncomingMessage } from 'node:http';
import { OPERATIONS } from './operations/table.ts';

const NO_BODY = new Uint8Array();
const TARGET = /^Timestream_\d+\.(\w+)$/;
/**
 * The paths of InfluxDB and Prometheus: rows may come twice, and databases are made only once. That
 * of Trino only plans a statement.
 */
const OTHER_PATHS =
  /^\/(write|query|api\/v2\/write|api\/v3\/write_lp|api\/v1(\/prom)?\/(write|read)|v1\/statement)(\?|$)/;

const UPDATE = /\bUPDATE\b/i;
const CLIENT_TOKEN = /"ClientToken"/;

export function mayRepeat(
  { method, url = '', headers }: Pick<IncomingMessage, 'method' | 'url' | 'headers'>,
  body: Uint8Array = NO_BODY,
): boolean {
  if (method !== 'POST') return method === 'GET' || method === 'HEAD';
  const target = headers['x-amz-target'];
  if (target === undefined) return OTHER_PATHS.test(url);
  const name = TARGET.exec(String(target))?.[1] ?? '';
  if (name === 'Query') {
    const text = Buffer.from(body.buffer, body.byteOffset, body.length).toString('latin1');
    if (UPDATE.test(text) && !CLIENT_TOKEN.test(text)) return false;
  }
  return OPERATIONS[name]?.mayRepeat === true;
}
