/**
 * A connection that runs one statement at a time, and streams its rows.
 *
 * Only a prepared statement can stream, and DuckDB plans that twice: when it is prepared, and again
 * when it runs. So a query is instead the argument of one statement that is prepared in advance,
 * which saves a quarter of the CPU time of a small one.
 */
import duckdb from '@duckdb/node-bindings';

const IS_QUERY = /^[\s(]*(SELECT|WITH)\b/;

export class StatementConnection {
  readonly #connection: duckdb.Connection;
  readonly #anyQuery: duckdb.PreparedStatement;
  /** The current statement, unless it is a query. */
  #command: duckdb.PreparedStatement | undefined;

  private constructor(connection: duckdb.Connection, anyQuery: duckdb.PreparedStatement) {
    this.#connection = connection;
    this.#anyQuery = anyQuery;
  }

  static async open(database: duckdb.Database): Promise<StatementConnection> {
    const connection = await duckdb.connect(database);
    // DuckDB computes rows ahead of the reader, outside the memory limit, and by default 10 MB.
    await duckdb.query(connection, `SET max_streaming_buffer_size = '1MB'`);
    return new StatementConnection(connection, await duckdb.prepare(connection, 'FROM query($1)'));
  }

  /** Plans and starts a statement. Call end() after it, even if this rejects. */
  async start(sql: string): Promise<duckdb.Result> {
    if (IS_QUERY.test(sql)) duckdb.bind_varchar(this.#anyQuery, 1, sql);
    else this.#command = await duckdb.prepare(this.#connection, sql);
    return await duckdb.execute_prepared_streaming(this.#command ?? this.#anyQuery);
  }

  interrupt(): void {
    duckdb.interrupt(this.#connection);
  }

  end(): void {
    if (this.#command === undefined) duckdb.clear_bindings(this.#anyQuery);
    else duckdb.destroy_prepare_sync(this.#command);
    this.#command = undefined;
  }

  close(): void {
    duckdb.destroy_prepare_sync(this.#anyQuery);
    duckdb.disconnect_sync(this.#connection);
  }
}
