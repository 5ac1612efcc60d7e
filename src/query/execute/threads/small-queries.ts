/**
 * Runs small queries in a *request thread*, one of the threads that serve client connections, to
 * take load off the main thread. api/timestream/threads/thread-operations.ts calls it. It handles a
 * statement whose plan the main thread has cached, which needs no DuckDB, reads few rows, all in
 * memory, and returns one page.
 *
 *     request thread   plan ──┐                   ┌─► scan, encode page ──┐
 *     main thread             └─► check, snapshot ┘                       └─► release
 *
 * The request thread plans with a copy of the table's catalog entry. It then borrows a snapshot,
 * which describes rows in shared memory. The main thread lends one only if the copy is current and
 * the caller is authorized (snapshot-lender.ts), so a result is never older than one from the main
 * thread. In every other case, errors included, the main thread runs the statement from the start.
 *
 * Statements are tracked by *fingerprint*, their text without its constants. After a failed
 * attempt, further ones with the same fingerprint are made less and less often.
 */

import { LRUCache } from 'lru-cache';
import { assertDefined } from '../../../base/assert.ts';
import { ServiceError } from '../../../base/errors.ts';
import { noOtherFields } from '../../../base/fast-paths.ts';
import {
  PLAN_CACHE_ENTRIES_MAX,
  QUERY_PAGE_BYTES_MAX,
  THREAD_QUERY_SKIPS_MAX,
  THREAD_TABLE_NAMES_MAX,
} from '../../../base/limits/query.ts';
import { type AccountState, stateWithTable, TableSchema } from '../../../catalog/api.ts';
import { type Clock, nowNanos } from '../../../host/clock.ts';
import { movableCopy } from '../../../host/threads/thread-messages.ts';
import { SummaryCache } from '../../../magnetic/api.ts';
import type { Slabs, SnapshotDescriptor, TileSnapshot } from '../../../memory/api.ts';
import { THRESHOLDS } from '../../../operators/api.ts';
import { type ReadingThread, TileDictionaries } from '../../../scan/api.ts';
import type { Resources, Statistics } from '../../physical/choose/statistics.ts';
import { choosePlan } from '../../physical/choose-plan.ts';
import type { PhysicalPlan } from '../../physical/physical-plan.ts';
import { fitsInPlace } from '../../physical/placement.ts';
import { ScannedTable } from '../../physical/scanned-table.ts';
import type { Reader } from '../../resolve/catalog-lookup.ts';
import { columnInfoJson } from '../../results/encoding/column-info.ts';
import type { EncodedPage } from '../../results/pages.ts';
import { fingerprintOf, PlanCache } from '../prepare/plan-cache.ts';
import { type PlannedQuery, planStatement } from '../prepare/plan-statement.ts';
import { ThreadRun } from '../run/thread-run.ts';
import type { QueryMetrics } from '../service/metrics.ts';
import type { QueryResult } from '../service/query-result.ts';
import type { KeptResult, LentSnapshot, SnapshotLoan, TableCopy } from './snapshot-loan.ts';

export interface SmallQueriesOptions {
  readonly slabs: Slabs;
  /** It must show the same time as the main thread's clock. */
  readonly clock: Clock;
  readonly metrics: QueryMetrics;
}

export interface SmallQueryRequest {
  readonly sql: string;
  readonly clientToken: string | undefined;
  readonly maxRows: number | undefined;
  /** Tables of different accounts may have the same name. */
  readonly account: string;
}

/** The calls to the main thread for one request. A result of undefined means that it declines. */
export interface Lender {
  tableOf(): Promise<TableCopy | undefined>;
  lend(loan: SnapshotLoan): Promise<LentSnapshot | undefined>;
  release(queryId: string, result: KeptResult | undefined): void;
}

/** What is known about the statements of one account that have the same fingerprint. */
interface StatementHistory {
  /** The version of their table; undefined if it has to be requested. */
  version: number | undefined;
  /** The number of statements to leave to the main thread before the next attempt. */
  skips: number;
  /** `skips` after the next failed attempt. It doubles, so failures cost little on average. */
  backoff: number;
}

/**
 * A caller who may do anything. Planning records the permissions that a statement needs, and the
 * main thread checks them when it lends the snapshot.
 */
const UNCHECKED: Reader = { require: () => {} };

