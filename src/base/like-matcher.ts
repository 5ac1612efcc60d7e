/**
 * Matches names against patterns of SQL's LIKE: `%` stands for any text and `_` for one code point.
 * The time is at most proportional to the product of both lengths. That matters because clients
 * send the patterns, and they are matched in the main thread.
 */
import { validation } from './errors.ts';

export interface LikePattern {
  readonly pattern: string;
  readonly escape?: string | undefined;
}

/** Without a pattern, every name matches. Throws ValidationException for a wrong escape. */
export function likeMatcher(like: LikePattern | undefined): (text: string) => boolean {
  if (!like) return () => true;
  const escapeChar = like.escape;
  if (escapeChar !== undefined && [...escapeChar].length !== 1) {
    throw validation('Escape string must be a single character');
  }
  const tokens: Token[] = [];
  let escaped = false;
  for (const char of like.pattern) {
    if (!escaped && char === escapeChar) {
      escaped = true;
      continue;
    }
    if (escaped && !['%', '_', escapeChar].includes(char)) throw badEscape();
    tokens.push(escaped ? { char } : tokenOf(char));
    escaped = false;
  }
  if (escaped) throw badEscape();
  return (text) => matches(tokens, [...text]);
}

/** A pattern token: any string (`%`), any character (`_`), or a literal character. */
type Token = 'run' | 'one' | { readonly char: string };

function tokenOf(char: string): Token {
  if (char === '%') return 'run';
  return char === '_' ? 'one' : { char };
}

/**
 * When the text does not match, the last `%` is tried with one more character. Longer matches of
 * earlier ones could not help.
 */
function matches(tokens: readonly Token[], text: readonly string[]): boolean {
  let at = 0;
  let part = 0;
  let run: { readonly part: number; at: number } | undefined;
  while (at < text.length) {
    const expected = tokens[part];
    if (expected === 'run') {
      run = { part: part++, at };
    } else if (expected === 'one' || (expected !== undefined && expected.char === text[at])) {
      at++;
      part++;
    } else if (run) {
      at = ++run.at;
      part = run.part + 1;
    } else return false;
  }
  while (tokens[part] === 'run') part++;
  return part === tokens.length;
}

function badEscape(): Error {
  return validation("Escape character must be followed by '%', '_' or the escape character itself");
}
