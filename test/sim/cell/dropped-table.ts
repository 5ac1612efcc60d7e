/**
 * A table of a simulated cell that is repeatedly deleted and re-created. Rows of an earlier table
 * with the same name must never appear in a later one.
 *
 * A create or delete request that may have been duplicated could still take effect later. In that
 * case the table gets a new name.
 */
import type { Called, SimSdk } from './sim-sdk.ts';

/** Hours may pass while a write is under way. */
const RetentionProperties = {
  MemoryStoreRetentionPeriodInHours: 24,
  MagneticStoreRetentionPeriodInDays: 3650,
};

export class DroppedTable {
  readonly violations: string[] = [];
  incarnations = 0;
  #sdk: SimSdk;
  #name = 'brief';
  #isNameFree = true;
  #rows = 0;
  /** For each incarnation of the table, the rows that may arrive late or twice. */
  readonly #doubtful = new Map<number, number>();
  #working: Promise<void> = Promise.resolve();

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  get #table() {
    return { DatabaseName: 'sim', TableName: this.#name };
  }

  async begin(): Promise<void> {
    this.incarnations += 1;
    this.#rows = 0;
    if (!this.#isNameFree) this.#name = `brief-${this.incarnations}`;
    this.#isNameFree = true;
    this.#note(await this.#sdk.call('CreateTable', { ...this.#table, RetentionProperties }));
    this.#sdk.trace(`client: ${this.#name} is created, for its incarnation ${this.incarnations}`);
    await this.#write();
  }

  #note({ isClean }: Called): void {
    this.#isNameFree &&= isClean;
  }

  /** Performs an action once the previous one has finished. */
  act(): Promise<void> {
    const chosen = this.#sdk.random.integer(5);
    const work = async (): Promise<void> => {
      if (chosen < 3) return await this.#write();
      if (chosen === 3) return await this.check();
      await this.#delete();
      await this.begin();
    };
    this.#working = this.#working.then(work);
    return this.#working;
  }

  async settled(): Promise<void> {
    await this.#working;
  }

  async #delete(): Promise<void> {
    this.#sdk.trace(`client: deletes ${this.#name}`);
    try {
      this.#note(await this.#sdk.call('DeleteTable', this.#table));
    } catch (error) {
      // The first of two calls has deleted it.
      if (!/does not exist/.test((error as Error).message)) throw error;
      this.#isNameFree = false;
    }
  }

  async #write(): Promise<void> {
    const { random, nowMs } = this.#sdk;
    const count = 1 + random.integer(20);
    const incarnation = this.incarnations;
    const doubtful = this.#doubtful.get(incarnation) ?? 0;
    const { isClean } = await this.#sdk.call('WriteRecords', {
      ...this.#table,
      CommonAttributes: {
        MeasureName: 'v',
        MeasureValue: `${incarnation}`,
        MeasureValueType: 'BIGINT',
        Time: `${Math.floor(nowMs)}`,
      },
      Records: Array.from({ length: count }, (_, at) => ({
        Dimensions: [{ Name: 'row', Value: `${incarnation} ${this.#rows + doubtful + at}` }],
      })),
    });
    if (isClean) this.#rows += count;
    else this.#doubtful.set(incarnation, doubtful + count);
  }

  async check(): Promise<void> {
    const sql = `SELECT measure_value::bigint, count(*) FROM sim."${this.#name}" GROUP BY 1`;
    for (const [incarnation, count] of await this.#sdk.query(sql)) {
      const least = Number(incarnation) === this.incarnations ? this.#rows : 0;
      const most = least + (this.#doubtful.get(Number(incarnation)) ?? 0);
      if (Number(count) >= least && Number(count) <= most) continue;
      const what = `has ${count} rows of incarnation ${incarnation}, not ${least} to ${most}`;
      this.violations.push(`incarnation ${this.incarnations} of ${this.#name} ${what}`);
    }
  }
}
