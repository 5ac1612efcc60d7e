/** Runs a statement that the server itself needs, as a step of its work on a table or view. */
import type { Caller } from '../base/caller.ts';
import {
  type QueryRequest,
  type QueryService,
  type ResultRow,
  valuesOf,
} from '../query/execute/api.ts';

interface Statement extends Pick<QueryRequest, 'sql' | 'serverStep' | 'queueMsMax'> {
  readonly caller: Caller;
  readonly signal: AbortSignal;
}

export async function* pagesOf(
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
