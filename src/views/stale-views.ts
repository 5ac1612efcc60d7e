/**
 * The materialized views that have stale bins, as work for the query scheduler. They take turns,
 * one refresh at a time, so that a backfill starves neither other views nor scheduled queries.
 */

import type { TableId } from '../base/brand.ts';
import { ServiceError } from '../base/errors.ts';
import { overlaps } from '../base/numbers/intervals.ts';
import type { MsRange } from '../base/time/ms-ranges.ts';
import {
  binsToReopen,
  type CatalogChange,
  type CatalogState,
  ignoredBins,
  isFenced,
  isMaterialized,
  type MaterializedView,
  pendingBins,
} from '../catalog/api.ts';
import type { Logger } from '../host/logger.ts';
import type { Registry } from '../host/metrics/metrics.ts';
import { FailingBins } from './failing-bins.ts';
import type { ViewMetrics } from './metrics.ts';
import { viewMetrics } from './metrics.ts';
import { needsRefresh, refreshView, type ViewRefreshDeps } from './view-refresh.ts';

export interface StaleViewsOptions extends ViewRefreshDeps {
  readonly logger: Pick<Logger, 'warn' | 'error'>;
  readonly registry: Registry;
}

/** The pause after a failed refresh. It doubles with each further failure. */
const RETRY_MS_MIN = 1000;
const RETRY_MS_MAX = 60_000;
const REASON_CHARS_MAX = 500;
/** Number of rounds without a commit after which settle() gives up on refreshes that conflict. */
const SETTLE_ROUNDS_MAX = 5;

interface Waiting {
  /** When the view became stale, or last had a refresh. */
  readonly sinceMs: number;
  readonly failures: number;
  readonly dueMs: number;
  /**
   * Whether the last refresh has only met other work, so that the next one is likely to succeed.
   */
  readonly wasThrottled?: boolean;
}

export class StaleViews {
  readonly #options: StaleViewsOptions;
  readonly #metrics: ViewMetrics;
  /** In the order of their turns. Every member keeps the list, so that any can take over. */
  readonly #waiting = new Map<TableId, Waiting>();
  readonly #failing = new Map<TableId, FailingBins>();
  #commits = 0;
  #hasSoughtRepairs = false;

  constructor(options: StaleViewsOptions) {
    this.#options = options;
    const backlog = () => {
      const nowMs = options.clock.elapsedMs();
      const sinceMs = [...this.#waiting.values()].reduce(
        (first, each) => Math.min(first, each.sinceMs),
        nowMs,
      );
      const failing = [...this.#waiting.keys()].filter(
        (id) => options.catalog.tableById(id)?.materialization?.failure,
      );
      return { failing: failing.length, views: this.#waiting.size, waitedMs: nowMs - sinceMs };
    };
    this.#metrics = viewMetrics(options.registry, backlog, () => this.#countIncomplete());
  }

  /** Nothing can complete a partial bin, so it counts only until it ends. */
  #countIncomplete(): number {
    const { catalog, clock } = this.#options;
    const { state } = catalog;
    return [...state.tables.values()].filter(
      (view) =>
        isMaterialized(view) &&
        view.droppedMs === undefined &&
        (ignoredBins(state, view).length > 0 ||
          overlaps(view.materialization.partial ?? [], [clock.nowMs(), Infinity])),
    ).length;
  }

