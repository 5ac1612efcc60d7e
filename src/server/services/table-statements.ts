/** Builds what executes CREATE, DROP and INSERT. */
import { AuditLog } from '../../access/api.ts';
import {
  atomicWrites,
  InsertRollbacks,
  type StatementDeps,
  tableStatements,
  type WriteAtomically,
  whileWritesWait,
} from '../../jobs/api.ts';
import type { PausingWrites } from '../../maintenance/api.ts';
import type { TableStatements } from '../../query/execute/api.ts';
import type { ServerDeps } from '../deps.ts';
import { isFirst, runningMembers } from '../storage/rows.ts';
import type { Stores } from '../storage/stores.ts';

export function newTableStatements(
  context: ServerDeps,
  { catalog, rows }: Stores,
  writes: Pick<StatementDeps, 'ingest' | 'hasCapacity' | 'queries' | 'creatorOf'>,
): {
  readonly statements: TableStatements;
  readonly rollbacks: InsertRollbacks;
  readonly pausingWrites: PausingWrites;
  readonly writeAtomically: WriteAtomically;
} {
  const { clock, config, platform, logger } = context;
  const auditLog = new AuditLog({ ...context, clock: platform.clock });
  const deps = {
    ...writes,
    catalog,
    clock,
    timers: platform.timers,
    member: rows.name,
    catalogBarrier: async () => await rows.catalogBarrier?.pass(),
  };
  const rollbacks = new InsertRollbacks({
    ...deps,
    logger,
    runningMembers: rows.peers && (() => runningMembers(rows)),
    isOurs: () => isFirst(rows.memory),
  });
  const statements = tableStatements({
    ...deps,
    rollbacks,
    region: config.region,
    keepsDeleted: config.keepDeletedMs > 0,
    audit(change, { caller: { accountId, accessKeyId }, sentBy }, error) {
      const { address, requestId } = sentBy ?? {};
      const event = { ...change, accountId, accessKeyId, address, requestId };
      if (error === undefined) auditLog.changed(event);
      else auditLog.refused(event, error);
    },
  });
  const pausingWrites: PausingWrites = (pause, work) =>
    whileWritesWait({ ...deps, rollbacks }, pause, work);
  const writeAtomically = atomicWrites({ ...deps, rollbacks });
  return { statements, rollbacks, pausingWrites, writeAtomically };
}
