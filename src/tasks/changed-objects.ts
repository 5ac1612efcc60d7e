/**
 * Finds out what a statement that changes rows makes of each object, and writes what takes its
 * place:
 *
 *   statement   rows of the object    in its place              kept as deleted
 *   DELETE      some are named        a deletion list for it    those that are named
 *               all are named         nothing                   the object itself
 *   PERMANENTLY some are named        the others                nothing; of an object with deleted
 *                                                               rows, the others
 *   UPDATE      some are named        all, with new values
 *   UNDELETE    deleted ones are      those whose key the       the others
 *               named                 tile does not have
 *
 * An object without named rows stays as it is. Of a row that was deleted twice, only the newer one
 * comes back. An object has one deletion list at most, which background work soon applies
 * (tile-needs.ts).
 *
 * Rows that a load has replaced are kept like deleted ones, in objects with the column that names
 * the load. An UNDELETE is about these if its condition names that column, and else about the
 * others.
 */
import { known } from '../base/assert.ts';
import type { TileId } from '../base/brand.ts';
import { REPLACED_COLUMN_ID } from '../base/load-column.ts';
import { type CatalogState, missingTable } from '../catalog/api.ts';
import { type Clock, nowNanos } from '../host/clock.ts';
import type { MagneticStore, NamedRows } from '../magnetic/api.ts';
import type { RowsChange } from '../query/execute/api.ts';
import { prunedTiles } from '../scan/api.ts';
import { canHold, type DeletedRows, type Tile, type TileObject, thinned } from '../tiles/api.ts';
import type { TileKeeper } from './tile-keeper.ts';

export interface ChangedObjectsOptions {
  readonly catalog: { readonly state: CatalogState };
  readonly magnetic: MagneticStore;
  readonly keeper: Pick<TileKeeper, 'between' | 'retire'>;
  readonly clock: Clock;
  /** Whether deleted rows can be had back. */
  readonly keepsDeleted: boolean;
}

/** An object that may have rows of the statement. */
export interface ConcernedObject {
  readonly tile: TileId;
  readonly object: TileObject;
  /** What the outcome follows from. It is found out anew when this has changed. */
  readonly basis: string;
  /** Objects whose rows count more than deleted ones. */
  readonly others: readonly TileObject[];
  /** When the rows were deleted; undefined for those that were not. */
  readonly deletedMs: number | undefined;
}

export interface Outcome {
  /** False if the object stays as it is. */
  readonly isChanged: boolean;
  /** How many rows the statement changes. */
  readonly rows: number;
  readonly added: readonly TileObject[];
  readonly deleted: readonly DeletedRows[];
  /** The objects that were written for this. */
  readonly written: readonly TileObject[];
}

const UNCHANGED: Outcome = { isChanged: false, rows: 0, added: [], deleted: [], written: [] };

/** Throws ResourceNotFoundException if the table has been deleted. */
export function concerned(
  { tables, tiles }: CatalogState,
  change: RowsChange,
): readonly ConcernedObject[] {
  const { kind, table, request, isPermanent, namesReplaced } = change;
  const isAlike = ({ object }: DeletedRows) => hasReplacedRows(object) === namesReplaced;
  if (!tables.has(table.id)) throw missingTable(table.name);
  return prunedTiles(tiles, table, request).tiles.flatMap((tile) => {
    const all =
      kind === 'undelete'
        ? deletedIn({ ...tile, deleted: tile.deleted?.filter(isAlike) ?? [] })
        : presentIn(tile);
    // What was deleted before has to go, too.
    if (isPermanent) all.push(...deletedIn(tile).map((each) => ({ ...each, others: [] })));
    return all.filter(({ object }) => canHold(object, request));
  });
}

function hasReplacedRows({ columns }: TileObject): boolean {
  return columns.includes(REPLACED_COLUMN_ID);
}

function presentIn({ id: tile, objects }: Tile): ConcernedObject[] {
  return objects.map((object) => {
    return { tile, object, basis: object.key, others: [], deletedMs: undefined };
  });
}

function deletedIn({ id: tile, objects, deleted = [] }: Tile): ConcernedObject[] {
  return deleted.map(({ object, atMs: deletedMs }, at) => {
    // What was deleted later stands behind.
    const newer = deleted.slice(at + 1).map((rows) => rows.object);
    const others = [...objects, ...newer].filter(
      ({ minTime, maxTime }) => minTime <= object.maxTime && object.minTime <= maxTime,
    );
    const basis = [object, ...others].map(({ key }) => key).join();
    return { tile, object, basis, others, deletedMs };
  });
}

export class ChangedObjects {
  readonly #options: ChangedObjectsOptions;
  readonly #change: RowsChange;

  constructor(options: ChangedObjectsOptions, change: RowsChange) {
    this.#options = options;
    this.#change = change;
  }

