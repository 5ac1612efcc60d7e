/**
 * Applies one step of a mutation to one object, and writes the object's replacement:
 *
 *   statement    matching rows   replacement                 retained as deleted
 *   DELETE       some            a deletion list             the matching rows
 *                all             nothing                     the object itself
 *   PERMANENTLY  some            the other rows              nothing; for an object of deleted
 *                                                            rows, the other rows
 *   UPDATE       some            all rows, with new values
 *   … of keys    some            the other rows, and the moved
 *                                ones for each of their tiles
 *   UNDELETE     deleted ones    those whose key is free     the other rows
 *
 * An object without matching rows is unchanged. If a row was deleted twice, the newest version that
 * matches is restored. A row that is not restored stays retained. An object has at most one
 * deletion list, which compaction soon applies (tile-policy.ts).
 *
 * Rows overwritten by a load are retained like deleted rows, in objects with a column that
 * identifies the load. An UNDELETE targets these rows if its condition references that column, and
 * the deleted rows otherwise.
 */

import { assertDefined } from '../base/assert.ts';
import {
  MUTATION_SMALL_OBJECT_BYTES_MAX,
  MUTATION_SMALL_OBJECT_ROWS_MAX,
} from '../base/limits/write.ts';
import { sumOf } from '../base/numbers/arithmetic.ts';
import { LOAD_COLUMN_ID, REPLACED_COLUMN_ID } from '../base/rows/hidden-columns.ts';
import { SLOT_DIMENSION } from '../base/rows/names.ts';
import { ALL_TIMES } from '../base/types.ts';
import type { Catalog } from '../catalog/api.ts';
import {
  type MagneticStore,
  type ObjectHold,
  type ObjectPin,
  objectsRelation,
  type RowSelector,
} from '../magnetic/api.ts';
import type { TileScheduler } from '../maintenance/api.ts';
import { type Rectangle, type TileObject, thinned } from '../tiles/api.ts';
import type { RowsChange } from './change-rows.ts';
import { validateDimensions } from './dimension-validation.ts';
import {
  hasReplacedRows,
  type Matches,
  type MovedRows,
  type StepInput,
  type StepObject,
  type StepOutcome,
} from './mutation-steps.ts';
import type { Precondition } from './plan/plan-mutation.ts';
import { keyCollision, sharedKeyQuery } from './plan/plan-mutation.ts';
import type { FileOfRows, SelectedRows } from './plan/selected-rows.ts';
import { validateUpdate } from './update-validation.ts';

export interface ChangedObjectsOptions {
  readonly catalog: Pick<Catalog, 'state' | 'extendSchema'>;
  readonly magnetic: MagneticStore;
  readonly scheduler: Pick<TileScheduler, 'between' | 'retire'>;
  /** Whether deleted rows are retained for UNDELETE. */
  readonly keepsDeleted: boolean;
}

type HeldInput = StepInput & { readonly held: ObjectHold };

const UNCHANGED: StepOutcome = { isChanged: false, rows: 0, added: [], deleted: [], written: [] };

export class ChangedObjects {
  readonly #options: ChangedObjectsOptions;
  readonly #change: RowsChange;
  readonly #isNeeded: (input: StepObject) => boolean;

  /** `isNeeded` returns false if the mutation is known to need nothing of an object any more. */
  constructor(
    options: ChangedObjectsOptions,
    change: RowsChange,
    isNeeded: (input: StepObject) => boolean,
  ) {
    this.#options = options;
    this.#change = change;
    this.#isNeeded = isNeeded;
  }

