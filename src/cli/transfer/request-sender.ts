/**
 * Sends records with WriteRecords, to servers that do not support LoadColumns.
 *
 * WriteRecords rejects a whole request if one record is malformed, so the request is bisected until
 * that record is isolated.
 */
import {
  type _Record,
  RejectedRecordsException,
  type TimestreamWriteClient,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { RECORDS_PER_WRITE_MAX } from '../../base/limits/write.ts';
import { type BuiltRecord, type ColumnBatch, recordsOf } from '../../codecs/columns/api.ts';
import type { Backoff } from '../../host/backoff.ts';
import type { Sent } from '../../import/send/api.ts';
import type { TableName } from '../demo/write.ts';
import { replaceBody } from '../replace-body.ts';
import { waitToRetry } from './retry-policy.ts';

export interface VersionedTable extends TableName {
  /** The version of all records; by default the service's own. */
  readonly version: number | undefined;
}

export class RequestSender {
  readonly #client: TimestreamWriteClient;
  readonly #to: VersionedTable;
  readonly #backoff: Backoff;
  #hasWarned = false;

  constructor(client: TimestreamWriteClient, to: VersionedTable, backoff: Backoff) {
    this.#client = client;
    this.#to = to;
    this.#backoff = backoff;
  }

  /** Resolves when every record is stored or rejected. */
  async send(batches: readonly ColumnBatch[]): Promise<Sent> {
    const refused: Sent['refused'][number][] = [];
    for (const { bytes, ids } of batches) {
      const records = (await recordsOf(bytes)).map((record) => this.#withoutEmptyStrings(record));
      for (let from = 0; from < records.length; from += RECORDS_PER_WRITE_MAX) {
        const some = records.slice(from, from + RECORDS_PER_WRITE_MAX);
        for (const { index, reason } of await this.#request(some, from)) {
          refused.push({ id: ids[index]!, reason });
        }
      }
    }
    return { repeated: 0, refused };
  }

  /** WriteRecords has no empty values. A record with no others is sent as it is, and rejected. */
  #withoutEmptyStrings(record: BuiltRecord): BuiltRecord {
    const { MeasureValues: all = [] } = record;
    const MeasureValues = all.filter(({ Value }) => Value !== '');
    if (MeasureValues.length === all.length || MeasureValues.length === 0) return record;
    if (!this.#hasWarned) {
      process.stderr.write('This server does not accept empty strings, so they become NULL.\n');
    }
    this.#hasWarned = true;
    return { ...record, MeasureValues };
  }

  async #request(
    records: readonly BuiltRecord[],
    first: number,
  ): Promise<readonly { readonly index: number; readonly reason: string }[]> {
    const { database, table, version: Version } = this.#to;
    const input = {
      DatabaseName: database,
      TableName: table,
      CommonAttributes: {
        TimeUnit: 'NANOSECONDS' as const,
        ...(Version !== undefined && { Version }),
      },
      Records: records as _Record[],
    };
    const command = new WriteRecordsCommand({ ...input, Records: [] });
    // The SDK goes through the model of the API for every value, which takes several times as long.
    replaceBody(command, Buffer.from(JSON.stringify(input)));
    for (;;) {
      try {
        await this.#client.send(command);
        this.#backoff.reset();
        return [];
      } catch (error) {
        if (error instanceof RejectedRecordsException) {
          const { RejectedRecords = [], message } = error;
          return RejectedRecords.map(({ RecordIndex = 0, Reason = message }) => {
            return { index: first + RecordIndex, reason: Reason };
          });
        }
        const { name, message } = error as Error;
        if (name !== 'ValidationException') {
          await waitToRetry(this.#backoff, error as Error);
          continue;
        }
        if (records.length === 1) return [{ index: first, reason: message }];
        const middle = Math.ceil(records.length / 2);
        return [
          ...(await this.#request(records.slice(0, middle), first)),
          ...(await this.#request(records.slice(middle), first + middle)),
        ];
      }
    }
  }
}
