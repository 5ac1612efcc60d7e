/**
 * Finds the boundaries of the statements in an input, and converts error positions to offsets.
 *
 * Statements are separated by semicolons, except inside strings, quoted names and comments.
 */
export interface Span {
  readonly from: number;
  readonly until: number;
}

const PIECE = /'(?:[^']|'')*'?|"(?:[^"]|"")*"?|--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|;/g;
const BLANK_OR_COMMENT = /(?:\s+|--[^\n]*|\/\*[\s\S]*?\*\/)*/y;

/** Returns the statements without surrounding whitespace and leading comments. */
export function statementsIn(text: string): readonly Span[] {
  const ends = [...text.matchAll(PIECE)]
    .filter(([piece]) => piece === ';')
    .map(({ index }) => index);
  const spans: Span[] = [];
  let from = 0;
  for (const end of [...ends, text.length]) {
    BLANK_OR_COMMENT.lastIndex = from;
    const begin = Math.min(end, from + (BLANK_OR_COMMENT.exec(text)?.[0].length ?? 0));
    const until = begin + text.slice(begin, end).trimEnd().length;
    if (until > begin) spans.push({ from: begin, until });
    from = end + 1;
  }
  return spans;
}

/** Returns the statement at an offset, else the nearest one before it, else the first one. */
export function statementAt(text: string, offset: number): Span | undefined {
  const spans = statementsIn(text);
  return spans.findLast(({ from }) => from <= offset) ?? spans[0];
}

/** The offset of a line and a column, which count from 1, columns in code points. */
export function offsetOf(text: string, line: number, column: number): number {
  let from = 0;
  for (let n = 1; n < line; n++) {
    const end = text.indexOf('\n', from);
    if (end < 0) return text.length;
    from = end + 1;
  }
  const before = Array.from(text.slice(from, from + 2 * column)).slice(0, column - 1);
  return Math.min(text.length, from + before.join('').length);
}

const WORD = /[\p{L}\p{N}_:@$]+|"(?:[^"]|"")*"?|'(?:[^']|'')*'?|\S/uy;

/** Returns the end of the word, name or symbol that begins at `from`, for underlining it. */
export function endOfWord(text: string, from: number): number {
  WORD.lastIndex = from;
  return WORD.exec(text) === null ? Math.min(text.length, from + 1) : WORD.lastIndex;
}
