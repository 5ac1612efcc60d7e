/** Writes the same sample tables as `tessera demo`, through the same API. */
import { signal } from '@preact/signals';
import { RECORDS_PER_WRITE_MAX } from '../../src/base/limits/write.ts';
import {
  SAMPLE_DATABASE,
  type SampleTable,
  sampleTables,
} from '../../src/cli/demo/sample-tables.ts';
import { call, callUnlessThere } from '../server/request.ts';
import { reloadSchema } from '../server/schema.ts';

export type Loading =
  | { readonly kind: 'none' }
  /** `share` is from 0 to 1. */
  | { readonly kind: 'loading'; readonly share: number }
  | { readonly kind: 'failed'; readonly text: string };

export const loading = signal<Loading>({ kind: 'none' });

/** The table that is shown first. */
export const SAMPLE_TABLE = { database: SAMPLE_DATABASE, table: 'DevOps' };

const HOURS = 3;
const RETENTION = {
  MemoryStoreRetentionPeriodInHours: 48,
  MagneticStoreRetentionPeriodInDays: 365,
};
/** Browsers open at most six connections per server. */
const REQUESTS_AT_ONCE = 6;

/** Calls `onFirst` as soon as the first table is loaded, before the others are written. */
export async function loadSampleData(onFirst: () => void): Promise<void> {
  loading.value = { kind: 'loading', share: 0 };
  const tables = sampleTables(HOURS);
  try {
    await callUnlessThere('CreateDatabase', { DatabaseName: SAMPLE_DATABASE });
    for (const [at, table] of tables.entries()) {
      let written = 0;
      await load(table, (rows) => {
        written += rows;
        if (at === 0) loading.value = { kind: 'loading', share: written / table.rows };
      });
      await reloadSchema();
      if (at === 0) onFirst();
    }
    loading.value = { kind: 'none' };
  } catch (error) {
    loading.value = { kind: 'failed', text: (error as Error).message };
  }
}

async function load(table: SampleTable, onWritten: (rows: number) => void): Promise<void> {
  const names = { DatabaseName: SAMPLE_DATABASE, TableName: table.name };
  await callUnlessThere('CreateTable', { ...names, RetentionProperties: RETENTION });
  const requests = requestsOf(table);
  const worker = async () => {
    for (const request of requests) {
      await call('WriteRecords', { ...names, ...request });
      onWritten(request.Records.length);
    }
  };
  await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, worker));
}

function* requestsOf(table: SampleTable) {
  const Version = Date.now();
  for (const { dimensions: Dimensions, records } of table.series()) {
    for (let from = 0; from < records.length; from += RECORDS_PER_WRITE_MAX) {
      const Records = records.slice(from, from + RECORDS_PER_WRITE_MAX);
      yield { CommonAttributes: { Dimensions, Version }, Records };
    }
  }
}
