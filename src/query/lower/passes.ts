/**
 * Generates the SQL that computes windows or groupings in passes (plan/passes.ts).
 *
 * The passes are the iterations of a recursive CTE. DuckDB runs these strictly one after another,
 * streams the rows of each, and then frees its memory; it does none of this for the branches of a
 * UNION ALL. Besides its results, each iteration has a control row that numbers the next pass:
 *
 *     iteration   pass   passes   c1, c2 …
 *     0           0      2        NULL
 *     1           1      2        NULL
 *                 NULL   NULL     the rows of pass 0
 *     2           NULL   NULL     the rows of pass 1
 *
 * The number of passes follows from a count of the input, so a selective filter leaves only one.
 */
import { physicalType } from '../analyse/types.ts';
import { columnName, type Passes } from '../plan/api.ts';

/** Returns the condition for the input rows of the current pass of the CTE `name`. */
export function passCondition({ keys }: Passes, name: string): string {
  const hash = `hash(${keys.map(columnName).join(', ')})`;
  return `${hash} % (SELECT max(passes) FROM ${name}) = (SELECT max(pass) FROM ${name})`;
}

interface PassTexts {
  /** The name of the CTE. */
  readonly name: string;
  /** A FROM item with all input rows. */
  readonly input: string;
  /** A FROM item with the results of the current pass. */
  readonly pass: string;
}

/** Returns a SELECT of the results of all passes. */
export function passesText({ columns, rowsMax }: Passes, texts: PassTexts): string {
  const { name, input, pass } = texts;
  const names = columns.map(({ id }) => columnName(id));
  const nulls = columns.map(({ type }) => `CAST(NULL AS ${physicalType(type)})`);
  const passes = `CAST(count(*) // ${rowsMax} + 1 AS UBIGINT)`;
  const first = `SELECT ${list('CAST(0 AS UBIGINT)', passes, ...nulls)} FROM ${input}`;
  const next = `SELECT ${list('pass + 1', 'passes', ...nulls)} FROM ${name} WHERE pass + 1 < passes`;
  const results = `SELECT ${list('NULL', 'NULL', ...names)} FROM ${pass}`;
  return (
    `WITH RECURSIVE ${name}(${list('pass', 'passes', ...names)}) AS ` +
    `(${first} UNION ALL (${next} UNION ALL ${results})) ` +
    `SELECT ${list(...names) || '1 AS z'} FROM ${name} WHERE pass IS NULL`
  );
}

function list(...items: readonly string[]): string {
  return items.join(', ');
}
