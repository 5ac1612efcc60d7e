/**
 * LoadRows: a batch load whose rows are sent inline, in one or more batches:
 *
 *   {"TargetDatabaseName":…,"TargetTableName":…,"Columns":[…],"DataModel":{…},"Bytes":28}⏎
 *   1797580800000,a,0.5⏎ …                        `Bytes` bytes of CSV without a header
 *
 * The response has one outcome per batch. Timestream does not have this operation. It exists
 * because per-request overhead dominates when a whole file is written with WriteRecords.
 */
import { tableResource } from '../../../base/caller.ts';
import { ServiceError, validation } from '../../../base/errors.ts';
import type { CsvConfiguration, LoadModel } from '../../../catalog/api.ts';
import { stringifyExact } from '../../../http/json.ts';
import { errorResponse } from '../../../http/respond.ts';
import { RowLoads } from '../../../jobs/api.ts';
import type { Handler, Needs, RequestContext } from '../operation.ts';
import { CSV, csvError, MODEL } from '../shapes/batch-load.ts';
import { NAME } from '../shapes/names.ts';
import {
  flag,
  integer,
  list,
  long,
  readRequest,
  required,
  structure,
  text,
} from '../shapes/shape.ts';
import { keptForm } from '../shapes/stored-form.ts';

const PART = {
  TargetDatabaseName: NAME,
  TargetTableName: NAME,
  RecordVersion: long,
  Columns: required(list(text(), { min: 1 })),
  DataModel: required(structure(MODEL)),
  CsvConfiguration: CSV,
  /** Whether `""` is an empty dimension, and not a missing one. */
  HasEmptyTexts: flag,
  /** The id of the import that the rows belong to, by which they can be deleted. */
  LoadId: text({ min: 1, max: 64, pattern: '\\w+' }),
  Bytes: required(integer({ min: 0, max: Number.MAX_SAFE_INTEGER })),
};

const LINE_FEED = 0x0a;
/** Errors that are not specific to one batch. The server logs them. */
const WHOLE: ReadonlySet<string> = new Set(['AccessDeniedException', 'InternalServerException']);

export function loadRows({ catalog, ingest }: Needs<'catalog' | 'ingest'>): Handler {
  const loads = new RowLoads(ingest);
  return async (body, context) => {
    const outcomes: string[] = [];
    for (let at = 0; at < body.length; ) {
      const found = body.indexOf(LINE_FEED, at);
      const end = found < 0 ? body.length : found;
      const part = readRequest(body.subarray(at, end), PART);
      at = end + 1 + part.Bytes;
      if (at > body.length) throw validation('A part has fewer bytes than its first line says.');
      const rows = body.subarray(end + 1, at);
      try {
        outcomes.push(await loadPart(part, rows, { catalog, loads, context }));
      } catch (error) {
        if (!(error instanceof ServiceError) || WHOLE.has(error.name)) throw error;
        outcomes.push(errorResponse(error).body);
      }
    }
    return `{"Outcomes":[${outcomes.join(',')}]}`;
  };
}

async function loadPart(
  part: ReturnType<typeof readRequest<typeof PART>>,
  rows: Uint8Array,
  deps: Needs<'catalog'> & { readonly loads: RowLoads; readonly context: RequestContext },
): Promise<string> {
  const { TargetDatabaseName: database, TargetTableName: name } = part;
  const { loads, catalog, context } = deps;
  const { caller, accountId } = context;
  caller.require('timestream:WriteRecords', tableResource({ database, table: name }));
  const csv = keptForm<CsvConfiguration>(part.CsvConfiguration ?? {});
  const fault = csvError(csv);
  if (fault !== undefined) throw validation(fault);
  const table = catalog.forAccount(accountId).table({ database, table: name });
  const model = keptForm<LoadModel>(part.DataModel);
  const {
    RecordVersion: version = 1n,
    Columns: columns,
    HasEmptyTexts: hasEmptyTexts = false,
    LoadId: load = '',
  } = part;
  const loaded = await loads.load(
    { rows, columns, model, csv, version, hasEmptyTexts, load },
    { accountId, database, table },
  );
  return stringifyExact({
    Stored: loaded.stored,
    Repeated: loaded.repeated,
    Empty: loaded.empty,
    Rejected: loaded.rejected.map(({ line, reason }) => ({ Line: line, Reason: reason })),
  });
}
