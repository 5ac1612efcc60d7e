/** Applies operations to the scheduled queries of the catalog. */
import { assertDefined, assertNever } from '../../base/assert.ts';
import type { PersistentMap } from '../../base/collections/persistent-map.ts';
import { SCHEDULED_FAILURES_KEPT } from '../../base/limits/catalog.ts';
import type { ScheduledQueryOperation, ScheduledQueryRan } from '../operations.ts';
import { tagsOf } from '../tables/tags.ts';
import type { ScheduledQueryEntry } from './scheduled-query.ts';

/** Scheduled queries by id. */
export type ScheduledQueries = PersistentMap<string, ScheduledQueryEntry>;

export function foldScheduledQueries(
  queries: ScheduledQueries,
  operation: ScheduledQueryOperation,
): ScheduledQueries {
  const { id } = operation;
  switch (operation.kind) {
    case 'scheduled-query-created': {
      const { definition, clientToken, creator, atMs } = operation;
      return queries.with(id, {
        id,
        definition,
        isEnabled: true,
        createdMs: atMs,
        scheduledMs: atMs,
        failedRuns: [],
        ...(clientToken !== undefined && { clientToken }),
        ...(creator !== undefined && { creator }),
        tags: tagsOf(operation.tags),
      });
    }
    case 'scheduled-query-switched': {
      const { isEnabled, atMs } = operation;
      // Runs missed while the query was disabled are not backfilled.
      return queries.with(id, {
        ...scheduledQueryOf(queries, id),
        isEnabled,
        scheduledMs: atMs,
      });
    }
    case 'scheduled-query-ran':
      return queries.with(id, afterRun(scheduledQueryOf(queries, id), operation));
    case 'scheduled-query-deleted':
      return queries.without(id);
    default:
      return assertNever(operation, 'record of a scheduled query');
  }
}

export function scheduledQueryOf(queries: ScheduledQueries, id: string): ScheduledQueryEntry {
  return assertDefined(queries.get(id), `scheduled query ${id}`);
}

function afterRun(
  query: ScheduledQueryEntry,
  { run, disables }: ScheduledQueryRan,
): ScheduledQueryEntry {
  const isAutomatic = run.runStatus.startsWith('AUTO');
  const hasFailed = run.runStatus.endsWith('FAILURE');
  return {
    ...query,
    lastRun: run,
    scheduledMs: isAutomatic ? Math.max(query.scheduledMs, run.invocationMs) : query.scheduledMs,
    failedRuns: hasFailed
      ? [run, ...query.failedRuns].slice(0, SCHEDULED_FAILURES_KEPT)
      : query.failedRuns,
    isEnabled: query.isEnabled && !disables,
  };
}
