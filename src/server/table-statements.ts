/** Builds what executes CREATE, DROP and INSERT. */
import { AuditLog } from '../access/api.ts';
import { tableStatements } from '../jobs/api.ts';
import type { TableStatements } from '../query/execute/api.ts';
import type { ServerDeps } from './deps.ts';
import type { Stores } from './stores.ts';

export function newTableStatements(
  context: ServerDeps,
  { catalog, rows: { catalogBarrier, olderMembers } }: Stores,
  writes: Pick<
    Parameters<typeof tableStatements>[0],
    'ingest' | 'hasCapacity' | 'queries' | 'creatorOf'
  >,
): TableStatements {
  const { clock, config, platform } = context;
  const auditLog = new AuditLog({ ...context, clock: platform.clock });
  return tableStatements({
    ...writes,
    catalog,
    clock,
    timers: platform.timers,
    region: config.region,
    olderMembers,
    catalogBarrier: async () => await catalogBarrier?.pass(),
    audit(change, { caller: { accountId, accessKeyId }, sentBy }, error) {
      const { address, requestId } = sentBy ?? {};
      const event = { ...change, accountId, accessKeyId, address, requestId };
      if (error === undefined) auditLog.changed(event);
      else auditLog.refused(event, error);
    },
  });
}
