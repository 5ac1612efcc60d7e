/**
 * LoadColumns: writes typed rows, which are sent as one or more binary column batches
 * (load-batches.ts, codecs/columns/column-format.ts). Imports use it.
 */
import { tableResource } from '../../../base/caller.ts';
import { validation } from '../../../base/errors.ts';
import type { BegunImport, TableName } from '../../../catalog/api.ts';
import { ColumnLoads } from '../../../jobs/api.ts';
import type { Handler, Needs, RequestContext } from '../operation.ts';
import { BEGUN_IMPORTS } from '../shapes/import-record.ts';
import { flag, integer, readRequest, text } from '../shapes/shape.ts';
import { BATCH_HEADER, type LoadDeps, loadBatches } from './load-batches.ts';

const HEADER = {
  ...BATCH_HEADER,
  Origin: text({ min: 1, max: 4096 }),
  Positions: text(),
  Source: text({ max: 4200 }),
  IsKnown: flag,
  /** Lets old rows in even if the table has no magnetic store writes, as a batch load does. */
  IsHistory: flag,
  Stream: text({ min: 1, max: 64, pattern: '\\w+' }),
  Sequence: integer({ min: 0, max: Number.MAX_SAFE_INTEGER }),
  Received: integer({ min: 0, max: Number.MAX_SAFE_INTEGER }),
  IsLast: flag,
  IsCancelled: flag,
  Replacing: BEGUN_IMPORTS,
};

export function loadColumns(deps: LoadDeps & Partial<Needs<'loadStreams'>>): Handler {
  const loads = new ColumnLoads(deps.ingest);
  return loadBatches(deps, {
    position: 'Row',
    readHeader: (line) => readRequest(line, HEADER),
    load: ({ Origin, Positions = '', Source, IsKnown, ...header }, given, context) => {
      const batch = { ...given, isHistory: header.IsHistory ?? false };
      const name = { database: header.TargetDatabaseName, table: header.TargetTableName };
      if (batch.isHistory)
        context.caller.require('timestream:CreateBatchLoadTask', tableResource(name));
      const origin = Origin === undefined ? undefined : { Origin, Positions, Source, IsKnown };
      const { Stream: stream, Sequence: sequence = 0, Received: received = 0 } = header;
      if (stream === undefined || deps.loadStreams === undefined)
        return loads.load({ ...batch, origin }, batch.target());
      const {
        IsLast: isLast = false,
        IsCancelled: isCancelled = false,
        Replacing: imports,
      } = header;
      const replacing = imports && replacingBy(imports, batch.load, name, context);
      const part = { ...batch, origin, stream, sequence, received, isLast, isCancelled, replacing };
      return deps.loadStreams.take(part, batch.target());
    },
  });
}

/** Throws unless the caller may delete rows, as a DELETE would. */
function replacingBy(
  imports: readonly BegunImport[],
  load: string,
  name: TableName,
  { caller, accountId, address, requestId }: RequestContext,
) {
  for (const action of ['timestream:Select', 'timestream:DeleteRecords'] as const)
    caller.require(action, tableResource(name));
  if (!imports.some(({ replaces }) => replaces) || imports.some((each) => each.load !== load))
    throw validation('Replacing must name a replaced file, and all its records the LoadId.');
  return { imports, by: { accountId, accessKeyId: caller.accessKeyId, address, requestId } };
}
