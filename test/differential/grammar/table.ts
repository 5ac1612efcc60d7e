/** The columns of the table that all statements read (dataset.ts). */
import type { Context, Scope, Term } from './context.ts';

export const TABLE_COLUMNS: readonly Term[] = [
  { sql: 'd', type: 'double' },
  { sql: 'n', type: 'int' },
  { sql: 'host', type: 'string' },
  { sql: 'time', type: 'time' },
  { sql: 'region', type: 'string' },
  { sql: 'measure_name', type: 'string' },
  { sql: 'e', type: 'double' },
  { sql: '"measure_value::double"', type: 'double' },
  { sql: 'counter', type: 'int' },
  { sql: 's', type: 'string' },
  { sql: 'b', type: 'boolean' },
  { sql: 'ts', type: 'time' },
  { sql: 'huge', type: 'huge' },
  { sql: 'big', type: 'big' },
  { sql: 'odd', type: 'real' },
];

export const TABLE: Scope = {
  columns: TABLE_COLUMNS,
  uniqueTime: 'time',
  series: ['host', 'region', 'measure_name'],
};

/** Returns about one of `share` rows, for queries whose cost grows with the square of their rows. */
export function sampledTable({ choices, options }: Context, share: number): string {
  return `(SELECT * FROM ${options.table} WHERE lot % ${share} = ${choices.below(5)})`;
}
