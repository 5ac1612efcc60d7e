/**
 * Routes that move the manual clock (`--clock manual`), so that a test in any language can skip six
 * hours at once: retention, the windows of accepted times, and now() follow this clock.
 *
 *   GET  /clock            { "now": "2026-01-31T12:00:00.000Z" }
 *   POST /clock/advance    { "by": "6h" }  →  the same
 *   POST /reset            everything is deleted, and the clock is set to the time of the machine
 *
 * An advance is answered when everything that it made due is done, such as moving tiles to the
 * magnetic store or removing them. The routes exist only with the manual clock; /reset also
 * requires that all data is kept in memory, as on a server for tests.
 */

import { ServiceError, validation } from '../../base/errors.ts';
import { QUERY_TCU_DEFAULT } from '../../base/limits/catalog.ts';
import type { AccountCatalog, Catalog } from '../../catalog/api.ts';
import { rulesOf } from '../../catalog/api.ts';
import { type ManualClock, systemClock } from '../../host/clock.ts';
import type { BufferedRoute, HttpPage } from '../../http/buffered-route.ts';

const UNITS_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};
/** Two hundred years, which is the longest retention. */
const ADVANCE_MS_MAX = 73_000 * 86_400_000;

export interface ClockRoutesOptions {
  readonly clock: ManualClock;
  readonly inMemory: boolean;
  /** Undefined while the server starts. Then there are no tasks and no data yet. */
  readonly server: () => ResettableServer | undefined;
}

export function clockRoutes(options: ClockRoutesOptions): readonly BufferedRoute[] {
  const { clock, inMemory, server } = options;
  const page = (): HttpPage => ({
    status: 200,
    contentType: 'application/json',
    body: `${JSON.stringify({ now: new Date(clock.nowMs()).toISOString() })}\n`,
  });
  const reset: BufferedRoute = {
    method: 'POST',
    path: '/reset',
    async handle() {
      const running = server();
      if (running) await resetServer(running);
      clock.set(systemClock.nowMs());
      return page();
    },
  };
  return [
    ...(inMemory ? [reset] : []),
    { method: 'GET', path: '/clock', handle: page },
    {
      method: 'POST',
      path: '/clock/advance',
      async handle(body) {
        clock.advance(durationMs(body));
        await server()?.settle();
        return page();
      },
    },
  ];
}

/** Throws ValidationException if the body is not valid. */
function durationMs(body: Uint8Array): number {
  const match = /^\s*\{\s*"by"\s*:\s*"(\d{1,12}(?:\.\d{1,3})?)(ms|s|m|h|d)"\s*\}\s*$/.exec(
    Buffer.from(body).toString('latin1'),
  );
  const ms = Number(match?.[1]) * (UNITS_MS[match?.[2] ?? ''] ?? Number.NaN);
  if (!(ms <= ADVANCE_MS_MAX)) {
    throw validation('Say how far to advance the clock as {"by": "6h"}; units are ms, s, m, h, d.');
  }
  return ms;
}

export interface ResettableServer {
  readonly catalog: Catalog;
  /** Cancels all queries and discards their results. */
  forgetQueries(): void;
  /** Performs all tasks that are due, and waits until they have ended. */
  settle(): Promise<void>;
  /** Removes the server's own buckets, with their files. */
  clearBuckets(): Promise<void>;
}

/**
 * Resets a server that keeps its data in memory, so that a test suite can use one server for all
 * tests. It deletes all databases, tables, rows, scheduled queries, batch load tasks and buckets,
 * and what the console has saved. It restores the account settings, and forgets the results of all
 * queries.
 *
 * When it resolves, all earlier work has ended, so that no test affects the next one.
 */
export async function resetServer(server: ResettableServer): Promise<void> {
  const { catalog } = server;
  server.forgetQueries();
  for (const account of catalog.accounts()) await clearAccount(account);
  await server.settle();
  // The last tasks may have written reports.
  await server.clearBuckets();
}

async function clearAccount(account: AccountCatalog): Promise<void> {
  const { scheduledQueries, batchLoads, databases, users, settings } = account.state;
  for (const id of scheduledQueries.keys()) await ignoreNotFound(account.deleteScheduledQuery(id));
  for (const { database, rule } of rulesOf(account.state)) {
    const change = { kind: 'drop-rule', database, name: rule.name, ifExists: true } as const;
    await ignoreNotFound(account.changeRule(change));
  }
  for (const id of batchLoads.keys()) await account.forgetBatchLoad(id);
  for (const view of settings.views ?? []) await account.deleteView(view);
  for (const name of users.keys()) await account.changeUser(name, () => 'deleted');
  const tables = [...databases].flatMap(([database, own]) =>
    [...own.tables].map(([table, id]) => ({ database, table, id })),
  );
  // A materialized view is newer than its source, and has to be deleted before it.
  for (const { database, table } of tables.sort((a, b) => b.id - a.id)) {
    await ignoreNotFound(account.deleteTable({ database, table }));
  }
  for (const database of databases.keys()) await ignoreNotFound(account.deleteDatabase(database));
  const initial = { maxQueryTcu: QUERY_TCU_DEFAULT, computeMode: 'ON_DEMAND' } as const;
  // The region only affects which other compute modes are allowed.
  await account.updateAccountSettings({ ...initial, region: '' });
}

/** Ignores that another request may have deleted the same resource just before. */
async function ignoreNotFound(deleted: Promise<void>): Promise<void> {
  try {
    await deleted;
  } catch (error) {
    const isGone = error instanceof ServiceError && error.name === 'ResourceNotFoundException';
    if (!isGone) throw error;
  }
}
