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
import type { JsonObject } from '../../../http/json.ts';
import type { IngestOutcome, RejectedRecord } from '../../../ingest/api.ts';
import type { Handler, Needs } from '../operation.ts';
import type { DecodedWrite } from '../write-records/decoded-write.ts';
import { WriteRecordsDecoder } from '../write-records/decoder.ts';
import { mergeRecords } from '../write-records/merge.ts';

const REJECTED_MESSAGE = 'One or more records have been rejected. See RejectedRecords for details.';

export function writeRecords({ ingest }: Needs<'ingest'>): Handler {
  const decoder = new WriteRecordsDecoder();
  return async (body, context) => {
    const { caller, accountId, reportRepeated } = context;
    const decoded = context.decoded ?? decoder.decode(body);
    requireWrite(caller, decoded);
    const batch = mergeRecords(decoded);
    const { settings } = batch;
    settings.isReported = reportRepeated !== undefined;
    settings.isSentAgain = context.isSentAgain ?? false;
    settings.invocation = context.invocation ?? 0;
    settings.fencingTokens = context.fencingTokens ?? '';
    const outcome = await ingest.write(batch, accountId).finally(() => batch.release());
    const delay = ingest.delayResponse(body.length);
    if (delay !== undefined) await delay;
    reportRepeated?.(outcome.repeated);
    return responseOf(outcome);
  };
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
