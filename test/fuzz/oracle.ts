/**
 * Judges answers. A correct one is a page of rows, or an error that is the statement's fault, in
 * words that a user of the query language understands. Everything else is a complaint.
 */
import { overloadsOf } from '../../src/query/analyse/functions/registry.ts';

export interface Answer {
  readonly status: number;
  readonly text: string;
}

const ERRORS = new Set(['ValidationException', 'QueryExecutionException', 'ThrottlingException']);

/** Words of the engine, of generated SQL and of this project's sources. */
const FOREIGN: readonly RegExp[] = [
  /duck\s?db/i,
  /\b(?:Binder|Catalog|Conversion|Parser|Invalid Input|Out of Range|INTERNAL|Serialization) Error/i,
  /\btile_scan\b/i,
  /\bfn_[a-z]\w*/,
  /\bc\d+\b/,
  /\bbound_\d+\b/,
  /\bINT(?:8|16|32|64|128)\b|\bBLOB\b|\bSTRUCT\b|\bHUGEINT\b|\bVARCHAR\[\]/,
  /\b(?:list|array|struct|map)_[a-z]+\(/i,
  /\bLINE \d+:/,
  /\btessera:/,
  /[\ue0f1]/,
  /\bat .*\(?[\w./-]+\.[jt]s:\d+/,
  /\b(?:undefined|\[object Object\])/,
  /\b(?:TypeError|RangeError|AssertionError|ReferenceError)\b/,
  /Maximum call stack/i,
  /errors_as_json|\btry_cast\b.*explicit|explicit type cast/i,
];

/** The complaint about an answer; undefined when it is correct. */
export function complaintAbout(sql: string, { status, text }: Answer): string | undefined {
  const body = parse(text);
  if (body === undefined) return `HTTP ${status} without a JSON object`;
  if (status === 200) return complaintAboutPage(body);
  const name = String(body['__type']).replace(/^.*#/, '');
  const message = String(body['message'] ?? body['Message'] ?? '');
  // A text that is not valid Unicode cannot be a JSON string of the API at all.
  const unreadable = name === 'SerializationException' && /\p{Surrogate}/u.test(sql);
  if (!ERRORS.has(name) && !unreadable) return `${name}: ${message}`;
  if (message === '') return `${name} without a message`;
  const word = foreignWord(sql, message);
  return word === undefined ? undefined : `says "${word}": ${message.slice(0, 300)}`;
}

/** A foreign word in the message that is not in the statement, so that it cannot be a quotation. */
function foreignWord(sql: string, message: string): string | undefined {
  // Quoted values may hold anything, because the statement computed them; a quoted single word may
  // be a name.
  const unquoted = message.replace(/'[^']*[^\w'][^']*'/g, "''");
  // A message may recommend a function of the query language.
  const said = unquoted.replace(/(\w+)\(/g, (call, name) =>
    overloadsOf(name).length > 0 ? '(' : call,
  );
  for (const pattern of FOREIGN) {
    const word = pattern.exec(said)?.[0];
    if (word !== undefined && !sql.toLowerCase().includes(word.toLowerCase())) return word;
  }
  return undefined;
}

function complaintAboutPage(body: Record<string, unknown>): string | undefined {
  const { ColumnInfo: columns, Rows: rows, QueryId: id } = body;
  if (!Array.isArray(columns) || !Array.isArray(rows) || typeof id !== 'string') {
    return 'HTTP 200 without ColumnInfo, Rows or QueryId';
  }
  const uneven = (rows as { Data?: unknown[] }[]).find(
    ({ Data }) => Data?.length !== columns.length,
  );
  return uneven && `a row of ${uneven.Data?.length} values under ${columns.length} columns`;
}

function parse(text: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null
      ? (value as Record<string, unknown>)
      : undefined;
  } catch {
    return undefined;
  }
}
