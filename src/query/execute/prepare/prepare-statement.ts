/**
 * Prepares a statement for execution, on a single server or in a cluster.
 * service/statement-preparer.ts calls it. The steps are:
 *
 *     1. make the logical plan                             plan-statement.ts
 *     2. read the keys of joined lookup tables             join-probes.ts
 *     3. search series indexes, sample keys                scan-lookups.ts, key-samples.ts
 *     4. take a snapshot of the rows that the scans read   scan/snapshot/take-snapshot.ts
 *     5. choose the physical plan for that snapshot        open-statement.ts
 *
 * The functions are generators that yield a promise whenever they have to wait (Waits), so a
 * statement that waits for nothing is prepared synchronously. A snapshot holds memory, so it is
 * taken as late as possible, and released when the statement ends.
 */

import { type Waits, waitFor } from '../../../base/concurrency/waits.ts';
import { ServiceError } from '../../../base/errors.ts';
import type { AccountCatalog } from '../../../catalog/api.ts';
import { nowNanos } from '../../../host/clock.ts';
import {
  type ClusterSnapshotDeps,
  isOutdated,
  type SnapshotReader,
  type TableRead,
  type TableSnapshot,
  takeSnapshot,
} from '../../../scan/api.ts';
import { tablesOf } from '../../physical/choose/choose-sql.ts';
import type { ScannedTable } from '../../physical/scanned-table.ts';
import { type JoinKeys, type ProbeRunner, readJoinKeys } from './join-probes.ts';
import { openStatement, type PreparedQuery } from './open-statement.ts';
import {
  type PlannedQuery,
  type PlannedStatement,
  type PlanningDeps,
  planStatement,
} from './plan-statement.ts';
import { dropAll, lookUp, type StatementLookups } from './scan-lookups.ts';
import { lastValuesCover, type ScanDeps } from './scan-sources.ts';
import { openProbes, sharedReads } from './shared-snapshot.ts';

export interface StatementDeps extends PlanningDeps, ScanDeps {
  readonly catalog: Pick<AccountCatalog, 'state' | 'position'>;
  /** Present if other members may hold some of the hot rows. */
  readonly cluster?: ClusterSnapshotDeps | undefined;
  /** Plans a long statement over several turns of the event loop. */
  readonly planSlowly?: (() => Promise<PlannedStatement>) | undefined;
  /** Runs a prepared query. Without it, no join is pruned by the keys of a lookup table. */
  readonly pagesOf?: ProbeRunner['pagesOf'] | undefined;
  /** Whether the statement's reports will be requested, which list all of its tiles. */
  readonly isReported?: boolean | undefined;
  /**
   * Returns the signal that cancels the statement. It is called only if the statement has to wait.
   */
  readonly signal?: (() => AbortSignal) | undefined;
}

export type PreparedStatement = Exclude<PlannedStatement, PlannedQuery> | PreparedQuery;

/**
 * Prepares a statement. `given` is an earlier logical plan of it, which is reused if it is still
 * valid. Throws ServiceError if the statement is invalid or if some rows are unavailable, and
 * RunFailure if it is cancelled.
 */
export function* prepare(
  sql: string,
  deps: StatementDeps,
  given?: PlannedQuery,
): Waits<PreparedStatement> {
  const attempts = new Attempts(sql, deps, given);
  let prepared: PreparedStatement;
  try {
    prepared = yield* takeSnapshot(deps, deps.cluster, () => attempts.plan());
  } finally {
    dropAll(attempts.lookups);
  }
  const { keys, probes } = attempts;
  return keys && prepared.kind === 'query' ? yield* keys.confirm(prepared, probes) : prepared;
}

const NO_PROBES: readonly PreparedQuery[] = [];

/**
 * Plans a statement for each attempt to take its snapshot. takeSnapshot() starts a new attempt if
 * the plan has become outdated while it waited.
 *
 * This is a class, because a generator function that is created for each statement would keep all
 * its variables alive until the next full garbage collection.
 */
class Attempts {
  /** The join keys and index lookups of the latest attempt. */
  keys: JoinKeys | undefined;
  lookups: StatementLookups | undefined;
  /** The probes that confirm the join keys, opened in the statement's snapshot. */
  probes: readonly PreparedQuery[] = NO_PROBES;
  readonly #sql: string;
  readonly #deps: StatementDeps;
  /** The plan that the caller has passed in. Only the first attempt may use it. */
  #unused: PlannedQuery | undefined;
  /** The value of now(), which is kept from one attempt to the next. */
  #now: bigint | undefined;

