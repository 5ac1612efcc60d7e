/**
 * Computes completion candidates from the command table that also drives parsing and `--help`:
 *
 *   commands, flags      those that `--help` shows
 *   values with choices  the choices
 *   other values         by their names in the table: <file>, <directory>, <database>, …
 */
import type { Command, Option } from 'commander';

export interface Candidate {
  readonly value: string;
  readonly description?: string;
}

/** The sources of a value's candidates: a fixed list, paths, or a lookup (names.ts). */
export interface Values {
  readonly fixed?: readonly Candidate[];
  readonly paths?: 'files' | 'folders';
  readonly names?: 'databases' | 'tables' | 'qualified tables' | 'policies';
}

export interface Candidates extends Values {
  /** The text before the value in the same word, such as `--format=`. */
  readonly prefix: string;
  /** The value of another flag or argument of the command, or its default. */
  readonly given: (name: string) => string | undefined;
}

const KINDS: Readonly<Record<string, Values>> = {
  file: { paths: 'files' },
  files: { paths: 'files' },
  directory: { paths: 'folders' },
  policy: { paths: 'files', names: 'policies' },
  get timezone() {
    return { fixed: Intl.supportedValuesOf('timeZone').map((value) => ({ value })) };
  },
  database: { names: 'databases' },
  table: { names: 'tables' },
  'database.table': { names: 'qualified tables' },
};

/** `words` follow the program name. The last one is at the cursor. */
export function candidatesFor(program: Command, words: readonly string[]): Candidates {
  const state = new ParserState(program);
  for (const word of words.slice(0, -1)) state.pass(word);
  return state.candidates(words.at(-1) ?? '');
}

/** The parser state after the words that precede the cursor. */
class ParserState {
  #command: Command;
  /** The flag that the next word is the value of. */
  #open: Option | undefined;
  /** After a lone `--` no word is a flag. */
  #hasFlags = true;
  #isHelp = false;
  readonly #arguments: string[] = [];
  readonly #flags = new Map<string, string>();

  constructor(program: Command) {
    this.#command = program;
  }

  pass(word: string): void {
    const command = this.#commands().find((each) => each.name() === word);
    if (this.#open !== undefined) {
      this.#flags.set(this.#open.attributeName(), word);
      this.#open = undefined;
    } else if (this.#hasFlags && word === '--') this.#hasFlags = false;
    else if (this.#isFlag(word)) this.#passFlag(word);
    else if (command === undefined) this.#arguments.push(word);
    else if (word === 'help') this.#isHelp = true;
    else this.#command = command;
  }

  candidates(word: string): Candidates {
    const { prefix, values } = this.#valuesFor(word);
    return { ...values, prefix, given: (name) => this.#given(name) };
  }

  #passFlag(word: string): void {
    const { name, value } = splitFlag(word);
    const flag = this.#findFlag(name);
    if (flag?.required && value === undefined) this.#open = flag;
    else if (flag !== undefined) this.#flags.set(flag.attributeName(), value ?? '');
  }

  #valuesFor(word: string): { readonly prefix: string; readonly values: Values } {
    if (this.#open !== undefined) return { prefix: '', values: valuesOfFlag(this.#open) };
    if (!this.#isFlag(word)) return { prefix: '', values: this.#valuesOfArgument() };
    const { name, value } = splitFlag(word);
    if (value === undefined) return { prefix: '', values: this.#newFlags() };
    const flag = this.#findFlag(name);
    return { prefix: `${name}=`, values: flag?.required ? valuesOfFlag(flag) : {} };
  }

  /** Commands and values of the next argument; flags where neither of them can stand. */
  #valuesOfArgument(): Values {
    const commands = this.#commands().map((command) => ({
      value: command.name(),
      description: command.description(),
    }));
    if (this.#isHelp) return { fixed: commands };
    const { registeredArguments } = this.#command;
    const last = registeredArguments.at(-1);
    const next = registeredArguments[this.#arguments.length] ?? (last?.variadic ? last : undefined);
    if (next === undefined) return commands.length > 0 ? { fixed: commands } : this.#newFlags();
    const values = valuesOf(next.argChoices, [next.name()]);
    return { ...values, fixed: [...commands, ...(values.fixed ?? [])] };
  }

  #newFlags(): Values {
    if (!this.#hasFlags) return {};
    const flags = this.#command.createHelp().visibleOptions(this.#command);
    return {
      fixed: flags
        .filter((flag) => !this.#flags.has(flag.attributeName()))
        .map(({ long, description }) => ({
          value: long ?? '',
          // Strips the default and the environment variable, which only `--help` has space for.
          description: description.replace(/ \[.*$/s, ''),
        })),
    };
  }

  #commands(): readonly Command[] {
    if (this.#arguments.length > 0) return [];
    return this.#command.createHelp().visibleCommands(this.#command);
  }

  #findFlag(name: string): Option | undefined {
    return this.#command.options.find(({ long, short }) => long === name || short === name);
  }

  #isFlag(word: string): boolean {
    return this.#hasFlags && word.startsWith('-');
  }

  #given(name: string): string | undefined {
    const { options, registeredArguments } = this.#command;
    const at = registeredArguments.findIndex((each) => each.name() === name);
    const declared =
      options.find((each) => each.attributeName() === name) ?? registeredArguments[at];
    const value = this.#flags.get(name) ?? this.#arguments[at] ?? declared?.defaultValue;
    return value === undefined ? undefined : String(value);
  }
}

/** Divides `--format=csv` into its name and value, and returns only the name of `--format`. */
function splitFlag(word: string): { readonly name: string; readonly value: string | undefined } {
  const [, name = word, value] = /^(-.*?)=(.*)$/s.exec(word) ?? [];
  return { name, value };
}

/** `--database <name>` is classified by the flag's name, `--mapping <file>` by its placeholder. */
function valuesOfFlag(flag: Option): Values {
  const [, placeholder = ''] = /<(.*?)>/.exec(flag.flags) ?? [];
  return valuesOf(flag.argChoices, [placeholder, flag.name()]);
}

function valuesOf(choices: readonly string[] | undefined, names: readonly string[]): Values {
  if (choices !== undefined) return { fixed: choices.map((value) => ({ value })) };
  return names.map((name) => KINDS[name]).find((values) => values !== undefined) ?? {};
}
