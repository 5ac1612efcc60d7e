/** The result type of the functions in decide-*.ts. */
import type { AccountRecord, CatalogRecord } from './log/records.ts';

/** The record to append, an error that rejects the request, or undefined for a no-op. */
export type Decision<Record extends CatalogRecord = AccountRecord> = Record | Error | undefined;