  /** Follows the catalog until the returned function is called. */
  watch(): () => void {
    const { catalog } = this.#options;
    for (const id of catalog.state.tables.keys()) this.#check(id);
    return catalog.onChange((change) => this.#follow(change));
  }

  /** Returns the view whose turn it is, and the account that it belongs to. */
  next(): { readonly id: TableId; readonly accountId: string } | undefined {
    const { catalog, clock } = this.#options;
    if (!this.#hasSoughtRepairs && catalog.compatibility.allows('final-bins')) {
      this.#hasSoughtRepairs = true;
      for (const id of catalog.state.tables.keys()) this.#check(id);
    }
    for (const [id, { dueMs }] of this.#waiting) {
      const view = catalog.tableById(id);
      if (view === undefined || dueMs > clock.elapsedMs()) continue;
      if (isFenced(catalog.state, view.account)) continue;
      return { id, accountId: catalog.forAccount(view.account).accountId };
    }
    return undefined;
  }

  /**
   * Alternates between the maintenance of tiles and the refreshes that are due, until neither has
   * work left: seals make bins stale, and refreshes let tiles expire. A refresh may also commit in
   * the background meanwhile, or conflict with maintenance.
   */
  async settle(maintain: () => Promise<void>, refreshDue: () => Promise<void>): Promise<void> {
    const throttled = () => [...this.#waiting].filter(([, { wasThrottled }]) => wasThrottled);
    // The cause of a failure may have been removed, and pauses follow the real time.
    for (const [id, waiting] of this.#waiting) this.#waiting.set(id, { ...waiting, dueMs: 0 });
    for (let rounds = 0; rounds < SETTLE_ROUNDS_MAX;) {
      const commits = this.#commits;
      await maintain();
      for (const [id, waiting] of throttled()) this.#waiting.set(id, { ...waiting, dueMs: 0 });
      await refreshDue();
      if (this.#commits > commits) continue;
      if (throttled().length === 0) return;
      rounds += 1;
    }
  }

  /** Runs one refresh. Never throws: a failure is logged, and the view waits for a retry. */
  async refresh(id: TableId, signal: AbortSignal): Promise<void> {
    const { catalog } = this.#options;
    const entry = catalog.tableById(id);
    if (!isMaterialized(entry)) return;
    if (this.#repairOf(catalog.state, id)) return await this.#repair(id);
    const before = entry.materialization;
    const failing = this.#failing.get(id) ?? new FailingBins();
    const wanted = failing.next(pendingBins(before), before);
    if (wanted === undefined) {
      this.#failing.delete(id);
      this.#check(id);
      return this.#postpone(id, false);
    }
    try {
      const bins = await refreshView(id, signal, this.#options, wanted);
      this.#metrics.bins.inc(bins);
      if (bins === 0) this.#postpone(id, true);
    } catch (error) {
      const view = catalog.tableById(id);
      if (signal.aborted || !needsRefresh(catalog.state, view)) return;
      const name = error instanceof ServiceError ? error.name : undefined;
      // A conflict with other changes, or a lack of free workers, passes by itself. If it does not,
      // the view falls behind, which has a metric of its own.
      if (name === 'ThrottlingException') return this.#postpone(id, true);
      if (name === 'ValidationException') {
        this.#failing.set(id, failing);
        if (!failing.add(wanted, before)) return;
      } else this.#postpone(id, false);
      await this.#report(view, wanted, error);
    }
  }

  #repairOf(state: CatalogState, id: TableId) {
    const { catalog, clock } = this.#options;
    const view = state.tables.get(id);
    const reopened = isMaterialized(view) ? binsToReopen(state, view, clock.nowMs()) : undefined;
    if (reopened === undefined || catalog.compatibility.allows('final-bins')) return reopened;
    this.#hasSoughtRepairs = false;
    return undefined;
  }

  /** Reopens bins that 0.4.0 made final too early. The record gives all members the same ones. */
  async #repair(id: TableId): Promise<void> {
    const { catalog, clock, logger } = this.#options;
    const decide = (state: CatalogState) => {
      const reopened = this.#repairOf(state, id);
      const atMs = clock.nowMs();
      return reopened && ({ kind: 'bins-reopened', reopened, atMs } as const);
    };
    try {
      if (await catalog.commit(decide, { leavesUnknown: true })) return;
    } catch (err) {
      logger.warn({ err, table: id }, 'a materialized view could not be repaired; retrying later');
    }
    this.#postpone(id, false);
  }

  /** Logs a failure, and records it in the view's entry unless an earlier one is still there. */
  async #report(view: MaterializedView, bins: MsRange, err: unknown): Promise<void> {
    const { catalog, clock, logger } = this.#options;
    this.#metrics.failures.inc();
    const fields = { view: `${view.database}.${view.name}` };
    const message = 'a refresh of a materialized view failed; queries compute its bins meanwhile';
    const isKnown = err instanceof ServiceError;
    const reason = isKnown ? err.message.slice(0, REASON_CHARS_MAX) : 'See the log of the server.';
    if (isKnown) logger.warn({ ...fields, reason }, message);
    else logger.error({ ...fields, err }, message);
    const failure = { view: view.id, bins, reason };
    const failed = { kind: 'refresh-failed', failure, atMs: clock.nowMs() } as const;
    const decide = ({ tables }: CatalogState) => {
      const now = tables.get(view.id)?.materialization;
      return now && !now.failure && overlaps(pendingBins(now), bins) ? failed : undefined;
    };
    // If the metadata log is down, the next failure records it.
    await catalog.commit(decide, { leavesUnknown: true }).catch(() => {});
  }

  #postpone(id: TableId, wasThrottled: boolean): void {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return;
    const { sinceMs, failures } = waiting;
    const dueMs =
      this.#options.clock.elapsedMs() + Math.min(RETRY_MS_MAX, RETRY_MS_MIN * 2 ** failures);
    this.#waiting.delete(id);
    this.#waiting.set(id, { sinceMs, failures: failures + 1, dueMs, wasThrottled });
  }

  #follow(change: CatalogChange): void {
    const { state } = this.#options.catalog;
    if (change.kind === 'table-updated' || change.kind === 'table-deleted')
      this.#check(change.table.id);
    if (change.kind !== 'tiles-changed') return;
    if (change.refreshed !== undefined) {
      this.#commits += 1;
      this.#waiting.delete(change.refreshed);
      this.#check(change.refreshed);
    }
    const tables = change.tiles.touched.flatMap((tile) => state.tiles.tile(tile)?.table ?? []);
    for (const table of new Set([...tables, ...(change.refreshed ? [change.refreshed] : [])])) {
      for (const view of state.tables.get(table)?.dependents ?? []) this.#check(view);
    }
  }

  #check(id: TableId): void {
    const { catalog, clock } = this.#options;
    const { state } = catalog;
    if (!needsRefresh(state, catalog.tableById(id)) && !this.#repairOf(state, id)) {
      this.#waiting.delete(id);
      this.#failing.delete(id);
    } else if (!this.#waiting.has(id))
      this.#waiting.set(id, { sinceMs: clock.elapsedMs(), failures: 0, dueMs: 0 });
  }
}
