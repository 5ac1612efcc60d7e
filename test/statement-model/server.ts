/** The server under test, with typed results and a record of all that was done to it. */
import { watch } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { parseStatement } from '../../src/query/parse/api.ts';
import { type ClockedServer, startClockedServer } from '../support/servers/clocked-server.ts';
import type { Cells, Refusal, Row, Value } from './model.ts';

/** Any other error is a failure of the server, even if the statement had to be refused. */
const REFUSALS = [
  'ValidationException',
  'ConflictException',
  'ResourceNotFoundException',
  'QueryExecutionException',
];

/** The result of a statement that took effect, but whose response was lost in a crash. */
export const LOST: Cells = {};

export interface Result {
  /** The types by column name, in the order of the columns. */
  readonly types: Readonly<Record<string, string>>;
  readonly rows: readonly Row[];
}

/** A request to kill the server during the next statement of a kind. */
interface Crash {
  readonly kind: string;
  /** It is killed after this many changes to its files, or else when it has responded. */
  readonly fileChanges: number;
}

export class Server {
  readonly history: string[] = [];
  /** The kinds of the statements that were sent. */
  readonly kinds = new Set<string>();
  /** This is reset when the crash happens. */
  crash: Crash | undefined;
  /** What the next start runs. By default that is this release, without further flags. */
  release: { readonly program?: string; readonly args?: readonly string[] } = {};
  #timeMs = 0;
  readonly #dataDir: string;
  #clocked!: ClockedServer;

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  async start(): Promise<void> {
    this.#clocked = await startClockedServer({
      dataDir: this.#dataDir,
      program: this.release.program,
      args: ['--query-workers', '1', '--request-threads', '0', ...(this.release.args ?? [])],
    });
  }

  async end(how: 'kill' | 'stop'): Promise<void> {
    this.history.push(`-- ${how} the server`);
    await this.#clocked.server[how]();
  }

  async advanceTo(timeMs: number): Promise<void> {
    this.history.push(`-- clock ${new Date(timeMs).toISOString()}`);
    this.#timeMs = timeMs;
    await this.#clocked.advance(`${timeMs - (await this.#clocked.now())}ms`);
  }

  async query(sql: string): Promise<Result> {
    const types: Record<string, string> = {};
    const rows: Row[] = [];
    let token: string | undefined;
    do {
      const command = new QueryCommand({ QueryString: sql, NextToken: token });
      const page = await this.#clocked.server.query.send(command);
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

  /** The values of the first column, in alphabetical order. */
  async list(sql: string): Promise<string[]> {
    return (await this.query(sql)).rows.map(({ cells }) => String(Object.values(cells)[0])).sort();
  }

  /**
   * Resolves with the first row of the result, or with undefined after an allowed refusal.
   *
   * A statement that a crash has left without any effect is sent again. After one with any effect,
   * the result is `LOST`, and the caller's checks demand the whole effect. Callers must clear
   * `isObservable` if queries might not show that effect. Such a statement is not interrupted.
   */
  async execute(
    sql: string,
    refusal: Refusal = false,
    isObservable = true,
  ): Promise<Cells | undefined> {
    const { kind } = parseStatement(sql);
    this.kinds.add(kind);
    const crash = isObservable && this.crash?.kind === kind ? this.crash : undefined;
    const outcome = await (crash ? this.#sendAndCrash(sql, crash) : this.send(sql));
    if (outcome instanceof Error) {
      if (refusal === false || !REFUSALS.includes(outcome.name)) throw outcome;
      this.history.push(`-- refused: ${outcome.message}`);
      return undefined;
    }
    if ('rows' in outcome) this.history.push(`-- ${JSON.stringify(outcome)}`);
    if (refusal === true) throw new Error('The last statement should have been refused.');
    return outcome;
  }

  /** Resolves with the first row of the result, or with the error. */
  async send(sql: string): Promise<Cells | Error> {
    this.history.push(`${sql};`);
    return await this.query(sql).then(
      ({ rows }) => rows[0]?.cells ?? {},
      (error: Error) => error,
    );
  }

  async #sendAndCrash(sql: string, { fileChanges }: Crash): Promise<Cells | Error> {
    this.crash = undefined;
    const before = await this.#snapshot();
    const entries = await readdir(this.#dataDir, { recursive: true, withFileTypes: true });
    const directories = entries.filter((entry) => entry.isDirectory());
    const watching = new AbortController();
    const changed = new Promise<void>((resolve) => {
      let left = fileChanges;
      for (const { parentPath, name } of directories) {
        try {
          watch(
            join(parentPath, name),
            { signal: watching.signal },
            () => --left === 0 && resolve(),
          );
        } catch (error) {
          // The server may have removed the directory meanwhile.
          if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
        }
      }
    });
    const sent = this.send(sql);
    await Promise.race([sent, changed]).finally(() => watching.abort());
    await this.end('kill');
    const outcome = await sent;
    await this.start();
    await this.advanceTo(this.#timeMs);
    if (!isUnanswered(outcome)) return outcome;
    const hasEffect = (await this.#snapshot()) !== before;
    this.history.push(`-- no response, and ${hasEffect ? 'an' : 'no'} effect`);
    return hasEffect ? LOST : await this.send(sql);
  }

  /** All names, definitions and rows. Plain views have no rows of their own. */
  async #snapshot(): Promise<string> {
    const texts = (result: Result) => result.rows.map((row) => JSON.stringify(row)).sort();
    const lines = await this.list('SHOW DATABASES');
    for (const database of [...lines]) {
      for (const table of await this.list(`SHOW TABLES FROM ${database}`)) {
        const name = `${database}.${table}`;
        const [definition] = await this.list(`SHOW CREATE TABLE ${name}`);
        lines.push(definition!);
        if (definition!.startsWith('CREATE VIEW')) continue;
        lines.push(...texts(await this.query(`SHOW MEASURES FROM ${name}`)));
        lines.push(...texts(await this.query(`SELECT * FROM ${name}`)));
      }
    }
    return lines.join('\n');
  }
}

/** Whether the connection broke before the server had responded. */
export function isUnanswered(outcome: Cells | Error): boolean {
  return outcome instanceof Error && !('$fault' in outcome);
}

function parse(text: string | undefined, type: string): Value {
  if (text === undefined) return null;
  if (type === 'timestamp') return Date.parse(`${text.slice(0, 23).replace(' ', 'T')}Z`);
  if (type === 'boolean') return text === 'true';
  return type === 'varchar' ? text : Number(text);
}