  /** Resolves with undefined if other work has replaced the object meanwhile. */
  async outcomeOf(concern: ConcernedObject): Promise<Outcome | undefined> {
    const { magnetic } = this.#options;
    const { object, others } = concern;
    const pin = magnetic.pin([object, ...others]);
    const [named, returning] = [magnetic.newDraft(), magnetic.newDraft()];
    const written: TileObject[] = [];
    let outcome: Outcome | undefined;
    try {
      await pin.fetch?.();
      const { kind, isPermanent, changed } = this.#change;
      const listed = kind === 'delete' ? (object.base ?? object).rows - object.rows : 0;
      const rows = (await this.#change.find(this.#fileOf(object), named)) - listed;
      // The rows of a list are still in a file, and some may be among those that have to be gone.
      if (rows === 0 && !(isPermanent && listed > 0)) return UNCHANGED;
      const write = async (wanted: NamedRows['wanted'], path = named) => {
        const objects = await this.#write(concern, { path, wanted, changed });
        if (objects === undefined) throw new Replaced();
        written.push(...objects);
        return objects;
      };
      const change = { ...concern, rows, write, written };
      if (kind === 'undelete') outcome = await this.#restored(change, returning);
      else if (kind === 'delete') outcome = await this.#deleted(change, named);
      else outcome = { ...UNCHANGED, isChanged: true, rows, added: await write('all'), written };
      return outcome;
    } catch (error) {
      if (error instanceof Replaced) return undefined;
      throw error;
    } finally {
      if (outcome === undefined) this.#options.keeper.retire(written);
      for (const draft of [named, returning]) await magnetic.discard(draft);
      pin.release();
    }
  }

  /** The file `named` has the positions of all rows that the object's base has lost. */
  async #deleted(change: ObjectChange, named: string): Promise<Outcome> {
    const { object, rows, write, written, deletedMs } = change;
    const { clock, keepsDeleted, magnetic } = this.#options;
    const { table, isPermanent } = this.#change;
    const isWhole = rows === object.rows;
    if (isPermanent) {
      const left = isWhole ? [] : await write('others');
      const outcome = { ...UNCHANGED, isChanged: true, rows, written };
      if (deletedMs === undefined) return { ...outcome, added: left };
      return { ...outcome, deleted: left.map((each) => ({ object: each, atMs: deletedMs })) };
    }
    const isSame = isWhole && object.base === undefined;
    const gone = !keepsDeleted ? [] : isSame ? [object] : await write('these');
    const list = isWhole ? undefined : await magnetic.put(table.id, named);
    const added = list ? [thinned(object.base ?? object, list, object.rows - rows)] : [];
    written.push(...added);
    const atMs = Number(nowNanos(clock) / 1_000_000n);
    const deleted = gone.map((each) => ({ object: each, atMs }));
    return { isChanged: true, rows, added, deleted, written };
  }

  async #restored(
    { object, others, deletedMs = 0, rows: named, write, written }: ObjectChange,
    returning: string,
  ): Promise<Outcome> {
    const files = others.map((other) => this.#fileOf(other));
    const rows = await this.#change.find(this.#fileOf(object), returning, files);
    const isWhole = rows === object.rows && !hasReplacedRows(object);
    const added = rows === 0 ? [] : isWhole ? [object] : await write('these', returning);
    const left = named === object.rows ? [] : await write('others');
    const deleted = left.map((each) => ({ object: each, atMs: deletedMs }));
    return { isChanged: true, rows, added, deleted, written };
  }

  /** Resolves with undefined if the object is not there any more. */
  async #write(
    { object, basis }: ConcernedObject,
    named: NamedRows,
  ): Promise<readonly TileObject[] | undefined> {
    const { catalog, keeper } = this.#options;
    const isReturning = this.#change.kind === 'undelete' && named.wanted === 'these';
    const columns = object.columns.filter((id) => !isReturning || id !== REPLACED_COLUMN_ID);
    // What a DELETE names includes the rows of the list, so the others are those of the base.
    const source = named.wanted === 'others' ? (object.base ?? object) : object;
    return await keeper.between(async (work) => {
      const { state } = catalog;
      if (!concerned(state, this.#change).some((each) => each.basis === basis)) return undefined;
      // The object may be newer than the statement, and have dimensions that its plan does not know.
      const table = known(state.tables.get(this.#change.table.id), 'the table');
      return await work.rewrite(table, { ...source, columns }, named);
    });
  }

  #fileOf(object: TileObject) {
    return { ...this.#options.magnetic.readable(object), dimensions: object.dimensions };
  }
}

/** Thrown when other work has replaced the object that is being changed. */
class Replaced extends Error {}

interface ObjectChange extends ConcernedObject {
  /** How many rows of the object are named. */
  readonly rows: number;
  readonly write: (wanted: NamedRows['wanted'], path?: string) => Promise<readonly TileObject[]>;
  readonly written: TileObject[];
}
