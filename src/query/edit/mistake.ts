/**
 * Finds the error in a statement as the server would, and marks the position that an error message
 * refers to:
 *
 *   ValidationException: The query syntax is invalid at line 2:19
 *     GROUP BY bin(time 1m)
 *                       ^ expected ')', found '1m'
 *
 * The service's message does not say what was expected. That hint comes from running the server's
 * parser locally.
 */
import { ServiceError } from '../../base/errors.ts';
import { analyse, type ColumnRef, type SchemaLookup } from '../analyse/api.ts';
import { typeNamed } from '../analyse/types.ts';
import { ParseError, parseExpression, parseStatement } from '../parse/api.ts';
import { adviceFor } from './advice.ts';
import { offsetOf } from './statements.ts';

export interface Mistake {
  /** The offset in the statement at which the error begins. */
  readonly at: number;
  readonly text: string;
  /** A hint on how to fix the error. It is also appended to `text`. */
  readonly advice?: string;
}

const POSITION_PATTERNS = [
  /^line (\d+):(\d+): /,
  /^The query syntax is invalid at line (\d+):(\d+)(?:: )?/,
  / at line (\d+):(\d+)$/,
];

/** Returns undefined if the statement is valid. Errors thrown by `schema` propagate. */
export function mistakeIn(sql: string, schema: SchemaLookup): Mistake | undefined {
  const names = new Set<string>();
  let hasPromql = false;
  const recording: SchemaLookup = {
    promqlLabels() {
      hasPromql = true;
      return [];
    },
    database: (name) => schema.database(name),
    table(database, table) {
      const found = schema.table(database, table);
      for (const { name } of found?.columns ?? []) names.add(name);
      return found && { ...found, columns: found.columns.map(withParsedType) };
    },
  };
  try {
    analyse(parseStatement(sql), recording);
    return undefined;
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error;
    const mistake = locateError(sql, error.message);
    // Only the server knows the columns of promql().
    if (mistake === undefined || hasPromql) return undefined;
    if (error instanceof ParseError) return { ...mistake, text: sentence(error.hint) };
    const advice = adviceFor(error.message, sql, { columns: names, schema });
    return advice === undefined
      ? mistake
      : { ...mistake, text: `${mistake.text}; ${advice}`, advice };
  }
}

/**
 * DESCRIBE gives only the name of a type, and a plain view can have one such as `array(double)`.
 */
function withParsedType(column: ColumnRef): ColumnRef {
  const { kind } = column.type;
  if (!/[ (]/.test(kind)) return column;
  try {
    const cast = parseExpression(`CAST(NULL AS ${kind})`);
    if (cast.kind === 'cast') return { ...column, type: typeNamed(cast.type) };
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error;
  }
  return { ...column, type: { kind: 'unknown' } };
}

/** Splits a server error into the position that it refers to and the rest of the message. */
export function locateError(sql: string, message: string): Mistake | undefined {
  const match = POSITION_PATTERNS.map((position) => position.exec(message)).find(
    (found) => found !== null,
  );
  if (match === undefined) return undefined;
  const [position, line, column] = match;
  const text = sentence(message.replace(position, '') || message);
  return { at: Math.min(offsetOf(sql, Number(line), Number(column)), sql.length), text };
}

function sentence(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Maximum number of characters shown. A longer line is cropped around the error position. */
const WIDTH = 76;
const INDENT = '  ';

/** Returns the line with a caret under the position in the message, or undefined if it has none. */
export function caretUnder(sql: string, message: string): string | undefined {
  const [, line = 0, column = 0] = /\bline (\d+):(\d+)/.exec(message) ?? [];
  const length = [...(sql.split('\n')[Number(line) - 1] ?? '').trimEnd()].length;
  // The position just after the last character is valid, because something may be missing there.
  if (length === 0 || Number(column) > length + 1) return undefined;
  const hint = expectedAt(sql, `${line}:${column}`) || (adviceFor(message, sql) ?? '');
  return caretAt(sql, offsetOf(sql, Number(line), Number(column)), hint);
}

/**
 * Returns the line that contains `offset`, with a caret under that position followed by the hint.
 */
export function caretAt(text: string, offset: number, hint: string): string {
  const begin = text.lastIndexOf('\n', offset - 1) + 1;
  const [whole = ''] = text.slice(begin).split('\n', 1);
  // The caret's column is counted in code points.
  const line = [...whole.trimEnd()];
  const at = [...text.slice(begin, offset)].length;
  const from = Math.max(0, Math.min(at - WIDTH / 2, line.length - WIDTH));
  // Tabs are preserved, so that the caret lines up with the character in a terminal.
  const before = line.slice(from, at).map((character) => (character === '\t' ? '\t' : ' '));
  const position = `${INDENT}${before.join('')}^ ${hint}`;
  return `${INDENT}${line.slice(from, from + WIDTH).join('')}\n${position.trimEnd()}`;
}

/** Returns the parser's hint for this position, or '' if it reports no error there. */
function expectedAt(sql: string, position: string): string {
  try {
    parseStatement(sql);
  } catch (error) {
    if (!(error instanceof ParseError)) throw error;
    if (position === `${error.line}:${error.column}`) return error.hint;
  }
  return '';
}
