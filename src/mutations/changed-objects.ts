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
 *                                ones in their new order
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
import { type TileObject, thinned } from '../tiles/api.ts';
import type { RowsChange } from './change-rows.ts';
import { splitTileError, validateDimensions } from './dimension-validation.ts';
import { hasReplacedRows, type StepInput, type StepOutcome } from './mutation-steps.ts';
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
  readonly #isPending: (input: StepInput) => boolean;

  /** `isPending` returns whether the mutation still needs the outcome for an input. */
  constructor(
    options: ChangedObjectsOptions,
    change: RowsChange,
    isPending: (input: StepInput) => boolean,
  ) {
    this.#options = options;
    this.#change = change;
    this.#isPending = isPending;
  }

  /**
   * Resolves with undefined if other work has replaced the object meanwhile. Throws
   * ValidationException if a precondition fails, or if an updated row is invalid.
   */
  async outcomeOf(input: HeldInput): Promise<StepOutcome | undefined> {
    const { step, object, held } = input;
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
    const isAppendOnly = schema.traits?.isAppendOnly;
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

  async #check(input: StepInput, step: Precondition): Promise<StepOutcome | undefined> {
    const others = input.others.map((other) => this.#fileOf(other));
    const file = this.#selectable(input);
    const sql = step.sqlFor(file, others);
    const [found] = await this.#change.execute(sql, ['varchar']);
    if (found === undefined) return UNCHANGED;
    if (!this.#isPending(input)) return undefined;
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
      const rows = (await this.#find(step, this.#selectable(input), positionsPath)) - listed;
      // Rows on a deletion list are still in the base file, and may be among those to erase.
      if (rows === 0 && !(isPermanent && listed > 0)) return UNCHANGED;
      const write = async (requested: RowSelector['selection'], path = positionsPath) => {
        const objects = await this.#write(input, {
          path,
          selection: requested,
          changed: changedIn(object, step),
          ...(requested === 'updated' && { dimensions: step.changedDimensions }),
        });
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
    if (!this.#isPending(change)) throw new ObjectReplaced();
    const { schema } = this.#table();
    const updated = { schema, file: this.#fileOf(object), columns: object.columns, path };
    await validateUpdate(step, updated, this.#change.execute);
    const outcome = { ...UNCHANGED, isChanged: true, rows, written };
    const all = await write('all');
    return deletion === undefined ? { ...outcome, added: all } : { ...outcome, deleted: all };
  }

  /** The rows stay in their tile, which is possible only if it has all series of its time. */
  async #moved(change: ObjectChange, path: string): Promise<StepOutcome> {
    const { step, object, rows, write, written, isSplit } = change;
    if (!this.#isPending(change)) throw new ObjectReplaced();
    if (isSplit) throw splitTileError();
    const updated = { table: this.#table(), file: this.#fileOf(object), path };
    const additions = await validateDimensions(step, updated, this.#change.execute);
    await this.#options.catalog.extendSchema(updated.table.id, additions);
    const moved = await write('updated');
    // Rows with the same key have been merged.
    if (sumOf(moved, (each) => each.rows) < rows) throw keyCollision();
    const others = rows === object.rows ? [] : await write('others');
    return { ...UNCHANGED, isChanged: true, rows, added: [...others, ...moved], moved, written };
  }

  /** Resolves with undefined if the object has been replaced. */
  async #write(
    input: HeldInput,
    selection: RowSelector,
  ): Promise<readonly TileObject[] | undefined> {
    const { step, object, held } = input;
    const isReturning = step.kind === 'undelete' && selection.selection === 'these';
    const columns = object.columns.filter((id) => !isReturning || id !== REPLACED_COLUMN_ID);
    // A DELETE's positions include the existing deletion list, so they refer to the base.
    const isOfBase = step.kind === 'delete' && selection.selection === 'others';
    const source = isOfBase ? (object.base ?? object) : object;
    return await this.#options.scheduler.between(async (work) => {
      if (!this.#isPending(input)) return undefined;
      return await work.objects.rewrite(
        { table: this.#table(), held },
        { ...source, columns },
        selection,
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
  #selectable({ object, visibility }: StepInput): FileOfRows {
    return this.#fileOf(visibility ? { ...object, visibility } : object);
  }

  #fileOf(object: TileObject): FileOfRows {
    return { ...this.#options.magnetic.readable(object), dimensions: object.dimensions };
  }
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
  ) => Promise<readonly TileObject[]>;
  readonly written: TileObject[];
}
