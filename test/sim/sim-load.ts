/** Loads the simulation's records with the bulk writer. */
import { BulkLoad, type BulkLoads, type LoadOptions } from '../../src/bulk/api.ts';
import { type BuiltRecord, ColumnReader } from '../../src/codecs/columns/api.ts';
import { LoadStopped } from '../../src/ingest/api.ts';
import { columnBatches } from '../support/inputs/column-batches.ts';
import { turn } from './sim-logs.ts';
import { type SimRecord, wireRecord } from './sim-record.ts';
import type { Rejection } from './table-model.ts';
import type { World } from './world.ts';

export interface SimLoad {
  readonly table: string;
  /** The records of each batch. Their own versions are ignored. */
  readonly batches: readonly (readonly SimRecord[])[];
  readonly version: bigint;
  readonly settings?: LoadOptions['settings'];
  readonly origin?: { readonly origin: string; readonly isKnownOrigin: boolean };
}

export interface LoadReport {
  /** The indexes count through all batches. */
  readonly rejected: readonly Rejection[];
  readonly repeated: number;
  /** The rows that have not taken the write path. */
  readonly direct: number;
}

/** Resolves with undefined if the memory store was full. Any of the rows may be stored then. */
export async function loadInto(
  { ingest, catalog }: World,
  loads: BulkLoads,
  { table, batches, version, settings = {}, origin }: SimLoad,
): Promise<LoadReport | undefined> {
  const rejected: Rejection[] = [];
  let [repeated, direct] = [0, 0];
  const load = new BulkLoad(loads, {
    accountId: catalog.own.accountId,
    database: 'sim',
    table,
    ingest,
    version,
    settings,
    signal: new AbortController().signal,
    excessBytes: () => 0,
    backoff: { wait: (error) => Promise.reject(error), reset() {} },
    onRejected(reason, index) {
      const existing = /existing version (\d+)/.exec(reason)?.[1] ?? version;
      rejected.push({ index, reason, existingVersion: BigInt(existing) });
    },
    onRepeated: (rows) => {
      repeated += rows;
    },
    onWritten: (rows) => {
      direct += rows;
    },
  });
  try {
    for (const records of batches) {
      for (const { bytes } of columnBatches(records.map(wireRecord) as BuiltRecord[]))
        await load.add({ reader: await ColumnReader.open(bytes, turn), origin: '', ...origin });
    }
    await load.flush();
    return { rejected: rejected.sort((a, b) => a.index - b.index), repeated, direct };
  } catch (error) {
    if (error instanceof LoadStopped) return undefined;
    throw error;
  } finally {
    await load.close();
  }
}
