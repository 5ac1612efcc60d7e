/**
 * Formats result rows as lines of text. Values stay the strings that the server sent, so numbers
 * and timestamps keep all their digits.
 */

/** The values of a row; null stands for NULL. */
export type TextRow = readonly (string | null)[];

export interface ColumnHead {
  readonly name: string;
  /** The type name as the server reports it. */
  readonly type: string;
}

const NUMBERS: ReadonlySet<string> = new Set(['double', 'bigint', 'integer']);
/** Non-finite numbers can occur in query results, but not in tables or JSON. */
const NO_JSON = /NaN|Infinity/;
/**
 * The characters of tables, emphasis, code, math and links, including bare URLs. An underscore
 * inside a word, as in `measure_name`, has no meaning.
 */
const MARKDOWN_SYNTAX = /[\\|*~`$[\]]|(?<![a-z\d])_|_(?![a-z\d])|:(?=\/\/)|(?<=www)\./gi;
const HTML_ENTITIES: Readonly<Record<string, string>> = { '<': '&lt;', '>': '&gt;', '&': '&amp;' };

export function isNumberType(type: string): boolean {
  return NUMBERS.has(type);
}

/**
 * Makes column names unique: a second `host` becomes `host_2`, or `host_3` if `host_2` is taken. As
 * in SQL, names are case-insensitive.
 */
export function distinctNames(names: readonly string[]): readonly string[] {
  const lower = names.map((name) => name.toLowerCase());
  const taken = new Set(lower);
  /** The next suffix to try for each name that has occurred. */
  const suffixes = new Map<string, number>();
  return names.map((name, at) => {
    const own = lower[at] ?? '';
    let copy = suffixes.get(own);
    if (copy === undefined) {
      suffixes.set(own, 2);
      return name;
    }
    while (taken.has(`${own}_${copy}`)) copy++;
    taken.add(`${own}_${copy}`);
    suffixes.set(own, copy + 1);
    return `${name}_${copy}`;
  });
}

/**
 * Formats a CSV line (RFC 4180, but ending in LF). `empty` is written for an empty string, to
 * distinguish it from NULL.
 */
export function csvLine(row: TextRow, { empty = '' }: { readonly empty?: string } = {}): string {
  return `${row.map((text) => (text === '' ? empty : csvField(text ?? ''))).join(',')}\n`;
}

export function csvField(text: string): string {
  return /[",\n\r]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** Returns a function that formats a row as a JSON object. NULLs are omitted unless `hasNulls`. */
export function jsonObjects(
  columns: readonly ColumnHead[],
  { hasNulls }: { readonly hasNulls: boolean },
): (row: TextRow) => string {
  const names = distinctNames(columns.map(({ name }) => name));
  const members = columns.map(({ type }, at) => ({
    start: `${JSON.stringify(names[at])}:`,
    isPlain: isNumberType(type) || type === 'boolean',
  }));
  return (row) => {
    const fields: string[] = [];
    for (const [at, { start, isPlain }] of members.entries()) {
      const text = row[at] ?? null;
      if (text === null && !hasNulls) continue;
      const isJson = isPlain && text !== null && !NO_JSON.test(text);
      fields.push(start + (isJson ? text : JSON.stringify(text)));
    }
    return `{${fields.join(',')}}`;
  };
}

/** Formats the header and delimiter rows of a Markdown table. */
export function markdownHead(columns: readonly ColumnHead[]): string {
  const rules = columns.map(({ type }) => (isNumberType(type) ? ' ---: |' : ' --- |'));
  return `${markdownLine(columns.map(({ name }) => name))}|${rules.join('')}\n`;
}

/** Formats a row of a Markdown table, so that its values are rendered literally. */
export function markdownLine(row: TextRow): string {
  return `| ${row.map((text) => markdownCell(text ?? '')).join(' | ')} |\n`;
}

function markdownCell(text: string): string {
  return text
    .replace(MARKDOWN_SYNTAX, '\\$&')
    .replace(/[<>]|&(?=#?\w+;)|(?![\r\n])\p{Cc}/gu, (character) => {
      return HTML_ENTITIES[character] ?? `&#${character.charCodeAt(0)};`;
    })
    .replace(/\r\n?|\n/g, '<br>');
}
