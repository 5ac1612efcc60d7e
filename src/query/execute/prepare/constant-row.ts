/** Answers statements that select nothing but constants, without DuckDB. */
import type { AnalysedQuery } from '../../analyse/api.ts';
import type { ColumnId, Expression } from '../../analyse/typed.ts';
import { formatDouble } from '../../functions/format-double.ts';
import { addDefinitions } from '../../plan/kernel-input.ts';
import type { FixedResult } from '../../results/fixed-pages.ts';

/** Types whose constants are written as the engine writes them. */
const TYPES: ReadonlySet<string> = new Set(['boolean', 'integer', 'bigint', 'double', 'varchar']);

/**
 * Returns the row of a statement that selects nothing but constants, and undefined for others.
 * Clients send `SELECT 1` to see whether the server answers, so it does not wait for a worker.
 */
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
