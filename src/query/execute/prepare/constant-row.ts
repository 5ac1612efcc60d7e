/**
 * Computes the result of a statement that selects nothing but literals, without DuckDB. Clients
 * send `SELECT 1` as a health check, which should not wait for a query worker. plan-statement.ts
 * calls it.
 */
import type { AnalysedQuery } from '../../analyse/api.ts';
import type { ColumnId, Expression } from '../../analyse/typed.ts';
import { formatDouble } from '../../functions/format-double.ts';
import { addDefinitions } from '../../plan/kernel-input.ts';
import type { FixedResult } from '../../results/fixed-pages.ts';

/** The types whose literals are formatted here exactly as they would be in a result from DuckDB. */
const TYPES: ReadonlySet<string> = new Set(['boolean', 'integer', 'bigint', 'double', 'varchar']);

/** Returns the only row of such a statement, and undefined for any other statement. */
export function constantRow({ relation, columns }: AnalysedQuery): FixedResult | undefined {
  const values = new Map<ColumnId, Expression>();
  for (let at = relation; at.kind !== 'single-row'; at = at.input) {
    if (at.kind !== 'extend' && at.kind !== 'project') return undefined;
    addDefinitions(at, values);
  }
  const row: (string | null)[] = [];
  for (const { column } of columns) {
    const expression = values.get(column.id);
    if (expression?.kind !== 'literal' || !TYPES.has(expression.type.kind)) return undefined;
    const { type, value } = expression;
    const isDouble = type.kind === 'double' && value !== null;
    row.push(value === null ? null : isDouble ? formatDouble(Number(value)) : String(value));
  }
  return { columns, rows: [row] };
}