  /** Divides objects of one step into those that one query can search, and single ones. */
  searchGroups(all: readonly StepObject[]): readonly (readonly StepObject[])[] {
    const groups = new Map<string, StepObject[]>();
    for (const each of all) {
      const { step, object, visibility, basis } = each;
      // Rows on a deletion list are still in the base file, and may be among those to erase.
      const hidesRows = step.kind !== 'check' && step.isPermanent && object.base !== undefined;
      const isAlone = step.searchIn === undefined || hidesRows || !isSmall(object);
      const key = isAlone ? basis : JSON.stringify([object.base !== undefined, visibility]);
      if (!groups.has(key)) groups.set(key, []);
      groups.get(key)!.push(each);
    }
    return [...groups.values()].flatMap((group) => this.#fitting(group));
  }

  /** Returns how many large objects may be in progress. One is searched while another is written. */
  largeAtOnce(inputs: readonly StepInput[]): number {
    const pinned = inputs.flatMap(({ object, others, newer }) => [object, ...others, ...newer]);
    return this.#options.magnetic.fits(pinned) ? 2 : 1;
  }

  /** Halves a group until the disk cache has room for each part. */
  #fitting(group: readonly StepObject[]): readonly (readonly StepObject[])[] {
    if (group.length === 1 || this.#options.magnetic.fits(group.map(({ object }) => object)))
      return [group];
    const half = group.length >> 1;
    return [group.slice(0, half), group.slice(half)].flatMap((part) => this.#fitting(part));
  }

  /**
   * Resolves with the matches in each object of a group. A single object is not read, because its
   * outcome begins with the same query.
   */
  async search(group: readonly StepObject[], held: ObjectHold): Promise<readonly Matches[]> {
    const searchIn = group.length > 1 ? group[0]!.step.searchIn : undefined;
    if (searchIn === undefined) return group.map(() => 'unknown');
    const pin = held.pin(group.map(({ object }) => object));
    try {
      await pin.fetch?.();
      const sql = searchIn(group.map((each) => this.#selectable(each)));
      const found = await this.#change.execute(sql, ['bigint', 'bigint']);
      const matches = group.map(() => 0);
      for (const [index, rows] of found) matches[Number(index)] = Number(rows);
      return matches;
    } finally {
      pin.release();
    }
  }

  /**
   * Resolves with undefined if other work has replaced the object meanwhile. Throws
   * ValidationException if a precondition fails, or if an updated row is invalid.
   */
  async outcomeOf(input: HeldInput): Promise<StepOutcome | undefined> {
    if (!this.#isNeeded(input)) return undefined;
    const { step, object, held } = input;
    if (step.kind === 'check' && step.among === 'moved' && input.others.length === 0)
      return UNCHANGED;
    const pins: ObjectPin[] = [];
    const fetch = async (objects: readonly TileObject[]) => {
      const pin = held.pin(objects);
      pins.push(pin);
      await pin.fetch?.();
    };
    try {
      let own = input;
      if (!this.#options.magnetic.fits([object, ...input.others, ...input.newer])) {
        await fetch([object]);
        const others = await this.#sharingKeys(input, input.others);
        own = { ...input, others, newer: await this.#sharingKeys(input, input.newer) };
      }
      await fetch([object, ...own.others, ...own.newer]);
      return await (step.kind === 'check'
        ? this.#check(own, step)
        : this.#apply(own, await this.#withSlots(step)));
    } finally {
      for (const { release } of pins) release();
    }
  }

  /** Rows of an append-only table may move to any key, and those of others only to a free one. */
  async #withSlots(step: SelectedRows): Promise<SelectedRows> {
    if (step.changedDimensions.length === 0) return step;
    const { id, schema } = this.#table();
    const isAppendOnly = schema.kind.keepsEqualRows;
    if (isAppendOnly) {
      const additions = { dimensions: [SLOT_DIMENSION], measures: [], attributes: [] };
      await this.#options.catalog.extendSchema(id, additions);
    }
    const dimensionId = this.#table().schema.dimensionId(SLOT_DIMENSION);
    const statement = isAppendOnly ? this.#change.transaction : undefined;
    return dimensionId === undefined ? step : step.withSlots({ dimensionId, statement });
  }

  /** Reads overlapping objects one at a time, and returns those that have a key of the object. */
  async #sharingKeys(
    { object, held }: HeldInput,
    others: readonly TileObject[],
  ): Promise<TileObject[]> {
    const sharing: TileObject[] = [];
    for (const other of others) {
      const sql = sharedKeyQuery(this.#fileOf(object), [this.#fileOf(other)]);
      const pin = held.pin([other]);
      try {
        await pin.fetch?.();
        if ((await this.#change.execute(sql, ['varchar'])).length > 0) sharing.push(other);
      } finally {
        pin.release();
      }
    }
    return sharing;
  }

  async #check(input: StepInput, step: Precondition): Promise<StepOutcome> {
    const others = input.others.map((other) => this.#fileOf(other));
    const file = this.#selectable(input);
    const sql = step.sqlFor(file, others);
    const [found] = await this.#change.execute(sql, ['varchar']);
    if (found === undefined) return UNCHANGED;
    throw step.errorFor(String(found[0] ?? ''), file);
  }

  async #apply(input: HeldInput, step: SelectedRows): Promise<StepOutcome | undefined> {
    const { magnetic } = this.#options;
    const { object } = input;
    const { kind, isPermanent } = step;
    const [positionsPath, returning] = [magnetic.newStagingPath(), magnetic.newStagingPath()];
    const written: TileObject[] = [];
    let outcome: StepOutcome | undefined;
    try {
      const listed = kind === 'delete' ? (object.base ?? object).rows - object.rows : 0;
      const rows =
        countWithoutPositions(input, step) ??
        (await this.#find(step, this.#selectable(input), positionsPath)) - listed;
      // Rows on a deletion list are still in the base file, and may be among those to erase.
      if (rows === 0 && !(isPermanent && listed > 0)) return UNCHANGED;
      const write: ObjectChange['write'] = async (selection, path = positionsPath, within) => {
        const dimensions = selection === 'updated' && { dimensions: step.changedDimensions };
        const named = { path, selection, changed: changedIn(object, step), ...dimensions };
        const objects = await this.#write(input, named, within);
        if (objects === undefined) throw new ObjectReplaced();
        written.push(...objects);
        return objects;
      };
      const change = { ...input, step, rows, write, written };
      if (kind === 'undelete') outcome = await this.#restored(change, returning);
      else {
        // They are counted first, because the file may become a deletion list.
        const counted = await this.#unexpired(change, positionsPath, rows);
        outcome = { ...(await this.#changed(change, positionsPath)), rows: counted };
      }
      return outcome;
    } catch (error) {
      if (error instanceof ObjectReplaced) return undefined;
      throw error;
    } finally {
      if (outcome === undefined) this.#options.scheduler.retire(written);
      for (const staged of [positionsPath, returning]) await magnetic.discard(staged);
    }
  }

  #changed(change: ObjectChange, path: string): Promise<StepOutcome> {
    const { kind, changedDimensions } = change.step;
    if (kind === 'delete') return this.#deleted(change, path);
    return changedDimensions.length > 0 ? this.#moved(change, path) : this.#updated(change, path);
  }

  /** Counts how many of the `rows` whose positions the file lists have not expired. */
  async #unexpired(
    { step, object }: Pick<ObjectChange, 'step' | 'object'>,
    path: string,
    rows: number,
  ): Promise<number> {
    const { countedFrom: fromTime } = step;
    if (rows === 0 || object.minTime >= fromTime) return rows;
    const relation = objectsRelation({
      objects: [this.#fileOf(object)],
      columns: [{ kind: 'time' }],
      where: { ...ALL_TIMES, fromTime },
      named: { path, selection: 'these' },
    });
    const [[count] = []] = await this.#change.execute(`SELECT count(*) FROM (${relation})`, [
      'bigint',
    ]);
    return Number(count);
  }

  /** Writes the positions of the step's rows to a file, and resolves with their number. */
  async #find(
    step: SelectedRows,
    file: FileOfRows,
    path: string,
    competing?: Pick<StepInput, 'others' | 'newer'>,
  ): Promise<number> {
    const files = competing && {
      others: competing.others.map((other) => this.#fileOf(other)),
      newer: competing.newer.map((other) => this.#fileOf(other)),
    };
    const sql = step.sqlFor(file, path, files);
    const [[rows] = []] = await this.#change.execute(sql, ['bigint']);
    return Number(rows);
  }

  /** The file `positionsPath` lists all rows deleted from the object's base. */
  async #deleted(change: ObjectChange, positionsPath: string): Promise<StepOutcome> {
    const { step, object, rows, write, written, deletion } = change;
    const { keepsDeleted, magnetic } = this.#options;
    const isWhole = rows === object.rows;
    if (step.isPermanent) {
      const left = isWhole ? [] : await write('others');
      const outcome = { ...UNCHANGED, isChanged: true, rows, written };
      return deletion === undefined ? { ...outcome, added: left } : { ...outcome, deleted: left };
    }
    const isSame = isWhole && object.base === undefined;
    const deleted = !keepsDeleted ? [] : isSame ? [object] : await write('these');
    const list = isWhole ? undefined : await magnetic.put(this.#change.table.id, positionsPath);
    const added = list ? [thinned(object.base ?? object, list, object.rows - rows)] : [];
    written.push(...added);
    return { isChanged: true, rows, added, deleted, written };
  }

  async #restored(
    { step, object, others, newer, write, written }: ObjectChange,
    returning: string,
  ): Promise<StepOutcome> {
    const rows = await this.#find(step, this.#fileOf(object), returning, { others, newer });
    if (rows === 0) return { ...UNCHANGED, isBlocked: true };
    const isEmptied = rows === object.rows;
    const added =
      isEmptied && !hasReplacedRows(object) ? [object] : await write('these', returning);
    const deleted = isEmptied ? [] : await write('others', returning);
    const counted = await this.#unexpired({ step, object }, returning, rows);
    return { isChanged: true, rows: counted, added, deleted, written };
  }

  async #updated(change: ObjectChange, path: string): Promise<StepOutcome> {
    const { step, object, rows, write, written, deletion } = change;
    if (!this.#isNeeded(change)) throw new ObjectReplaced();
    const { schema } = this.#table();
    const updated = { schema, file: this.#fileOf(object), columns: object.columns, path };
    await validateUpdate(step, updated, this.#change.execute);
    const outcome = { ...UNCHANGED, isChanged: true, rows, written };
    const all = await write('all');
    return deletion === undefined ? { ...outcome, added: all } : { ...outcome, deleted: all };
  }

  async #moved(change: ObjectChange, path: string): Promise<StepOutcome> {
    const { step, object, rows, write, written, targets } = change;
    if (!this.#isNeeded(change)) throw new ObjectReplaced();
    const updated = { table: this.#table(), file: this.#fileOf(object), path };
    const additions = await validateDimensions(step, updated, this.#change.execute);
    await this.#options.catalog.extendSchema(updated.table.id, additions);
    const moved: MovedRows[] = [];
    let left = rows;
    for (const target of targets) {
      if (left === 0) break;
      const objects = await write('updated', path, targets.length > 1 ? target : undefined);
      const space = { spaceLo: target.spaceLo, spaceHi: target.spaceHi };
      moved.push(...objects.map((each) => ({ object: each, space })));
      left -= sumOf(objects, (each) => each.rows);
    }
    // Rows with the same key have been merged.
    if (left > 0) throw keyCollision();
    const added = rows === object.rows ? [] : await write('others');
    return { ...UNCHANGED, isChanged: true, rows, added, moved, written };
  }

  /** Resolves with undefined if the object has been replaced. */
  async #write(
    input: HeldInput,
    selection: RowSelector,
    within: Rectangle | undefined,
  ): Promise<readonly TileObject[] | undefined> {
    const { step, object, held } = input;
    const isReturning = step.kind === 'undelete' && selection.selection === 'these';
    const columns = object.columns.filter((id) => !isReturning || id !== REPLACED_COLUMN_ID);
    // A DELETE's positions include the existing deletion list, so they refer to the base.
    const isOfBase = step.kind === 'delete' && selection.selection === 'others';
    const source = isOfBase ? (object.base ?? object) : object;
    return await this.#options.scheduler.between(async (work) => {
      if (!this.#isNeeded(input)) return undefined;
      return await work.objects.rewrite(
        { table: this.#table(), held },
        { ...source, columns },
        { named: selection, within },
      );
    });
  }

  /** An object may be newer than the statement, and have columns that its plan does not know. */
  #table() {
    const { table: planned, typeChange } = this.#change;
    const table = assertDefined(this.#options.catalog.state.tables.get(planned.id), 'the table');
    return typeChange === undefined
      ? table
      : { ...table, schema: table.schema.retyped(typeChange) };
  }

  /** Returns the rows among which a step selects. Those that it rewrites are always all. */
  #selectable({ object, visibility }: StepObject): FileOfRows {
    return this.#fileOf(visibility ? { ...object, visibility } : object);
  }

  #fileOf(object: TileObject): FileOfRows {
    return { ...this.#options.magnetic.readable(object), dimensions: object.dimensions };
  }
}

/** Returns the result of the search if the outcome needs no file with the matching positions. */
function countWithoutPositions(
  { object, matches }: StepInput,
  { kind, countedFrom }: SelectedRows,
): number | undefined {
  if (matches === 'unknown') return undefined;
  const isWhole = matches === object.rows && !object.base && object.minTime >= countedFrom;
  return kind === 'undelete' || (kind === 'delete' && isWhole) ? matches : undefined;
}

export function isSmall(object: TileObject): boolean {
  const { rows, bytes } = object.base ?? object;
  return rows <= MUTATION_SMALL_OBJECT_ROWS_MAX && bytes <= MUTATION_SMALL_OBJECT_BYTES_MAX;
}

/** An UPDATE also clears the load id of its rows, so that undoing the load leaves them alone. */
function changedIn(
  { columns }: TileObject,
  { kind, changed, isConversion }: SelectedRows,
): readonly number[] {
  const clearsLoad = kind === 'update' && !isConversion && columns.includes(LOAD_COLUMN_ID);
  return clearsLoad ? [...changed, LOAD_COLUMN_ID] : changed;
}

/** Thrown when other work has replaced the object that is being changed. */
class ObjectReplaced extends Error {}

interface ObjectChange extends StepInput {
  readonly step: SelectedRows;
  /** Number of matching rows in the object. */
  readonly rows: number;
  readonly write: (
    requested: RowSelector['selection'],
    path?: string,
    within?: Rectangle,
  ) => Promise<readonly TileObject[]>;
  readonly written: TileObject[];
}
