/**
 * WriteRecords: stores up to 100 records.
 *
 *   bytes of the request ──write-records/──► batch ──ingest.write()──► counts of stored records
 *
 * Clients that send the header `X-Tessera-Outcomes` get per-record outcomes: late records that lose
 * under the version rule are listed as rejected, and a response header counts the duplicates of
 * stored records. RecordsIngested then counts only new records.
 */
import { assertNever } from '../../../base/assert.ts';
import { type Caller, tableResource } from '../../../base/caller.ts';
import { ServiceError } from '../../../base/errors.ts';
import { systemClock } from '../../../host/clock.ts';
import type { JsonObject } from '../../../http/json.ts';
import type { Ingest, IngestOutcome, RecordBatch, RejectedRecord } from '../../../ingest/api.ts';
import { RequestIdentities } from '../../common/request-identities.ts';
import type { Handler, Needs, RequestContext } from '../operation.ts';
import type { DecodedWrite } from '../write-records/decoded-write.ts';
import { WriteRecordsDecoder } from '../write-records/decoder.ts';
import { mergeRecords } from '../write-records/merge.ts';

const REJECTED_MESSAGE = 'One or more records have been rejected. See RejectedRecords for details.';

export function writeRecords({
  ingest,
  clock = systemClock,
}: Needs<'ingest'> & Partial<Needs<'clock'>>): Handler {
  const decoder = new WriteRecordsDecoder();
  const identities = new RequestIdentities(clock);
  const store = async (batch: RecordBatch, bytes: number, context: RequestContext) => {
    const outcome = await ingest.write(batch, context.accountId).finally(() => batch.release());
    const delay = ingest.delayResponse(bytes);
    if (delay !== undefined) await delay;
    context.reportRepeated?.(outcome.repeated);
    return responseOf(outcome);
  };
  return async (body, context) => {
    const { caller, accountId, signal, invocation = 0, fencingTokens = '' } = context;
    const decoded = context.decoded ?? decoder.decode(body);
    requireWrite(caller, decoded);
    const lacksId =
      invocation === 0 && (fencingTokens !== '' || isAppend(ingest, accountId, decoded));
    const batch = mergeRecords(decoded);
    const { settings } = batch;
    settings.isReported = context.reportRepeated !== undefined;
    settings.isSentAgain = context.isSentAgain ?? false;
    settings.invocation = invocation;
    settings.fencingTokens = fencingTokens;
    if (!lacksId) return await store(batch, body.length, context);
    return await identities.attempt(
      { target: accountId, body, fencingTokens, signal },
      (identity) => {
        settings.origin = identity.origin;
        settings.isKnownOrigin = identity.isKnownOrigin ?? false;
        return store(batch, body.length, context);
      },
    );
  };
}

/** Whether repeating the request would add its rows again. */
export function isAppend(
  ingest: Pick<Ingest, 'keepsEqualRows'>,
  accountId: string,
  { databaseName, tableName }: DecodedWrite,
): boolean {
  return ingest.keepsEqualRows({ database: databaseName, table: tableName }, accountId);
}

function requireWrite(caller: Caller, { databaseName, tableName }: DecodedWrite): void {
  const resource = tableResource({ database: databaseName, table: tableName });
  caller.require('timestream:WriteRecords', resource);
}

function responseOf(outcome: IngestOutcome): string {
  switch (outcome.kind) {
    case 'ingested': {
      const { memoryStore, magneticStore } = outcome;
      const total = memoryStore + magneticStore;
      return (
        `{"RecordsIngested":{"Total":${total},"MemoryStore":${memoryStore},` +
        `"MagneticStore":${magneticStore}}}`
      );
    }
    case 'rejected':
      throw new ServiceError('RejectedRecordsException', REJECTED_MESSAGE, {
        detail: { RejectedRecords: rejectedRecords(outcome.rejected) },
      });
    default:
      return assertNever(outcome, 'outcome of a write');
  }
}

function rejectedRecords(rejected: readonly RejectedRecord[]): readonly JsonObject[] {
  return rejected.map(({ recordIndex, reason, existingVersion }) => {
    return { RecordIndex: recordIndex, Reason: reason, ExistingVersion: existingVersion };
  });
}
