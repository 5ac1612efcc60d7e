/**
 * A random life of a whole cell: members and gateways in three zones, clients, and faults at any
 * moment. All of it follows from one seed.
 *
 *   steps: clients write, ask, change; one thing happens ─► the faults end ─► all is there
 *                                                              └─► it is in a restored backup, too
 *
 * Each client knows what it may expect of an answer, and says when it gets something else. When the
 * faults have ended, every member serves again within RECOVERY_MS_MAX.
 */
import './at-once.ts';
import type { Random } from '../../../src/host/random.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { CellFaults } from './cell-faults.ts';
import { DroppedTable } from './dropped-table.ts';
import type { BugName } from './injected-bugs.ts';
import { RowEditor } from './row-editor.ts';
import { ScheduleWatcher } from './schedule-watcher.ts';
import { RECOVERY_MS_MAX, SimCell } from './sim-cell.ts';
import { besides, type CellGround, leaveGround, newGround } from './sim-ground.ts';
import { restoreInto } from './sim-restore.ts';
import { SimSdk } from './sim-sdk.ts';
import { TableClients } from './table-clients.ts';

const STEP_MS = 1500;
/** After this time without faults the backup has everything. */
const BACKED_UP_MS = 12_000;

export interface CellReport {
  /** How often each kind of thing has happened. */
  readonly happened: Record<string, number>;
  /** Time with its events, and hours in which nothing happened. */
  simulatedMs: number;
  leaptMs: number;
  rowsCompared: number;
  statements: number;
  runs: number;
  tables: number;
}

export interface CellLifeOptions {
  readonly seed: number;
  readonly steps: number;
  readonly bug?: BugName | undefined;
  /** The kinds of faults that may happen; all if absent. */
  readonly faults?: readonly string[];
  /** Told, in the order in which it happens, who does what. */
  readonly tell?: (line: string) => void;
}

export async function liveInCell(options: CellLifeOptions): Promise<CellReport> {
  const fatal: string[] = [];
  const ears: { hear?: ScheduleWatcher } = {};
  const tell = (line: string): void => {
    const atS = (ground?.time.nowMs ?? 0) / 1000;
    options.tell?.(`${atS.toFixed(3).padStart(9)} s  ${line}`);
  };
  let ground: CellGround | undefined;
  ground = await newGround({
    ...options,
    log(member, level, what, text) {
      const fields = typeof what === 'string' ? what : JSON.stringify(what, errorText);
      tell(`${member} ${level}: ${text ?? ''} ${fields}`);
      if (level === 'fatal') fatal.push(`${member}: ${text} ${fields}`);
    },
    notify: (member, notification) => ears.hear?.hear(member, notification),
  });
  try {
    return await new CellLife(ground, { ...options, tell, fatal, ears }).run();
  } finally {
    await leaveGround(ground);
  }
}

interface LifeOptions extends CellLifeOptions {
  readonly tell: (line: string) => void;
  /** Errors that no member may log. */
  readonly fatal: readonly string[];
  readonly ears: { hear?: ScheduleWatcher };
}

class CellLife {
  readonly #options: LifeOptions;
  readonly #ground: CellGround;
  readonly #random: Random;
  readonly #cell: SimCell;
  readonly #table: TableClients;
  readonly #editor: RowEditor;
  readonly #dropped: DroppedTable;
  readonly #schedule: ScheduleWatcher;
  readonly #given: string[] = [];

  constructor(ground: CellGround, options: LifeOptions) {
    this.#options = options;
    this.#ground = ground;
    this.#random = seededRandom(options.seed);
    this.#cell = new SimCell(ground, options.tell);
    const sdk = this.#sdkOf(this.#cell);
    this.#table = new TableClients(sdk);
    this.#editor = new RowEditor(sdk);
    this.#dropped = new DroppedTable(sdk);
    this.#schedule = new ScheduleWatcher(sdk);
    options.ears.hear = this.#schedule;
  }

