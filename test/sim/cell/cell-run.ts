/**
 * One random run of a whole cell: members and gateways in three zones, clients, and faults at any
 * moment. All of it follows from one seed.
 *
 *   steps: clients act, and a fault may begin ─► the faults end ─► all rows are checked
 *                                                                    └─► again in a restored backup
 *
 * Each client knows what it may expect of a response, and reports a violation when it gets
 * something else. When the faults have ended, every member serves again within RECOVERY_MS_MAX.
 */
import { AlertWatcher } from './alert-watcher.ts';
import './at-once.ts';
import type { Random } from '../../../src/host/random.ts';
import { LogTrimmed } from '../../../src/substrate/wal/api.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { ArchivedTable } from './archived-table.ts';
import { CellFaults, JUMP_MINUTES_MAX } from './cell-faults.ts';
import { ConcurrentTables } from './concurrent-tables.ts';
import { DroppedTable } from './dropped-table.ts';
import { UNHELD_READ } from './hold-auditor.ts';
import { ImportedTable } from './imported-table.ts';
import type { BugName } from './injected-bugs.ts';
import { InsertedTable } from './inserted-table.ts';
import { LateTable } from './late-table.ts';
import { MarkedTable } from './marked-table.ts';
import { MergedTable } from './merged-table.ts';
import { MutationWorkload } from './mutation-workload.ts';
import { RepairedTable } from './repaired-table.ts';
import { RestoredTable } from './restored-table.ts';
import { rolesOf, Scaling } from './scaling.ts';
import { ScheduleWatcher } from './schedule-watcher.ts';
import { RECOVERY_MS_MAX, SimCell } from './sim-cell.ts';
import { besides, type CellGround, leaveGround, newGround } from './sim-ground.ts';
import { newestPoint, restoreInto } from './sim-restore.ts';
import { SimSdk } from './sim-sdk.ts';
import { ERASED_MESSAGE, StoreAuditor } from './store-auditor.ts';
import { TABLE, TableClients } from './table-clients.ts';

const STEP_MS = 1500;
/** After this time without faults the backup has everything. */
const BACKED_UP_MS = 12_000;
/** Errors in a member's log that no fault can excuse. */
const FORBIDDEN_ERRORS =
  /objects of tiles are missing|does not apply and was skipped|so the backup lacks it|malformed entry/;

export interface CellReport {
  /** How often each kind of fault was chosen. */
  readonly happened: Record<string, number>;
  /** Simulated time, including the idle hours that were skipped. */
  readonly simulatedMs: number;
  readonly leaptMs: number;
  readonly rowsCompared: number;
  readonly statements: number;
  readonly erasures: number;
  readonly runs: number;
  readonly tables: number;
  /** Rows that were compared after the restore of a table. */
  readonly restoredRows: number;
  /** As in Scaling; both are 0 unless the run scales. */
  readonly stepsWithRoles: number;
  readonly addedShardEntries: number;
  /** The manifests that existed at the end of some step. */
  readonly manifests: number;
  /** Rows of INSERT statements that were compared. */
  readonly markerChanges: number;
  readonly insertedRows: number;
  readonly imports: ImportedTable['counts'] | undefined;
  /** The alerts that have fired. */
  readonly alerts: number;
  /** MERGE statements that were acknowledged. */
  readonly merges: number;
  readonly repairs: number;
  /** Requests with late rows for several tiles. */
  readonly lateRequests: number;
  /** The operations of concurrent clients, by kind. */
  readonly concurrent: Record<string, number>;
}

export interface CellRunOptions {
  readonly seed: number;
  readonly steps: number;
  readonly bug?: BugName | undefined;
  /** The kinds of faults that may happen; all if absent. */
  readonly faults?: readonly string[] | undefined;
  /** With false the shared table is left alone, which makes a run several times cheaper. */
  readonly mutates?: boolean | undefined;
  /** Whether the members have roles, and shards are added. */
  readonly scales?: boolean | undefined;
  /** Whether clients create tables, insert rows, and change types and dimensions with SQL. */
  readonly inserts?: boolean | undefined;
  /** Whether a client imports a file that grows and is corrected. */
  readonly imports?: boolean | undefined;
  /** Whether an alert watches sensors that become too warm. */
  readonly alerts?: boolean | undefined;
  /** Whether a client uses MERGE, and sub-queries in UPDATE and DELETE. */
  readonly merges?: boolean | undefined;
  /** Whether agents send late rows for several tiles at once. */
  readonly writesLate?: boolean | undefined;
  /** Whether clients compete for the rows of tables: of all kinds, or of those listed. */
  readonly competes?: true | ConstructorParameters<typeof ConcurrentTables>[2];
  /** Receives the event trace, line by line. */
  readonly trace?: (line: string) => void;
}

