/**
 * The last step in preparing a query (prepare-statement.ts). Given the logical plan and a snapshot
 * of its tables, it chooses the physical plan, which names the data to read and the operators to
 * run, and pins that data (claim-needs.ts). The result is a PreparedQuery, which
 * service/statement-pages.ts runs.
 */

import type { LogIndex } from '../../../base/brand.ts';
import type { Clock } from '../../../host/clock.ts';
import { randomUuid } from '../../../host/random-id.ts';
import type { StoreTraffic } from '../../../magnetic/api.ts';
import type { Lookups, TableSnapshot } from '../../../scan/api.ts';
import type { ResultColumn, Unload } from '../../analyse/api.ts';
import type { Statistics } from '../../physical/choose/statistics.ts';
import { choosePlan } from '../../physical/choose-plan.ts';
import { type Explained, explainLines } from '../../physical/explain/explain.ts';
import { withMeters } from '../../physical/explain/print-operators.ts';
import { reportOf, type ScanReport } from '../../physical/explain/scan-report.ts';
import type { PhysicalPlan } from '../../physical/physical-plan.ts';
import type { ScannedTable } from '../../physical/scanned-table.ts';
import type { Use } from '../../resolve/catalog-lookup.ts';
import type { FilesTask } from '../../results/files/files-task.ts';
import { explainResult } from '../../results/fixed-pages.ts';
import { type Claims, claimNeeds, requestFromCaches } from './claim-needs.ts';
import type { FixedStatement, PlannedQuery, PlanningTimes } from './plan-statement.ts';
import type { ScanDeps } from './scan-sources.ts';
import { openScan, withoutDisabled } from './scan-sources.ts';

/** A planned query, with what was read for its scans before the snapshot was taken. */
export interface PlannedScans extends Pick<Statistics, 'keySample'> {
  readonly planned: PlannedQuery;
  readonly tables: readonly ScannedTable[];
  /** What has been found in series indexes, by scan id. */
  readonly lookups: ReadonlyMap<number, Lookups> | undefined;
}

/** A query that is ready to run. It holds a snapshot until `release` is called. */
export interface PreparedQuery extends Claims {
  readonly kind: 'query';
  /**
   * The logical plan. If an operator gives up because it exceeds a limit, another physical plan is
   * chosen from it.
   */
  readonly planned: PlannedQuery;
  readonly physical: PhysicalPlan;
  /** The result columns: those of the query, or for EXPLAIN ANALYZE those of the report. */
  readonly columns: readonly ResultColumn[];
  /** The required permissions, which are checked again for each page. */
  readonly uses: readonly Use[];
  /** The position of its snapshot in the metadata log. */
  readonly position: LogIndex;
  readonly bytesScanned: number;
  /**
   * Describes what each scan reads. The reports are built on demand, because that visits all tiles
   * of the tables.
   */
  readonly reports: () => readonly ScanReport[];
  /** To be called once, when nothing reads the statement's rows any more. */
  readonly release: () => void;
  /** Present for EXPLAIN ANALYZE, which shows a report of the run instead of the rows. */
  readonly analyzed: Analyzed | undefined;
}

/** What EXPLAIN ANALYZE knows before the statement runs. */
export interface Analyzed extends Explained {
  /** The reads from the object store by index lookups and by the plan's root. */
  readonly traffic: readonly (StoreTraffic | undefined)[];
  readonly times: PlanningTimes & { readonly snapshot: number };
}

/**
 * Chooses the physical plan and pins its data. A plain EXPLAIN gets its text as a fixed result
 * instead, and its snapshot is released. Returns undefined if the plan needs rows of other members,
 * but the snapshot has fetched only aggregated groups of them.
 */
export function openStatement(
  { planned, tables, lookups, keySample }: PlannedScans,
  allDeps: ScanDeps & { readonly clock: Clock },
  snapshot: TableSnapshot,
): PreparedQuery | FixedStatement | undefined {
  const { unload, query, explained, times, fastPaths } = planned;
  const { uses } = planned.lookup;
  const startMs = explained ? allDeps.clock.elapsedMs() : 0;
  const deps = fastPaths.disabled.length === 0 ? allDeps : withoutDisabled(allDeps, fastPaths);
  const statistics: Statistics = {
    sourcesOf: (scanned) =>
      openScan({ scanned, lookups: lookups?.get(scanned.plan.scan) }, deps, snapshot, fastPaths),
    table: (id) => snapshot.table(id),
    remoteGroups: (scanId) => snapshot.remoteGroups(scanId),
    keySample,
    unload: unload && { files: filesTask(unload, query), id: randomUuid() },
  };
  const choice = choosePlan(planned, tables, statistics, deps);
  if (choice === undefined) return undefined;
  const { logical, scans, needs } = choice;
  let physical = explained === 'run' ? withMeters(choice.physical) : choice.physical;
  if (statistics.unload) physical = { ...physical, files: statistics.unload.files };
  const reports = () => [...scans.values()].map((scan) => reportOf(scan, snapshot.tiles, physical));
  const shown = explained && { logical, physical, unload, scans: reports(), fastPaths };
  if (shown && explained === 'plan') {
    requestFromCaches(needs, snapshot, deps);
    snapshot.release();
    return {
      kind: 'fixed',
      result: explainResult(explainLines(shown)),
      uses,
      warning: query.warning,
    };
  }
  const { fetch, pinObject, traffic } = claimNeeds(choice, snapshot, deps);
  return {
    kind: 'query',
    planned,
    physical,
    uses,
    columns: shown ? explainResult([]).columns : query.columns,
    position: snapshot.position,
    bytesScanned: choice.bytes,
    reports,
    fetch,
    pinObject,
    traffic,
    release: () => snapshot.release(),
    analyzed: shown && {
      ...shown,
      traffic: [traffic, ...[...(lookups?.values() ?? [])].map((each) => each.traffic)],
      times: { ...times, snapshot: allDeps.clock.elapsedMs() - startMs },
    },
  };
}

function filesTask(unload: Unload, { columns }: PlannedQuery['query']): FilesTask {
  return { unload, names: columns.map(({ name }) => name) };
}
