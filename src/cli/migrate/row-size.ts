/**
 * Estimates how many bytes a row has in Timestream's accounting, from a sample of a table's rows.
 */
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import type { TableColumn } from '../../import/api.ts';
import type { Span, TablePair } from './table-pair.ts';

const SAMPLE_ROWS = 1000;
export const TIME_BYTES = 8;

export async function bytesPerRow(table: TablePair, span: Span): Promise<number> {
  const { source } = table.sides;
  if (!table.existsOn(source)) return TIME_BYTES;
  const columns = table.columnsOn(source);
  const list = columns.map(({ name }) => quotedName(name)).join(', ');
  const rows = await source.rows(`SELECT ${list} FROM ${table.rowsSql(span)} LIMIT ${SAMPLE_ROWS}`);
  const bytes = sumOf(rows, (row) =>
    sumOf([...columns.entries()], ([at, column]) => bytesOf(column, row[at])),
  );
  return Math.max(TIME_BYTES, bytes / Math.max(1, rows.length));
}

/** AWS counts the name of a dimension or of a measure with each of its values. */
function bytesOf({ name, type }: TableColumn, value: string | null | undefined): number {
  if (value === null || value === undefined) return 0;
  const nameBytes = /^(?:time$|measure_name$|measure_value::)/.test(name)
    ? 0
    : Buffer.byteLength(name);
  return nameBytes + (type === 'varchar' ? Buffer.byteLength(value) : type === 'boolean' ? 1 : 8);
}