/** Rejects with the first violations found. */
export async function runCell(options: CellRunOptions): Promise<CellReport> {
  let run: CellRun | undefined;
  const ground = await newGround({
    ...options,
    log: (member, level, what, text) => run?.onLog({ member, level, what, text }),
    notify(member, notification) {
      run?.schedule.hear(member, notification);
      run?.alerts?.hear(notification);
    },
  });
  try {
    run = new CellRun(ground, options);
    return await run.run();
  } finally {
    await leaveGround(ground);
  }
}

interface LogLine {
  readonly member: string;
  readonly level: string;
  readonly what: unknown;
  readonly text: string | undefined;
}

class CellRun {
  readonly schedule: ScheduleWatcher;
  readonly alerts: AlertWatcher | undefined;
  readonly #options: CellRunOptions;
  readonly #ground: CellGround;
  readonly #random: Random;
  readonly #cell: SimCell;
  readonly #table: TableClients;
  readonly #mutations: MutationWorkload;
  readonly #dropped: DroppedTable;
  readonly #restored: RestoredTable;
  /** Absent with an injected bug, where no tiles are offloaded. */
  readonly #archived: ArchivedTable | undefined;
  readonly #inserted: InsertedTable | undefined;
  readonly #imported: ImportedTable | undefined;
  readonly #merged: MergedTable | undefined;
  readonly #marked: MarkedTable | undefined;
  readonly #repaired: RepairedTable | undefined;
  readonly #late: LateTable | undefined;
  readonly #concurrent: ConcurrentTables | undefined;
  readonly #auditor: StoreAuditor;
  readonly #scaling: Scaling | undefined;
  readonly #violations: string[] = [];
  #phase = 'in the original cell';

  constructor(ground: CellGround, options: CellRunOptions) {
    this.#options = options;
    this.#ground = ground;
    this.#random = seededRandom(options.seed);
    this.#cell = new SimCell(ground, this.#trace, options.scales ? rolesOf(options.seed) : {});
    this.#auditor = new StoreAuditor(this.#cell);
    const sdk = this.#sdkOf(this.#cell);
    this.#table = new TableClients(sdk);
    this.#mutations = new MutationWorkload(sdk, (host) => this.#auditor.onErased(host));
    this.#dropped = new DroppedTable(sdk);
    this.#restored = new RestoredTable(sdk, ground, TABLE.TableName);
    this.#archived = options.bug === undefined ? new ArchivedTable(sdk) : undefined;
    this.#inserted = options.inserts ? new InsertedTable(sdk) : undefined;
    this.#imported = options.imports ? new ImportedTable(sdk) : undefined;
    this.alerts = options.alerts ? new AlertWatcher(sdk) : undefined;
    this.#merged = options.merges ? new MergedTable(sdk) : undefined;
    this.#marked = options.inserts ? new MarkedTable(sdk) : undefined;
    this.#repaired = options.inserts ? new RepairedTable(sdk) : undefined;
    this.#late = options.writesLate ? new LateTable(sdk) : undefined;
    const { competes, seed } = options;
    const kinds = competes === true ? undefined : competes;
    this.#concurrent = competes && new ConcurrentTables(this.#cell, seededRandom(seed + 5), kinds);
    this.schedule = new ScheduleWatcher(sdk, {
      isAppendOnly: Boolean(options.inserts || competes),
    });
    this.#scaling = options.scales ? new Scaling(this.#cell, sdk, options.steps) : undefined;
  }

