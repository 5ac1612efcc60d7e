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
import {
  LOAD_ROWS_MODEL_BYTES_MAX,
  LOAD_ROWS_REJECTED_MAX,
} from '../../../base/limits/batch-load.ts';
import { BODY_BYTES_PER_TURN } from '../../../base/limits/requests.ts';
import type { CsvConfiguration, LoadModel } from '../../../catalog/api.ts';
import { nextTurn } from '../../../host/timers.ts';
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

type LoadedRows = Awaited<ReturnType<RowLoads['load']>>;

const LINE_FEED = 0x0a;
/** Errors that are not specific to one batch. The server logs them. */
const WHOLE: ReadonlySet<string> = new Set([
  'AccessDeniedException',
  'InternalServerException',
  'RequestEntityTooLargeException',
]);
/** Rejected rows that are serialized before yielding to the event loop. */
const REJECTED_PER_TURN = 5000;

export function loadRows({ catalog, ingest }: Needs<'catalog' | 'ingest'>): Handler {
  const loads = new RowLoads(ingest);
  return async (body, context) => {
    const outcomes: string[] = [];
    let rejectedMax = LOAD_ROWS_REJECTED_MAX;
    for (let at = 0; at < body.length; ) {
      if (at > 0) await nextTurn();
      const found = body.indexOf(LINE_FEED, at);
      const end = found < 0 ? body.length : found;
      if (end - at > LOAD_ROWS_MODEL_BYTES_MAX) {
        throw validation(
          `The columns and the data model of a batch take more than ${LOAD_ROWS_MODEL_BYTES_MAX} bytes.`,
        );
      }
      const part = readRequest(body.subarray(at, end), PART);
      if (end - at > BODY_BYTES_PER_TURN) await nextTurn();
      at = end + 1 + part.Bytes;
      if (at > body.length) throw validation('A part has fewer bytes than its first line says.');
      const rows = body.subarray(end + 1, at);
      try {
        const loaded = await loadPart(part, { rows, rejectedMax }, { catalog, loads, context });
        rejectedMax -= loaded.rejected.length;
        outcomes.push(await outcomeOf(loaded));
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
  { rows, rejectedMax }: { readonly rows: Uint8Array; readonly rejectedMax: number },
  deps: Needs<'catalog'> & { readonly loads: RowLoads; readonly context: RequestContext },
): Promise<LoadedRows> {
  const { TargetDatabaseName: database, TargetTableName: name } = part;
  const { loads, catalog, context } = deps;
  const { caller, accountId } = context;
  caller.require('timestream:WriteRecords', tableResource({ database, table: name }));
  const csv = keptForm<CsvConfiguration>(part.CsvConfiguration ?? {});
  const error = csvError(csv);
  if (error !== undefined) throw validation(error);
  const table = catalog.forAccount(accountId).table({ database, table: name });
  const model = keptForm<LoadModel>(part.DataModel);
  const {
    RecordVersion: version = 1n,
    Columns: columns,
    HasEmptyTexts: hasEmptyTexts = false,
    LoadId: load = '',
  } = part;
  return await loads.load(
    { rows, columns, model, csv, version, hasEmptyTexts, load, rejectedMax },
    { accountId, database, table },
  );
}

async function outcomeOf({ stored, repeated, empty, rejected }: LoadedRows): Promise<string> {
  const slices: string[] = [];
  for (let from = 0; from < rejected.length; from += REJECTED_PER_TURN) {
    if (from > 0) await nextTurn();
    const slice = rejected.slice(from, from + REJECTED_PER_TURN);
    const json = JSON.stringify(slice.map(({ line, reason }) => ({ Line: line, Reason: reason })));
    slices.push(json.slice(1, -1));
  }
  const counts = `"Stored":${stored},"Repeated":${repeated},"Empty":${empty}`;
  return `{${counts},"Rejected":[${slices.join(',')}]}`;
}
