/** Quotes SQL identifiers and string literals. Tessera, DuckDB and Trino use the same rules. */

export function quotedName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export function quotedText(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

const NUL = '\u0000';
const UNSAFE_TOKEN = new RegExp(`(${NUL}|tile_scan(?=\\())`);

/**
 * Returns a user-supplied string as a DuckDB expression. DuckDB's parser ends a statement at any
 * NUL, so NUL is written as chr(0). `tile_scan(` is split, because the executor substitutes that
 * token in the statement's text.
 */
export function textLiteral(text: string): string {
  const pieces = text.split(UNSAFE_TOKEN).filter((piece) => piece !== '');
  if (pieces.length <= 1 && text !== NUL) return quotedText(text);
  const texts = pieces.map((piece) => (piece === NUL ? 'chr(0)' : quotedText(piece)));
  return `concat(${texts.join(', ')})`;
}
