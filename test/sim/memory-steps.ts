/**
 * The simulation's steps that make memory short, and the invariants that hold afterwards.
 *
 *   pressure   the budget sees a large resident size for the next steps. If the pressure is
 *              sustained, large rows fill the store, and maintenance fails for lack of memory
 *   log again  seals fail, and their rows move to the end of the WAL
 *   backfill   a seal of many rows succeeds only in smaller slices, and half of them are deleted
 */
import { SCAN_ROWS_MAX } from '../../src/engine/api.ts';
import { objectWeight } from '../../src/maintenance/policy/object-size.ts';
import { generationsOf, type Tile } from '../../src/tiles/api.ts';
import { INJECTED } from './in-place-sealer.ts';
import { checkReleased } from './invariants.ts';
import { SHAPES, type Shape } from './record-source.ts';
import type { RowsStatement } from './sim-change.ts';
import type { SimRecord } from './sim-record.ts';
import type { Ground, World } from './world.ts';

/** The operations of the simulation, which also keep the model up to date. */
export interface MemoryStepsDeps<Table> {
  world(): World;
  anyTable(): Table;
  records(table: Table, shape: Shape | undefined): readonly SimRecord[];
  backfill(count: number): readonly SimRecord[];
  /** Resolves with false if the request was throttled. */
  write(table: Table, records: readonly SimRecord[]): Promise<boolean>;
  changeRows(table: Table, statement: RowsStatement): Promise<void>;
  settle(): Promise<void>;
  restart(): Promise<void>;
  recreate(table: Table): Promise<void>;
  finishQueries(): Promise<void>;
  fail(what: string): never;
}

/** Far more requests with large rows than the store can hold. */
const FILL_REQUESTS_MAX = 300;
const REQUEST_RECORDS_MAX = 100;

export class MemorySteps<Table extends string> {
  readonly #ground: Ground;
  readonly #deps: MemoryStepsDeps<Table>;
  /** The number of steps until the pressure ends. */
  #stepsLeft = 0;

  constructor(ground: Ground, deps: MemoryStepsDeps<Table>) {
    this.#ground = ground;
    this.#deps = deps;
  }

  /** The shape of the next request. It has small rows unless there is pressure. */
  anyShape(): Shape | undefined {
    const { random } = this.#ground;
    return this.#stepsLeft > 0 ? SHAPES[random.integer(SHAPES.length + 1)] : undefined;
  }

