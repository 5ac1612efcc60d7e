/**
 * `tessera sql`: an interactive SQL shell with history, tab completion and backslash commands.
 *
 *   line ─► InputLines ─┬─► command   \d \l \watch \format \?
 *                       └─► statement ─► runStatement() ─► rows
 *
 * Ctrl+C cancels the running query or discards the current line; Ctrl+D exits. Statements can also
 * be piped in, and then the first failure exits the program.
 */
import { createInterface, type Interface } from 'node:readline';
import { setTimeout as wait } from 'node:timers/promises';
import { proposalsAt, quotedName } from '../../query/edit/api.ts';
import { findServer } from '../client.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { ShellFlags } from '../flags.ts';
import { ResultOutput } from '../result-output.ts';
import { StatementRunner } from '../run-statement.ts';
import { keepHistory, readHistory } from './history.ts';
import { type Input, InputLines } from './input.ts';
import { ShellSchema } from './schema.ts';

const PROMPT = 'tessera> ';
const MORE = '      -> ';
const WATCH_SECONDS = 2;

const HELP = `\\l                 databases
\\d [table]         tables, or the columns of one
\\watch [seconds]   run the last statement again and again, until Ctrl+C
\\format NAME       set the output format, as with --format
\\?                 this list
\\q                 leave, as Ctrl+D does
A statement ends with a semicolon or an empty line. Tab completes names and functions.
`;

export async function sqlShell(flags: ShellFlags): Promise<void> {
  const output = new ResultOutput(flags.format, { isInteractive: process.stdin.isTTY === true });
  const runner = new StatementRunner(findServer(flags, 'QUERY'), output);
  const exitCode = await new Shell(runner, output).run();
  if (exitCode === EXIT.ok) await output.close();
  process.exitCode = exitCode;
}

class Shell {
  readonly #runner: StatementRunner;
  readonly #output: ResultOutput;
  readonly #schema: ShellSchema;
  readonly #input = new InputLines();
  readonly #isTerminal = process.stdin.isTTY === true;
  #last: string | undefined;
  #running: AbortController | undefined;

  constructor(runner: StatementRunner, output: ResultOutput) {
    this.#output = output;
    this.#runner = runner;
    this.#schema = new ShellSchema((sql) => runner.rows(sql));
  }

  /** Resolves with the program's exit code when the input has ended. */
  async run(): Promise<number> {
    const lines = createInterface({
      input: process.stdin,
      ...(this.#isTerminal && { output: process.stdout, prompt: PROMPT }),
      completer: (line: string, callback: (error: null, found: [string[], string]) => void) =>
        void this.#complete(line).then((found) => callback(null, found)),
      history: this.#isTerminal ? readHistory() : [],
    });
    lines.on('SIGINT', () => this.#interrupt(lines));
    if (this.#isTerminal) process.stderr.write('\\? lists the commands.\n');
    this.#prompt(lines);
    try {
      for await (const line of lines) {
        if ((await this.#take(this.#input.add(line))) === 'leave') return EXIT.ok;
        this.#prompt(lines);
      }
      // The last statement of a pipe needs no semicolon.
      await this.#take(this.#input.end());
      return EXIT.ok;
    } catch (error) {
      if (error instanceof CommandError) return error.exitCode;
      throw error;
    } finally {
      lines.close();
    }
  }

  #prompt(lines: Interface): void {
    if (!this.#isTerminal) return;
    lines.setPrompt(this.#input.isEmpty ? PROMPT : MORE);
    lines.prompt();
  }

  #interrupt(lines: Interface): void {
    if (this.#running !== undefined) {
      this.#running.abort();
      return;
    }
    this.#input.clear();
    process.stdout.write('\n');
    // This is how a line is dropped in Node.js: it is deleted to both sides of the cursor.
    lines.write(null, { ctrl: true, name: 'e' });
    lines.write(null, { ctrl: true, name: 'u' });
    this.#prompt(lines);
  }

  /** Throws CommandError if a piped statement fails. An interactive session continues. */
  async #take(input: Input | undefined): Promise<'leave' | undefined> {
    try {
      if (input?.kind === 'command') return await this.#command(input.name, input.argument);
      for (const sql of input?.statements ?? []) {
        this.#last = sql;
        if (this.#isTerminal) keepHistory(sql);
        // Others may change tables at any time.
        this.#schema.forget();
        await this.#stoppable((signal) => this.#runner.show(sql, signal));
      }
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      process.stderr.write(`tessera: ${error.message}\n`);
      if (!this.#isTerminal) throw error;
    }
    return undefined;
  }

  /** Lets Ctrl+C stop what `act` does. */
  async #stoppable(act: (signal: AbortSignal) => Promise<void>): Promise<void> {
    this.#running = new AbortController();
    try {
      await act(this.#running.signal);
    } finally {
      this.#running = undefined;
    }
  }

  async #command(name: string, argument: string): Promise<'leave' | undefined> {
    switch (name) {
      case 'q':
        return 'leave';
      case 'l':
        await this.#runner.show('SHOW DATABASES');
        break;
      case 'd':
        await this.#runner.show(
          argument === '' ? 'SHOW TABLES' : `DESCRIBE ${quotedTable(argument)}`,
        );
        break;
      case 'watch':
        await this.#watch(Number(argument || WATCH_SECONDS));
        break;
      case 'format':
        this.#output.setFormat(argument);
        break;
      case '?':
        await this.#output.writeText(HELP);
        break;
      default:
        throw new CommandError(EXIT.usage, `there is no command \\${name}; \\? lists them`);
    }
    return undefined;
  }

  async #watch(seconds: number): Promise<void> {
    const sql = this.#last;
    if (sql === undefined || !(seconds > 0)) {
      const use = '\\watch runs the last statement again; \\watch 5 does so every 5 seconds';
      throw new CommandError(EXIT.usage, use);
    }
    await this.#stoppable(async (signal) => {
      while (!signal.aborted) {
        await this.#output.writeText(`\n${new Date().toISOString()}\n`);
        await this.#runner.show(sql, signal);
        await wait(seconds * 1000, undefined, { signal }).catch(() => {});
      }
    });
  }

  async #complete(line: string): Promise<[string[], string]> {
    const found = await this.#schema.known(() => proposalsAt(line, line.length, this.#schema));
    const typed = line.slice(found?.from ?? line.length);
    const begins = (text: string) => text.toLowerCase().startsWith(typed.toLowerCase());
    const texts = (found?.all ?? []).map(({ text }) => text).filter(begins);
    // Without a letter there would be hundreds.
    return [typed === '' && texts.length > 100 ? [] : texts, typed];
  }
}

/** `lab.a-b` as SQL needs it. Names that have quotes stay as they are. */
function quotedTable(table: string): string {
  return table.includes('"') ? table : table.split('.').map(quotedName).join('.');
}
