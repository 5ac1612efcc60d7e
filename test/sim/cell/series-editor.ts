/**
 * A client that writes, deletes, restores, updates, moves, imports and erases the rows of its own
 * series in the shared table, while other clients do the same with theirs. An UPDATE adds to the
 * old values, so one that is executed twice shows.
 *
 * A request that may have been duplicated could take effect again later, and a statement with an
 * unknown outcome could take effect at any time. The client then leaves the series alone and starts
 * another one. It keeps checking the old series, whose possible states can no longer change.
 */
import { SeriesModel, type SeriesRows } from './series-model.ts';
import { type Executed, SHARED_TABLE, type SharedTable } from './shared-table.ts';

const HOUR_MS = 3_600_000;
/** Deleted rows can be restored for a day, by the clocks of the members. */
const RESTORABLE_MS = 23 * HOUR_MS;
/** A series is left alone once its oldest deletion has this age, as more hours may pass any time. */
const DELETION_AGE_MS_MAX = 10 * HOUR_MS;
/** A new dimension races with the planning of a statement, which takes a few milliseconds. */
const DIMENSION_DELAY_MS_MAX = 30;
/** Rows that are sent again race with the rewrite of an object. */
const RESEND_DELAY_MS_MAX = 150;

export type EditorAction = keyof ReturnType<SeriesEditor['actions']>;

/** A series that the client still changes. */
interface OpenSeries {
  readonly model: SeriesModel;
  /** The newest deleted value by time. */
  readonly deleted: Map<number, number>;
  firstDeletionMs: number | undefined;
}

/** What a statement should do to a series. */
interface Effect {
  readonly after: SeriesRows;
  /** The rows after a second execution, if that changes them. */
  readonly afterTwice?: SeriesRows;
  /** The number of changed rows that the statement should report. */
  readonly count?: number;
}

export class SeriesEditor {
  readonly #table: SharedTable;
  readonly #name: string;
  readonly #onErased: (host: string) => void;
  readonly #models: SeriesModel[] = [];
  #open: OpenSeries | undefined;
  #queue: Promise<void> = Promise.resolve();
  #queued = 0;

  /** `onErased` is called when a DELETE … PERMANENTLY of a whole series has been acknowledged. */
  constructor(table: SharedTable, name: string, onErased: (host: string) => void) {
    this.#table = table;
    this.#name = name;
    this.#onErased = onErased;
  }

  actions() {
    return {
      write: (series: OpenSeries) => this.#write(series, this.#table.sdk.random.integer(3)),
      'add dimension': () => this.#begin(this.#table.newDimension()),
      delete: (series: OpenSeries) => this.#delete(series),
      'delete and undo': (series: OpenSeries) => this.#deleteAndUndo(series),
      undelete: (series: OpenSeries) => this.#undelete(series),
      'undelete and resend': (series: OpenSeries) => this.#undeleteWhileResending(series),
      update: (series: OpenSeries) => this.#update(series),
      'update while a dimension is added': (series: OpenSeries) => this.#updateHotRows(series),
      move: (series: OpenSeries) => this.#move(series),
      import: (series: OpenSeries) => this.#import(series),
      erase: (series: OpenSeries) => this.#erase(series),
      check: () => this.check(),
    };
  }

