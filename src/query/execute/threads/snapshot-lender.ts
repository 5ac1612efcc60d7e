/**
 * The main thread's side of the small queries that run in request threads, which serve client
 * connections (small-queries.ts). Only the main thread can take a snapshot, which keeps rows in
 * shared memory readable. It checks permissions and client tokens, *lends* a snapshot to the
 * request thread, and releases it when that thread has finished.
 *
 * It also keeps the results of calls with a client token, because a client's retry can arrive in
 * any thread.
 */

import type { Caller } from '../../../base/caller.ts';
import type { FastPath } from '../../../base/fast-paths.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { TableEntry } from '../../../catalog/api.ts';
import type { SlabFeed } from '../../../memory/api.ts';
import { THRESHOLDS } from '../../../operators/api.ts';
import {
  earlierPoint,
  hasLocalRows,
  neededManifests,
  passReadBarrier,
  TableSnapshot,
} from '../../../scan/api.ts';
import type { TileIndex } from '../../../tiles/api.ts';
import type { TableRef } from '../../analyse/schema-lookup.ts';
import { CatalogLookup, type Use } from '../../resolve/catalog-lookup.ts';
import { type ColumnInfo, columnsOfInfo } from '../../results/encoding/column-info.ts';
import { lastValuesCover, takeSources } from '../prepare/scan-sources.ts';
import type { ClientTokens } from '../service/client-tokens.ts';
import { EndedResults } from '../service/ended-results.ts';
import type { QueryResult } from '../service/query-result.ts';
import type { PreparerOptions } from '../service/statement-preparer.ts';
import type { KeptResult, LentSnapshot, SnapshotLoan, TableCopy } from './snapshot-loan.ts';

export interface LenderOptions extends PreparerOptions {
  readonly clientTokens: ClientTokens;
  /** Returns the table that a statement reads, if its plan is cached. */
  readonly cachedTableOf: (sql: string) => TableRef | undefined;
  readonly newQueryId: () => string;
}

interface QueryFacts {
  readonly uses: readonly Use[];
  readonly bytesScanned: number;
}

interface Loan extends QueryFacts {
  readonly snapshot: TableSnapshot;
  /** Repeated calls that wait for the release. */
  readonly waiting: (() => void)[];
}

/** Bytes that a kept result takes besides its rows and columns, approximately. */
const RESULT_BYTES = 512;

export class SnapshotLender {
  readonly #options: LenderOptions;
  /**
   * The version of each table entry that was copied to a thread. Entries are immutable, so a change
   * of the table makes a new entry, which does not have the old version.
   */
  readonly #versions = new WeakMap<TableEntry, number>();
  #lastVersion = 0;
  readonly #loans = new Map<string, Loan>();
  readonly #results: EndedResults<KeptResult & QueryFacts>;

