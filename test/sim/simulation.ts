/**
 * A random run over several tables, compared with the model every few steps. Each step is one of:
 *
 *   writes       one request; or many at once, concurrent with background work
 *   loads        a bulk load, alone or beside writes and background work
 *   maintenance  the scheduler runs until idle; a seal, cut, compaction or merge of a random tile
 *   changes      retention, magnetic writes, the clock, a re-created table; rows by statements,
 *                including expired ones
 *   memory       pressure that lasts some steps; seals that run out of memory (memory-steps.ts)
 *   exits        a restart; a kill during writes, a statement or a load, at a random point
 *
 * Queries are opened in one step and read some steps later. The seed determines everything except
 * the order in which the engine's threads finish.
 */

import { assert } from '../../src/base/assert.ts';
import type { Random } from '../../src/host/random.ts';
import { CRASH_POINTS, tileSettings } from '../../src/maintenance/api.ts';
import { spaceOf } from '../../src/memory/api.ts';
import { UNSPLIT } from '../../src/tiles/api.ts';
import { SMALL_LOADS } from '../support/components/bulk-loads.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { checkFreed, checkTrimmed, treeFaults, untidiness } from './invariants.ts';
import { MemorySteps } from './memory-steps.ts';
import { RecordSource, type RecordWishes } from './record-source.ts';
import { changeBy, type RowsStatement, randomChange } from './sim-change.ts';
import { loadInto, type SimLoad } from './sim-load.ts';
import { turn } from './sim-logs.ts';
import { type MemoryCounters, STORE_BYTES_MAX } from './sim-memory.ts';
import { everything, lastRows, type OpenQuery, openQuery, randomQuery } from './sim-query.ts';
import { keyOf, type SimRecord, seriesOf } from './sim-record.ts';
import { sealBusiestTile, workOnRandomTiles } from './sim-tile-work.ts';
import { type Send, senderOf, type WriteResponse } from './sim-write.ts';
import { TableModel, type TableRules } from './table-model.ts';
import { type Ground, newGround, openWorld, type World } from './world.ts';

/** The names of the tables. `beta` has a partition key of its own. */
const TABLES = ['alpha', 'beta'] as const;
type TableName = (typeof TABLES)[number];
const KEY_DIMENSION: Readonly<Record<TableName, string | undefined>> = {
  alpha: undefined,
  beta: 'region',
};

const SEAL_POINTS = CRASH_POINTS.filter((point) => point.startsWith('seal'));

type Step = readonly [name: string, act: () => Promise<void>];

interface LaterQuery {
  readonly query: OpenQuery;
  readonly expected: readonly string[];
  readonly step: number;
}

interface SentWrite {
  readonly table: TableName;
  readonly records: readonly SimRecord[];
  readonly answer: Promise<WriteResponse>;
}

export interface SimulationOptions {
  readonly seed: number;
  readonly steps: number;
  /** Number of steps between random queries. All rows are read after five times as many steps. */
  readonly leisure: number;
  readonly onStep?: (step: string) => void;
}

export async function simulate(options: SimulationOptions): Promise<SimulationReport> {
  const random = seededRandom(options.seed);
  const hotRows = 40 + random.integer(160);
  const settings = {
    ...tileSettings({ hotRowsMax: hotRows, shards: 1, storeBytesMax: STORE_BYTES_MAX }),
    objectRowsMax: 40 + random.integer(400),
    objectBytesMax: 20_000 + random.integer(40_000),
    rowsPerSecondMax: 50 + random.integer(400),
    splitPartsMax: 3,
    // Some runs have constant memory pressure, or a WAL that is too long.
    ...(random.integer(4) === 0 && { pressureBegin: 0.4, pressureEnd: 0.25 }),
    ...(random.integer(4) === 0 && { logBytesMax: 40_000 }),
  };
  const ground = await newGround(random, settings);
  const simulation = new Simulation(ground, random, options);
  await simulation.run();
  await ground.leave();
  return simulation.report;
}

export interface SimulationReport {
  readonly steps: Record<string, number>;
  readonly memory: MemoryCounters;
  rowsCompared: number;
  /** The rows that were in re-tiled objects when a whole table was compared. */
  retiledRowsCompared: number;
  /** The rows that loads have stored without the write path. */
  rowsLoadedDirectly: number;
  tilesMax: number;
  objectsMax: number;
}

