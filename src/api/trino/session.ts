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
import type { RequestHead } from '../../http/buffered-route.ts';

export interface Session {
  /** The prefix of all header names: `X-Trino-` or `X-Presto-`. */
  readonly prefix: string;
  /** The default database for unqualified table names. */
  readonly schema: string | undefined;
  /** The SQL text of the client's prepared statements, by name. */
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

function prefixOf(headers: RequestHead['headers']): string {
  const found = PREFIXES.find((prefix) => headers[`${prefix}User`.toLowerCase()] !== undefined);
  return found ?? PREFIXES[0];
}

/** Decodes a form-encoded string. Malformed input is left unchanged. */
function decoded(text: string): string {
  return new URLSearchParams(`x=${text}`).get('x') ?? '';
}
