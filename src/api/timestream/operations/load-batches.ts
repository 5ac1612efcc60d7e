/**
 * The request and response of LoadRows and LoadColumns. A request has any number of batches:
 *
 *   {"TargetDatabaseName":…,"TargetTableName":…,"Bytes":28}⏎      the header, as one line of JSON
 *   …                                                             `Bytes` bytes of rows
 *
 * The response has one outcome per batch. Timestream does not have these operations. They exist
 * because per-request overhead dominates when a whole file is written with WriteRecords.
 */
import { tableResource } from '../../../base/caller.ts';
import { isTransient, ServiceError, validation } from '../../../base/errors.ts';
import {
  LOAD_ROWS_MODEL_BYTES_MAX,
  LOAD_ROWS_REJECTED_MAX,
} from '../../../base/limits/batch-load.ts';
import { BODY_BYTES_PER_TURN } from '../../../base/limits/requests.ts';
import { systemClock } from '../../../host/clock.ts';
import { nextTurn } from '../../../host/timers.ts';
import { errorResponse } from '../../../http/respond.ts';
import type { LoadedRows, LoadTarget, StreamProgress } from '../../../jobs/api.ts';
import { RequestIdentities, type RequestIdentity } from '../../common/request-identities.ts';
import type { Handler, Needs, RequestContext } from '../operation.ts';
import { NAME } from '../shapes/names.ts';
import { integer, long, type readRequest, required, text } from '../shapes/shape.ts';
import { writableTable } from '../writable-table.ts';

export const BATCH_HEADER = {
  TargetDatabaseName: NAME,
  TargetTableName: NAME,
  RecordVersion: long,
  /** The id of the import that the rows belong to, by which they can be deleted. */
  LoadId: text({ min: 1, max: 64, pattern: '\\w+' }),
  Bytes: required(integer({ min: 0, max: Number.MAX_SAFE_INTEGER })),
};

type BatchHeader = ReturnType<typeof readRequest<typeof BATCH_HEADER>> & {
  readonly Origin?: string | undefined;
};

export type LoadDeps = Needs<'catalog' | 'ingest'> & Partial<Needs<'peers' | 'clock'>>;

export interface GivenBatch {
  readonly bytes: Uint8Array;
  readonly version: bigint;
  readonly load: string;
  readonly rejectedMax: number;
  /** Throws if the table does not exist. */
  readonly target: () => LoadTarget;
}

export interface BatchEncoding<Header> {
  /** The member of the response that identifies a rejected row. */
  readonly position: 'Line' | 'Row';
  readonly readHeader: (line: Uint8Array) => Header;
  /** Resolves with undefined if a stream holds the batch. */
  readonly load: (
    header: Header,
    batch: GivenBatch,
    context: RequestContext,
  ) => Promise<LoadedRows | StreamProgress | undefined>;
}

const LINE_FEED = 0x0a;
/** Errors that are not specific to one batch. The server logs them. */
const WHOLE: ReadonlySet<string> = new Set([
  'AccessDeniedException',
  'InternalServerException',
  'RequestEntityTooLargeException',
]);
/** Rejected rows that are serialized before yielding to the event loop. */
const REJECTED_PER_TURN = 5000;

export function loadBatches<Header extends BatchHeader>(
  { catalog, ingest, peers, clock = systemClock }: LoadDeps,
  encoding: BatchEncoding<Header>,
): Handler {
  const identities = new RequestIdentities(clock);
  /** Appended rows that name no origin are recognized only if their whole request is sent again. */
  const failsRequest = (error: unknown, header: Header, accountId: string): boolean => {
    if (!(error instanceof ServiceError) || WHOLE.has(error.name)) return true;
    const name = { database: header.TargetDatabaseName, table: header.TargetTableName };
    return (
      isTransient(error) && header.Origin === undefined && ingest.keepsEqualRows(name, accountId)
    );
  };
  const loadAll = async (
    body: Uint8Array,
    context: RequestContext,
    identity: Pick<RequestIdentity, 'origin' | 'isKnownOrigin'>,
  ): Promise<string> => {
    const { caller, accountId, fencingTokens = '', isSentAgain = false } = context;
    const isKnownOrigin = identity.isKnownOrigin ?? isSentAgain;
    const outcomes: string[] = [];
    let rejectedMax = LOAD_ROWS_REJECTED_MAX;
    for (let at = 0; at < body.length;) {
      if (at > 0) await nextTurn();
      const end = endOfHeader(body, at);
      const header = encoding.readHeader(body.subarray(at, end));
      if (end - at > BODY_BYTES_PER_TURN) await nextTurn();
      at = end + 1 + header.Bytes;
      if (at > body.length) throw validation('A part has fewer bytes than its first line says.');
      const { TargetDatabaseName: database, TargetTableName: table } = header;
      caller.require('timestream:WriteRecords', tableResource({ database, table }));
      // Another member may have just created it, and no client retries this outcome.
      if (peers && !catalog.forAccount(accountId).findTable({ database, table }))
        await catalog.catchUp();
      try {
        const batch: GivenBatch = {
          bytes: body.subarray(end + 1, at),
          version: header.RecordVersion ?? 1n,
          load: header.LoadId ?? '',
          rejectedMax,
          target: () => {
            const entry = writableTable(catalog.forAccount(accountId), { database, table });
            const origin = `${identity.origin} ${outcomes.length}`;
            return { accountId, database, table: entry, fencingTokens, origin, isKnownOrigin };
          },
        };
        const loaded = await encoding.load(header, batch, context);
        rejectedMax -= loaded?.rejected.length ?? 0;
        outcomes.push(loaded ? await outcomeOf(loaded, encoding.position) : '{"Held":true}');
      } catch (error) {
        if (failsRequest(error, header, accountId)) throw error;
        outcomes.push(errorResponse(error).body);
      }
    }
    return `{"Outcomes":[${outcomes.join(',')}]}`;
  };
  return (body, context) => {
    const { accountId: target, signal, invocation, fencingTokens = '' } = context;
    if (invocation) return loadAll(body, context, { origin: `${invocation}` });
    const sent = { target, body, fencingTokens, signal };
    return identities.attempt(sent, (identity) => loadAll(body, context, identity));
  };
}

function endOfHeader(body: Uint8Array, at: number): number {
  const found = body.indexOf(LINE_FEED, at);
  const end = found < 0 ? body.length : found;
  if (end - at <= LOAD_ROWS_MODEL_BYTES_MAX) return end;
  throw validation(
    `The columns and the data model of a batch take more than ${LOAD_ROWS_MODEL_BYTES_MAX} bytes.`,
  );
}

async function outcomeOf(loaded: LoadedRows | StreamProgress, member: string): Promise<string> {
  const { repeated, rejected } = loaded;
  const slices: string[] = [];
  for (let from = 0; from < rejected.length; from += REJECTED_PER_TURN) {
    if (from > 0) await nextTurn();
    const slice = rejected.slice(from, from + REJECTED_PER_TURN);
    const rows = slice.map(({ position, reason }) => ({ [member]: position, Reason: reason }));
    slices.push(JSON.stringify(rows).slice(1, -1));
  }
  const counts =
    'done' in loaded
      ? `"Done":${loaded.done},"Repeated":${repeated},"IsBusy":${loaded.isBusy}`
      : `"Stored":${loaded.stored},"Repeated":${repeated},"Empty":${loaded.empty}`;
  return `{${counts},"Rejected":[${slices.join(',')}]}`;
}
