/**
 * Carries out statements that change rows (DELETE, UNDELETE, UPDATE): the objects with such rows
 * get a deletion list or are written anew, and one record has all tiles take the new ones.
 *
 *   hot rows of the tiles concerned ─► sealed, as when memory is short
 *   each object that may have such rows ─► what becomes of it? (changed-objects.ts)
 *   all objects known ─► record ──(others have replaced some meanwhile)──► these, once more
 *
 * Background work goes on between the steps. Before the record nothing has changed, and a crash
 * leaves only objects that no tile has.
 *
 * Rows that are written while the statement runs may count as earlier or as later ones.
 */
import { known } from '../base/assert.ts';
import type { GenerationId, TileId } from '../base/brand.ts';
import { ServiceError, validation } from '../base/errors.ts';
import {
  CHANGE_BYTES_MAX,
  CHANGE_REPEATED_MS_MAX,
  CHANGE_TRIES_MAX,
} from '../base/limits/write.ts';
import {
  areEpochsCurrent,
  type Catalog,
  type CatalogState,
  type ReadSet,
  readSetOf,
  type TileRecord,
} from '../catalog/api.ts';
import type { Timers } from '../host/timers.ts';
import type { MemoryStore } from '../memory/api.ts';
import type { ChangeRows, RowsChange } from '../query/execute/api.ts';
import { prunedTiles, RunFailure } from '../scan/api.ts';
import {
  type DeletedRowsJson,
  generationsOf,
  type Tile,
  type TileObjectJson,
  tileObjectToJson,
} from '../tiles/api.ts';
import {
  ChangedObjects,
  type ChangedObjectsOptions,
  concerned,
  type Outcome,
} from './changed-objects.ts';
import type { ReachCrashPoint } from './crash-points.ts';

export interface RowChangesOptions extends ChangedObjectsOptions {
  readonly catalog: Catalog;
  readonly memory: Pick<MemoryStore, 'snapshot'>;
  readonly reached: ReachCrashPoint;
  /** Whether this process seals the hot rows of the tile, and has all of them. */
  readonly isOwned: (tile: TileId) => boolean;
  readonly timers: Pick<Timers, 'sleep'>;
  /** Names of the members of a cluster that could not read the record. */
  readonly olderMembers: () => readonly string[];
  /** Resolves when all other members know what is recorded. */
  readonly told: () => Promise<void>;
}

const SEALED_ELSEWHERE_POLL_MS = 100;
/** What a tile takes in the record besides its objects. */
const TILE_BYTES = 100;

/** What the outcomes are together. The record is undefined if nothing changes. */
interface Decision {
  readonly rows: number;
  readonly record: Extract<TileRecord, { kind: 'rows-changed' }> | undefined;
}

export function rowChanges(options: RowChangesOptions): ChangeRows {
  return (change, signal) => new RowChange(options, change, signal).run();
}

class RowChange {
  readonly #options: RowChangesOptions;
  readonly #change: RowsChange;
  readonly #signal: AbortSignal;
  readonly #objects: ChangedObjects;
  /** What becomes of each object or tile, by the text that names what this was computed from. */
  readonly #outcomes = new Map<string, Outcome>();
  /** How long the record is that the outcomes make. */
  #recordBytes = 0;
  /** The schema and the epochs with which the outcomes were computed. */
  #read: ReadSet | undefined;
  /** Whether a commit has begun and not ended, which only a stopping server leaves so. */
  #isRecording = false;
  /** Later changes with the same id are the same statement, however long this one takes. */
  readonly #sinceMs: number;

  constructor(options: RowChangesOptions, change: RowsChange, signal: AbortSignal) {
    this.#options = options;
    this.#change = change;
    this.#signal = signal;
    this.#sinceMs = options.clock.nowMs() - CHANGE_REPEATED_MS_MAX;
    this.#objects = new ChangedObjects(options, change);
  }

