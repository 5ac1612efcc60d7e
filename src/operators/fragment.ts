/**
 * Defines the messages by which one process of a cluster has another run part of a query. Such a
 * part is a *fragment*: a subtree of operators (operators.ts) that lists all its inputs. It names
 * no database or table, so any process can run it without planning the query. scan/remote/ sends
 * and answers these messages.
 *
 * *Hot rows* are rows that are not yet in Parquet files. They are kept in *generations*
 * (memtables), which are *sealed* by writing them to such files.
 */

import type { LogIndex, ShardId } from '../base/brand.ts';
import type { FragmentResult, Subtree } from './operators.ts';

/**
 * Version of the wire format of requests and responses, including kernels and their aggregate
 * states, and of compactions. Processes exchange fragments only if their versions match, so
 * increment it whenever the format, its meaning or DuckDB's hash() changes. Most such changes are
 * detected by fragment-format.test.ts.
 */
export const FRAGMENT_FORMAT = 25;

/**
 * The read barrier: the WAL index of each shard that a query must see. It covers all entries that
 * were acknowledged before the query began.
 */
export type DueRows = ReadonlyMap<ShardId, LogIndex>;

// @format fragment-request
/**
 * Fragments that one process reads for another. Their hot rows come from one consistent snapshot.
 */
export interface FragmentsRequest {
  /** The requesting account. Requests without one share a single queue. */
  readonly account?: string | undefined;
  /** The WAL index that the shard of each generation must have applied. */
  readonly due: DueRows;
  readonly fragments: readonly Subtree[];
}

// @format fragment-response
export type FragmentsResponse =
  | { readonly kind: 'read'; readonly results: readonly FragmentResult[] }
  /** A generation has been sealed, its table has been deleted, or the position is too old. */
  | { readonly kind: 'gone' }
  /**
   * The process does not hold the rows, or lags behind the read barrier. Another member may have
   * them.
   */
  | { readonly kind: 'missing' }
  /** The rows or groups exceed the size limit of a response. */
  | { readonly kind: 'too-many' }
  /** The rows caused a user error, which would occur on any process. */
  | { readonly kind: 'refused'; readonly text: string };
