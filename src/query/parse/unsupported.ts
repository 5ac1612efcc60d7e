/**
 * Names the statements and clauses of other databases that do not exist here, and says what to use
 * instead. They are recognised by their first words. Any other text gets the usual syntax error.
 */
import type { Position } from './ast.ts';
import type { Cursor } from './cursor.ts';
import { ParseError } from './lexer.ts';

const POLICIES = 'Permissions are IAM policies: see `tessera user --help`.';
const UPSERT = 'Use INSERT … ON CONFLICT DO UPDATE, or MERGE.';
const NO_INDEXES =
  'Tables are indexed by time, dimensions and measure name automatically. With pandas.to_sql, ' +
  'pass index=False.';
const NO_TRANSACTIONS = 'There are no transactions: each statement takes effect by itself.';
const NO_SESSION = 'The Query API has no sessions: Trino clients do.';
const NO_MAINTENANCE = 'Compaction and statistics are automatic.';

const NO_PIVOT =
  "Write one aggregate for each column: SELECT time, avg(x) FILTER (WHERE device = 'a') AS a, … " +
  'GROUP BY time.';
const NO_UNPIVOT =
  "Write CROSS JOIN UNNEST(ARRAY['a', 'b'], ARRAY[a, b]) AS u (name, value), or use UNION ALL.";
const NO_TOLERANCE =
  'Write a ASOF JOIN b ON … AND a.time >= b.time WHERE b.time >= a.time - 10s. To keep the rows ' +
  'without a recent match, use ASOF LEFT JOIN and select if(b.time >= a.time - 10s, b.x).';

/** The first words of a statement, and the advice. The first group of a pattern is its name. */
const STATEMENTS: readonly (readonly [RegExp, string])[] = [
  [/^(UPSERT|REPLACE) INTO /, UPSERT],
  [/^(INSERT OVERWRITE|INSERT OR REPLACE) /, UPSERT],
  [/^(TRUNCATE) \w/, 'Use DELETE FROM database.table WHERE true.'],
  [/^(GRANT|REVOKE|DENY) \w/, POLICIES],
  [/^((?:CREATE|ALTER|DROP) (?:USER|ROLE)|SHOW (?:GRANTS|ROLES)) /, POLICIES],
  [/^((?:CREATE|CREATE UNIQUE|DROP) INDEX) /, NO_INDEXES],
  [
    /^(COPY) [\w(]/,
    'Use `tessera import` to load a file, and `tessera export` or UNLOAD to write one.',
  ],
  [/^(LOAD DATA) /, 'Use `tessera import`.'],
  [/^(CREATE OR REPLACE TABLE) /, 'Use DROP TABLE IF EXISTS, and then CREATE TABLE.'],
  [/^(CREATE (?:TEMP|TEMPORARY|EXTERNAL) TABLE) /, 'Use CREATE TABLE, or a WITH clause.'],
  [
    /^(CREATE (?:OR REPLACE )?(?:FUNCTION|PROCEDURE|TRIGGER)) /,
    'SHOW FUNCTIONS lists the built-in functions, and scheduled queries run SQL periodically.',
  ],
  [/^(BEGIN|COMMIT|ROLLBACK) (?:$|;|WORK |TRANSACTION )/, NO_TRANSACTIONS],
  [/^(START TRANSACTION) /, NO_TRANSACTIONS],
  [/^(USE) \w/, `${NO_SESSION} Write table names as database.table.`],
  [/^(SET SESSION|RESET SESSION|SET TIME ZONE|PREPARE|EXECUTE) \w/, NO_SESSION],
  [/^(PIVOT) [\w(]/, NO_PIVOT],
  [/^(UNPIVOT) [\w(]/, NO_UNPIVOT],
  [/^(VACUUM) /, NO_MAINTENANCE],
  [/^(OPTIMIZE|ANALYZE) TABLE /, NO_MAINTENANCE],
  [/^(EXPLAIN(?: ANALYZE)? (?:INSERT|CREATE|DROP)) /, 'EXPLAIN accepts the query by itself.'],
];

/**
 * The same for the words that follow a table or a join. None of them is reserved, so each pattern
 * goes on until the word can no longer be an alias, as it is in `FROM t pivot (a, b)`.
 */
const CLAUSES: typeof STATEMENTS = [
  [/^(PIVOT) \( \w+ \( /, NO_PIVOT],
  [/^(UNPIVOT) (?:\( \w+ FOR|(?:IN|EX)CLUDE NULLS) /, NO_UNPIVOT],
  [/^(TOLERANCE) (?:short-interval|integer|string|invalid|INTERVAL) /, NO_TOLERANCE],
];
const CLAUSE_WORDS: ReadonlySet<string> = new Set(['PIVOT', 'UNPIVOT', 'TOLERANCE']);

/** No pattern is longer. */
const WORDS_MAX = 4;

/** Throws if the text begins like a statement that is not supported. */
export function rejectUnsupported(cursor: Cursor): void {
  if (!cursor.isWord('SELECT') && !cursor.isWord('WITH')) rejectAny(STATEMENTS, cursor);
}

/** Throws if an unsupported clause of a table or a join begins here. */
export function rejectUnsupportedClause(cursor: Cursor): void {
  if (cursor.isAnyWord(CLAUSE_WORDS)) rejectAny(CLAUSES, cursor);
}

function rejectAny(patterns: typeof STATEMENTS, cursor: Cursor): void {
  let start = '';
  for (let ahead = 0; ahead < WORDS_MAX && cursor.peek(ahead).kind !== 'end'; ahead++) {
    const { kind, word, text } = cursor.peek(ahead);
    start += `${word || (kind === 'symbol' ? text : kind)} `;
  }
  for (const [pattern, advice] of patterns) {
    const [, name] = pattern.exec(start) ?? [];
    if (name !== undefined) throw unsupported(cursor.at, name, advice);
  }
}

export function unsupported(at: Position, name: string, advice: string): ParseError {
  const error = new ParseError(at, `${name} is not supported`);
  error.message = `line ${at.line}:${at.column}: ${error.hint}. ${advice}`;
  return error;
}
