/**
 * Tables of a simulated cell that are created and filled with SQL. A table is never visible without
 * its columns, the rows of an acknowledged INSERT are there exactly once however often it was sent,
 * and its id undoes all of them. One with an invalid row leaves none, and one that is interrupted
 * leaves all or none. No query ever sees a part of them, also while the statement is running.
 */
import { INSERT_ABANDONED_MS } from '../../../src/base/limits/batch-load.ts';
import { LOST_PAGE, type SimSdk } from './sim-sdk.ts';

const BATCHES_PER_TABLE = 3;
const READS_PER_STATEMENT = 6;

/** The kinds of table, with the time and the key of row `n` of a batch. */
const KINDS: readonly {
  readonly definition: string;
  readonly keyOf: (now: string, batch: number) => string;
  readonly conflict?: string;
}[] = [
  {
    definition: "(time timestamp, host varchar, batch bigint COMMENT 'from 0')",
    keyOf: (now, batch) => `${now} - n * 1ms, concat('${batch}-', CAST(n % 5 AS varchar))`,
  },
  {
    definition: '(time timestamp, host varchar, batch bigint) WITH (append_only = true)',
    keyOf: (now) => `bin(${now}, 1h) - n % 3 * 1ms, 'a'`,
  },
  {
    definition: '(at timestamp, id integer, batch bigint, PRIMARY KEY (at, id))',
    keyOf: (now, batch) => `${now} + (n - 100) * 1h, ${batch}`,
    conflict: 'ON CONFLICT DO NOTHING',
  },
  {
    definition: '(id integer PRIMARY KEY, batch bigint)',
    keyOf: (_, batch) => `${batch} * 1000 + n`,
    conflict: 'ON CONFLICT DO UPDATE',
  },
];
/** The ways in which faults may stop a statement. Its rows are then in doubt. */
const STOPPED = /being removed|No rows were stored|cancelled query|was stopped|ran for more than/;

interface Batch {
  readonly rows: number;
  /** `undone` only if no duplicate of the INSERT can still arrive. */
  state: 'in doubt' | 'stored' | 'undone';
  mayBeUndone?: true;
  readonly isInvalid?: true;
}

