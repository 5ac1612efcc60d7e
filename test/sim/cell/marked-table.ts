/**
 * A table of metrics in a simulated cell, in which each series has a sample and a NaN in the marker
 * table. An acknowledged DELETE or UPDATE has changed both, although it takes two commits.
 */
import { LOST_PAGE, type SimSdk } from './sim-sdk.ts';

const TABLES = { 'sim.marked': ['level', '1'], 'sim."marked$markers"': ['"$value"', 'nan()'] };
/** The ways in which faults may stop a statement. Its series is then in doubt. */
const STOPPED =
  /being removed|No rows were stored|cancelled query|was stopped|ran for more than|INSERT|not their markers/;

export class MarkedTable {
  readonly violations: string[] = [];
  changes = 0;
  #sdk: SimSdk;
  #series = 0;
  /** The number of values that PromQL has to find for each host. */
  readonly #expected = new Map<string, number>();
  #working: Promise<void> | undefined;

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  async begin(): Promise<void> {
    for (const [name, [column]] of Object.entries(TABLES)) {
      const columns = `time timestamp, host varchar, ${column} double`;
      while (!(await this.#execute(`CREATE TABLE IF NOT EXISTS ${name} (${columns})`)));
    }
  }

  /** Starts an action unless one is running. They take longer than a step, and would pile up. */
  act(): Promise<void> {
    this.#working ??= this.#change(`h${this.#series++}`).finally(() => {
      this.#working = undefined;
    });
    return this.#working;
  }

  async check(): Promise<void> {
    await this.#working;
    await this.#compare();
  }

  async #change(host: string): Promise<void> {
    const time = `from_milliseconds(${Math.floor(this.#sdk.nowMs)})`;
    for (const [name, [column, value]] of Object.entries(TABLES)) {
      const insert = `INSERT INTO ${name} (time, host, ${column}) VALUES (${time}, '${host}', ${value})`;
      if (!(await this.#execute(insert))) return;
    }
    const isDeleted = this.#sdk.random.integer(2) === 0;
    const change = isDeleted ? 'DELETE FROM sim.marked' : `UPDATE sim.marked SET host = '${host}b'`;
    if (!(await this.#execute(`${change} WHERE host = '${host}'`))) return;
    this.#expected.set(host, 0).set(`${host}b`, isDeleted ? 0 : 2);
    this.changes++;
    await this.#compare();
  }

  async #compare(): Promise<void> {
    const rows = await this.#sdk.query(`SELECT host, count(*) FROM promql(sim.marked,
      'last_over_time({host!=""}[10y])', from_milliseconds(${Math.ceil(this.#sdk.nowMs)})) GROUP BY 1`);
    for (const [host, expected] of this.#expected) {
      const found = Number(rows.find(([own]) => own === host)?.[1] ?? 0);
      if (found !== expected) this.violations.push(`${host} has ${found} of ${expected} values`);
    }
  }

  /** Resolves with false if the outcome is unknown. */
  async #execute(sql: string): Promise<boolean> {
    try {
      await this.#sdk.execute(sql, this.#sdk.newToken());
      return true;
    } catch (error) {
      const { message } = error as Error;
      if (!LOST_PAGE.test(message) && !STOPPED.test(message)) throw error;
      return false;
    }
  }
}
