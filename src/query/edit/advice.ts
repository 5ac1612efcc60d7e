/** Adds hints to error messages that imitate Timestream's and do not say how to fix the query. */
import { documentedFunctions, type SchemaLookup } from '../analyse/api.ts';
import { equivalentFor } from './equivalents.ts';

const NO_DATABASE = /session schema is not set$/;
const UNKNOWN_DATABASE = /Requested database '(.+)' not found/;
const NO_TABLE = /Table (.+) does not exist$/;
const NO_COLUMN = /Column '(.+)' does not exist$/;
const NO_FUNCTION = /Function (\w+) not registered$/;
const NO_RESULT = /A column of type (map|json|varbinary)\b.* cannot be returned/;
const TEXT_AS_NUMBER = /'[-+*/%]' cannot be applied to (?:varchar\S*, \w+|\w+, varchar\S*)$/;
/** Maximum edit distance at which a name is suggested as a correction. */
const EDIT_DISTANCE_MAX = 2;

const AS_TEXT: Readonly<Record<string, string>> = {
  json: 'json_format(x)',
  map: 'json_format(CAST(x AS json)), or map_keys(x) and map_values(x)',
  varbinary: 'to_hex(x)',
};

/** The existing names, from which corrections are suggested. */
interface Names {
  readonly columns: Iterable<string>;
  readonly schema: Pick<SchemaLookup, 'names'>;
}

/** Returns a hint to append to the error message, or undefined if there is nothing to add. */
export function adviceFor(
  message: string,
  sql: string,
  { columns, schema }: Names = { columns: [], schema: {} },
): string | undefined {
  const equivalent = equivalentFor(message, sql);
  if (equivalent !== undefined) return equivalent;
  if (NO_DATABASE.test(message)) return 'write the database before the table, as in plant.sensors';
  if (TEXT_AS_NUMBER.test(message)) return 'a dimension is text: write CAST(x AS double)';
  const column = NO_COLUMN.exec(message)?.[1];
  if (column !== undefined) return aboutColumn(column, sql, columns);
  const database = UNKNOWN_DATABASE.exec(message)?.[1];
  if (database !== undefined) return didYouMean(nearName(database, schema.names?.() ?? []));
  const table = NO_TABLE.exec(message)?.[1];
  if (table !== undefined) return didYouMean(nearTable(table, schema));
  const called = NO_FUNCTION.exec(message)?.[1]?.toLowerCase();
  if (called !== undefined) return aboutFunction(called);
  const type = NO_RESULT.exec(message)?.[1];
  return type && `write ${AS_TEXT[type]}`;
}

function aboutColumn(column: string, sql: string, names: Iterable<string>): string | undefined {
  const near = nearName(column, names);
  if (near !== undefined) return didYouMean(near);
  const word = column.replace(/[^\w\s]/g, '\\$&');
  if (new RegExp(`\\bas\\s+"?${word}(?!\\w)`, 'i').test(sql)) {
    return 'only GROUP BY and ORDER BY know the names that SELECT gives: repeat the expression';
  }
  return sql.includes(`"${column}"`) ? `text stands in single quotes: '${column}'` : undefined;
}

function aboutFunction(name: string): string | undefined {
  const names = documentedFunctions().flatMap(({ functions }) =>
    functions.map((each) => each.name),
  );
  return didYouMean(nearName(name, names));
}

/** `name` is `database.table`, where both parts may contain dots. */
function nearTable(name: string, schema: Names['schema']): string | undefined {
  const database = schema.names?.().find((each) => name.startsWith(`${each}.`));
  if (database === undefined) return undefined;
  return nearName(name.slice(database.length + 1), schema.names?.(database) ?? []);
}

function didYouMean(near: string | undefined): string | undefined {
  return near && `did you mean ${near}?`;
}

function nearName(word: string, names: Iterable<string>): string | undefined {
  let near: string | undefined;
  let least = Math.min(EDIT_DISTANCE_MAX + 1, word.length / 2);
  for (const name of names) {
    if (Math.abs(name.length - word.length) >= least) continue;
    const count = editDistance(word.toLowerCase(), name.toLowerCase());
    if (count >= least) continue;
    near = name;
    least = count;
  }
  return near;
}

/** The edit distance: the number of insertions, deletions, substitutions and adjacent swaps. */
function editDistance(a: string, b: string): number {
  let [before, last]: number[][] = [[], Array.from({ length: b.length + 1 }, (_, at) => at)];
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const isSame = a[i - 1] === b[j - 1];
      const isSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      row[j] = Math.min(
        (last?.[j] ?? 0) + 1,
        (row[j - 1] ?? 0) + 1,
        (last?.[j - 1] ?? 0) + (isSame ? 0 : 1),
        isSwapped ? (before?.[j - 2] ?? 0) + 1 : Number.POSITIVE_INFINITY,
      );
    }
    [before, last] = [last, row];
  }
  return last?.[b.length] ?? 0;
}
