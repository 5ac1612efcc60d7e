/** What the files of this directory need from the server, and how they read and write tables. */
import type { CreatorOf } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import type { AccountCatalog, Catalog, TableName } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { AlertDestination } from '../../host/config/notification-config.ts';
import type { Logger } from '../../host/logger.ts';
import type { Timers } from '../../host/timers.ts';
import {
  addRecord,
  BatchWriter,
  type Ingest,
  SAMPLE_RULES,
  type TypedRecord,
} from '../../ingest/api.ts';
import type { QueryService } from '../../statements/api.ts';
import type { Receiver } from '../../substrate/notifications/api.ts';
import type { RuleCounters } from '../metrics.ts';

export interface Destination extends AlertDestination {
  readonly receiver: Receiver;
}

export interface RuleDeps {
  readonly catalog: Catalog;
  readonly queries: QueryService;
  readonly ingest: Pick<Ingest, 'write'>;
  readonly creatorOf: CreatorOf;
  readonly destinations: readonly Destination[];
  readonly region: string;
  /** The clock of rows and evaluations, which may be a manual one. */
  readonly clock: Clock;
  /** The real time, by which Alertmanager lets alerts expire. */
  readonly wallClock: Clock;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'warn' | 'error'>;
  readonly counters: RuleCounters;
}

export interface DatabaseName {
  readonly accountId: string;
  readonly database: string;
}

/**
 * Writes records with version 0, which adds their measures to any stored row with the same key. A
 * write can therefore be repeated. Throws if a record is rejected, after storing the others.
 */
export async function amendRows(
  { ingest, catalog }: Pick<RuleDeps, 'ingest'> & { readonly catalog: AccountCatalog },
  { accountId, database, table }: DatabaseName & TableName,
  records: readonly TypedRecord[],
): Promise<void> {
  let rejection: string | undefined;
  const writer = new BatchWriter({
    database,
    table,
    version: 0n,
    settings: { dimensionsMax: SAMPLE_RULES.settings.dimensionsMax, isLoad: true },
    schemaOf: () => catalog.findTable({ database, table })?.schema,
    async write(batch) {
      const outcome = await ingest.write(batch, accountId);
      if (outcome.kind === 'rejected') rejection ??= outcome.rejected[0]?.reason;
    },
  });
  try {
    for (const [at, record] of records.entries()) {
      const reason = addRecord(writer, record, at);
      rejection ??= reason;
      if (writer.isBusy) await writer.waitForCapacity();
    }
    await writer.settled();
  } finally {
    await writer.close();
  }
  if (rejection !== undefined) throw validation(`${database}.${table} rejects a row: ${rejection}`);
}