  constructor(sql: string, deps: StatementDeps, given: PlannedQuery | undefined) {
    this.#sql = sql;
    this.#deps = deps;
    this.#unused = given;
  }

  *plan(): Waits<SnapshotReader<PreparedStatement>> {
    const [sql, deps, unused] = [this.#sql, this.#deps, this.#unused];
    const { pagesOf, planSlowly, memory, thresholds } = deps;
    dropAll(this.lookups);
    this.lookups = undefined;
    this.#unused = undefined;
    this.#now ??= nowNanos(deps.clock);
    const whole =
      (unused && isCurrent(unused, deps) ? unused : undefined) ??
      (planSlowly ? yield* waitFor(planSlowly()) : planStatement(sql, deps, this.#now));
    // Other statements read no rows now, so their snapshot holds nothing.
    if (whole.kind !== 'query') return { reads: [], open: () => whole, tooManyRows };
    const open = (planned: PlannedQuery) => prepare(sql, { ...deps, pagesOf: undefined }, planned);
    const mayProbe = pagesOf !== undefined && whole.plan.scans.length > 1;
    this.keys = mayProbe
      ? yield* readJoinKeys(whole, { open, pagesOf, memory, thresholds })
      : undefined;
    return this.keys ? this.#readerWithProbes(this.keys) : this.#readerOf(whole);
  }

  /** Like #readerOf() for a pruned statement, whose snapshot also serves its probes. */
  #readerWithProbes({ pruned, probes }: JoinKeys): SnapshotReader<PreparedStatement> {
    const deps = this.#deps;
    const reader = this.#readerOf(pruned);
    const scans = probes.map((planned) => ({
      planned,
      tables: tablesOf(planned, planned.plan),
      lookups: undefined,
    }));
    const reads = scans.flatMap(({ planned, tables }) => readsOf(planned, tables, deps));
    const open = (snapshot: TableSnapshot): PreparedStatement | undefined => {
      const statement = reader.open(snapshot);
      if (statement?.kind !== 'query') return statement;
      const opened = openProbes(statement, scans, deps, snapshot);
      this.probes = opened.probes;
      return opened.statement;
    };
    return { ...reader, reads: sharedReads([...reader.reads, ...reads]), open };
  }

  /**
   * Tells takeSnapshot() which tables the plan reads, what to do before the snapshot (`lookUp`),
   * and what to do with it (`open`).
   */
  #readerOf(planned: PlannedQuery): SnapshotReader<PreparedStatement> {
    const deps = this.#deps;
    const tables = tablesOf(planned, planned.plan);
    let keySample: readonly string[] | undefined;
    return {
      reads: readsOf(planned, tables, deps),
      lookUp: () => {
        const mayDivide = deps.sharing || (deps.readers && planned.metrics?.length);
        const tiles = mayDivide
          ? deps.magnetic.manifests.view(deps.catalog.state.tiles)
          : undefined;
        const sampling = tiles && deps.keySamples?.of(planned, tables, tiles, deps);
        const lookingUp = lookUp(planned, tables, deps)?.then((found) => {
          this.lookups = found;
        });
        if (sampling === undefined) return lookingUp;
        return Promise.all([sampling, lookingUp]).then(([sample]) => {
          keySample = sample;
        });
      },
      open: (snapshot) =>
        openStatement({ planned, tables, lookups: this.lookups, keySample }, deps, snapshot),
      tooManyRows,
    };
  }
}

function isCurrent(planned: PlannedQuery, deps: StatementDeps): boolean {
  const reads = readsOf(planned, tablesOf(planned, planned.plan), deps);
  return !reads.some((read) => isOutdated(read, deps.catalog.state));
}

/** Describes what each scan needs from the snapshot. */
function readsOf(
  { fastPaths, explained, lookup: { views } }: PlannedQuery,
  tables: readonly ScannedTable[],
  deps: StatementDeps,
): readonly TableRead[] {
  const allowsGroups = deps.cluster !== undefined && fastPaths.allows('remote_aggregation');
  // Reports list all tiles of a scan, so their manifests must be loaded even if the last-value
  // cache has all the rows.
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