  /** Performs the action unless the client is still busy with an earlier one. */
  act(action: EditorAction): Promise<void> {
    if (this.#queued > 0) return Promise.resolve();
    this.#queued += 1;
    this.#queue = this.#perform(action).finally(() => {
      this.#queued -= 1;
    });
    return this.#queue;
  }

  settled(): Promise<void> {
    return this.#queue;
  }

  async #perform(action: EditorAction): Promise<void> {
    if (this.#deletionAgeMs(this.#open) > DELETION_AGE_MS_MAX) this.#open = undefined;
    if (this.#open === undefined && action !== 'add dimension') await this.#begin();
    if (this.#open === undefined && action !== 'add dimension') return;
    await this.actions()[action](this.#open!);
  }

  #deletionAgeMs(series: OpenSeries | undefined): number {
    const { nowMs } = this.#table.sdk;
    return nowMs - (series?.firstDeletionMs ?? nowMs);
  }

  async #begin(extraDimension?: string): Promise<void> {
    this.#open = this.#newSeries(extraDimension);
    await this.#store(this.#open, this.#table.recentTimes());
  }

  /** The name ends with a period, so that it is never a prefix of another one. */
  #newSeries(extraDimension: string | undefined): OpenSeries {
    const model = new SeriesModel(`${this.#name}-${this.#table.nextId()}.`, extraDimension);
    this.#models.push(model);
    return { model, deleted: new Map(), firstDeletionMs: undefined };
  }

  /** Writes new rows, new versions of existing rows, or rows that were deleted. */
  #write(series: OpenSeries, kind: number): Promise<void> {
    const times = [[], [...series.model.rows.keys()], [...series.deleted.keys()]][kind]!;
    return this.#store(series, times.length > 0 ? this.#someOf(times) : this.#table.recentTimes());
  }

  async #store({ model }: OpenSeries, times: readonly number[]): Promise<void> {
    const v = this.#table.nextId();
    const { dimensions } = model;
    const isClean = await this.#table.write({ dimensions, times, measures: { v }, version: v });
    model.rows = withValue(model.rows, times, v);
    if (!isClean) this.#open = undefined;
  }

  #someOf(times: readonly number[]): readonly number[] {
    return times.filter((_, at) => at === 0 || this.#table.sdk.random.integer(2) === 0);
  }

  /** Returns a condition for all or some of the rows, and the times of those rows. */
  #condition({ model }: OpenSeries): { readonly where: string; readonly times: readonly number[] } {
    const all = [...model.rows.keys()];
    const sinceMs = all[this.#table.sdk.random.integer(2 * all.length + 1)];
    if (sinceMs === undefined) return { where: `host = '${model.host}'`, times: all };
    return {
      where: `host = '${model.host}' AND time >= from_milliseconds(${sinceMs})`,
      times: all.filter((time) => time >= sinceMs),
    };
  }

  /** Resolves with the id of the mutation, unless its outcome is unknown. */
  async #delete(series: OpenSeries): Promise<string | undefined> {
    const { where, times } = this.#condition(series);
    const before = series.model.rows;
    series.firstDeletionMs ??= this.#table.sdk.nowMs;
    const sql = `DELETE FROM ${SHARED_TABLE} WHERE ${where} RETURNING mutation_id`;
    const after = without(before, times);
    const { result } = await this.#change(series, sql, { after, count: times.length });
    for (const time of times) series.deleted.set(time, before.get(time)!);
    return result?.['mutation_id'];
  }

  /** Undoes one DELETE by its id, which restores neither earlier deletions nor rewritten rows. */
  async #deleteAndUndo(series: OpenSeries): Promise<void> {
    const { model } = series;
    const before = model.rows;
    const id = await this.#delete(series);
    const [, ...others] = [...before.keys()].filter((time) => !model.rows.has(time));
    if (this.#open !== series || model.rows.size === before.size) return;
    const resent = others.filter(() => this.#table.sdk.random.integer(4) === 0);
    if (resent.length > 0) await this.#store(series, resent);
    if (this.#open !== series) return;
    const after = new Map([...before, ...model.rows]);
    const sql = `UNDELETE FROM ${SHARED_TABLE} MUTATION '${id}'`;
    await this.#change(series, sql, { after, count: after.size - model.rows.size });
    if (this.#deletionAgeMs(series) > RESTORABLE_MS) this.#afterRestore(series);
  }

  /** A row that has been written since its deletion stays as it is. */
  async #undelete(series: OpenSeries): Promise<void> {
    if (series.deleted.size === 0) await this.#delete(series);
    if (this.#open !== series) return;
    const { model, deleted } = series;
    const after = new Map([...deleted, ...model.rows]);
    const sql = `UNDELETE FROM ${SHARED_TABLE} WHERE host = '${model.host}'`;
    await this.#change(series, sql, { after, count: after.size - model.rows.size });
    this.#afterRestore(series);
  }

  /**
   * Restores some deleted rows while they are sent again; in either order they end up with their
   * new value. The UNDELETE leaves the oldest row out, so it takes the time to rewrite an object.
   */
  async #undeleteWhileResending(series: OpenSeries): Promise<void> {
    if (series.deleted.size < 2) await this.#delete(series);
    if (this.#open !== series || series.deleted.size < 2) return;
    const { model, deleted } = series;
    const { sdk } = this.#table;
    const sinceMs = Math.min(...deleted.keys()) + 1;
    const named = new Map([...deleted].filter(([time]) => time >= sinceMs));
    const where = `WHERE host = '${model.host}' AND`;
    const resend = async (): Promise<void> => {
      await sdk.sleep(sdk.random.integer(RESEND_DELAY_MS_MAX));
      await this.#store(series, this.#someOf([...named.keys()]));
      // This statement matches no row, but forces a seal of the rows that were just sent.
      await this.#table.execute(`DELETE FROM ${SHARED_TABLE} ${where} v < 0`);
    };
    const sql = `UNDELETE FROM ${SHARED_TABLE} ${where} time >= from_milliseconds(${sinceMs})`;
    const [{ result, isClean }] = await Promise.all([this.#table.execute(sql), resend()]);
    const restored = new Map([...named, ...model.rows]);
    model.states = result === undefined ? [model.rows, restored] : [restored];
    if (result === undefined || (!isClean && result['rows'] === '0')) this.#open = undefined;
    for (const time of named.keys()) deleted.delete(time);
    if (this.#deletionAgeMs(series) > RESTORABLE_MS) this.#afterRestore(series);
    await this.check({ isComplete: true });
  }

  #afterRestore(series: OpenSeries): void {
    if (this.#deletionAgeMs(series) > RESTORABLE_MS) {
      series.model.states = [];
      this.#open = undefined;
    }
    series.deleted.clear();
    series.firstDeletionMs = undefined;
  }

  async #update(series: OpenSeries): Promise<void> {
    const { where, times } = this.#condition(series);
    const updated = (rows: SeriesRows): SeriesRows =>
      new Map([...rows, ...times.map((time) => [time, rows.get(time)! + 1_000_000] as const)]);
    const after = updated(series.model.rows);
    const sql = `UPDATE ${SHARED_TABLE} SET v = v + 1000000 WHERE ${where}`;
    await this.#change(series, sql, { after, afterTwice: updated(after), count: times.length });
  }

  /** Updates rows that are still hot, and so share their next object with rows of a new dimension. */
  async #updateHotRows(series: OpenSeries): Promise<void> {
    const { sdk } = this.#table;
    await this.#store(series, this.#table.recentTimes());
    if (this.#open !== series) return;
    const addDimension = async (): Promise<void> => {
      await sdk.sleep(sdk.random.integer(DIMENSION_DELAY_MS_MAX));
      await this.#store(this.#newSeries(this.#table.newDimension()), this.#table.recentTimes());
    };
    await Promise.all([this.#update(series), addDimension()]);
  }

  /**
   * Moves rows to a new series, and continues with that. Some of them then get new versions, which
   * replace them only if they have reached the tile of their series.
   */
  async #move(series: OpenSeries): Promise<void> {
    const { where, times } = this.#condition(series);
    const { rows, dimensions } = series.model;
    const target = this.#newSeries(Object.keys(dimensions).find((name) => name !== 'host'));
    const moved = new Map(times.map((time) => [time, rows.get(time)!]));
    const sql = `UPDATE ${SHARED_TABLE} SET host = '${target.model.host}' WHERE ${where}`;
    await this.#change(series, sql, { after: without(rows, times), count: times.length });
    const isKnown = this.#open === series;
    target.model.states = isKnown ? [moved] : [new Map(), moved];
    if (!isKnown) return;
    this.#open = target;
    await this.#write(target, 1);
  }

  /** Imports rows, some of which replace existing ones, and mostly undoes the import again. */
  async #import(series: OpenSeries): Promise<void> {
    const { model, deleted } = series;
    const before = model.rows;
    const added = this.#table.recentTimes().filter((at) => !before.has(at) && !deleted.has(at));
    const replaced = this.#someOf([...before.keys()]);
    const times = [...replaced, ...added];
    const v = this.#table.nextId();
    const id = `import${v}`;
    series.firstDeletionMs ??= this.#table.sdk.nowMs;
    const write = { dimensions: model.dimensions, times, measures: { v }, version: v };
    const isClean = await this.#table.load(id, write);
    model.rows = withValue(before, times, v);
    if (!isClean) this.#open = undefined;
    if (!isClean || this.#table.sdk.random.integer(4) === 0) return;
    const sql = `UNDO IMPORT '${id}' FROM ${SHARED_TABLE}`;
    await this.#change(series, sql, { after: before, count: times.length });
    if (this.#deletionAgeMs(series) > RESTORABLE_MS) this.#afterRestore(series);
    for (const time of times) deleted.set(time, v);
  }

  async #erase(series: OpenSeries): Promise<void> {
    const { host } = series.model;
    const sql = `DELETE FROM ${SHARED_TABLE} WHERE host = '${host}' PERMANENTLY`;
    const { result } = await this.#change(series, sql, { after: new Map() });
    this.#open = undefined;
    if (result !== undefined) this.#onErased(host);
  }

  async #change(
    { model }: OpenSeries,
    sql: string,
    { after, afterTwice = after, count }: Effect,
  ): Promise<Executed> {
    const { leaptMs } = this.#table.sdk;
    const executed = await this.#table.execute(sql);
    const { result, isClean } = executed;
    model.states = result === undefined ? [model.rows, after] : [after];
    // A duplicate that is on its way while hours pass arrives when its token has been forgotten.
    const mayRunTwice = !isClean && this.#table.sdk.leaptMs !== leaptMs;
    if (mayRunTwice) model.states = [...model.states, afterTwice];
    if (result === undefined || mayRunTwice) this.#open = undefined;
    else if (count !== undefined && Number(result['rows']) !== count) {
      this.#table.violations.push(`${result['rows']} rows are changed, not ${count}, by ${sql}`);
    }
    return executed;
  }

  /** Reads all series of this client, or their rows from some time on. */
  async check({ isComplete = false } = {}): Promise<void> {
    const { random, nowMs } = this.#table.sdk;
    const isAll = isComplete || random.integer(2) === 0;
    const sinceMs = isAll ? 0 : Math.floor(nowMs) - random.integer(HOUR_MS);
    const since = isAll ? '' : ` AND time >= from_milliseconds(${sinceMs})`;
    const sql = `SELECT * FROM ${SHARED_TABLE} WHERE host LIKE '${this.#name}-%'${since}`;
    const result = await this.#table.select(sql);
    for (const model of this.#models) {
      const rows = result.filter((row) => row['host'] === model.host);
      const violations = model.compare(rows, sinceMs);
      this.#table.violations.push(...violations.map((text) => `${text}, by ${sql}`));
    }
  }
}

function withValue(rows: SeriesRows, times: readonly number[], value: number): SeriesRows {
  return new Map([...rows, ...times.map((time) => [time, value] as const)]);
}

function without(rows: SeriesRows, times: readonly number[]): SeriesRows {
  return new Map([...rows].filter(([time]) => !times.includes(time)));
}