/** A stub for the store of Parquet objects. A lent snapshot has only rows in memory. */
const NO_OBJECTS: Resources['magnetic'] = {
  readable: () => assertDefined<never>(undefined, 'a store of objects'),
  fits: () => true,
  hasBeenRead: () => false,
  isRemote: () => false,
};

export class SmallQueries {
  readonly #options: SmallQueriesOptions;
  readonly #thread: ReadingThread;
  readonly #resources: Resources;
  readonly #plans = new PlanCache();
  readonly #histories = new LRUCache<string, StatementHistory>({ max: PLAN_CACHE_ENTRIES_MAX });
  /** For each version of a table, a catalog that has only that table. */
  readonly #catalogs = new LRUCache<number, AccountState>({ maxSize: THREAD_TABLE_NAMES_MAX });

  constructor(options: SmallQueriesOptions) {
    this.#options = options;
    const [dictionaries, summaries] = [new TileDictionaries(), new SummaryCache(1)];
    this.#thread = { engine: undefined, slabs: options.slabs, dictionaries, summaries };
    this.#resources = { thresholds: THRESHOLDS, memory: options, magnetic: NO_OBJECTS };
  }

  /** Resolves with undefined if the main thread has to run the statement. */
  async run(request: SmallQueryRequest, lender: Lender): Promise<QueryResult | undefined> {
    const fingerprint = fingerprintOf(request.sql);
    if (fingerprint === undefined) return undefined;
    const key = `${request.account} ${fingerprint.text}`;
    const history = this.#histories.get(key);
    if (history === undefined) {
      // The main thread has to plan it once, so that the plan is in its cache.
      this.#histories.set(key, { version: undefined, skips: 0, backoff: 1 });
      return undefined;
    }
    if (history.skips > 0) {
      history.skips -= 1;
      return undefined;
    }
    if (history.version === undefined || !this.#catalogs.has(history.version)) {
      history.version = this.#keep(await lender.tableOf());
    }
    const { version } = history;
    const result = version === undefined ? undefined : await this.#run(request, version, lender);
    if (result === undefined) {
      history.version = undefined;
      history.skips = history.backoff;
      history.backoff = Math.min(2 * history.backoff, THREAD_QUERY_SKIPS_MAX);
    } else history.backoff = 1;
    return result;
  }

  /** Stores a catalog with only this table, for planning, and returns the table's version. */
  #keep(copy: TableCopy | undefined): number | undefined {
    if (copy === undefined || this.#catalogs.has(copy.version)) return copy?.version;
    const schema = TableSchema.fromJson(copy.schema);
    const size = schema.columns.length + schema.measures.size;
    this.#catalogs.set(copy.version, stateWithTable({ ...copy.entry, schema }), { size });
    return copy.version;
  }

