/**
 * WriteRecords: stores up to 100 records.
 *
 *   bytes of the request ──write-records/──► columns ──ingest.write()──► counts of stored records
 *
 * Clients that send the header `X-Tessera-Outcomes` get per-record outcomes: late records that lose
 * under the version rule are listed as rejected, and a response header counts the duplicates of
 * stored records. RecordsIngested then counts only new records.
 */
import { assertNever } from '../../../base/assert.ts';
import { type Caller, tableResource } from '../../../base/caller.ts';
import { ServiceError } from '../../../base/errors.ts';
import type { JsonObject } from '../../../http/json.ts';
import type { DecodedWrite, Ingest, IngestOutcome, RejectedRecord } from '../../../ingest/api.ts';
import type { Handler, Needs, RequestContext } from '../operation.ts';
import { WriteRecordsDecoder } from '../write-records/decoder.ts';

const REJECTED_MESSAGE = 'One or more records have been rejected. See RejectedRecords for details.';

export function writeRecords({ ingest }: Needs<'ingest'>): Handler {
  const decoder = new WriteRecordsDecoder();
  return async (body, context) => {
    const { caller } = context;
    if (context.decoded !== undefined) {
      requireWrite(caller, context.decoded);
      return await write(ingest, context.decoded, body.length, context);
    }
    const decoded = decoder.decode(body);
    try {
      requireWrite(caller, decoded);
      return await write(ingest, decoded, body.length, context);
    } finally {
      decoder.recycle(decoded);
    }
  };
}

async function write(
  ingest: Ingest,
  decoded: DecodedWrite,
  bodyBytes: number,
  {
    accountId,
    reportRepeated,
    isSentAgain = false,
    invocation = 0,
    fencingTokens = '',
  }: RequestContext,
): Promise<string> {
  decoded.isReported = reportRepeated !== undefined;
  decoded.isSentAgain = isSentAgain;
  decoded.invocation = invocation;
  decoded.fencingTokens = fencingTokens;
  const outcome = await ingest.write(decoded, accountId);
  const delay = ingest.delayResponse(bodyBytes);
  if (delay !== undefined) await delay;
  reportRepeated?.(outcome.repeated);
  return responseOf(outcome);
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
