/**
 * Prepares a statement for execution, on a single server or in a cluster:
 *
 *     plan ─► keys of lookup tables ─► snapshot (scan/take-snapshot.ts) ─► scans opened
 *
 * It yields whatever it has to wait for, and is synchronous if that is nothing. A snapshot holds
 * memory, so it is taken last and released when the statement ends.
 */
import { ServiceError } from '../../../base/errors.ts';
import { type Waits, waitFor } from '../../../base/waits.ts';
import type { AccountCatalog } from '../../../catalog/api.ts';
import { nowNanos } from '../../../host/clock.ts';
import {
  type ClusterSnapshotDeps,
  isOutdated,
  type SnapshotReader,
  type TableRead,
  takeSnapshot,
} from '../../../scan/api.ts';
import type { ScannedTable } from '../../physical/scanned-table.ts';
import { type JoinKeys, type ProbeRunner, readJoinKeys } from './join-probes.ts';
import { openStatement, type PreparedQuery, tablesOf } from './open-statement.ts';
import {
  type PlannedQuery,
  type PlannedStatement,
  type PlanningDeps,
  planStatement,
} from './plan-statement.ts';
import { dropAll, lookUp, type StatementLookups } from './scan-lookups.ts';
import { lastValuesCover, type ScanDeps } from './scan-sources.ts';

export interface StatementDeps extends Omit<PlanningDeps, 'memory'>, ScanDeps {
  readonly catalog: Pick<AccountCatalog, 'state' | 'position'>;
  /** Present if other members may hold some of the hot rows. */
  readonly cluster?: ClusterSnapshotDeps | undefined;
  /** Plans a long statement over several turns of the event loop. */
  readonly planSlowly?: (() => Promise<PlannedStatement>) | undefined;
  /** Without it, no join is pruned by the keys of a lookup table. */
  readonly pagesOf?: ProbeRunner['pagesOf'] | undefined;
  /** Whether the statement's reports will be requested, which list all of its tiles. */
  readonly isReported?: boolean | undefined;
  /** It is called only if the statement has to wait. */
  readonly signal?: (() => AbortSignal) | undefined;
}

export type PreparedStatement = Exclude<PlannedStatement, PlannedQuery> | PreparedQuery;

/**
 * Plans the statement unless `given` is still valid. Throws ServiceError if it is invalid or if
 * some rows are unavailable, and RunFailure if it is cancelled.
 */
export function* prepare(
  sql: string,
  deps: StatementDeps,
  given?: PlannedQuery,
): Waits<PreparedStatement> {
  const { pagesOf, planSlowly } = deps;
  const open = (planned: PlannedQuery) => prepare(sql, { ...deps, pagesOf: undefined }, planned);
  let unused = given;
  let now: bigint | undefined;
  let keys: JoinKeys | undefined;
  let lookups: StatementLookups | undefined;
  function* plan(): Waits<SnapshotReader<PreparedStatement>> {
    dropAll(lookups);
    lookups = undefined;
    now ??= nowNanos(deps.clock);
    const whole =
      (unused && isCurrent(unused, deps) ? unused : undefined) ??
      (planSlowly ? yield* waitFor(planSlowly()) : planStatement(sql, deps, now));
    unused = undefined;
    // Other statements read no rows now, so their snapshot holds nothing.
    if (whole.kind !== 'query') return { reads: [], open: () => whole, tooManyRows };
    const mayProbe = pagesOf !== undefined && whole.plan.scans.length > 1;
    keys = mayProbe
      ? yield* readJoinKeys(whole, { open, pagesOf, memory: deps.memory })
      : undefined;
    const planned = keys?.pruned ?? whole;
    const tables = tablesOf(planned, planned.plan);
    return {
      reads: readsOf(planned, tables, deps),
      lookUp: () =>
        lookUp(planned, tables, deps)?.then((found) => {
          lookups = found;
        }),
      open: (snapshot) => openStatement({ planned, tables, lookups }, deps, snapshot),
      tooManyRows,
    };
  }
  let prepared: PreparedStatement;
  try {
    prepared = yield* takeSnapshot(deps, deps.cluster, plan);
  } finally {
    dropAll(lookups);
  }
  return keys && prepared.kind === 'query' ? yield* keys.confirm(prepared) : prepared;
}

function isCurrent(planned: PlannedQuery, deps: StatementDeps): boolean {
  const reads = readsOf(planned, tablesOf(planned, planned.plan), deps);
  return !reads.some((read) => isOutdated(read, deps.catalog.state));
}

function readsOf(
  { fastPaths, explained, lookup: { views } }: PlannedQuery,
  tables: readonly ScannedTable[],
  deps: StatementDeps,
): readonly TableRead[] {
  const allowsGroups = deps.cluster !== undefined && fastPaths.allows('remote_aggregation');
  const mayBeCached = explained === undefined && !deps.isReported;
  return tables.map((table, at) => ({
    scanId: table.plan.scan,
    table: table.table,
    request: table.request,
    seesUncommitted: table.seesUncommitted,
    columns: table.measures.map(({ id }) => id),
    kernel: allowsGroups ? table.divisibleKernel : undefined,
    isValidIn: at === 0 && views.all.length > 0 ? (state) => views.areValidIn(state) : undefined,
    isCachedIn: (tiles) => mayBeCached && lastValuesCover(table, tiles, deps, fastPaths),
  }));
}

function tooManyRows(): ServiceError {
  return new ServiceError(
    'QueryExecutionException',
    'The query needs more recent rows of other processes than it may. Narrow its time range.',
  );
}