  readonly #trace = (line: string): void => {
    const atS = this.#ground.time.nowMs / 1000;
    this.#options.trace?.(`${atS.toFixed(3).padStart(9)} s  ${line}`);
  };

  get #clients() {
    const always = [this.#table, this.#mutations, this.#dropped, this.#restored, this.schedule];
    return [
      ...always,
      this.#archived,
      this.#inserted,
      this.#imported,
      this.#merged,
      this.#repaired,
      this.#marked,
      this.#late,
      this.alerts,
    ].filter((client) => client !== undefined);
  }

  onLog({ member, level, what, text = '' }: LogLine): void {
    const fields = typeof what === 'string' ? what : JSON.stringify(what, errorText);
    this.#trace(`${member} ${level}: ${text} ${fields}`);
    // A member that was cut off during an erasure finds the metadata log truncated, and restarts.
    const isBehind = Object.values(what ?? {}).some((value) => value instanceof LogTrimmed);
    const isForbidden = text === UNHELD_READ || FORBIDDEN_ERRORS.test(text + fields);
    if ((level === 'fatal' && !isBehind) || isForbidden) {
      this.#violations.push(`${member}: ${text} ${fields}`);
    }
    if (text === ERASED_MESSAGE) this.#inBackground(this.#auditor.onErasureLogged(member));
  }

  async run(): Promise<CellReport> {
    try {
      return await this.#run();
    } catch (error) {
      // A violation explains more than the timeout that may follow from it.
      this.#check();
      throw error;
    }
  }

  async #run(): Promise<CellReport> {
    const { time } = this.#ground;
    const faults = new CellFaults(this.#cell, this.#random, this.#options.faults);
    await this.#cell.settle();
    for (const client of this.#clients) await this.#within(client.begin());
    for (let step = 1; step <= this.#options.steps; step++) {
      this.#startClients();
      if (this.#scaling) this.#inBackground(this.#scaling.act(step));
      time.after(this.#random.integer(STEP_MS), () => this.#trace(faults.happen()));
      await this.#within(time.sleep(STEP_MS));
      this.#auditor.checkPlacement();
      await this.#auditor.checkReferences();
      this.#check();
    }
    faults.end();
    this.#trace('the faults end');
    await this.#cell.settle();
    if (this.#scaling) await this.#within(this.#scaling.finish(() => this.#table.write()));
    await this.#readAll(this.#cell);
    await this.#awaitErasures();
    await this.#restore();
    return {
      happened: faults.happened,
      simulatedMs: time.nowMs,
      leaptMs: time.leaptMs,
      rowsCompared: this.#table.rowsCompared,
      statements: this.#mutations.statements,
      erasures: this.#auditor.erasuresVerified,
      runs: this.schedule.runs,
      tables: this.#dropped.incarnations,
      restoredRows: this.#restored.rowsCompared,
      manifests: this.#auditor.manifests.size,
      markerChanges: this.#marked?.changes ?? 0,
      insertedRows: this.#inserted?.rowsCompared ?? 0,
      imports: this.#imported?.counts,
      alerts: this.alerts?.fired ?? 0,
      merges: this.#merged?.moves.acknowledged ?? 0,
      repairs: this.#repaired?.repairs ?? 0,
      lateRequests: this.#late?.requests ?? 0,
      concurrent: this.#concurrent?.counts ?? {},
      stepsWithRoles: this.#scaling?.stepsWithRoles ?? 0,
      addedShardEntries: this.#scaling?.addedShardEntries ?? 0,
    };
  }

  async #readAll(cell: SimCell): Promise<void> {
    await this.#within(Promise.all([this.#mutations.settled(), this.#dropped.settled()]));
    await this.#within(this.#ground.time.sleep(STEP_MS));
    this.#auditor.checkPlacement();
    await this.#auditor.checkReferences();
    await this.#within(this.#table.readAll());
    await this.#within(this.#table.readRecent());
    await this.#within(this.#mutations.check());
    await this.#within(this.#dropped.check());
    await this.#within(this.#restored.check());
    if (this.#archived) await this.#within(this.#archived.check());
    if (this.#inserted) await this.#within(this.#inserted.check());
    if (this.#imported) await this.#within(this.#imported.check());
    if (this.#merged) await this.#within(this.#merged.check());
    if (this.#marked) await this.#within(this.#marked.check());
    if (this.#repaired) await this.#within(this.#repaired.check());
    if (this.#late) await this.#within(this.#late.check());
    if (this.#concurrent)
      await this.#ground.time.until(this.#concurrent.check(cell), 4 * RECOVERY_MS_MAX);
    if (this.alerts) await this.#ground.time.until(this.alerts.check(), 4 * RECOVERY_MS_MAX);
    // A scheduled run that has failed is retried after half a minute, and the next ones follow it.
    await this.#ground.time.until(this.schedule.check(), 2 * RECOVERY_MS_MAX);
    this.#check();
  }

  async #awaitErasures(): Promise<void> {
    const { time } = this.#ground;
    const untilMs = time.nowMs + 2 * RECOVERY_MS_MAX;
    while (this.#auditor.pendingErasure !== undefined && time.nowMs < untilMs) {
      await this.#within(time.sleep(STEP_MS));
    }
    const { pendingErasure } = this.#auditor;
    if (pendingErasure) this.#violations.push(`an erasure is never completed: ${pendingErasure}`);
    this.#check();
  }

  async #restore(): Promise<void> {
    await this.#within(this.#ground.time.sleep(BACKED_UP_MS));
    this.#cell.end();
    // A fork that starts before the times of a fast clock would seem to run beside its parent.
    this.#ground.time.leaptMs += JUMP_MINUTES_MAX * 60_000;
    const ground = besides(this.#ground, this.#options.seed + 4);
    const { rows, objects } = await this.#within(restoreInto(ground));
    this.#trace(`another cell begins with a backup of ${rows} rows and ${objects} objects`);
    const cell = new SimCell(ground, this.#trace);
    try {
      await cell.settle();
      const sdk = this.#sdkOf(cell);
      for (const client of this.#clients) client.moveTo(sdk);
      this.#phase = 'after a restore';
      await this.#readAll(cell);
      // The new cell continues the backup on its own timeline, which a restore must then choose.
      await this.#within(this.#table.write());
      await this.#within(ground.time.sleep(BACKED_UP_MS));
      const { timeline } = (await this.#within(newestPoint(ground))).candidate;
      if (timeline.origin?.ancestors.length !== 1)
        throw new Error('the restored cell has no timeline');
    } finally {
      cell.end();
    }
  }

  #sdkOf(cell: SimCell): SimSdk {
    const random = seededRandom(this.#options.seed + 3);
    const endpoint = () => cell.endpointFor(random);
    return new SimSdk({ time: this.#ground.time, random, endpoint, trace: this.#trace });
  }

  #check(): void {
    const reported = [...this.#clients, this.#auditor, this.#concurrent].flatMap(
      (each) => each?.violations ?? [],
    );
    const all = [...this.#violations, ...reported];
    if (all.length === 0) return;
    const when = `seed ${this.#options.seed}, ${this.#ground.time.nowMs} ms, ${this.#phase}`;
    throw new Error(`${when}: ${all.join('\n')}`);
  }

  /** Clients act at random moments of a step, so that faults begin in the middle of their work. */
  #startClients(): void {
    const [archived, inserted, repaired] = [this.#archived, this.#inserted, this.#repaired];
    const acts = [
      ...Array.from({ length: this.#random.integer(8) }, () => () => this.#table.write()),
      ...Array.from({ length: this.#random.integer(4) }, () => () => this.#table.ask()),
      ...(this.#options.mutates === false ? [] : [() => this.#mutations.burst()]),
      ...(this.#random.integer(3) === 0 ? [() => this.#dropped.act()] : []),
      ...(this.#options.bug === undefined ? [() => this.#restored.act()] : []),
      ...(archived ? [() => archived.act()] : []),
      ...(inserted && this.#random.integer(2) === 0 ? [() => inserted.act()] : []),
      ...(this.#imported ? [() => this.#imported!.act()] : []),
      ...(this.#merged ? [() => this.#merged!.act()] : []),
      ...(this.#marked ? [() => this.#marked!.act()] : []),
      ...(repaired ? [() => repaired.act()] : []),
      ...(this.#late ? [() => this.#late!.act()] : []),
      ...(this.alerts ? [() => this.alerts!.act()] : []),
      ...(this.#concurrent ? [() => this.#concurrent!.act()] : []),
    ];
    for (const act of acts) {
      this.#ground.time.after(this.#random.integer(STEP_MS), () => this.#inBackground(act()));
    }
  }

  #inBackground(work: Promise<void>): void {
    work.catch((error: unknown) => this.#violations.push(`a client gives up: ${textOf(error)}`));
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
