/** Polls the number of records that a table has rejected, or that all tables have. */
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call } from '../server/request.ts';
import type { TableName } from './address.ts';

/** The rejections counted by one server process. */
export interface RejectionRow {
  /** Present in the list for all tables. Records without a known table name only a database. */
  readonly DatabaseName?: string;
  readonly TableName?: string;
  readonly Records: number;
  readonly Reason?: string;
  /** Unix time in seconds. */
  readonly Time?: number;
}

const EVERY_MS = 10_000;

export function useRejections({
  database,
  table,
}: Partial<TableName> = {}): readonly RejectionRow[] {
  const found = useSignal<readonly RejectionRow[]>([]);
  useEffect(() => {
    const input = { DatabaseName: database, TableName: table };
    const read = () =>
      void call<{ Rows: readonly RejectionRow[] }>('ListRejections', input).then(
        ({ Rows }) => {
          found.value = Rows;
        },
        // Ignore errors, so that a user without this permission still sees the other details.
        () => {},
      );
    read();
    const timer = setInterval(read, EVERY_MS);
    return () => clearInterval(timer);
  }, [database, table]);
  return found.value;
}
