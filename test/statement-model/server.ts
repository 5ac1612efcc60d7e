/** The server under test, with typed results and a record of all that was done to it. */
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { parseStatement } from '../../src/query/parse/api.ts';
import { type Life, startLife } from '../support/life.ts';
import type { Cells, Refusal, Row, Value } from './model.ts';

/** Any other error is a failure of the server, even if the statement had to be refused. */
const REFUSALS = [
  'ValidationException',
  'ConflictException',
  'ResourceNotFoundException',
  'QueryExecutionException',
];

export interface Result {
  /** The types by column name, in the order of the columns. */
  readonly types: Readonly<Record<string, string>>;
  readonly rows: readonly Row[];
}

export class Server {
  readonly history: string[] = [];
  /** The kinds of the statements that were sent. */
  readonly kinds = new Set<string>();
  readonly #dataDir: string;
  #life!: Life;

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  async start(): Promise<void> {
    this.#life = await startLife({
      dataDir: this.#dataDir,
      args: ['--query-workers', '1', '--request-threads', '0'],
    });
  }

  async end(how: 'kill' | 'stop'): Promise<void> {
    this.history.push(`-- ${how} the server`);
    await this.#life.server[how]();
  }

  async advanceTo(timeMs: number): Promise<void> {
    this.history.push(`-- clock ${new Date(timeMs).toISOString()}`);
    await this.#life.advance(`${timeMs - (await this.#life.now())}ms`);
  }

  async query(sql: string): Promise<Result> {
    const types: Record<string, string> = {};
    const rows: Row[] = [];
    let token: string | undefined;
    do {
      const command = new QueryCommand({ QueryString: sql, NextToken: token });
      const page = await this.#life.server.query.send(command);
      for (const { Name, Type } of page.ColumnInfo ?? []) {
        types[Name!] = String(Type?.ScalarType).toLowerCase();
      }
      for (const { Data = [] } of page.Rows ?? []) {
        const entries = Object.entries(types).map(([name, type], at) => [
          name,
          parse(Data[at]?.ScalarValue, type),
        ]);
        rows.push({ cells: Object.fromEntries(entries) });
      }
      token = page.NextToken;
    } while (token !== undefined);
    return { types, rows };
  }

  /** Resolves with the first row of the result, or with undefined after an allowed refusal. */
  async execute(sql: string, refusal: Refusal = false): Promise<Cells | undefined> {
    this.history.push(`${sql};`);
    this.kinds.add(parseStatement(sql).kind);
    const result = await this.query(sql).catch((error: Error) => {
      if (refusal === false || !REFUSALS.includes(error.name)) throw error;
      this.history.push(`-- refused: ${error.message}`);
    });
    if (!result) return undefined;
    const cells = result.rows[0]?.cells ?? {};
    if ('rows' in cells) this.history.push(`-- ${JSON.stringify(cells)}`);
    if (refusal === true) throw new Error('The last statement should have been refused.');
    return cells;
  }
}

function parse(text: string | undefined, type: string): Value {
  if (text === undefined) return null;
  if (type === 'timestamp') return Date.parse(`${text.slice(0, 23).replace(' ', 'T')}Z`);
  if (type === 'boolean') return text === 'true';
  return type === 'varchar' ? text : Number(text);
}
