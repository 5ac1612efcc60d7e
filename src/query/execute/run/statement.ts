/**
 * The work that a thread can be given: one of four kinds of statement, a fragment
 * (scan/fragment/fragment.ts), or an object to decode.
 */

import type { SqlTemplate } from '../../../base/sql-template.ts';
import type { MetricsTask } from '../../../promql/api.ts';
import type {
  Fragment,
  FragmentResult,
  GroupsFragment,
  ReadRequest,
  RowsFragment,
  StreamedScan,
} from '../../../scan/api.ts';
import type { SqlType } from '../../analyse/types.ts';
import type { DirectResult } from '../../plan/api.ts';
import type { FilesTask } from '../../results/files/files-task.ts';

export type Statement = SqlStatement | GroupsStatement | RowsStatement | MetricsStatement;

export type Work = Statement | ReadRequest;

interface Typed {
  /** Logical types of the result's columns. DuckDB knows only their physical types. */
  readonly types: readonly SqlType[];
  /** Present for UNLOAD, whose result is written into files instead of pages. */
  readonly files?: FilesTask;
}

export interface SqlStatement extends Typed {
  readonly kind: 'sql';
  /** A template with a slot for each scan, or plain text if there are no scans. */
  readonly sql: SqlTemplate | string;
  readonly scans: readonly Fragment[];
  /** Further scans, of objects that do not fit in the disk cache together. */
  readonly streams?: readonly StreamedScan[];
  /** The calls of promql(). */
  readonly metrics?: readonly MetricsTask[] | undefined;
  /** Whether SQL reads enough rows to use all cores. */
  readonly isLarge?: boolean;
  /** The estimated memory that each thread of the engine needs and cannot spill. */
  readonly threadBytes?: number;
}

/** A statement without SQL. Its result is the groups of a kernel, selected, ordered and limited. */
export interface GroupsStatement extends Typed {
  readonly kind: 'groups';
  readonly scan: GroupsFragment;
  readonly result: DirectResult;
}

/** A statement without SQL. Its result is the stored rows of tiles. */
export interface RowsStatement extends Typed {
  readonly kind: 'rows';
  readonly scan: RowsFragment;
  readonly result: DirectResult;
}

/** A request of Prometheus's protocols. Its only page is the body of the response. */
interface MetricsStatement extends Typed {
  readonly kind: 'metrics';
  readonly task: MetricsTask;
}

/**
 * Adds the results of fragments, keyed by scan id, to the statement's scans: aggregated groups, or
 * the rows that searches have found.
 */
export function withRead<S extends Statement>(
  statement: S,
  read: ReadonlyMap<number, readonly FragmentResult[]>,
): S {
  const joined = <P extends Fragment>(fragment: P): P => {
    const more = read.get(fragment.scanId);
    if (more === undefined) return fragment;
    if ('kernel' in fragment) {
      return {
        ...fragment,
        groups: [...(fragment.groups ?? []), ...more.flatMap(({ groups }) => groups)],
      };
    }
    const found = more.flatMap(({ tiles }) => tiles.flatMap((tile) => tile.found ?? []));
    const tiles = found.map((tile, place) => ({ kind: 'tile', tile, place }) as const);
    const rows = more.flatMap(({ groups }) => groups);
    return { ...fragment, sources: [...fragment.sources, ...tiles], found: rows };
  };
  if (statement.kind === 'metrics') return statement;
  return statement.kind === 'sql'
    ? { ...statement, scans: statement.scans.map(joined) }
    : { ...statement, scan: joined(statement.scan) };
}

/** Whether a kernel of the statement may give up, in favour of SQL, before the first page. */
export function mayGiveUp(statement: Statement): boolean {
  if (statement.kind === 'metrics') return false;
  const scans = statement.kind === 'sql' ? statement.scans : [statement.scan];
  return scans.some((scan) => 'blockBytesMax' in scan);
}