  async run(): Promise<number> {
    const earlier = this.#earlierRows(this.#options.catalog.state);
    if (earlier !== undefined) return earlier;
    let decision: Decision | undefined;
    this.#checkMembers();
    try {
      await this.#sealHotRows();
      for (let tries = 0; decision === undefined; tries++) {
        if (tries === CHANGE_TRIES_MAX) throw busyError();
        await this.#findOutcomes();
        decision = await this.#record();
      }
      this.#options.reached('change: recorded');
      await this.#options.told();
      if (decision.rows === 0) this.#checkPurged();
      return decision.rows;
    } finally {
      if (!this.#isRecording) this.#retireOthers(decision?.record);
    }
  }

  /** The number of rows that the same statement has changed before, if it has. */
  #earlierRows({ changes }: CatalogState): number | undefined {
    const { id } = this.#change;
    if (id === undefined) return undefined;
    return changes.findLast((change) => change.id === id && change.atMs > this.#sinceMs)?.rows;
  }

  /**
   * Has the hot rows of the tiles that the statement may be about written as objects. Another
   * member does so by itself as soon as a generation of its tiles is frozen.
   */
  async #sealHotRows(): Promise<void> {
    const { catalog, keeper, isOwned, timers } = this.#options;
    const hot = new Set<GenerationId>();
    for (const tile of this.#tiles()) {
      // Rows come back only to tiles that have deleted ones.
      if (this.#change.kind === 'undelete' && tile.deleted === undefined) continue;
      if (isOwned(tile.id) && !this.#hasHotRows(tile)) continue;
      for (const generation of generationsOf(tile)) hot.add(generation);
    }
    for (;;) {
      this.#checkSignal();
      const next = this.#tiles().filter((tile) => generationsOf(tile).some((one) => hot.has(one)));
      if (next.length === 0) return;
      for (const { id } of next) {
        if (isOwned(id)) await keeper.between((work) => work.relieve(id));
        else await catalog.changeTiles(({ tiles }) => frozenRecord(tiles.tile(id), hot));
      }
      if (next.some(({ id }) => !isOwned(id))) await timers.sleep(SEALED_ELSEWHERE_POLL_MS);
    }
  }

  #tiles(): readonly Tile[] {
    const { table, request } = this.#change;
    return prunedTiles(this.#options.catalog.state.tiles, table, request).tiles;
  }

  #hasHotRows(tile: Tile): boolean {
    return generationsOf(tile).some((generation) => {
      const snapshot = this.#options.memory.snapshot(generation, this.#change.request);
      snapshot.release();
      return snapshot.statistics.rows > 0;
    });
  }

  /** Finds out what becomes of each object, until there is none that is not known. */
  async #findOutcomes(): Promise<void> {
    for (;;) {
      this.#checkSignal();
      const { state } = this.#options.catalog;
      const all = concerned(state, this.#change);
      this.#refreshRead(state);
      const next = all.find(({ basis }) => !this.#outcomes.has(basis));
      if (next === undefined) return;
      const outcome = await this.#objects.outcomeOf(next);
      if (outcome === undefined) continue;
      this.#outcomes.set(next.basis, outcome);
      if (outcome.isChanged) this.#measure(outcome);
    }
  }

  /** After a fence the garbage collector may delete all objects that were written so far. */
  #refreshRead(state: CatalogState): void {
    if (this.#read !== undefined && !areEpochsCurrent(state, this.#read)) {
      this.#retireOthers(undefined);
      this.#outcomes.clear();
      this.#recordBytes = 0;
    }
    this.#read = readSetOf(state, { table: this.#change.table.id, tiles: [] });
  }

  /** Throws ValidationException if the change is too large for one record. */
  #measure({ added, deleted }: Outcome): void {
    const objects = [...added, ...deleted.map(({ object }) => object)].map(tileObjectToJson);
    this.#recordBytes += JSON.stringify(objects).length + TILE_BYTES;
    if (this.#recordBytes <= CHANGE_BYTES_MAX) return;
    const advice = 'Divide it into several statements, each for a part of the time.';
    throw validation(`The statement changes rows all over a very large table. ${advice}`);
  }

  /** Resolves with undefined after a conflict, or if there are objects whose outcome is not known. */
  async #record(): Promise<Decision | undefined> {
    const { catalog, clock } = this.#options;
    const { table, schema, epochs } = known(this.#read, 'a read set');
    let decision: Decision | undefined;
    const isCommitted = await catalog.changeTiles((state) => {
      const earlier = this.#earlierRows(state);
      decision =
        earlier === undefined
          ? decide(state, this.#change, this.#outcomes, clock.nowMs())
          : { rows: earlier, record: undefined };
      const record = decision?.record;
      this.#isRecording = record !== undefined;
      if (record === undefined) return undefined;
      const tiles = record.tiles.map(({ tile }) => tile);
      return { ...record, read: { ...readSetOf(state, { table, tiles }), schema, epochs } };
    });
    this.#isRecording = false;
    return isCommitted || decision?.record === undefined ? decision : undefined;
  }

  /** Gives up the new objects that are not in the record. */
  #retireOthers(record: Decision['record']): void {
    const named = new Set(
      record?.tiles.flatMap(({ added, deleted = [] }) =>
        [...added, ...deleted.map(([, object]) => object)].map(([, key]) => key),
      ),
    );
    const written = [...this.#outcomes.values()].flatMap((outcome) => outcome.written);
    this.#options.keeper.retire(written.filter(({ key }) => !named.has(key)));
  }

  /** Throws ValidationException for an UNDELETE that finds nothing as the rows are gone for good. */
  #checkPurged(): void {
    const { kind, table, namesReplaced } = this.#change;
    if (kind !== 'undelete' || namesReplaced) return;
    const { changes } = this.#options.catalog.state;
    if (!changes.some(({ purged }) => purged === table.id)) return;
    throw validation(
      'There are no such rows. What was deleted PERMANENTLY cannot be brought back.',
    );
  }

  #checkMembers(): void {
    const older = this.#options.olderMembers();
    if (older.length === 0) return;
    const names = older.join(', ');
    throw validation(`Rows can be changed when all members run this version. Older: ${names}.`);
  }

