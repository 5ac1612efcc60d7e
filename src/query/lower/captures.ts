/**
 * Captures the columns that expressions inside sub-queries refer to.
 *
 * Inside a lambda, DuckDB resolves a column only in the lambda's own SELECT and in the directly
 * enclosing one. Many functions are lowered to lambdas, so which columns end up inside one is known
 * only when the SQL is complete. Until then each column has a unique placeholder name, such as
 * `u7`. If the SQL contains a lambda, the placeholders become columns of the input or of a row that
 * wraps the expression. Otherwise the original names are restored.
 */
import type { Item } from './select.ts';

const WORDS = /'(?:[^']|'')*'|"(?:[^"]|"")*"|[A-Za-z_][A-Za-z_0-9]*/g;

export class Captures {
  readonly #newName: () => string;
  readonly #names = new Map<string, string>();
  readonly #columns = new Map<string, string>();

  constructor(newName: () => string) {
    this.#newName = newName;
  }

  /** The captured columns under their placeholder names. */
  get items(): readonly Item[] {
    return [...this.#columns].map(([name, text]) => ({ name, text }));
  }

  nameOf(column: string): string {
    let name = this.#names.get(column);
    if (name === undefined) {
      name = this.#newName();
      this.#names.set(column, name);
      this.#columns.set(name, column);
    }
    return name;
  }

  /** Returns the SQL with the original column names restored. */
  released(text: string): string {
    return this.#replaced(text, (column) => column);
  }

  /**
   * Like `released`, but passes the columns to the lambdas in the SQL through an enclosing lambda.
   */
  inline(text: string): string {
    if (!hasLambda(text)) return this.released(text);
    const row = this.#newName();
    const used = new Set<string>();
    const body = this.#replaced(text, (column) => {
      used.add(column);
      return `${row}.${column}`;
    });
    if (used.size === 0) return body;
    const fields = [...used].map((column) => `${column} := ${column}`);
    return `list_transform([struct_pack(${fields.join(', ')})], lambda ${row}: ${body})[1]`;
  }

  #replaced(text: string, by: (column: string) => string): string {
    return text.replace(WORDS, (word) => {
      const column = this.#columns.get(word);
      return column === undefined ? word : by(column);
    });
  }
}

export function hasLambda(text: string): boolean {
  return text.includes('lambda ');
}
