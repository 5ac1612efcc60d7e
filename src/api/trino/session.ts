/**
 * The session state that a Trino client keeps and sends in headers with every statement:
 *
 *   X-Trino-User: NAME                       X-Trino-Schema: DATABASE
 *   X-Trino-Client-Capabilities: A,B         X-Trino-Prepared-Statement: NAME=TEXT, …
 *   X-Trino-Transaction-Id: ID
 *
 * Presto clients use the prefix X-Presto- instead. A statement that changes the session returns the
 * change in response headers (session-statement.ts).
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { PREPARED_PLAIN_CHARS_MAX, TRINO_STATEMENT_BYTES_MAX } from '../../base/limits/query.ts';
import type { RequestHead } from '../../http/buffered-route.ts';
import { TrinoError } from './errors.ts';

export interface Session {
  /** The prefix of all header names: `X-Trino-` or `X-Presto-`. */
  readonly prefix: string;
  /** The default database for unqualified table names. */
  readonly schema: string | undefined;
  /** The client's prepared statements by name, in the form that preparedText() takes. */
  readonly prepared: ReadonlyMap<string, string>;
  /** Whether the client has started a transaction, and not ended it. */
  readonly isInTransaction: boolean;
  /** The name in the header, without a secret. */
  readonly user: string;
  /** Whether the client supports timestamps with more than millisecond precision. */
  readonly hasPreciseTimes: boolean;
}

const PREFIXES = ['X-Trino-', 'X-Presto-'] as const;

export function sessionOf({ headers }: RequestHead): Session {
  const prefix = prefixOf(headers);
  const header = (name: string): string => headers[`${prefix}${name}`.toLowerCase()] ?? '';
  const prepared = header('Prepared-Statement')
    .split(',')
    .map((each) => each.trim().split('='))
    .filter(([name]) => name !== '')
    .map(([name = '', text = '']) => [decoded(name), decoded(text)] as const);
  return {
    prefix,
    schema: header('Schema') || undefined,
    prepared: new Map(prepared),
    isInTransaction: !['', 'NONE'].includes(header('Transaction-Id')),
    user: header('User').split(':')[0] ?? '',
    hasPreciseTimes: header('Client-Capabilities').includes('PARAMETRIC_DATETIME'),
  };
}

/**
 * Takes credentials from a user name of the form `KEY:SECRET`. Trino clients do not send passwords
 * over plain HTTP, which a local server usually uses.
 */
export function withCredentials(head: RequestHead): RequestHead {
  const { headers } = head;
  const user = headers[`${prefixOf(headers)}User`.toLowerCase()] ?? '';
  if (headers['authorization'] !== undefined || !user.includes(':')) return head;
  return { ...head, headers: { ...headers, authorization: `Token ${user}` } };
}

export function encoded(text: string): string {
  return encodeURIComponent(text);
}

/** No statement begins like this. */
const COMPRESSED = '$deflate:';

/**
 * Returns the form in which a client keeps a prepared statement, and sends it with each request.
 * Clients do not look into it, so a long one is compressed, as in Trino. Throws TrinoError if that
 * is not enough.
 */
export function headerOfPrepared(sql: string): string {
  const plain = encoded(sql);
  if (plain.length <= PREPARED_PLAIN_CHARS_MAX) return plain;
  const compressed = encoded(COMPRESSED + deflateRawSync(sql).toString('base64url'));
  if (compressed.length <= PREPARED_PLAIN_CHARS_MAX) return compressed;
  throw new TrinoError(
    'GENERIC_USER_ERROR',
    `A prepared statement must fit into a header of ${PREPARED_PLAIN_CHARS_MAX} bytes when it is ` +
      'compressed. Use parameters for its values, or EXECUTE IMMEDIATE (in JDBC: ' +
      'explicitPrepare=false).',
  );
}

/** Returns the SQL of an entry of `Session.prepared`. Throws TrinoError. */
export function preparedText(kept: string): string {
  if (!kept.startsWith(COMPRESSED)) return kept;
  const compressed = Buffer.from(kept.slice(COMPRESSED.length), 'base64url');
  try {
    return inflateRawSync(compressed, { maxOutputLength: TRINO_STATEMENT_BYTES_MAX }).toString();
  } catch {
    throw new TrinoError('GENERIC_USER_ERROR', 'The header of the prepared statement is damaged.');
  }
}

function prefixOf(headers: RequestHead['headers']): string {
  const found = PREFIXES.find((prefix) => headers[`${prefix}User`.toLowerCase()] !== undefined);
  return found ?? PREFIXES[0];
}

/** Decodes a form-encoded string. Malformed input is left unchanged. */
function decoded(text: string): string {
  return new URLSearchParams(`x=${text}`).get('x') ?? '';
}
