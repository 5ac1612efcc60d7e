/** Reads all pages of a query that a protocol's endpoint runs for its client. */

import type { Caller } from '../../base/caller.ts';
import type { ResultRow } from '../../query/execute/api.ts';
import { valuesOf } from '../../query/execute/api.ts';
import type { QueryRequest, QueryService } from './query-service.ts';

interface Statement extends Pick<QueryRequest, 'sql' | 'queueMsMax'> {
  readonly caller: Caller;
  readonly signal: AbortSignal;
}

export async function* resultRows(
  queries: QueryService,
  { signal, ...statement }: Statement,
): AsyncGenerator<readonly ResultRow[]> {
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
      yield rows;
    } while (open.nextToken !== undefined);
  } finally {
    try {
      if (open?.nextToken !== undefined) queries.cancel(open.queryId, statement.caller);
    } catch {
      // The query has ended by itself, which is just as good.
    }
  }
}
