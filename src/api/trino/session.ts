/**
 * What a client of Trino remembers for the server and sends with every statement, in headers:
 *
 *   X-Trino-User: NAME                       X-Trino-Schema: DATABASE
 *   X-Trino-Client-Capabilities: A,B         X-Trino-Prepared-Statement: NAME=TEXT, …
 *
 * Clients of Presto send the same with X-Presto-. A statement that changes the session is answered
 * with headers from which the client learns the change (session-statement.ts).
 */
import type { RequestHead } from '../../host/http-route.ts';

export interface Session {
  /** The beginning of the names of all headers: `X-Trino-` or `X-Presto-`. */
  readonly prefix: string;
  /** The database of tables that are named without one. */
  readonly schema: string | undefined;
  /** Texts of the statements that the client has prepared, by name. */
  readonly prepared: ReadonlyMap<string, string>;
  /** Whether the client knows times with more than three digits of a second. */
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
    hasPreciseTimes: header('Client-Capabilities').includes('PARAMETRIC_DATETIME'),
  };
}

/**
 * The head with credentials that stand in the name of the user, as `KEY:SECRET`. Clients of Trino
 * send no passwords by plain HTTP, which a server on the same machine mostly speaks.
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

/** Reads text that is encoded as in forms. What is not encoded right stays as it is. */
function decoded(text: string): string {
  return new URLSearchParams(`x=${text}`).get('x') ?? '';
}