  async #run(
    { sql, clientToken, maxRows }: SmallQueryRequest,
    version: number,
    lender: Lender,
  ): Promise<QueryResult | undefined> {
    const { clock } = this.#options;
    const startMs = clock.elapsedMs();
    const planned = this.#plan(sql, version);
    const scanned = planned && onlyScanOf(planned);
    if (planned === undefined || scanned === undefined) return undefined;
    const snapshot = await lender.lend({
      database: scanned.table.database,
      table: scanned.table.name,
      version,
      uses: planned.lookup.uses,
      rows: scanned.request,
      measures: scanned.measures,
      needsLastRowsOnly: scanned.needsLastRowsOnly,
      token: clientToken === undefined ? undefined : { clientToken, sql, maxRows },
    });
    if (snapshot === undefined) return undefined;
    const { queryId, tiles, bytesScanned } = snapshot;
    const { columns, warning } = planned.query;
    const plannedMs = clock.elapsedMs();
    let kept: KeptResult | undefined;
    try {
      const physical = this.#choose(planned, scanned, tiles);
      const page = physical && (await this.#onlyPage(physical, maxRows));
      if (page === undefined) return undefined;
      const { rows } = page;
      if (clientToken !== undefined) {
        kept = { columnInfo: columnInfoJson(columns), rows: movableCopy([rows]), warning };
      }
      for (const path of snapshot.fastPaths) planned.fastPaths.recordUse(path);
      this.#count(planned, { rows: page.rowCount, bytesScanned, startMs, plannedMs });
      return {
        queryId,
        columns,
        rows,
        warning,
        nextToken: undefined,
        progressPercentage: 100,
        bytesScanned,
      };
    } finally {
      lender.release(queryId, kept);
    }
  }

  /** Returns undefined if the statement is invalid, or is not a query. */
  #plan(sql: string, version: number): PlannedQuery | undefined {
    const { clock } = this.#options;
    const state = this.#catalogs.get(version);
    if (state === undefined) return undefined;
    try {
      const deps = { catalog: { state }, caller: UNCHECKED, clock, forms: this.#plans };
      const planned = planStatement(sql, deps, nowNanos(clock));
      return planned.kind === 'query' ? planned : undefined;
    } catch (error) {
      if (error instanceof ServiceError) return undefined;
      throw error;
    }
  }

  /** Chooses the physical plan for the borrowed rows. */
  #choose(planned: PlannedQuery, scanned: ScannedTable, tiles: readonly SnapshotDescriptor[]) {
    const inMemory = tiles.map(lentTile);
    const sources = { space: undefined, inMemory, objects: [], overlaps: [] };
    const statistics: Statistics = {
      sourcesOf: (each) => ({ scanned: each, sources }),
      table: () => scanned.table,
      remoteGroups: () => undefined,
    };
    return choosePlan(planned, [scanned], statistics, this.#resources)?.physical;
  }

  /** Returns undefined if the statement is too large, fails, or has further pages. */
  async #onlyPage(
    physical: PhysicalPlan,
    rowsMax = Number.MAX_SAFE_INTEGER,
  ): Promise<EncodedPage | undefined> {
    if (!fitsInPlace(physical, THRESHOLDS)) return undefined;
    const run = new ThreadRun(this.#thread, physical);
    const result = await run.page({ rowsMax, bytesMax: QUERY_PAGE_BYTES_MAX });
    await run.close();
    return result.kind === 'page' && result.page.last ? result.page : undefined;
  }

  #count(
    { fastPaths }: PlannedQuery,
    run: Readonly<Record<'rows' | 'bytesScanned' | 'startMs' | 'plannedMs', number>>,
  ): void {
    const { metrics, clock } = this.#options;
    fastPaths.recordUse('request_threads');
    for (const path of fastPaths.used) metrics.fastPaths.inc({ path });
    metrics.plans.inc();
    metrics.queries.inc({ outcome: 'finished' });
    metrics.rows.inc(run.rows);
    metrics.bytesScanned.inc(run.bytesScanned);
    metrics.duration.observe({ stage: 'plan' }, (run.plannedMs - run.startMs) / 1000);
    metrics.duration.observe({ stage: 'page' }, (clock.elapsedMs() - run.plannedMs) / 1000);
  }
}

/** Returns undefined unless the statement returns the rows or groups of one scan, without SQL. */
function onlyScanOf(planned: PlannedQuery): ScannedTable | undefined {
  const { plan, lookup, nowNanos: now, fastPaths, explained, unload, metrics, ...others } = planned;
  const { kind: _kind, query: _query, times: _times, probed: _probed, ...targets } = others;
  const { insertion, change, ...rest } = targets;
  noOtherFields(rest);
  if ((insertion ?? change) !== undefined || metrics !== undefined) return undefined;
  // A hint is meant for the main thread's way of running the statement.
  if (fastPaths.disabled.length > 0 || explained !== undefined || unload) return undefined;
  const { scans, direct, directRows, lastColumn: _last, ...ofPlan } = plan;
  // Only SQL needs the relation and its rewrite.
  const { relation: _relation, rewrite: _rewrite, outputs: _outputs, ...restOfPlan } = ofPlan;
  noOtherFields(restOfPlan);
  const [scan] = scans;
  if (scan === undefined || scans.length > 1) return undefined;
  const isDirect = directRows ?? (direct && scan.kernel);
  return isDirect ? new ScannedTable(scan, lookup, now) : undefined;
}

/**
 * Wraps borrowed rows as a snapshot for the physical planner. The methods are stubs, because the
 * main thread releases the rows, and only it can look up strings in their dictionaries.
 */
function lentTile(descriptor: SnapshotDescriptor): TileSnapshot {
  const { statistics } = descriptor;
  return { descriptor, statistics, columns: () => [], codeOf: () => undefined, release() {} };
}
