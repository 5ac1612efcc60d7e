/**
 * Runs the statements of Trino clients on the query service, page by page.
 *
 * Any member of a cluster may receive the request for the next page, so its URL carries all that is
 * needed to answer it:
 *
 *   page            the token of the query service
 *   short           the client supports only milliseconds
 *   update          the statement changes something (update-type.ts)
 *   types           it declares a type that is not enforced (type-warning.ts)
 *   failing         the time at which this page was first unavailable
 *   error, message  the statement has failed already
 */

import type { Caller } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  TRINO_CALL_WAIT_MS_MAX,
  TRINO_PAGE_RETRY_MS_MAX,
  TRINO_QUEUE_MS_MAX,
} from '../../base/limits/requests.ts';
import type { HttpPage, RequestHead } from '../../http/buffered-route.ts';
import type { QueryRequest } from '../../statements/api.ts';
import { type EndpointDeps, refusalOf } from '../common/protocol-endpoint.ts';
import { queryIdOf } from '../timestream/forward-to-query-owner.ts';
import { described } from './described.ts';
import { errorNamed, queryError, TrinoError } from './errors.ts';
import { columnOf, failed, respond } from './responses.ts';
import { sessionOf } from './session.ts';
import { orderOf } from './session-statement.ts';
import { hasUnenforcedType, TYPE_WARNING } from './type-warning.ts';
import { updateMembers, updateTypeOf } from './update-type.ts';

export const STATEMENT_PATH = '/v1/statement';
/** The version reported to clients. Some use it for feature detection. */
export const TRINO_VERSION = '479';
/** Longer URLs may be rejected in transit. */
const ERROR_ADDRESS_CHARS_MAX = 4000;

export interface Call extends Pick<EndpointDeps, 'queries' | 'tables' | 'clock'> {
  readonly head: RequestHead;
  readonly caller: Caller;
  readonly signal: () => AbortSignal;
}

/**
 * Some clients ignore the first response, so rows and errors are returned with the second. Throws
 * only if nothing has happened yet and the client should send the statement again.
 */
export async function beginStatement(sql: string, call: Call): Promise<HttpPage> {
  try {
    return await planned(sql, call);
  } catch (thrown) {
    call.tables.logDenied(thrown, call.caller, 'Query');
    if (refusalOf(thrown).status === 503) throw thrown;
    const { errorName, message } = queryError(thrown);
    const nextUri = addressOf(call, new URLSearchParams({ error: errorName, message }));
    return nextUri.length > ERROR_ADDRESS_CHARS_MAX ? failed(thrown) : respond({ nextUri });
  }
}

async function planned(text: string, call: Call): Promise<HttpPage> {
  const { caller, queries } = call;
  const session = sessionOf(call.head);
  const order = orderOf(text, session);
  if (order.kind === 'changed') {
    const { updateType, warning } = order;
    const columns = [columnOf({ name: 'result', type: { kind: 'boolean' } }, true)];
    const headers = Object.entries(order.headers).map(([name, value]) => [
      session.prefix + name,
      value,
    ]);
    const page = respond({ columns, data: Buffer.from('[true]'), updateType, warning });
    return { ...page, headers: Object.fromEntries(headers) };
  }
  const { schema, isInTransaction } = session;
  const user = caller.accessKeyId || session.user;
  const options = { schema, session: { user, version: TRINO_VERSION } };
  const state = new URLSearchParams(session.hasPreciseTimes ? {} : { short: '' });
  if (order.kind === 'describe') {
    const result = await described(order, queries, { caller, ...options });
    return await page(call, state, { sql: text, result });
  }
  const updateType = updateTypeOf(order.sql);
  if (updateType !== undefined && isInTransaction) {
    const reason = 'Changes cannot be rolled back, so they need autocommit. Nothing was changed.';
    throw new TrinoError('AUTOCOMMIT_WRITE_CONFLICT', `A transaction can only read. ${reason}`);
  }
  if (updateType !== undefined) state.set('update', updateType);
  if (hasUnenforcedType(order.sql, updateType)) state.set('types', '');
  const isReadOnly = isInTransaction && { isReadOnly: true as const };
  return await page(call, state, { sql: order.sql, ...options, ...isReadOnly });
}

/**
 * Clients request the same URL again after 503, but a query that has failed stays failed. So a page
 * is only unavailable for a limited time, in case the member that has it is briefly unreachable.
 */
export async function nextPage(call: Call): Promise<HttpPage> {
  const state = new URLSearchParams(call.head.query);
  const error = state.get('error');
  if (error !== null) return failed(new TrinoError(errorNamed(error), state.get('message') ?? ''));
  const nextToken = state.get('page') ?? '';
  try {
    return await page(call, state, { sql: '', nextToken });
  } catch (thrown) {
    const id = queryIdOf(nextToken);
    if (!(thrown instanceof ServiceError) || thrown.name !== 'ServiceUnavailableException') {
      return failed(thrown, id);
    }
    const nowMs = call.clock.nowMs();
    if (!state.has('failing')) {
      state.set('failing', String(nowMs));
      return respond({ id, nextUri: addressOf(call, state) });
    }
    if (nowMs - Number(state.get('failing')) < TRINO_PAGE_RETRY_MS_MAX) throw thrown;
    return failed(thrown, id);
  }
}

type Statement = Pick<QueryRequest, 'sql' | 'schema' | 'session' | 'isReadOnly' | 'result'> & {
  readonly nextToken?: string;
};

async function page(call: Call, state: URLSearchParams, statement: Statement): Promise<HttpPage> {
  const { head, caller, queries, signal } = call;
  const { nextToken } = statement;
  const isPrecise = !state.has('short');
  const found = await queries.query({
    ...statement,
    caller,
    nextToken,
    signal,
    insights: false,
    maxRows: undefined,
    ...(head.address !== undefined && { sentBy: { address: head.address } }),
    // A client that lost its connection requests the same page again.
    clientToken: nextToken,
    encoding: isPrecise ? 'trino' : 'trino-millis',
    waitMs: nextToken === undefined ? 0 : TRINO_CALL_WAIT_MS_MAX,
    queueMsMax: TRINO_QUEUE_MS_MAX,
  });
  try {
    const updateType = state.get('update') ?? undefined;
    const data = found.rows.length === 0 ? undefined : found.rows;
    // JDBC's execute() returns as soon as it has columns, and closing the statement cancels it.
    const isUnfinished = updateType !== undefined && !data && found.nextToken !== undefined;
    const { warning = [], ...members } = updateMembers(updateType, found);
    const warnings = [warning, found.warning ?? [], state.has('types') ? TYPE_WARNING : []].flat();
    state.delete('failing');
    state.set('page', found.nextToken ?? '');
    return respond({
      id: found.queryId,
      columns: isUnfinished ? undefined : found.columns.map((each) => columnOf(each, isPrecise)),
      data,
      nextUri: found.nextToken && addressOf(call, state),
      ...members,
      warning: warnings.join(' ') || undefined,
      progress: found.progressPercentage,
      bytesScanned: found.bytesScanned,
    });
  } finally {
    found.release?.();
  }
}

/** Uses the address by which the client has reached the server, perhaps through a proxy. */
function addressOf({ head: { headers, scheme = 'http' } }: Call, state: URLSearchParams): string {
  const host = headers['x-forwarded-host'] ?? headers['host'] ?? '';
  return `${scheme}://${host}${STATEMENT_PATH}?${state}`;
}