  #checkSignal(): void {
    if (this.#signal.aborted) throw new RunFailure('cancelled', 'cancelled');
  }
}

function decide(
  state: CatalogState,
  change: RowsChange,
  outcomes: ReadonlyMap<string, Outcome>,
  atMs: number,
): Decision | undefined {
  let rows = 0;
  const tiles = new Map<
    TileId,
    { removed: string[]; added: TileObjectJson[]; deleted: DeletedRowsJson[] }
  >();
  for (const { tile, object, basis } of concerned(state, change)) {
    const outcome = outcomes.get(basis);
    if (outcome === undefined) return undefined;
    if (!outcome.isChanged) continue;
    rows += outcome.rows;
    const changes = tiles.get(tile) ?? { removed: [], added: [], deleted: [] };
    tiles.set(tile, changes);
    changes.removed.push(object.key);
    changes.added.push(...outcome.added.map(tileObjectToJson));
    changes.deleted.push(
      ...outcome.deleted.map((each) => [each.atMs, tileObjectToJson(each.object)] as const),
    );
  }
  const { id, table, isPermanent } = change;
  if (tiles.size === 0 && !isPermanent) return { rows, record: undefined };
  const all = [...tiles].map(([tile, changes]) => ({ tile, ...changes }));
  const by = { ...(id && { id }), ...(isPermanent && { purged: table.id }) };
  return { rows, record: { v: 1, kind: 'rows-changed', rows, atMs, ...by, tiles: all } };
}

/** Freezes the tile's active generation if that is one of these. */
function frozenRecord(
  tile: Tile | undefined,
  generations: ReadonlySet<GenerationId>,
): TileRecord | undefined {
  const isHot = tile?.active !== undefined && generations.has(tile.active);
  return isHot ? { v: 1, kind: 'generation-frozen', tile: tile.id } : undefined;
}

function busyError(): ServiceError {
  const text = 'Other work keeps changing the rows of the table. Retry the statement later.';
  return new ServiceError('ThrottlingException', text);
}
