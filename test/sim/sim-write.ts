/** Sends the simulation's records as WriteRecords requests, and classifies the responses. */
import { writeRecords } from '../../src/api/timestream/operations/write-records.ts';
import { CONTEXT } from '../support/components/new-ingest.ts';
import { type SimRecord, wireRecord } from './sim-record.ts';
import type { Rejection } from './table-model.ts';
import type { World } from './world.ts';

export type WriteResponse =
  | { readonly rejected: readonly Rejection[] }
  /** The memory store is full. None of the records may have been stored. */
  | { readonly isThrottled: true }
  | { readonly error: unknown };

export type Send = (table: string, records: readonly SimRecord[]) => Promise<WriteResponse>;

export function senderOf(world: World): Send {
  const write = writeRecords(world);
  return async (table, records) => {
    const request = { DatabaseName: 'sim', TableName: table, Records: records.map(wireRecord) };
    try {
      await write(Buffer.from(JSON.stringify(request)), CONTEXT);
      return { rejected: [] };
    } catch (error) {
      const { name, message, detail } = error as Error & { detail?: Record<string, unknown> };
      const isFull = name === 'ThrottlingException' && message.includes('memory store is full');
      if (isFull) return { isThrottled: true };
      if (name !== 'RejectedRecordsException') return { error };
      const rejected = (detail?.['RejectedRecords'] ?? []) as readonly {
        readonly RecordIndex: number;
        readonly Reason: string;
        readonly ExistingVersion?: number | bigint;
      }[];
      return {
        rejected: rejected.map(({ RecordIndex: index, Reason: reason, ExistingVersion }) => ({
          index,
          reason,
          existingVersion: ExistingVersion === undefined ? undefined : BigInt(ExistingVersion),
        })),
      };
    }
  };
}
