/**
 * Tells Trino clients that a statement changes something. With `updateType` they report a row count
 * or a success instead of a result set, and DB-API's executemany() requires it.
 */
import type { QueryResult } from '../../query/execute/api.ts';
import { tokenize } from '../../query/parse/api.ts';

/** Enough for ALTER MATERIALIZED VIEW catalog.database.view RENAME COLUMN. */
const TOKENS_MAX = 10;

/** Stands for the statements that change something, but that clients show like queries. */
const RETURNS_ROWS = 'rows';

/** The first words of a statement, with `?` for names and symbols, and Trino's name for it. */
const TYPES: readonly (readonly [RegExp, string])[] = [
  [/^(INSERT|MERGE|DELETE|UPDATE|COMMENT) .*/, '$1'],
  [/^(CREATE|DROP) (?:SCHEMA|DATABASE) .*/, '$1 SCHEMA'],
  [/^(CREATE|DROP) (?:OR REPLACE )?(TABLE|VIEW|MATERIALIZED VIEW) .*/, '$1 $2'],
  [/^(CREATE|DROP|ALTER) (?:OR REPLACE )?(ALERT|RECORDING RULE) .*/, '$1 $2'],
  [/^ALTER (TABLE|VIEW|MATERIALIZED VIEW) .* RENAME TO .*/, 'RENAME $1'],
  [/^ALTER .* (RENAME COLUMN|DROP COLUMN|SET PROPERTIES) .*/, '$1'],
  [/^ALTER TABLE .* ADD .*/, 'ADD COLUMN'],
  [/^ALTER (TABLE|VIEW|MATERIALIZED VIEW) .*/, 'ALTER $1'],
  [/^(?:UNDELETE|UNDO|UNLOAD) .*/, RETURNS_ROWS],
];

/** Returns undefined for a statement that changes nothing. */
export function updateTypeOf(sql: string): string | undefined {
  const start = tokenize(sql, TOKENS_MAX)
    .map(({ word }) => `${word || '?'} `)
    .join('');
  const found = TYPES.find(([pattern]) => pattern.test(start));
  return found && start.replace(found[0], found[1]);
}

interface UpdateMembers {
  readonly updateType?: string;
  readonly updateCount?: number;
  readonly warning?: string;
}

/**
 * The members of a response. With RETURNING, the client is to show the result like a query's.
 * Otherwise it shows no columns, so a note becomes a warning.
 */
export function updateMembers(
  updateType: string | undefined,
  { columns, rows }: QueryResult,
): UpdateMembers {
  const hasNote = columns[1]?.name === 'note';
  if (updateType === undefined || updateType === RETURNS_ROWS) return {};
  if (columns.length > 1 && !hasNote) return {};
  if (rows.length === 0) return { updateType };
  const [updateCount, warning] = JSON.parse(Buffer.from(rows).toString()) as [number, string];
  return {
    updateType,
    ...(columns[0]?.name === 'rows' && { updateCount }),
    ...(hasNote && { warning }),
  };
}
