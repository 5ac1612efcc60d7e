/**
 * A table whose one client keeps changing the types of columns and renaming series, between writes.
 * Each row is written and renamed once, so a request that takes effect twice makes no difference.
 */
import { LOST_PAGE, type SimSdk } from './sim-sdk.ts';

const INCONCLUSIVE = new RegExp(`${LOST_PAGE.source}|cancel|timed out|kept receiving`, 'i');
/** Each column is converted once, so that a duplicated statement cannot undo a later one. */
const COLUMNS = 6;

export class RepairedTable {
  readonly violations: string[] = [];
  repairs = 0;
  #sdk: SimSdk;
  #converted = 0;
  /** The host of each row. The row's values are its index. */
  readonly #hosts: string[] = [];
  #working: Promise<void> | undefined;

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  async begin(): Promise<void> {
    await this.#sdk.call('CreateTable', {
      DatabaseName: 'sim',
      TableName: 'repaired',
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    await this.#write();
  }

  act(): Promise<void> {
    this.#working ??= this.#repairAndRead().finally(() => {
      this.#working = undefined;
    });
    return this.#working;
  }

  async check(): Promise<void> {
    await this.#working;
    await this.#read();
  }

  async #repairAndRead(): Promise<void> {
    await this.#write();
    const row = this.#hosts.length - 1;
    if (this.#converted < COLUMNS && this.#sdk.random.integer(2) === 0) {
      await this.#execute(
        `ALTER TABLE sim.repaired ALTER COLUMN c${this.#converted} SET DATA TYPE varchar`,
      );
      this.#converted++;
    } else {
      await this.#execute(`UPDATE sim.repaired SET host = 'moved' || host WHERE host = 'h${row}'`);
      this.#hosts[row] = `movedh${row}`;
    }
    this.repairs++;
    await this.#read();
  }

  async #write(): Promise<void> {
    const row = this.#hosts.length;
    const MeasureValues = Array.from({ length: COLUMNS }, (_, at) => {
      return { Name: `c${at}`, Value: `${row}`, Type: at < this.#converted ? 'VARCHAR' : 'BIGINT' };
    });
    const Dimensions = [{ Name: 'host', Value: `h${row}` }];
    const Time = `${Math.floor(this.#sdk.nowMs) - 3_600_000}`;
    await this.#sdk.call('WriteRecords', {
      DatabaseName: 'sim',
      TableName: 'repaired',
      Records: [{ Dimensions, Time, MeasureName: 'm', MeasureValueType: 'MULTI', MeasureValues }],
    });
    this.#hosts.push(`h${row}`);
  }

  async #execute(sql: string): Promise<void> {
    this.#sdk.trace(`client: sends ${sql}`);
    for (;;) {
      try {
        return void (await this.#sdk.execute(sql, this.#sdk.newToken()));
      } catch (error) {
        // An earlier attempt has renamed the row, and a duplicated write has stored it again.
        if ((error as Error).message.includes('two rows the same')) return;
        // An earlier attempt has converted the column meanwhile.
        if ((error as Error).message.includes('Columns of the table changed')) continue;
        if (!INCONCLUSIVE.test((error as Error).message)) throw error;
      }
    }
  }

  async #read(): Promise<void> {
    const names = Array.from({ length: COLUMNS }, (_, at) => `c${at}`);
    const rows = await this.#sdk.query(`SELECT host, ${names.join(', ')} FROM sim.repaired`);
    const expected = this.#hosts.map((host, row) => `${[host, ...names.map(() => row)]}`);
    // The old series of a renamed row may have got it again from a duplicated write.
    const isDuplicate = (row: string) => expected.includes(`moved${row}`);
    const found = rows.map(String).filter((row) => !isDuplicate(row));
    if (found.sort().join(' ') === expected.sort().join(' ')) return;
    this.violations.push(`sim.repaired has ${found.join(' ')}, not ${expected.join(' ')}`);
  }
}