  get #clients() {
    return [this.#table, this.#editor, this.#dropped, this.#schedule];
  }

  async run(): Promise<CellReport> {
    const { time } = this.#ground;
    const faults = new CellFaults(this.#cell, this.#random, this.#options.faults);
    await this.#cell.settle();
    for (const client of this.#clients) await this.#within(client.begin());
    for (let step = 1; step <= this.#options.steps; step++) {
      this.#send();
      time.after(this.#random.integer(STEP_MS), () => this.#options.tell(faults.happen()));
      await this.#within(time.sleep(STEP_MS));
      this.#check();
    }
    faults.end();
    this.#options.tell('the faults end');
    await this.#cell.settle();
    await this.#readAll();
    await this.#restore();
    this.#cell.end();
    return {
      happened: faults.happened,
      ...{ simulatedMs: time.nowMs, leaptMs: time.leaptMs },
      ...{ rowsCompared: this.#table.rowsCompared, statements: this.#editor.statements },
      ...{ runs: this.#schedule.runs, tables: this.#dropped.lives },
    };
  }

  /** Everything is there, in the last cell and in one that is made of its backup. */
  async #readAll(): Promise<void> {
    await this.#within(Promise.all([this.#editor.settled(), this.#dropped.settled()]));
    await this.#within(this.#ground.time.sleep(STEP_MS));
    await this.#within(this.#table.readAll());
    await this.#within(this.#editor.check());
    await this.#within(this.#dropped.check());
    // A run that could not be made is repeated after half a minute, and then come the next ones.
    await this.#ground.time.until(this.#schedule.check(), 2 * RECOVERY_MS_MAX);
    this.#check();
  }

  async #restore(): Promise<void> {
    const { tell, seed } = this.#options;
    await this.#within(this.#ground.time.sleep(BACKED_UP_MS));
    this.#cell.end();
    const ground = besides(this.#ground, seed + 4);
    const { entries, objects } = await this.#within(restoreInto(ground));
    tell(`another cell begins with a backup of ${entries} entries and ${objects} objects`);
    const cell = new SimCell(ground, tell);
    await cell.settle();
    const sdk = this.#sdkOf(cell);
    for (const client of this.#clients) client.moveTo(sdk);
    await this.#readAll();
    cell.end();
  }

  #sdkOf(cell: SimCell): SimSdk {
    const random = seededRandom(this.#options.seed + 3);
    return new SimSdk({
      ...{ time: this.#ground.time, random },
      door: () => cell.doorFor(random),
      tell: this.#options.tell,
    });
  }

  #check(): void {
    const faults = this.#clients.flatMap((client) => client.faults);
    const all = [...this.#options.fatal, ...this.#given, ...faults];
    if (all.length === 0) return;
    const { seed } = this.#options;
    throw new Error(`seed ${seed}, ${this.#ground.time.nowMs} ms: ${all.join('\n')}`);
  }

  /** Clients do something at random moments of a step, so that faults come in the midst of it. */
  #send(): void {
    const acts = [
      ...Array.from({ length: this.#random.integer(8) }, () => () => this.#table.write()),
      ...Array.from({ length: this.#random.integer(4) }, () => () => this.#table.ask()),
      ...(this.#random.integer(2) === 0 ? [() => this.#editor.act()] : []),
      ...(this.#random.integer(3) === 0 ? [() => this.#dropped.act()] : []),
    ];
    for (const act of acts) {
      this.#ground.time.after(this.#random.integer(STEP_MS), () => this.#do(act()));
    }
  }

  /** Clients do not wait for each other. */
  #do(work: Promise<void>): void {
    work.catch((error: unknown) => this.#given.push(`a client gives up: ${textOf(error)}`));
  }

  #within<T>(work: Promise<T>): Promise<T> {
    return this.#ground.time.until(work, RECOVERY_MS_MAX);
  }
}

function textOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

function errorText(_: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  return value instanceof Error ? `${value.name}: ${value.message}` : value;
}
