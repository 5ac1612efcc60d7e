/**
 * Restores the objects of a table from the backup into the running cell while faults happen, and
 * once more after they have ended. Both copies must have the same rows, and neither may be visible
 * before it is complete.
 */

import { createTableRequest } from '../../../src/api/api.ts';
import { copiesIn, fetchCopy, restoreLogs, uploadTable } from '../../../src/backup/api.ts';
import type { LogIndex } from '../../../src/base/brand.ts';
import type { CatalogState, TableEntry } from '../../../src/catalog/api.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import { withAllResident } from '../../../src/magnetic/api.ts';
import type { CellGround } from './sim-ground.ts';
import { newestPoint } from './sim-restore.ts';
import type { SimSdk } from './sim-sdk.ts';

const DISCARDED = { append: async () => 0 as LogIndex, close: async () => {} };

export class RestoredTable {
  readonly violations: string[] = [];
  rowsCompared = 0;
  readonly #ground: CellGround;
  readonly #name: string;
  #sdk: SimSdk;
  #source: { readonly table: TableEntry; readonly state: CatalogState } | undefined;
  #working: Promise<void> | undefined;
  #hasReference = false;

  constructor(sdk: SimSdk, ground: CellGround, table: string) {
    this.#sdk = sdk;
    this.#ground = ground;
    this.#name = table;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  async begin(): Promise<void> {}

  /** Starts the restore as soon as the backup has objects of the table. */
  act(): Promise<void> {
    this.#working ??= this.#findSource().then(async () => {
      if (this.#source === undefined) this.#working = undefined;
      else await this.#restore('copy');
    });
    return this.#working;
  }

  async check(): Promise<void> {
    await this.#working;
    // In some runs the backup gets its first objects only after the faults have ended.
    await this.act();
    if (this.#source === undefined) return;
    if (!this.#hasReference) await this.#restore('reference');
    this.#hasReference = true;
    const rowsOf = (table: string) => `SELECT * FROM ${this.#source?.table.database}.${table}`;
    const [copy, reference] = [rowsOf('copy'), rowsOf('reference')];
    const counts = [copy, reference, `${copy} INTERSECT ${reference}`].map(
      (rows) => `(SELECT count(*) FROM (${rows}))`,
    );
    const [row = []] = await this.#sdk.query(`SELECT ${counts.join(', ')}`);
    this.rowsCompared += Number(row[0]);
    if (new Set(row).size === 1) return;
    this.violations.push(
      `two restores of a table have ${row.slice(0, 2)} rows, ${row[2]} in common`,
    );
  }

  async #findSource(): Promise<void> {
    const point = await newestPoint(this.#ground).catch(() => undefined);
    if (point === undefined) return;
    const { state } = await restoreLogs(point, async () => DISCARDED);
    const table = [...state.tables.values()].find(({ name }) => name === this.#name);
    const hasObjects = table && state.tiles.sizeOf(table.id).objects > 0;
    if (table !== undefined && hasObjects) this.#source = { table, state };
  }

  async #restore(name: string): Promise<void> {
    const { table, state } = this.#source!;
    const { backup, directory: stagingDir } = this.#ground;
    this.#sdk.trace(`client: restores ${table.name} as ${name}`);
    // The copy gets a long retention, so that it still has rows to compare after a long run.
    const lasting = { ...table, retention: { ...table.retention, magneticDays: 365 } };
    const uploaded = await uploadTable({
      table,
      tiles: await withAllResident(state.tiles, [table.id], copiesIn(backup)),
      createRequest: createTableRequest(lasting, { database: table.database, table: name }),
      call: async (operation, body) => (await this.#sdk.call(operation, Buffer.from(body))).answer,
      fetch: (object, path) => fetchCopy(backup, object, { disk: nodeDisk, path }),
      stagingDir,
      disk: nodeDisk,
      random: this.#sdk.random,
    });
    const visible = await this.#sdk.query(`SHOW TABLES FROM ${table.database}`);
    if (visible.flat().includes(name))
      this.violations.push(`${name} is visible before it is complete`);
    await uploaded.complete();
  }
}
