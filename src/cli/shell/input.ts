/**
 * Collects lines until they are a command or a whole statement.
 *
 *   \d runs                     a command is one line, also amid a statement
 *   exit                        so are a few words that people try
 *   SELECT 1                    a statement ends with a semicolon,
 *     + 2;                      or with an empty line
 */
import { statementsIn } from '../../query/edit/api.ts';

export type Input =
  | { readonly kind: 'command'; readonly name: string; readonly argument: string }
  | { readonly kind: 'statements'; readonly statements: readonly string[] };

const WORDS: Readonly<Record<string, string>> = { help: '?', exit: 'q', quit: 'q' };

/** Strings, quoted identifiers and comments, in which a semicolon does not end the statement. */
const CLOSED = /'(?:[^']|'')*'|"(?:[^"]|"")*"|--[^\n]*|\/\*[\s\S]*?\*\//g;

export class InputLines {
  #text = '';

  get isEmpty(): boolean {
    return this.#text === '';
  }

  /** The text without its closed strings and comments. */
  get #open(): string {
    return this.#text.replaceAll(CLOSED, '');
  }

  clear(): void {
    this.#text = '';
  }

  /** Returns the input that this line completes, or undefined if more lines are needed. */
  add(line: string): Input | undefined {
    const [, name, argument = ''] = /^\s*\\([^\s;]+)\s*(.*?)[\s;]*$/.exec(line) ?? [];
    if (name !== undefined && !isInText(this.#open)) return { kind: 'command', name, argument };
    const word = WORDS[line.replace(/[\s;]+$/, '').toLowerCase()];
    if (word !== undefined && this.isEmpty) return { kind: 'command', name: word, argument: '' };
    if (line.trim() !== '' || !this.isEmpty) this.#text += `${line}\n`;
    const open = this.#open;
    const isDone = !isInText(open) && (/;\s*$/.test(open) || line.trim() === '');
    return isDone && !this.isEmpty ? this.end() : undefined;
  }

  /** Returns the buffered input at the end of the stream, even if it is incomplete. */
  end(): Input {
    const text = this.#text;
    this.clear();
    const statements = statementsIn(text).map(({ from, until }) => text.slice(from, until));
    return { kind: 'statements', statements };
  }
}

function isInText(open: string): boolean {
  return /['"]|\/\*/.test(open);
}