  constructor(options: LenderOptions) {
    this.#options = options;
    this.#results = new EndedResults(
      options.clock,
      ({ rows, columnInfo }) => RESULT_BYTES + rows.length + columnInfo.length,
    );
    const bytes = () => this.#results.bytes;
    options.memoryBudget?.add({ name: 'open_results', bytes, isInHeap: true });
  }

  /**
   * Returns a feed of the slabs, the blocks of shared memory that a thread needs in order to read
   * its snapshots.
   */
  createSlabFeed(): SlabFeed {
    return this.#options.memory.createSlabFeed();
  }

  /**
   * Returns a copy of the catalog entry of the statement's table, with which a request thread can
   * plan it. Returns undefined if the statement's plan is not cached.
   */
  tableOf(sql: string, caller: Caller): TableCopy | undefined {
    const ref = this.#options.cachedTableOf(sql);
    const table = ref && this.#entryOf(ref, caller);
    if (table === undefined) return undefined;
    const version = this.#versions.get(table) ?? ++this.#lastVersion;
    this.#versions.set(table, version);
    const { schema, ...entry } = table;
    return { version, entry, schema: schema.toJson() };
  }

  /**
   * Takes a snapshot, which stays valid until release(). Resolves with undefined if the table has
   * changed, if the client token has been used before, or if the rows are many, need deduplication,
   * or are not all in this process's memory. Throws ServiceError.
   */
  async lend(loan: SnapshotLoan, caller: Caller): Promise<LentSnapshot | undefined> {
    const { shared, catalog, clientTokens, newQueryId } = this.#options;
    const point = shared && (await passReadBarrier({ ...shared, catalog }));
    if (point?.complete) return undefined;
    const { uses, rows: request, measures, needsLastRowsOnly } = loan;
    for (const [action, resource] of uses) caller.require(action, resource);
    const table = this.#entryOf(loan, caller);
    if (table === undefined || this.#versions.get(table) !== loan.version) return undefined;
    const token = loan.token && { ...loan.token, caller, insights: false };
    if (token !== undefined && clientTokens.earlier(token) !== undefined) return undefined;
    const scan = { scanId: 0, table, request, measures, needsLastRowsOnly };
    const cluster = shared && point && { ...this.#options, ...shared, ...point };
    const earlier = cluster && earlierPoint(cluster, [scan]);
    if (cluster && !(earlier && hasLocalRows(cluster, scan))) return undefined;
    const lend = (snapshot: TableSnapshot): LentSnapshot | undefined => {
      const isCachedIn = (tiles: TileIndex) => lastValuesCover(scan, tiles, this.#options);
      const reads = [{ table, request, isCachedIn }];
      if (neededManifests(reads, snapshot.tiles, snapshot.uncommitted).length > 0) return undefined;
      const fastPaths: FastPath[] = [];
      const taken = takeSources(scan, this.#options, snapshot, (one) => fastPaths.push(one));
      const { wantedLastValues: wanted, sources } = taken;
      if (wanted) this.#options.lastValueCache?.want(wanted.table, wanted.objects, wanted.measures);
      const { inMemory, objects, overlaps } = sources;
      if (objects.length + overlaps.length > 0) return undefined;
      if (sumOf(inMemory, ({ statistics }) => statistics.rows) > THRESHOLDS.inPlaceCellsMax)
        return undefined;
      const queryId = newQueryId();
      const bytesScanned = sumOf(
        inMemory,
        ({ object, statistics }) => (object ?? statistics).bytes,
      );
      if (token !== undefined) clientTokens.remember(token, queryId);
      this.#loans.set(queryId, { snapshot, uses, bytesScanned, waiting: [] });
      return {
        queryId,
        tiles: inMemory.map(({ descriptor }) => descriptor),
        bytesScanned,
        fastPaths,
      };
    };
    return TableSnapshot.take(this.#options, lend, earlier);
  }

  /** Ends a loan. `result` is present if the query has succeeded and has a client token. */
  release(queryId: string, result: KeptResult | undefined): void {
    const loan = this.#loans.get(queryId);
    if (loan === undefined) return;
    this.#loans.delete(queryId);
    const { snapshot, uses, bytesScanned, waiting } = loan;
    snapshot.release();
    if (result !== undefined) {
      const { rows, columnInfo, warning } = result;
      this.#results.set(queryId, { rows, columnInfo, warning, uses, bytesScanned });
    }
    for (const wake of waiting) wake();
  }

  /** Resolves when the query's snapshot is released. Returns undefined if it is not lent. */
  untilReleased(queryId: string): Promise<void> | undefined {
    const loan = this.#loans.get(queryId);
    return loan && new Promise((wake) => loan.waiting.push(wake));
  }

  /**
   * Returns the kept result for a repeated call. It checks the permissions again, because the
   * caller may have lost one since.
   */
  resultOf(queryId: string, caller: Caller): QueryResult | undefined {
    const kept = this.#results.get(queryId);
    if (kept === undefined) return undefined;
    const { rows, columnInfo, warning, uses, bytesScanned } = kept;
    for (const [action, resource] of uses) caller.require(action, resource);
    const columns = columnsOfInfo(JSON.parse(columnInfo) as ColumnInfo);
    return {
      queryId,
      columns,
      rows,
      warning,
      nextToken: undefined,
      progressPercentage: 100,
      bytesScanned,
    };
  }

  #entryOf(ref: TableRef, caller: Caller): TableEntry | undefined {
    const { state } = this.#options.catalog.forAccount(caller.accountId);
    const table = new CatalogLookup(state, caller).entry(ref);
    // A view may have taken the name of the table for which a plan was cached.
    return table?.view === undefined ? table : undefined;
  }
}
