/**
 * Runs statements for `tessera query` and `tessera sql`. Rows go to stdout, and messages to stderr.
 */

import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import {
  paginateQuery,
  type QueryCommandInput,
  type QueryCommandOutput,
  type TimestreamQueryClient,
} from '@aws-sdk/client-timestream-query';
import type { TextRow } from '../codecs/text/api.ts';
import { caretAt, caretUnder, locateError, type Mistake, mistakeIn } from '../query/edit/api.ts';
import { queryClient, type ServerAddress } from './client.ts';
import { datumText, typeName } from './datum.ts';
import { CommandError, EXIT } from './exit.ts';
import { explainFailure } from './explain-failure.ts';
import type { ResultOutput } from './result-output.ts';
import { ShellSchema } from './shell/schema.ts';
import { WaitingLine } from './waiting-line.ts';

export class StatementRunner {
  readonly #server: ServerAddress;
  readonly #client: TimestreamQueryClient;
  readonly #output: ResultOutput;

  constructor(server: ServerAddress, output: ResultOutput) {
    this.#output = output;
    this.#server = server;
    this.#client = queryClient(server);
    endWithConnection(this.#client);
    printWarnings(this.#client);
  }

  /** Prints the rows of a statement. Throws CommandError, with the position of an error. */
  async show(sql: string, signal?: AbortSignal): Promise<void> {
    const startedMs = performance.now();
    const waiting = new WaitingLine();
    try {
      const rows = await this.#write(sql, waiting, signal);
      if (this.#output.format !== 'table') return;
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
    const pages = this.#pages(sql, signal)[Symbol.asyncIterator]();
    let page = await pages.next();
    const { ColumnInfo = [] }: Partial<QueryCommandOutput> = page.value ?? {};
    const columns = ColumnInfo.map(({ Name = '', Type }) => ({ name: Name, type: typeName(Type) }));
    let count = 0;
    async function* batches() {
      for (; !page.done; page = await pages.next()) {
        const rows = rowsOf(page.value);
        count += rows.length;
        if (count > 0) waiting.end();
        yield rows;
      }
      waiting.end();
    }
    await this.#output.writeResult(columns, batches());
    return count;
  }

  #pages(sql: string, signal?: AbortSignal): AsyncIterable<QueryCommandOutput> {
    const stop = signal ? [{ abortSignal: signal }] : [];
    return paginateQuery({ client: this.#client }, { QueryString: sql }, ...stop);
  }
}

/**
 * Makes queries cancel when their connection closes, as on Ctrl+C, by removing the SDK's client
 * token. With a token, the server keeps running the query in case the client retries. UNLOAD,
 * INSERT and CREATE keep their token, so that a retry does not write twice.
 */
function endWithConnection({ middlewareStack }: TimestreamQueryClient): void {
  middlewareStack.add(
    (next) => (args) => {
      const { ClientToken: _, ...input } = args.input as QueryCommandInput;
      const isWriting = /^\s*(unload|insert|create)\b/i.test(input.QueryString ?? '');
      if (!isWriting) (args.request as { body: string }).body = JSON.stringify(input);
      return next(args);
    },
    { step: 'build', priority: 'high', name: 'endWithConnection' },
  );
}

/** Prints the member `Warning` of responses, which the SDK would drop, once for each statement. */
function printWarnings({ middlewareStack }: TimestreamQueryClient): void {
  let printed: string | undefined;
  middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      if ((args.input as QueryCommandInput).NextToken === undefined) printed = undefined;
      const response = result.response as { statusCode: number; body: Readable | Uint8Array };
      if (response.statusCode !== 200) return result;
      const body = await buffer(response.body as Readable);
      response.body = body;
      const warning = warningIn(body) ?? printed;
      if (warning !== printed) process.stderr.write(`warning: ${warning}\n`);
      printed = warning;
      return result;
    },
    { step: 'deserialize', priority: 'low', name: 'printWarnings' },
  );
}

/** The server sends the warning before the columns and rows, so those need not be parsed twice. */
function warningIn(body: Buffer): string | undefined {
  const end = body.indexOf(',"ColumnInfo":');
  if (end < 0 || !body.subarray(0, end).includes('"Warning":')) return undefined;
  return JSON.parse(`${body.toString('utf8', 0, end)}}`).Warning;
}

/** Also shows the position of the error in the statement. */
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
