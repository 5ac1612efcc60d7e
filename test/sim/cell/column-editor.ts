/**
 * A client that adds, renames and drops its own measure column in the shared table, while others
 * rewrite the objects that contain it. A renamed column keeps its values and accepts writes under
 * its old name. A dropped one loses them, also when a column of the same name is added later.
 *
 * ALTER TABLE is not idempotent, so a name is only used again if no request that mentions it can
 * still be on its way.
 */
import { timeOf } from './series-model.ts';
import { SHARED_TABLE, type SharedTable } from './shared-table.ts';

const HOST = 'columns';

export class ColumnEditor {
  readonly #table: SharedTable;
  /** The value of the current column by time; undefined for rows from before it was added. */
  readonly #rows = new Map<number, number | undefined>();
  /** The name of the current column, preceded by its former names. */
  #names: string[];
  #exists = false;
  /** Whether a request that mentions the current column may have been duplicated. */
  #hasDuplicates = false;
  #working: Promise<void> | undefined;

  constructor(table: SharedTable) {
    this.#table = table;
    this.#names = [this.#newName()];
  }

  /** Performs a random action, unless the client is still busy. */
  act(): Promise<void> {
    if (this.#working !== undefined) return Promise.resolve();
    const choice = this.#exists ? this.#table.sdk.random.integer(5) : 0;
    const actions = [this.#write, this.#write, this.#rename, this.#drop, this.check];
    this.#working = actions[choice]!.call(this).finally(() => {
      this.#working = undefined;
    });
    return this.#working;
  }

  async settled(): Promise<void> {
    await this.#working;
  }

  get #name(): string {
    return this.#names.at(-1)!;
  }

  #newName(): string {
    return `a${this.#table.nextId()}`;
  }

  async #write(): Promise<void> {
    const times = this.#table.recentTimes().filter((time) => !this.#rows.has(time));
    const name = this.#names[this.#table.sdk.random.integer(this.#names.length)]!;
    const value = this.#table.nextId();
    const write = { dimensions: { host: HOST }, times, measures: { [name]: value }, version: 1 };
    if (!(await this.#table.write(write))) this.#hasDuplicates = true;
    for (const time of times) this.#rows.set(time, value);
    this.#exists = true;
  }

  async #rename(): Promise<void> {
    const name = this.#newName();
    await this.#alter(`RENAME COLUMN ${this.#name} TO ${name}`);
    this.#names.push(name);
  }

  async #drop(): Promise<void> {
    // A duplicate of a write would add the column again, so such a column is left behind instead.
    const isDropped = !this.#hasDuplicates;
    if (isDropped) await this.#alter(`DROP COLUMN ${this.#name}`);
    this.#names = [this.#hasDuplicates ? this.#newName() : this.#name];
    this.#hasDuplicates = false;
    this.#exists = false;
    for (const time of this.#rows.keys()) this.#rows.set(time, undefined);
  }

  /** Retries the statement until the table has no column of the current name any more. */
  async #alter(change: string): Promise<void> {
    const sql = `ALTER TABLE ${SHARED_TABLE} ${change}`;
    for (;;) {
      const { sdk } = this.#table;
      try {
        const { isClean } = await sdk.execute(sql, sdk.newToken());
        sdk.trace(`client: ${sql}: done`);
        if (!isClean) this.#hasDuplicates = true;
        return;
      } catch (error) {
        sdk.trace(`client: ${sql} fails: ${(error as Error).message}`);
        this.#hasDuplicates = true;
      }
      const columns = await this.#table.select(`DESCRIBE ${SHARED_TABLE}`);
      if (!columns.some((column) => column['Column'] === this.#name)) return;
      await sdk.sleep(500);
    }
  }

  async check(): Promise<void> {
    const sql = `SELECT * FROM ${SHARED_TABLE} WHERE host = '${HOST}'`;
    const result = await this.#table.select(sql);
    const report = (text: string) => this.#table.violations.push(`${text}, by ${sql}`);
    if (result.length !== this.#rows.size) report(`${result.length} rows, not ${this.#rows.size}`);
    for (const row of result) {
      const [actual, expected] = [row[this.#name], this.#rows.get(timeOf(row))?.toString()];
      if (actual === expected) continue;
      report(`column ${this.#name} has ${actual} at ${timeOf(row)}, not ${expected}`);
    }
  }
}
