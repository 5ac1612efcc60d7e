/**
 * A table of a simulated cell that is changed by MERGE, and by UPDATE and DELETE with sub-queries.
 *
 * It holds a window of consecutive ids, and a MERGE moves the window: it deletes the first row,
 * adds one at the end, and increments the others. Each row's value is thus the number of moves
 * since it was added, which no query may ever see otherwise. A part of a MERGE would show as a gap,
 * an extra row or a wrong value. An acknowledged statement has taken effect, and none more than
 * once.
 */
import { LOST_PAGE, type SimSdk } from './sim-sdk.ts';

const TABLE = 'sim.merged';
const WINDOW = 6;
/** The ways in which faults may stop a statement. Its effect is then in doubt. */
const STOPPED = /being removed|No rows were stored|cancelled query|was stopped|ran for more than/;

export class MergedTable {
  readonly violations: string[] = [];
  /** The statements of each kind that were acknowledged, and those that were sent. */
  readonly moves = { acknowledged: 0, sent: 0 };
  readonly #marks = { acknowledged: 0, sent: 0 };
  #sdk: SimSdk;
  #time = '';
  #working: Promise<void> = Promise.resolve();

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  async begin(): Promise<void> {
    this.#time = `from_milliseconds(${Math.floor(this.#sdk.nowMs)})`;
    const statements = [
      `CREATE TABLE IF NOT EXISTS ${TABLE} (time timestamp, host varchar, id bigint, v bigint, marks bigint)`,
      `INSERT INTO ${TABLE} SELECT ${this.#keyOf('id')}, id, ${WINDOW - 1} - id, 0
        FROM UNNEST(sequence(0, ${WINDOW - 1})) AS ids (id)`,
    ];
    for (const sql of statements) while ((await this.#execute(sql)) === undefined);
  }

  /** Performs an action once the previous one has finished, and reads the table meanwhile. */
  act(): Promise<void> {
    this.#working = this.#working.then(async () => {
      const change = this.#sdk.random.integer(3) === 0 ? this.#mark() : this.#move();
      await Promise.all([change, this.#compare().then(() => this.#compare())]);
      await this.#compare();
    });
    return this.#working;
  }

  async check(): Promise<void> {
    await this.#working;
    await this.#compare();
  }

  #keyOf(id: string): string {
    return `${this.#time} - (${id}) % 2 * 1d, concat('h', CAST(${id} AS varchar))`;
  }

  async #move(): Promise<void> {
    this.moves.sent++;
    const result = await this.#execute(`MERGE INTO ${TABLE} t USING (
        SELECT time, host, id, marks FROM ${TABLE} WHERE id >= 0 UNION ALL
        SELECT ${this.#keyOf('max(id) + 1')}, max(id) + 1, max(marks) FROM ${TABLE}
      ) s (time, host, id, marks) ON t.time = s.time AND t.host = s.host
      WHEN MATCHED AND t.v = ${WINDOW - 1} THEN DELETE
      WHEN MATCHED THEN UPDATE SET v = t.v + 1
      WHEN NOT MATCHED THEN INSERT VALUES (s.time, s.host, s.id, 0, s.marks)`);
    this.#count(this.moves, result, WINDOW + 1);
  }

  /** Increments another column of all rows, and deletes a row that it adds outside the window. */
  async #mark(): Promise<void> {
    this.#marks.sent++;
    const result = await this.#execute(`UPDATE ${TABLE} SET marks = marks + 1
      WHERE (SELECT count(*) FROM ${TABLE} WHERE id >= 0) = ${WINDOW} AND id >= 0`);
    this.#count(this.#marks, result, WINDOW);
    const id = -this.#marks.sent;
    const insert = `INSERT INTO ${TABLE} (time, host, id) VALUES (${this.#time}, 'x${id}', ${id})`;
    if ((await this.#execute(insert)) === undefined) return;
    const deleted = await this.#execute(`DELETE FROM ${TABLE} t WHERE EXISTS (
      SELECT 1 FROM ${TABLE} o WHERE o.id = ${id} AND o.time = t.time AND o.host = t.host)`);
    if (deleted !== undefined && deleted !== '1')
      this.violations.push(`a DELETE by a sub-query counts ${deleted} rows`);
  }

  #count(counts: { acknowledged: number }, rows: string | undefined, expected: number): void {
    if (rows === undefined) return;
    counts.acknowledged++;
    if (rows !== `${expected}`) this.violations.push(`${rows} of ${expected} rows are affected`);
  }

  /** Resolves with the count of rows, or with undefined if the outcome is unknown. */
  async #execute(sql: string): Promise<string | undefined> {
    try {
      return (await this.#sdk.execute(sql, this.#sdk.newToken())).result['rows'] ?? '';
    } catch (error) {
      const { message } = error as Error;
      if (!LOST_PAGE.test(message) && !STOPPED.test(message)) throw error;
      this.#sdk.trace(`client: a statement has an unknown outcome: ${message}`);
      return undefined;
    }
  }

  async #compare(): Promise<void> {
    const [leastMoves, leastMarks] = [this.moves.acknowledged, this.#marks.acknowledged];
    const rows = await this.#sdk.query(
      `SELECT id, v, marks FROM ${TABLE} WHERE id >= 0 ORDER BY id`,
    );
    const [first = 0, , marks = 0] = rows[0]?.map(Number) ?? [];
    const expected = Array.from({ length: WINDOW }, (_, at) => [
      first + at,
      WINDOW - 1 - at,
      marks,
    ]);
    const isInRange =
      first >= leastMoves &&
      first <= this.moves.sent &&
      marks >= leastMarks &&
      marks <= this.#marks.sent;
    if (isInRange && rows.join(' ') === expected.join(' ')) return;
    const sent = `${leastMoves} to ${this.moves.sent} moves and ${leastMarks} to ${this.#marks.sent} marks`;
    this.violations.push(`${TABLE} has ${rows.join(' ')} after ${sent}`);
  }
}
