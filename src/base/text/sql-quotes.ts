/** Quotes SQL identifiers and string literals. Tessera, DuckDB and Trino use the same rules. */

export function quotedName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export function quotedText(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

const NUL = '\u0000';

/**
 * Returns a user-supplied string as a DuckDB expression. DuckDB's parser ends a statement at any
 * NUL, so NUL is written as chr(0).
 */
export function textLiteral(text: string): string {
  if (!text.includes(NUL)) return quotedText(text);
  return `concat(${text.split(NUL).map(quotedText).join(', chr(0), ')})`;
}