export class InsertedTable {
  readonly violations: string[] = [];
  rowsCompared = 0;
  #sdk: SimSdk;
  /** The batches of each table. */
  readonly #tables: Batch[][] = [];
  /** The tables whose hosts are named after their batch, so that PromQL can count its rows. */
  readonly #withHosts = new Set<number>();
  #kind = KINDS[0]!;
  #working: Promise<void> = Promise.resolve();

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  async begin(): Promise<void> {
    this.#kind = KINDS[this.#sdk.random.integer(KINDS.length)]!;
    const create = `CREATE TABLE IF NOT EXISTS ${nameOf(this.#tables.length)}
      ${this.#kind.definition}`;
    while ((await this.#execute(create)) === undefined);
    if (this.#kind === KINDS[0]) this.#withHosts.add(this.#tables.length);
    this.#tables.push([]);
  }

  /** Performs an action once the previous one has finished. */
  act(): Promise<void> {
    this.#working = this.#working.then(async () => {
      if (this.#tables.at(-1)!.length >= BATCHES_PER_TABLE) await this.begin();
      await this.#whileReading(this.#insert());
      if (this.#sdk.random.integer(3) === 0) await this.#whileReading(this.#insertInvalid());
      await this.#checkTable(this.#tables.length - 1);
    });
    return this.#working;
  }

  async check(): Promise<void> {
    await this.#working;
    await this.#sdk.sleep(2 * INSERT_ABANDONED_MS);
    for (const index of this.#tables.keys()) await this.#checkTable(index);
  }

  /** Queries the table while the statement runs. */
  async #whileReading(statement: Promise<void>): Promise<void> {
    let hasEnded = false;
    const read = async () => {
      for (let count = 0; count < READS_PER_STATEMENT && !hasEnded; count++)
        await this.#checkTable(this.#tables.length - 1);
    };
    await Promise.all([statement.finally(() => (hasEnded = true)), read()]);
  }

  async #insert(): Promise<void> {
    const { random } = this.#sdk;
    const name = nameOf(this.#tables.length - 1);
    const batches = this.#tables.at(-1)!;
    const batch: Batch = { rows: 1 + random.integer(250), state: 'in doubt' };
    const number = batches.push(batch) - 1;
    const outcome = await this.#execute(`INSERT INTO ${name}
      ${this.#rowsOf(number, `sequence(1, ${batch.rows})`)} RETURNING mutation_id`);
    if (outcome === undefined) return;
    const { rows, mutation_id: id } = outcome.result;
    if (rows !== `${batch.rows}`)
      this.violations.push(`${rows} of ${batch.rows} rows are inserted`);
    batch.state = 'stored';
    if (!outcome.isClean || random.integer(3) > 0) return;
    batch.state = 'in doubt';
    batch.mayBeUndone = true;
    const undone = await this.#execute(`UNDO IMPORT '${id}' FROM ${name}`);
    batch.state = undone === undefined ? 'in doubt' : 'undone';
  }

  #rowsOf(batch: number, numbers: string): string {
    const { keyOf, conflict = '' } = this.#kind;
    const key = keyOf(`from_milliseconds(${Math.floor(this.#sdk.nowMs)})`, batch);
    return `SELECT ${key}, ${batch} FROM UNNEST(${numbers}) AS t(n) ${conflict}`;
  }

  async #insertInvalid(): Promise<void> {
    const batch: Batch = { rows: 201, state: 'in doubt', isInvalid: true };
    const number = this.#tables.at(-1)!.push(batch) - 1;
    const sql = `INSERT INTO ${nameOf(this.#tables.length - 1)}
      ${this.#rowsOf(number, 'transform(sequence(1, 201), n -> nullif(n, 201))')}`;
    // After a retry by the client, its first attempt might still store rows.
    const sent = this.#sdk.call(
      'Query',
      { QueryString: sql, ClientToken: this.#sdk.newToken() },
      () => false,
    );
    const message = await sent.then(
      () => '',
      (error: Error) => error.message,
    );
    if (/was rejected.*No rows were stored/.test(message)) batch.state = 'undone';
  }

  /** Resolves with undefined if the outcome is unknown. */
  async #execute(sql: string): Promise<Awaited<ReturnType<SimSdk['execute']>> | undefined> {
    try {
      return await this.#sdk.execute(sql, this.#sdk.newToken());
    } catch (error) {
      const { message } = error as Error;
      if (!LOST_PAGE.test(message) && !STOPPED.test(message)) throw error;
      this.#sdk.trace(`client: a statement has an unknown outcome: ${message}`);
      return undefined;
    }
  }

  async #checkTable(index: number): Promise<void> {
    const { random, nowMs } = this.#sdk;
    const before = this.#tables[index]!.map(({ state }) => state);
    const sql =
      this.#withHosts.has(index) && random.integer(2) === 0
        ? `SELECT split_part(host, '-', 1), sum(value) FROM promql(${nameOf(index)},
            'count_over_time({host!=""}[10y])', from_milliseconds(${Math.ceil(nowMs)})) GROUP BY 1`
        : `SELECT batch, count(*) FROM ${nameOf(index)} GROUP BY 1`;
    const counts = new Map((await this.#sdk.query(sql)).map(([of, count]) => [of, Number(count)]));
    for (const [number, state] of before.entries()) {
      const { rows, mayBeUndone, isInvalid } = this.#tables[index]![number]!;
      const count = counts.get(`${number}`) ?? 0;
      const isDue = state === 'stored' && !mayBeUndone;
      if (isDue) this.rowsCompared += rows;
      if (count === 0 ? !isDue : count === rows && state !== 'undone' && !isInvalid) continue;
      this.violations.push(`batch ${number} is ${state}, but has ${count} of ${rows} rows: ${sql}`);
    }
  }
}

function nameOf(index: number): string {
  return `sim.inserted_${index}`;
}
