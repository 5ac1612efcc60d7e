/** Reads all pages of a query that the server runs itself, for a protocol's client or for a job. */

import type { Caller } from '../../base/caller.ts';
import type { QueryResult, ResultRow } from '../../query/execute/api.ts';
import { valuesOf } from '../../query/execute/api.ts';
import type { QueryRequest, QueryService } from './query-service.ts';

interface Statement extends Pick<QueryRequest, 'sql' | 'queueMsMax' | 'schema'> {
  readonly caller: Caller;
  readonly signal: AbortSignal;
}

export async function* resultRows(
  queries: QueryService,
  statement: Statement,
): AsyncGenerator<readonly ResultRow[]> {
  for await (const { rows } of resultPages(queries, statement)) yield rows;
}

export async function* resultPages(
  queries: QueryService,
  { signal, ...statement }: Statement,
): AsyncGenerator<{
  readonly columns: QueryResult['columns'];
  readonly rows: readonly ResultRow[];
}> {
  const options = {
    encoding: 'values',
    insights: false,
    maxRows: undefined,
    clientToken: undefined,
  } as const;
  let open: { readonly queryId: string; readonly nextToken: string | undefined } | undefined;
  try {
    do {
      signal.throwIfAborted();
      const { nextToken } = open ?? {};
      open = undefined;
      const result = await queries.query({
        ...statement,
        ...options,
        nextToken,
        signal: () => signal,
      });
      const rows = valuesOf(result.rows);
      result.release?.();
      open = result;
      yield { columns: result.columns, rows };
    } while (open.nextToken !== undefined);
  } finally {
    try {
      if (open?.nextToken !== undefined) queries.cancel(open.queryId, statement.caller);
    } catch {
      // The query has ended by itself, which is just as good.
    }
  }
}
