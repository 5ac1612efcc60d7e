/** Validates a statement with macros as the user types, using the server's own code. */
import { endOfWord, mistakeIn, type SchemaLookup } from '../../src/query/edit/api.ts';
import { NotYetKnown } from '../server/schema.ts';
import type { Expanded } from './macros.ts';

export interface Mark {
  /** Offsets in the unexpanded text. */
  readonly from: number;
  readonly until: number;
  readonly text: string;
}

/** The console does not know the system views, so it leaves it to the server to check them. */
const SYSTEM_VIEW = /^(system\.(metadata|jdbc)|information_schema)\./i;

/** `text` is the statement before its macros were expanded. */
export function markIn(
  text: string,
  { sql, origin }: Expanded,
  schema: SchemaLookup,
): Mark | undefined {
  try {
    const mistake = mistakeIn(sql, schema);
    if (mistake === undefined || SYSTEM_VIEW.test(sql.slice(mistake.at))) return undefined;
    const at = Math.min(origin(mistake.at), text.length);
    // An error at the end of the text is shown on the last character.
    const from = at === text.length ? Math.max(0, at - 1) : at;
    return { from, until: endOfWord(text, from), text: mistake.text };
  } catch (error) {
    if (error instanceof NotYetKnown) return undefined;
    throw error;
  }
}
