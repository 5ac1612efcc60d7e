/**
 * Runs statements for `tessera query` and `tessera sql`. Rows go to stdout, and messages to stderr.
 */

import {
  paginateQuery,
  type QueryCommandInput,
  type QueryCommandOutput,
  type TimestreamQueryClient,
} from '@aws-sdk/client-timestream-query';
import type { TextRow } from '../formats/api.ts';
import { caretAt, caretUnder, locateError, type Mistake, mistakeIn } from '../query/edit/api.ts';
import { queryClient, type ServerAddress } from './client.ts';
import { datumText, typeName } from './datum.ts';
import { CommandError, EXIT } from './exit.ts';
import { explainFailure } from './explain-failure.ts';
import { ROW_FORMATS, type RowFormat } from './flags.ts';
import { resultText } from './result-format.ts';
import { ShellSchema } from './shell/schema.ts';
import { WaitingLine } from './waiting-line.ts';
import { writeOut } from './write-out.ts';

export class StatementRunner {
  readonly #server: ServerAddress;
  readonly #client: TimestreamQueryClient;
  #format: RowFormat;

  constructor(server: ServerAddress, format: RowFormat | undefined) {
    this.#format = format ?? (process.stdout.isTTY ? 'table' : 'csv');
    this.#server = server;
    this.#client = queryClient(server);
    endWithConnection(this.#client);
  }

  /** Throws CommandError for a format that does not exist. */
  set format(name: string) {
    const format = ROW_FORMATS.find((each) => each === name);
    if (format === undefined) {
      const expected = ROW_FORMATS.join(', ');
      throw new CommandError(EXIT.usage, `the format '${name}' is unknown; expected ${expected}`);
    }
    this.#format = format;
  }

  /** Prints the rows of a statement. Throws CommandError, with the place of a mistake. */
  async show(sql: string, signal?: AbortSignal): Promise<void> {
    const startedMs = performance.now();
    const waiting = new WaitingLine();
    try {
      const rows = await this.#write(sql, waiting, signal);
      if (this.#format !== 'table') return;
      const tookMs = Math.round(performance.now() - startedMs);
      process.stderr.write(`${rows} ${rows === 1 ? 'row' : 'rows'} in ${tookMs} ms\n`);
    } catch (error) {
      waiting.end();
      if (signal?.aborted) throw new CommandError(EXIT.interrupted, 'the query was stopped');
      throw explainQueryFailure(error, sql, this.#server, await this.#adviceOn(sql, error));
    }
  }

  /** Locates the error in a rejected statement, with suggestions for a misspelt name. */
  async #adviceOn(sql: string, error: unknown): Promise<Mistake | undefined> {
    if (locateError(sql, (error as Error).message) === undefined) return undefined;
    const schema = new ShellSchema((text) => this.rows(text));
    return await schema.known(() => mistakeIn(sql, schema.lookup));
  }

  /** The rows of a small result. */
  async rows(sql: string): Promise<readonly TextRow[]> {
    const rows: TextRow[] = [];
    for await (const page of this.#pages(sql)) rows.push(...rowsOf(page));
    return rows;
  }

  /** Returns the number of rows. */
  async #write(sql: string, waiting: WaitingLine, signal?: AbortSignal): Promise<number> {
    let text: ReturnType<typeof resultText> | undefined;
    let count = 0;
    for await (const page of this.#pages(sql, signal)) {
      const { ColumnInfo = [] } = page;
      text ??= resultText(
        this.#format,
        ColumnInfo.map(({ Name = '', Type }) => ({ name: Name, type: typeName(Type) })),
      );
      const rows = rowsOf(page);
      count += rows.length;
      if (count > 0) waiting.end();
      await writeOut(text.rows(rows));
    }
    waiting.end();
    await writeOut(text?.end() ?? '');
    return count;
  }

  #pages(sql: string, signal?: AbortSignal): AsyncIterable<QueryCommandOutput> {
    const stop = signal ? [{ abortSignal: signal }] : [];
    return paginateQuery({ client: this.#client }, { QueryString: sql }, ...stop);
  }
}

/**
 * Makes queries cancel when their connection closes, as on Ctrl+C, by removing the SDK's client
 * token. With a token, the server keeps running the query in case the client retries. UNLOAD keeps
 * its token, so that a retry does not write the files twice.
 */
function endWithConnection({ middlewareStack }: TimestreamQueryClient): void {
  middlewareStack.add(
    (next) => (args) => {
      const { ClientToken: _, ...input } = args.input as QueryCommandInput;
      const isUnload = /^\s*unload\b/i.test(input.QueryString ?? '');
      if (!isUnload) (args.request as { body: string }).body = JSON.stringify(input);
      return next(args);
    },
    { step: 'build', priority: 'high', name: 'endWithConnection' },
  );
}

/** Also shows where in the statement the mistake is. */
export function explainQueryFailure(
  error: unknown,
  sql: string,
  server: ServerAddress,
  mistake?: Mistake,
): CommandError {
  const { exitCode, message } = explainFailure(error, server);
  const location = mistake?.advice
    ? caretAt(sql, mistake.at, mistake.advice)
    : caretUnder(sql, message);
  return new CommandError(exitCode, location === undefined ? message : `${message}\n${location}`);
}

function rowsOf({ Rows = [] }: QueryCommandOutput): readonly TextRow[] {
  return Rows.map(({ Data = [] }) => Data.map(datumText));
}
