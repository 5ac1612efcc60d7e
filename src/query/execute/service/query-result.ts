/**
 * The response to one call of the Query API: one page of a result, with the token for the next. The
 * protocol handlers in api/ serialise it.
 */
import type { ResultColumn } from '../../analyse/api.ts';
import type { QueryInsights } from './query-insights.ts';

export interface QueryResult {
  readonly queryId: string;
  readonly columns: readonly ResultColumn[];
  /** The rows in the requested encoding. Empty if the page is not ready yet. */
  readonly rows: Uint8Array;
  /** To be called once the rows have been sent. */
  readonly release?: () => void;
  /** It is on every page of a query, and on the last page of a statement that changes a table. */
  readonly warning?: string | undefined;
  readonly nextToken: string | undefined;
  readonly progressPercentage: number;
  readonly bytesScanned: number;
  readonly insights?: QueryInsights;
}
