/**
 * Finds the mistake of a statement as the server would, and shows the place that an error names:
 *
 *   ValidationException: The query syntax is invalid at line 2:19
 *     GROUP BY bin(time 1m)
 *                       ^ expected ')', found '1m'
 *
 * What was expected the service does not say; the parser, which is the server's, does so here.
 */
import { ServiceError } from '../../base/errors.ts';
import { analyse, type SchemaLookup } from '../analyse/api.ts';
import { ParseError, parseStatement } from '../parse/api.ts';
import { adviceFor } from './advice.ts';
import { offsetOf } from './statements.ts';

export interface Mistake {
  /** Where it begins in the statement. */
  readonly at: number;
  readonly text: string;
  /** What helps, which is the end of the text as well. */
  readonly advice?: string;
}

const PLACES = [
  /^line (\d+):(\d+): /,
  /^The query syntax is invalid at line (\d+):(\d+)(?:: )?/,
  / at line (\d+):(\d+)$/,
];

/** Undefined if the statement is right. What `schema` throws is passed on. */
export function mistakeIn(sql: string, schema: SchemaLookup): Mistake | undefined {
  const names = new Set<string>();
  const noting: SchemaLookup = {
    database: (name) => schema.database(name),
    table(database, table) {
      const found = schema.table(database, table);
      for (const { name } of found?.columns ?? []) names.add(name);
      return found;
    },
  };
  try {
    analyse(parseStatement(sql), noting);
    return undefined;
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error;
    const mistake = placeNamed(sql, error.message);
    if (mistake === undefined) return undefined;
    if (error instanceof ParseError) return { ...mistake, text: sentence(error.hint) };
    const advice = adviceFor(error.message, sql, { columns: names, schema });
    return advice === undefined
      ? mistake
      : { ...mistake, text: `${mistake.text}; ${advice}`, advice };
  }
}

/** The place in a statement that the server's error names, with the rest of the error. */
export function placeNamed(sql: string, message: string): Mistake | undefined {
  const match = PLACES.map((place) => place.exec(message)).find((found) => found !== null);
  if (match === undefined) return undefined;
  const [place, line, column] = match;
  const text = sentence(message.replace(place, '') || message);
  return { at: Math.min(offsetOf(sql, Number(line), Number(column)), sql.length), text };
}

function sentence(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** At most so many characters are shown; of a longer line, those around the place. */
const WIDTH = 76;
const INDENT = '  ';

/** The line with a caret under the place that the message names; undefined when it names none. */
export function caretUnder(sql: string, message: string): string | undefined {
  const [, line = 0, column = 0] = /\bline (\d+):(\d+)/.exec(message) ?? [];
  const length = [...(sql.split('\n')[Number(line) - 1] ?? '').trimEnd()].length;
  // The place right behind the last character counts, because something may be missing there.
  if (length === 0 || Number(column) > length + 1) return undefined;
  const hint = expectedAt(sql, `${line}:${column}`) || (adviceFor(message, sql) ?? '');
  return caretAt(sql, offsetOf(sql, Number(line), Number(column)), hint);
}

/** The line of a place, with a caret under the place and a hint behind the caret. */
export function caretAt(text: string, offset: number, hint: string): string {
  const begin = text.lastIndexOf('\n', offset - 1) + 1;
  const [whole = ''] = text.slice(begin).split('\n', 1);
  // Carets stand under code points.
  const line = [...whole.trimEnd()];
  const at = [...text.slice(begin, offset)].length;
  const from = Math.max(0, Math.min(at - WIDTH / 2, line.length - WIDTH));
  // Tabs stay tabs, so that the caret stands where the terminal shows the character.
  const before = line.slice(from, at).map((character) => (character === '\t' ? '\t' : ' '));
  const place = `${INDENT}${before.join('')}^ ${hint}`;
  return `${INDENT}${line.slice(from, from + WIDTH).join('')}\n${place.trimEnd()}`;
}

/** The parser's complaint about this place; empty when it finds nothing wrong there. */
function expectedAt(sql: string, place: string): string {
  try {
    parseStatement(sql);
  } catch (error) {
    if (!(error instanceof ParseError)) throw error;
    if (place === `${error.line}:${error.column}`) return error.hint;
  }
  return '';
}