  /** Severe pressure is sustained, and includes a restart with more rows than fit. */
  async applyPressure({ isSevere = false } = {}): Promise<void> {
    const { random, simMemory } = this.#ground;
    if (isSevere) await this.releasePressure();
    else if (this.#stepsLeft > 0) return;
    this.#stepsLeft = 4 + random.integer(8);
    const milder = isSevere ? undefined : (['high', 'critical'] as const)[random.integer(5)];
    const pressure = milder ?? 'sustained';
    // A store that was filled before the pressure began is far above its reduced limit.
    const isOverfull = pressure === 'sustained' && (isSevere || random.integer(3) === 0);
    if (isOverfull) {
      await this.#fill(0.35);
      await this.#failSeals();
      await this.#fill(0.7);
    }
    simMemory.pressure = pressure;
    simMemory.notify(this.#deps.world().budget);
    if (pressure !== 'sustained') return;
    if (isOverfull && (isSevere || random.integer(2) === 0)) {
      await this.#deps.restart();
      await this.#deps.settle();
    }
    await this.#fill();
    await this.#abandonCompaction();
    if (random.integer(2) === 0) await this.#failScheduledSeals();
  }

  async afterStep(): Promise<void> {
    if (this.#stepsLeft === 1) await this.releasePressure();
    else if (this.#stepsLeft > 1) this.#stepsLeft--;
    // A server's scheduler would have run by now.
    else if (this.#deps.world().memory.isFull()) await this.#deps.settle();
  }

  /** Ends the pressure, seals all hot rows, and checks that their memory has been returned. */
  async releasePressure(): Promise<void> {
    const { simMemory, settings } = this.#ground;
    const deps = this.#deps;
    if (this.#stepsLeft === 0) return;
    this.#stepsLeft = 0;
    simMemory.pressure = 'normal';
    const world = deps.world();
    simMemory.notify(world.budget);
    await deps.finishQueries();
    await deps.settle();
    const table = deps.anyTable();
    if (!(await deps.write(table, deps.records(table, undefined)))) {
      deps.fail('a write is throttled although the pressure has ended');
    }
    for (const tile of this.#tiles()) {
      if (generationsOf(tile).length > 0) await world.work.seal(tile.id);
    }
    const objects = this.#tiles().flatMap((tile) => tile.objects);
    for (const object of objects) {
      const least = Math.max(object.rows, settings.objectRowsMax / 2);
      if (objectWeight(object, settings) > least) simMemory.counters.objectsSizedByBytes++;
    }
    const violations = checkReleased(world);
    if (simMemory.delaying > 0) violations.push(`${simMemory.delaying} writes are still delayed`);
    if (violations.length > 0) deps.fail(`after memory pressure: ${violations.join('\n')}`);
  }

  /** Writes, seals and deletes more rows than the smallest slice of a seal has. */
  async backfill(): Promise<void> {
    const { random } = this.#ground;
    const deps = this.#deps;
    await this.releasePressure();
    await deps.finishQueries();
    const { sealer, workWith } = deps.world();
    const sealAll = async (): Promise<void> => {
      const work = workWith({ objectRowsMax: 4 * SCAN_ROWS_MAX, objectBytesMax: 2 ** 28 });
      for (const tile of this.#tiles()) {
        if (generationsOf(tile).length > 0) await work.seal(tile.id);
      }
    };
    await sealAll();
    const table = deps.anyTable();
    const records = deps.backfill(SCAN_ROWS_MAX + 1 + random.integer(200));
    for (let from = 0; from < records.length; from += REQUEST_RECORDS_MAX) {
      const isStored = await deps.write(table, records.slice(from, from + REQUEST_RECORDS_MAX));
      if (!isStored) deps.fail('a backfill into an empty store is throttled');
    }
    sealer.fault = { kind: 'large slices', piece: 1 + random.integer(2) };
    await sealAll();
    sealer.fault = undefined;
    const holds = ({ dimensions }: SimRecord) => dimensions['host'] === 'bulk0';
    await deps.changeRows(table, {
      sql: `DELETE FROM sim.${table} WHERE host = 'bulk0'`,
      change: { kind: 'delete', holds },
    });
    // These rows and their columns would slow down all later steps.
    await deps.recreate(table);
  }

  /** Writes large rows until this share of the store is in use, or else until it throttles. */
  async #fill(share = Number.POSITIVE_INFINITY): Promise<void> {
    const deps = this.#deps;
    for (let requests = 0; requests < FILL_REQUESTS_MAX; requests++) {
      if (deps.world().memory.isFull(share)) return;
      const table = deps.anyTable();
      // Long strings fill the store with the fewest rows.
      const shape = requests % 2 === 0 ? 'long strings' : this.anyShape();
      if (!(await deps.write(table, deps.records(table, shape)))) return;
    }
    deps.fail('the memory store does not throttle writes');
  }

  async #abandonCompaction(): Promise<void> {
    const { sealer, work } = this.#deps.world();
    const tile = this.#tiles().find(({ objects }) => objects.length > 0);
    if (tile === undefined) return;
    sealer.fault = { kind: 'abandon', checkpoint: 1 + this.#ground.random.integer(8) };
    await work.run(tile.id, { kind: 'compact', keys: tile.objects.map(({ key }) => key) });
    sealer.fault = undefined;
  }

  /** Lets all seals fail, so that the rows are logged again, and the WAL truncated before them. */
  async logAgain(): Promise<void> {
    await this.#failSeals();
    const { work, log, memory } = this.#deps.world();
    const end = log.next;
    for (const { id } of this.#tiles().filter((tile) => generationsOf(tile).length > 0))
      await work.logAgain(id);
    const needed = this.#tiles()
      .flatMap(generationsOf)
      .map((generation) => memory.usageOf(generation)?.firstEntry ?? end);
    if (needed.some((entry) => entry < end)) this.#deps.fail('old entries are still needed');
    if (this.#ground.random.integer(2) === 0) await this.#deps.restart();
  }

  /** Leaves the hot rows in frozen generations, while writes continue into new ones. */
  async #failSeals(): Promise<void> {
    const { sealer, work } = this.#deps.world();
    sealer.fault = { kind: 'all slices', piece: 1 };
    for (const { id } of this.#tiles().filter(({ active }) => active !== undefined)) {
      await work.seal(id, { roll: true }).catch((error: Error) => {
        if (error.message !== INJECTED) throw error;
      });
    }
    sealer.fault = undefined;
  }

  /** Lets the scheduler try to free memory while the engine has none. A later step retries. */
  async #failScheduledSeals(): Promise<void> {
    const { sealer, scheduler, faults } = this.#deps.world();
    const { random } = this.#ground;
    sealer.fault = { kind: 'all slices', piece: random.integer(3) === 0 ? 2 : 1 };
    await scheduler.settle();
    sealer.fault = undefined;
    const others = faults.filter(
      (logged) => (logged as [{ err?: Error }])[0]?.err?.message !== INJECTED,
    );
    faults.splice(0, faults.length, ...others);
  }

  #tiles(): readonly Tile[] {
    const { state } = this.#deps.world().catalog;
    return [...state.tables.keys()].flatMap((table) => state.tiles.within(table));
  }
}