class Simulation {
  readonly report: SimulationReport;
  readonly #ground: Ground;
  readonly #random: Random;
  readonly #options: SimulationOptions;
  readonly #source: RecordSource;
  readonly #models = new Map<TableName, TableModel>();
  readonly #memorySteps: MemorySteps<TableName>;
  /** Tables that have refused a write since they were last compared with the model. */
  readonly #throttled = new Set<TableName>();
  #later: LaterQuery[] = [];
  #world!: World;
  #send!: Send;
  #step = 0;

  constructor(ground: Ground, random: Random, options: SimulationOptions) {
    this.#ground = ground;
    this.#random = random;
    this.#options = options;
    this.#source = new RecordSource(random);
    const memory = ground.simMemory.counters;
    this.report = {
      steps: {},
      memory,
      rowsCompared: 0,
      retiledRowsCompared: 0,
      rowsLoadedDirectly: 0,
      tilesMax: 0,
      objectsMax: 0,
    };
    this.#memorySteps = new MemorySteps(ground, {
      world: () => this.#world,
      anyTable: () => this.#anyTable(),
      write: (table, records) => this.#writeRecords(table, records),
      records: (table, shape) =>
        this.#records(table, { isDistinct: false, isNarrow: false, shape }),
      backfill: (count) => this.#source.backfill(this.#now, count),
      changeRows: (table, statement) => this.#changeRows(table, statement),
      settle: () => this.#settle(),
      recreate: (table) => this.#recreate(table),
      restart: () => this.#restart(),
      finishQueries: () => this.#finishQueries(),
      fail: (what) => this.#fail(what),
    });
  }

  async run(): Promise<void> {
    await this.#open();
    await this.#world.catalog.own.createDatabase({ name: 'sim', region: 'us-east-1' });
    for (const table of TABLES) await this.#create(table);
    const planned = this.#plan();
    for (this.#step = 1; this.#step <= this.#options.steps; this.#step++) {
      const [name, act] = planned.get(this.#step) ?? this.#choose();
      this.report.steps[name] = (this.report.steps[name] ?? 0) + 1;
      this.#options.onStep?.(`${this.#step} ${name}`);
      await act();
      await this.#memorySteps.afterStep();
      await this.#check();
    }
    await this.#end();
  }

  /** Returns the steps that are rare or expensive, but that every run has, by their numbers. */
  #plan(): ReadonlyMap<number, Step> {
    const third = Math.ceil(this.#options.steps / 3);
    const pressure = 2 * third + this.#random.integer(Math.ceil(third / 2));
    return new Map<number, Step>([
      [this.#options.steps, ['change expired rows', () => this.#changeExpiredRows()]],
      [1 + this.#random.integer(third), ['backfill', () => this.#memorySteps.backfill()]],
      [pressure, ['pressure', () => this.#memorySteps.applyPressure({ isSevere: true })]],
      [pressure + 1, ['kill', () => this.#kill()]],
      [pressure + 2, ['change rows', () => this.#changeRows()]],
    ]);
  }

  #choose(): Step {
    // Pressure lasts only a few steps, so the rare steps that it may disturb become more likely.
    const boost = this.#isUnderPressure ? 10 : 1;
    const weighted: readonly (readonly [number, string, () => Promise<void>])[] = [
      [560, 'write', () => this.#write()],
      [3, 'pressure', () => this.#memorySteps.applyPressure()],
      [10, 'log again', () => this.#memorySteps.logAgain()],
      [60 * boost, 'burst', () => this.#burst()],
      [50, 'load', () => this.#load()],
      [10, 'killed load', () => this.#killLoading()],
      [40, 'settle', () => this.#settle()],
      [40, 'tile work', () => workOnRandomTiles(this.#world, this.#anyTable(), this.#random)],
      [60, 'query later', () => this.#queryLater()],
      [60, 'minutes', () => this.#advance(1 + this.#random.integer(20))],
      [20, 'hours', () => this.#advance(60 * (1 + this.#random.integer(8)))],
      [18, 'days', () => this.#advance(24 * 60 * (1 + this.#random.integer(3)))],
      [14, 'retention', () => this.#changeRules()],
      [10, 'delete', () => this.#recreate()],
      [30 * boost, 'change rows', () => this.#changeRows()],
      [8 * boost, 'killed change', () => this.#killChanging()],
      [8 * boost, 'restart', () => this.#restart()],
      [12 * boost, 'kill', () => this.#kill()],
    ];
    const total = weighted.reduce((sum, [weight]) => sum + weight, 0);
    let at = this.#random.integer(total);
    for (const [weight, name, act] of weighted) {
      if (at < weight) return [name, act];
      at -= weight;
    }
    throw new Error('weights are positive');
  }

  get #isUnderPressure(): boolean {
    return this.#ground.simMemory.pressure === 'sustained';
  }

  get #now(): bigint {
    return BigInt(this.#ground.clock.nowMs()) * 1_000_000n;
  }

  #model(table: TableName): TableModel {
    return this.#models.get(table)!;
  }

  #anyTable(): TableName {
    return TABLES[this.#random.integer(TABLES.length)]!;
  }

  async #open(): Promise<void> {
    this.#world = await openWorld(this.#ground);
    const { faults } = this.#world;
    if (faults.length > 0) this.#fail(`recovery failed: ${JSON.stringify(faults, errorText)}`);
    this.#send = senderOf(this.#world);
    for (const model of this.#models.values()) model.forgetGenerations();
  }

  // --- writes ---

  #records(
    table: TableName,
    options: Pick<RecordWishes, 'isDistinct' | 'isNarrow' | 'shape'>,
  ): SimRecord[] {
    const model = this.#model(table);
    const { memoryHours, magneticDays } = model.rules;
    const wishes = { nowNanos: this.#now, memoryHours, magneticDays, stored: model.rows };
    return this.#source.batch({ ...wishes, ...options }).filter((record) => model.isUsable(record));
  }

  async #write(): Promise<void> {
    const table = this.#anyTable();
    const shape = this.#memorySteps.anyShape();
    await this.#writeRecords(
      table,
      this.#records(table, { isDistinct: false, isNarrow: false, shape }),
    );
  }

  /** Resolves with false if the request was throttled. */
  async #writeRecords(table: TableName, records: readonly SimRecord[]): Promise<boolean> {
    if (records.length === 0) return true;
    const response = await this.#send(table, records);
    this.#accept(table, records, response, true);
    return !('isThrottled' in response);
  }

  #accept(
    table: TableName,
    records: readonly SimRecord[],
    answer: WriteResponse,
    isQuiet: boolean,
  ): void {
    if ('error' in answer) throw answer.error;
    if ('isThrottled' in answer) {
      this.report.memory.throttledWrites++;
      this.#throttled.add(table);
      return;
    }
    const { catalog } = this.#world;
    const { id } = catalog.own.table({ database: 'sim', table });
    const generationOf = (record: SimRecord): number | undefined => {
      if (!isQuiet) return undefined;
      const { high, low } = spaceOf(seriesOf(record, KEY_DIMENSION[table]));
      const space = (BigInt(high) << 32n) | BigInt(low);
      return catalog.state.tiles.at(id, space, record.time)?.active;
    };
    const around = { nowNanos: this.#now, generationOf };
    const faults = this.#model(table).written(records, answer.rejected, around);
    if (faults.length > 0) this.#fail(`answers of ${table}:\n${faults.join('\n')}`);
  }

  /** Sends several requests at once, with different keys, while background work runs. */
  async #burst(): Promise<void> {
    const isQuiet = this.#random.integer(4) === 0;
    const work = isQuiet ? Promise.resolve() : this.#anyWork();
    const sent: SentWrite[] = [];
    await this.#sendMany(2 + this.#random.integer(8), { isDistinct: false, sent });
    await work;
    for (const { table, records, answer } of sent) {
      this.#accept(table, records, (await answer)!, isQuiet);
    }
  }

  async #sendMany(
    requests: number,
    options: { isDistinct: boolean; sent: SentWrite[]; taken?: Set<string> },
  ): Promise<void> {
    const { isDistinct, sent, taken = new Set<string>() } = options;
    const isNarrow = this.#random.integer(2) === 0;
    for (let at = 0; at < requests; at++) {
      const table = this.#anyTable();
      const shape = this.#memorySteps.anyShape();
      const records = this.#records(table, { isDistinct, isNarrow, shape }).filter((record) => {
        const key = `${table} ${keyOf(record)}`;
        return !taken.has(key);
      });
      for (const record of records) taken.add(`${table} ${keyOf(record)}`);
      if (records.length === 0) continue;
      sent.push({ table, records, answer: this.#send(table, records) });
      for (let turns = this.#random.integer(3); turns > 0; turns--) {
        await turn();
      }
    }
  }

  // --- loads ---

  #anyLoad(isDistinct: boolean): SimLoad & { readonly table: TableName } {
    const table = this.#anyTable();
    const version = BigInt(1 + this.#random.integer(3));
    const wishes = { isDistinct, isNarrow: this.#random.integer(3) === 0 };
    const batches = Array.from({ length: 1 + this.#random.integer(12) }, () =>
      this.#records(table, wishes).map((record) => ({ ...record, version })),
    );
    return { table, batches, version };
  }

  async #load(): Promise<void> {
    const load = this.#anyLoad(true);
    const [world, model, records] = [this.#world, this.#model(load.table), load.batches.flat()];
    const isQuiet = this.#random.integer(2) === 0;
    const work = isQuiet ? undefined : this.#anyWork();
    const loading = loadInto(world, world.newBulkLoads(SMALL_LOADS), load);
    const sent: SentWrite[] = [];
    const taken = new Set(records.map((record) => `${load.table} ${keyOf(record)}`));
    for (let requests = isQuiet ? 0 : 6; requests > 0; requests--) {
      for (let turns = this.#random.integer(300); turns > 0; turns--) await turn();
      await this.#sendMany(1, { isDistinct: true, sent, taken });
    }
    const [report] = await Promise.all([loading, work]);
    for (const one of sent) this.#accept(one.table, one.records, await one.answer, false);
    model.forgetGenerations();
    if (report === undefined) return await this.#takeUnanswered(load.table, records);
    this.report.rowsLoadedDirectly += report.direct;
    const faults = model.loaded(records, report.rejected, this.#now);
    if (faults.length > 0) this.#fail(`a load into ${load.table}:\n${faults.join('\n')}`);
  }

  /** Kills the world during a load, which may have stored any of its rows. */
  async #killLoading(): Promise<void> {
    await this.#finishQueries();
    const [world, load] = [this.#world, this.#anyLoad(true)];
    const points = CRASH_POINTS.filter((point) => point.startsWith('load'));
    world.dieAt(points[this.#random.integer(points.length)]);
    let isOver = false;
    const end = () => {
      isOver = true;
    };
    loadInto(world, world.newBulkLoads(SMALL_LOADS), load).then(end, end);
    while (!isOver && !world.isDead) await turn();
    await world.kill();
    await this.#open();
    await this.#takeUnanswered(load.table, load.batches.flat());
    const found = await untidiness(this.#world);
    if (found.length > 0) this.#fail(`after a killed load: ${found.join('\n')}`);
  }

  async #takeUnanswered(table: TableName, records: readonly SimRecord[]): Promise<void> {
    const found = new Set(await this.#open_(everything(table).sql).rows());
    this.#model(table).unanswered(records, found, this.#now);
  }

  // --- upkeep ---

  async #settle(): Promise<void> {
    const { scheduler, faults } = this.#world;
    await scheduler.settle();
    if (faults.length > 0) this.#fail(`tile work failed: ${JSON.stringify(faults, errorText)}`);
    for (const model of this.#models.values()) model.passTime(this.#now);
    if (this.#later.length === 0) {
      const found = await untidiness(this.#world);
      if (found.length > 0) this.#fail(found.join('\n'));
    }
  }

  /** Runs one task at a time, as the maintenance scheduler does. */
  async #anyWork(): Promise<void> {
    const { scheduler } = this.#world;
    const kind = this.#random.integer(6);
    if (kind === 0) {
      this.#world.beat();
      for (let turns = this.#random.integer(20); turns > 0; turns--) await turn();
    }
    if (kind < 3) return await scheduler.settle();
    await workOnRandomTiles(this.#world, this.#anyTable(), this.#random);
  }

  // --- changes ---

  async #advance(minutes: number): Promise<void> {
    this.#ground.clock.advance(minutes * 60_000);
    for (const model of this.#models.values()) model.passTime(this.#now);
    if (this.#random.integer(3) === 0) await this.#settle();
  }

  #anyRules(): TableRules {
    return {
      memoryHours: 1 + this.#random.integer(24),
      magneticDays: 1 + this.#random.integer(4),
      magneticWrites: this.#random.integer(4) > 0,
    };
  }

  async #setRules(table: TableName, rules: TableRules): Promise<void> {
    await this.#world.catalog.own.updateTable({ database: 'sim', table, ...settingsOf(rules) });
    this.#model(table).rules = rules;
    this.#model(table).passTime(this.#now);
  }

  async #changeRules(table = this.#anyTable(), rules = this.#anyRules()): Promise<void> {
    const model = this.#model(table);
    await this.#setRules(table, rules);
    await this.#settle();
    const { sql, expected } = everything(table);
    const found = await this.#open_(sql).rows();
    model.takeBack(new Set(found), this.#now);
    this.#compare(`with a new retention, ${sql}`, found, expected(model.rows));
  }

  /** Lets rows expire, runs statements while they are still stored, and shows them again. */
  async #changeExpiredRows(): Promise<void> {
    for (const table of TABLES) {
      const { rules } = this.#model(table);
      await this.#setRules(table, { ...rules, memoryHours: 1, magneticDays: 1 });
      await this.#advance(60 * (1 + this.#random.integer(20)));
      for (let count = 0; count < 4; count++) await this.#changeRows(table);
      await this.#changeRules(table, { ...rules, magneticDays: rules.magneticDays + 1 });
    }
  }

  async #create(table: TableName): Promise<void> {
    const rules = this.#anyRules();
    const name = KEY_DIMENSION[table];
    await this.#world.catalog.own.createTable({
      database: 'sim',
      table,
      ...settingsOf(rules),
      ...(name !== undefined && {
        partitionKey: { kind: 'dimension', name, enforcement: 'OPTIONAL' } as const,
      }),
    });
    this.#models.set(table, new TableModel(rules));
  }

  /** Deletes and re-creates a table, sometimes during writes and background work. */
  async #recreate(table = this.#anyTable()): Promise<void> {
    const isBusy = this.#random.integer(2) === 0;
    const work = isBusy ? sealBusiestTile(this.#world, table) : Promise.resolve();
    const sent: SentWrite[] = [];
    if (isBusy) await this.#sendMany(3, { isDistinct: false, sent });
    for (let turns = this.#random.integer(200); isBusy && turns > 0; turns--) await turn();
    await this.#world.catalog.own.deleteTable({ database: 'sim', table });
    for (const { table: written, records, answer } of sent) {
      const outcome = await answer;
      if (written !== table) this.#accept(written, records, outcome, false);
      else if ('error' in outcome) {
        const { name } = outcome.error as Error;
        assert(name === 'ResourceNotFoundException', `a write was answered with ${outcome.error}`);
      }
    }
    await work;
    await this.#create(table);
  }

  /** Changes some rows, now and then while background work replaces their objects. */
  async #changeRows(table = this.#anyTable(), statement?: RowsStatement): Promise<void> {
    if (statement === undefined && !this.#isWritten(table)) return;
    const { sql, change } = statement ?? randomChange(this.#random, table, this.#now);
    const work = this.#random.integer(2) === 0 ? this.#world.scheduler.settle() : undefined;
    if (this.#isUnderPressure) this.report.memory.mutationsUnderPressure++;
    const rows = await changeBy(this.#ground, this.#world, sql);
    await work;
    const { sql: all, expected } = everything(table);
    const found = await this.#open_(all).rows();
    const changed = this.#model(table).changed(change, this.#now, new Set(found));
    if (rows !== changed) this.#fail(`${sql}: ${rows} rows, not ${changed}`);
    this.#compare(sql, found, expected(this.#model(table).rows));
  }

  // --- ends ---

  /** Kills the world during a mutation, which must change all of its rows or none. */
  async #killChanging(): Promise<void> {
    const table = this.#anyTable();
    if (!this.#isWritten(table)) return;
    await this.#finishQueries();
    const world = this.#world;
    const points = CRASH_POINTS.filter((point) => /^(change|seal)/.test(point));
    world.dieAt(points[this.#random.integer(points.length)]);
    const { sql, change } = randomChange(this.#random, table, this.#now);
    let state: 'open' | 'answered' | 'failed' = 'open';
    changeBy(this.#ground, world, sql).then(
      () => {
        state = 'answered';
      },
      () => {
        state = 'failed';
      },
    );
    while (state === 'open' && !world.isDead) await turn();
    await world.kill();
    await this.#open();
    const model = this.#model(table);
    model.passTime(this.#now);
    const { sql: all, expected } = everything(table);
    const found = await this.#open_(all).rows();
    const isUndone = (state as string) !== 'answered' && isSame(found, expected(model.rows));
    if (isUndone) model.perhapsChanged(change, this.#now);
    else model.changed(change, this.#now, new Set(found));
    this.#compare(`a killed ${sql}`, found, expected(model.rows));
  }

  async #restart(): Promise<void> {
    await this.#finishQueries();
    await this.#world.stop();
    await this.#open();
  }

  async #kill(): Promise<void> {
    await this.#finishQueries();
    const world = this.#world;
    if (this.#isUnderPressure) this.report.memory.killsUnderPressure++;
    const isLed = this.#random.integer(3) > 0;
    const points = this.#random.integer(2) === 0 ? CRASH_POINTS : SEAL_POINTS;
    if (isLed) world.dieAt(points[this.#random.integer(points.length)]);
    let turns = isLed ? Number.POSITIVE_INFINITY : this.#random.integer(40);
    const endWaiting = () => {
      turns = 0;
    };
    const work =
      isLed && this.#random.integer(2) === 0
        ? sealBusiestTile(this.#world, this.#anyTable())
        : this.#anyWork();
    work.then(endWaiting, endWaiting);
    const sent: SentWrite[] = [];
    const sending = this.#sendMany(3, { isDistinct: true, sent });
    for (; turns > 0 && !world.isDead; turns--) await turn();
    await sending;
    await world.kill();
    const answers = new Map<unknown, WriteResponse>();
    for (const one of sent) void one.answer.then((answer) => answers.set(one, answer));
    await turn();
    await this.#open();
    for (const one of sent) {
      const answer = answers.get(one);
      if (answer !== undefined) this.#accept(one.table, one.records, answer, false);
    }
    for (const one of sent)
      if (!answers.has(one)) await this.#takeUnanswered(one.table, one.records);
    for (const model of this.#models.values()) model.passTime(this.#now);
    const found = await untidiness(this.#world);
    if (found.length > 0) this.#fail(`after a kill: ${found.join('\n')}`);
  }

  async #end(): Promise<void> {
    await this.#memorySteps.releasePressure();
    await this.#finishQueries();
    // By then all rows are late, and have waited long enough to be sealed.
    this.#ground.clock.advance(25 * 3_600_000);
    for (const model of this.#models.values()) model.passTime(this.#now);
    await this.#settle();
    this.#ground.clock.advance(3_600_000);
    for (const model of this.#models.values()) model.passTime(this.#now);
    // The sealer abandons some compactions, and the tile's further tasks then wait for a retry.
    for (let abandoned = -1; abandoned < this.report.memory.abandonedCompactions;) {
      abandoned = this.report.memory.abandonedCompactions;
      await this.#settle();
    }
    await this.#compareAll();
    const { memory, catalog, log, scheduler } = this.#world;
    const faults = [...checkFreed(memory), ...checkTrimmed(log)];
    // These hot rows must be removed with their table, including from the WAL.
    for (let writes = 0; writes < 4; writes++) await this.#write();
    for (const table of TABLES) await catalog.own.deleteTable({ database: 'sim', table });
    await scheduler.settle();
    faults.push(...(await untidiness(this.#world)), ...checkTrimmed(log));
    if (memory.usage().usedBytes > 0) faults.push(`${memory.usage().usedBytes} bytes are left`);
    if (faults.length > 0) this.#fail(faults.join('\n'));
    await this.#world.stop();
  }

  // --- queries ---

  #open_(sql: string): OpenQuery {
    const kernels = this.#random.integer(2) === 0;
    return openQuery(this.#ground, this.#world, { sql, kernels });
  }

  #isWritten(table: TableName): boolean {
    const { schema } = this.#world.catalog.own.table({ database: 'sim', table });
    const columns = ['host', 'region', 'measure_value::bigint', 'measure_value::varchar'];
    return columns.every((name) => schema.column(name));
  }

  async #queryLater(): Promise<void> {
    const table = this.#anyTable();
    if (!this.#isWritten(table)) return;
    const query = randomQuery(this.#random, table, this.#now);
    const expected = query.expected(this.#model(table).rows);
    const step = this.#step + this.#random.integer(25);
    this.#later.push({ query: this.#open_(query.sql), expected, step });
  }

  async #finishQueries(until = Number.POSITIVE_INFINITY): Promise<void> {
    const due = this.#later.filter(({ step }) => step <= until);
    this.#later = this.#later.filter(({ step }) => step > until);
    for (const { query, expected } of due) this.#compare(query.sql, await query.rows(), expected);
  }

  async #check(): Promise<void> {
    for (const model of this.#models.values()) model.passTime(this.#now);
    await this.#finishQueries(this.#step);
    for (const table of this.#throttled) {
      const { sql, expected } = everything(table);
      const found = await this.#open_(sql).rows();
      this.#compare(`after throttling, ${sql}`, found, expected(this.#model(table).rows));
    }
    this.#throttled.clear();
    const table = this.#anyTable();
    if (this.#random.integer(this.#options.leisure) === 0 && this.#isWritten(table)) {
      const query = randomQuery(this.#random, table, this.#now);
      const rows = await this.#open_(query.sql).rows();
      this.#compare(query.sql, rows, query.expected(this.#model(table).rows));
    }
    if (this.#step % (5 * this.#options.leisure) === 0) await this.#compareAll();
  }

  /** The first query finds the cache as earlier steps have left it, and the last one updated. */
  async #compareLastRows(table: TableName): Promise<void> {
    for (const isRanked of [false, true, true]) {
      const { sql, expected } = lastRows(` FROM sim.${table}`, isRanked);
      const rows = await openQuery(this.#ground, this.#world, { sql, kernels: true }).rows();
      this.#compare(sql, rows, expected(this.#model(table).rows));
      await this.#world.lastValueCache.settled();
    }
  }

  async #compareAll(): Promise<void> {
    for (const table of TABLES) {
      const { sql, expected } = everything(table);
      this.#compare(sql, await this.#open_(sql).rows(), expected(this.#model(table).rows));
      if (this.#isWritten(table)) await this.#compareLastRows(table);
      const { tiles } = this.#world.catalog.state;
      const { id } = this.#world.catalog.own.table({ database: 'sim', table });
      const all = tiles.within(id);
      const faults = treeFaults(all);
      if (faults.length > 0) this.#fail(faults.join('\n'));
      const objects = all.reduce((sum, tile) => sum + tile.objects.length, 0);
      for (const { series, rows } of all.flatMap((tile) => tile.objects)) {
        if (series && series.slot !== UNSPLIT) this.report.retiledRowsCompared += rows;
      }
      this.report.tilesMax = Math.max(this.report.tilesMax, all.length);
      this.report.objectsMax = Math.max(this.report.objectsMax, objects);
    }
  }

  #compare(sql: string, found: readonly string[], expected: readonly string[]): void {
    this.report.rowsCompared += expected.length;
    if (isSame(found, expected)) return;
    const [left, right] = [new Set(found), new Set(expected)];
    const tooMany = found.filter((row, at) => !right.has(row) || found[at - 1] === row);
    const missing = expected.filter((row) => !left.has(row));
    const some = (rows: readonly string[]) =>
      `${rows.length}\n  ${rows
        .slice(0, 5)
        .map((row) => row.slice(0, 400))
        .join('\n  ')}`;
    this.#fail(`${sql}\ntoo many: ${some(tooMany)}\nmissing: ${some(missing)}`);
  }

  #fail(what: string): never {
    throw new Error(`seed ${this.#options.seed}, step ${this.#step}: ${what}`);
  }
}

function isSame(found: readonly string[], expected: readonly string[]): boolean {
  return found.length === expected.length && found.every((row, at) => row === expected[at]);
}

function settingsOf({ memoryHours, magneticDays, magneticWrites }: TableRules) {
  return {
    retention: { memoryHours, magneticDays },
    magneticWrites: { enabled: magneticWrites },
  };
}

function errorText(_: string, value: unknown): unknown {
  return value instanceof Error ? value.stack : value;
}
