/**
 * Mirrors API calls to two servers. Clients receive the first server's response. Writes go to both
 * servers, and query results are compared once the client has fetched the last page.
 *
 *   client ─► Query ─┬─► first server ──► client
 *                    └─► second server ─► compared, afterwards
 */

import * as queries from '@aws-sdk/client-timestream-query';
import * as writes from '@aws-sdk/client-timestream-write';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { type JsonValue, parseJson, stringifyExact } from '../../http/json.ts';
import { queryClient, type ServerAddress, writeClient } from '../client.ts';
import { type AnyCommand, replaceBody } from '../replace-body.ts';
import { differencesOf, type WholeResult } from './differences.ts';

export interface Comparison {
  readonly statement: string;
  /** One message per difference; empty if the results are equal. */
  readonly differences: readonly string[];
}

/** `written` is the raw JSON input, if it must be sent unchanged. */
type Send = (operation: string, input: object, written?: string) => Promise<object>;

/** Longer results are compared by their first rows alone. */
const ROWS_MAX = 100_000;
/** Maximum number of partially fetched queries to track. */
const OPEN_MAX = 1000;

export class RequestMirror {
  readonly #first: Send;
  readonly #second: Send;
  readonly #onCompared: (comparison: Comparison) => void;
  /** Rows that clients have got, by query. */
  readonly #results = new Map<string, queries.Row[]>();
  readonly #comparing = new Set<Promise<void>>();
  /** Drained when the second server has the records that the first one has. */
  readonly #writes = new SerialQueue();

  constructor(
    first: ServerAddress,
    second: ServerAddress,
    onCompared: (comparison: Comparison) => void,
  ) {
    this.#first = sender(first);
    this.#second = sender(second);
    this.#onCompared = onCompared;
  }

  /** Takes the input as JSON. Throws SDK errors. */
  async call(operation: string, written: string): Promise<object> {
    const input = JSON.parse(written) as object;
    if (operation === 'WriteRecords') return await this.#writeBoth(input, written);
    const response = await this.#first(operation, input);
    if (operation === 'Query')
      this.#take(input as queries.QueryCommandInput, response as queries.QueryResponse);
    return response;
  }

  /** Resolves when everything has been compared. */
  async end(): Promise<void> {
    await this.#writes.drained();
    await Promise.all(this.#comparing);
  }

  /** Writes are forwarded as raw JSON, because JavaScript would round nanosecond record versions. */
  async #writeBoth(input: object, written: string): Promise<object> {
    const mirror = (json: string): void => {
      // The requests run concurrently. The queue only tracks their completion.
      const mirrored = this.#second('WriteRecords', input, json).catch((error) =>
        this.#onCompared({ statement: 'WriteRecords', differences: [failureText(error)] }),
      );
      void this.#writes.run(() => mirrored);
    };
    try {
      const response = await this.#first('WriteRecords', input, written);
      mirror(written);
      return response;
    } catch (error) {
      const accepted =
        error instanceof writes.RejectedRecordsException && acceptedPart(written, error);
      if (accepted) mirror(accepted);
      throw error;
    }
  }

  #take(
    { QueryString: sql = '' }: queries.QueryCommandInput,
    response: queries.QueryResponse,
  ): void {
    const { QueryId = '', Rows = [], NextToken, ColumnInfo = [] } = response;
    const rows = [...(this.#results.get(QueryId) ?? []), ...Rows].slice(0, ROWS_MAX);
    this.#results.delete(QueryId);
    if (NextToken === undefined) this.#later(this.#compare(sql, { columns: ColumnInfo, rows }));
    else this.#results.set(QueryId, rows);
    const [oldest] = this.#results.keys();
    if (this.#results.size > OPEN_MAX && oldest !== undefined) this.#results.delete(oldest);
  }

  async #compare(statement: string, expected: WholeResult): Promise<void> {
    try {
      await this.#writes.drained();
      const found = await this.#whole(statement);
      this.#onCompared({ statement, differences: differencesOf(statement, expected, found) });
    } catch (error) {
      this.#onCompared({ statement, differences: [failureText(error)] });
    }
  }

  async #whole(QueryString: string): Promise<WholeResult> {
    const rows: queries.Row[] = [];
    let page: queries.QueryResponse | undefined;
    do {
      const next = page?.NextToken;
      const input = { QueryString, ...(next !== undefined && { NextToken: next }) };
      page = (await this.#second('Query', input)) as queries.QueryResponse;
      rows.push(...(page.Rows ?? []));
    } while (page.NextToken !== undefined && rows.length < ROWS_MAX);
    return { columns: page.ColumnInfo ?? [], rows: rows.slice(0, ROWS_MAX) };
  }

  #later(work: Promise<void>): void {
    const done = work.finally(() => this.#comparing.delete(done));
    this.#comparing.add(done);
  }
}

/** Returns the request without its rejected records, or undefined if it has no others. */
function acceptedPart(written: string, { RejectedRecords = [] }: writes.RejectedRecordsException) {
  const rejected = new Set(RejectedRecords.map(({ RecordIndex }) => RecordIndex));
  const request = parseJson(written) as { readonly Records: readonly JsonValue[] };
  const Records = request.Records.filter((_, at) => !rejected.has(at));
  return Records.length === 0 ? undefined : stringifyExact({ ...request, Records });
}

function failureText(error: unknown): string {
  const { name, message } = error as Error;
  return `the second server answers ${name}: ${message}`;
}

/** What the two clients of the SDK have in common. */
interface AnyClient {
  send(command: object): Promise<object>;
}

/** Sends an operation by its name with the SDK, which signs it for the server. */
function sender(server: ServerAddress): Send {
  const sides: readonly (readonly [AnyClient, object])[] = [
    [queryClient(server) as unknown as AnyClient, queries],
    [writeClient(server) as unknown as AnyClient, writes],
  ];
  return async (operation, input, written) => {
    const name = `${operation}Command`;
    const side = sides.find(([, commands]) => Object.hasOwn(commands, name));
    if (side === undefined) throw new TypeError(`there is no operation ${operation}`);
    const [client, commands] = side;
    const Command = (commands as Record<string, new (input: object) => AnyCommand>)[name]!;
    const command = new Command(input);
    if (written !== undefined) replaceBody(command, Buffer.from(written));
    const response = await client.send(command);
    return Object.fromEntries(
      Object.entries(response).filter(([member]) => member !== '$metadata'),
    );
  };
}
