/**
 * Prepares the part of a mutation that concerns one table. It computes the outcome of each object
 * that may match (mutation-steps.ts, changed-objects.ts), and builds the commit for any later
 * state that has no other such objects. transactions/commit-changes.ts records it.
 *
 * The work is done in rounds. Each takes some hundred pending objects from the latest state, so the
 * cost of finding them is shared, and an object that is replaced meanwhile costs only its own work.
 */

import { assertDefined } from '../base/assert.ts';
import type { LogIndex, TileId } from '../base/brand.ts';
import { allEnded } from '../base/concurrency/all-ended.ts';
import { RowsLocked, ServiceError, validation } from '../base/errors.ts';
import {
  MUTATION_OBJECTS_AT_ONCE_MAX,
  MUTATION_ROUND_OBJECTS_MAX,
  MUTATION_ROUND_ROWS_MAX,
} from '../base/limits/write.ts';
import { sumOf } from '../base/numbers/arithmetic.ts';
import { type MsRange, msRangeOf } from '../base/time/ms-ranges.ts';
import {
  ATTRIBUTE_COLUMN_FIRST,
  areEpochsCurrent,
  type Catalog,
  type CatalogState,
  insertsInto,
  type MutationCommitted,
  mayHaveSealed,
  missingTable,
  type OpenInsert,
  openInsert,
  type ReadSet,
  readSetOf,
} from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Timers } from '../host/timers.ts';
import type { MagneticSnapshot, ObjectHold } from '../magnetic/api.ts';
import type { MemoryStore } from '../memory/api.ts';
import { RunFailure } from '../operators/api.ts';
import {
  canHold,
  generationsOf,
  type LoadedManifests,
  type Manifest,
  type TileObject,
} from '../tiles/api.ts';
import type { RowsChange } from './change-rows.ts';
import { ChangedObjects, type ChangedObjectsOptions, isSmall } from './changed-objects.ts';
import {
  type Difference,
  MutationSteps,
  movesRows,
  NO_WORK,
  type PendingWork,
  type StepInput,
  type StepObject,
  sizeOf,
  tilesOf,
} from './mutation-steps.ts';
import { measureInUse } from './plan/plan-mutation.ts';
import { checkReplacement, withReplacement } from './replacement.ts';
import { hasHotRows, residentTiles, sealHotRows } from './seal-hot-rows.ts';
import { checkTypeChange, hasGenerations, keptWritingError } from './type-change.ts';

export interface TableMutationOptions extends ChangedObjectsOptions {
  readonly catalog: Catalog;
  readonly clock: Clock;
  /** How long a DELETE can be undone. By default, until background work has removed its rows. */
  readonly keepDeletedMs?: number;
  readonly memory: Pick<MemoryStore, 'snapshot'>;
  /** Whether this process seals the hot rows of the tile, and has all of them. */
  readonly isOwned: (tile: TileId) => boolean;
  readonly timers: Pick<Timers, 'sleep' | 'after'>;
}

/** The combined outcome of the mutation. */
export interface Decision {
  readonly rows: number;
  /** The number of rows that UNDO IMPORT has restored; 0 for other statements. */
  readonly restoredRows: number;
  /** It may be of any size. It has a read set unless it is empty. */
  readonly commit: MutationCommitted;
  /** Whether nothing changes. */
  readonly isEmpty?: boolean;
  /** If present, the commit has to wait until these have been inlined. */
  readonly offloaded?: readonly Manifest[];
}

interface Statement {
  readonly signal: AbortSignal;
  /** Whether another attempt of it has been committed. */
  readonly isDone: (state: CatalogState) => boolean;
}

interface Stamp {
  readonly mutationId: string;
  readonly atMs: number;
}

export class TableMutation {
  readonly #options: TableMutationOptions;
  readonly #change: RowsChange;
  readonly #statement: Statement;
  readonly #objects: ChangedObjects;
  readonly #loaded: LoadedManifests;
  #steps: MutationSteps;
  /** The schema and the epochs with which the outcomes were computed. */
  #read: ReadSet | undefined;
  /** The position in the metadata log at which it began. */
  readonly #position: LogIndex;

  constructor(options: TableMutationOptions, change: RowsChange, statement: Statement) {
    this.#options = options;
    this.#change = change;
    this.#statement = statement;
    this.#position = options.catalog.position;
    this.#loaded = options.magnetic.manifests.newReader();
    this.#steps = new MutationSteps(change);
    this.#objects = new ChangedObjects(options, change, (input) => this.#isWorthComputing(input));
  }

  sealHotRows(): Promise<void> {
    return sealHotRows(this.#options, this.#change, () => this.#checkSignal());
  }

  /** Retires what has been written in vain. */
  end(committed: Decision | undefined): void {
    this.#retireUnreferenced(committed?.commit, this.#change.replacement?.objects);
  }

  /** Returns what still has to be computed. Throws if the statement no longer applies. */
  #pending(state: CatalogState, countMax?: number): PendingWork {
    if (this.#statement.isDone(state)) return NO_WORK;
    const pending = this.#steps.pending(this.#seenIn(state), countMax);
    this.checkTargets(state);
    this.#checkInserts(state);
    return pending;
  }

  #withManifests(state: CatalogState): CatalogState {
    return { ...state, tiles: state.tiles.reading(this.#loaded) };
  }

  /** Returns the state in which the statements that have ended since the beginning are still open. */
  #seenIn(state: CatalogState): CatalogState {
    const open = [...insertsInto(state.inserts, this.#change.table.id), ...this.#endedInserts()];
    return { ...this.#withManifests(state), inserts: { ...state.inserts, open } };
  }

  #endedInserts(): readonly OpenInsert[] {
    const { table, steps } = this.#change;
    if (!steps.some((step) => 'skipsUncommitted' in step || movesRows(step))) return [];
    const since = this.#options.catalog.commitsSince(table.id, this.#position);
    if (since === undefined) throw busyError();
    // Their entries do not show the times of rows that were sealed after their end.
    return since.hasLaterObjects ? since.ended.map(({ sealed: _, ...rest }) => rest) : since.ended;
  }

  /** Throws RowsLocked if an INSERT can be ordered neither before the mutation nor after it. */
  #checkInserts(state: CatalogState): void {
    const { table, steps, kind, request } = this.#change;
    const open = insertsInto(state.inserts, table.id);
    const committed = this.#endedInserts().filter(({ isAborted }) => !isAborted);
    const sealedIn = (times: readonly MsRange[]) =>
      open.filter((insert) => times.some((range) => mayHaveSealed(insert, range)));
    // An upsert may have read a row before its change.
    const conflicting = committed.filter(({ readAt }) => readAt !== undefined);
    if (steps.some(movesRows)) {
      // A moved row may get the key of any row of its time.
      const isHot = residentTiles(state, this.#change).flatMap(generationsOf).length > 0;
      const times = msRangeOf(request.fromTime, request.untilTime - 1n);
      conflicting.push(...(isHot ? [...open, ...committed] : sealedIn([times])));
    } else if (kind === 'undelete' || kind === 'undelete-mutation') {
      // A row is not restored if its key is taken, which is unknown until the taker has ended.
      const deleted = residentTiles(state, this.#change).flatMap((tile) => tile.deleted ?? []);
      const met = deleted.filter(({ object }) => canHold(object, request));
      conflicting.push(
        ...sealedIn(met.map(({ object }) => msRangeOf(object.minTime, object.maxTime))),
      );
    }
    if (conflicting.length > 0) throw new RowsLocked(conflicting.map(({ id }) => id));
  }

  /** Throws ValidationException if a column or an import that the statement names is gone. */
  checkTargets(state: CatalogState): void {
    const { table, steps, replacement, typeChange } = this.#change;
    if (typeChange !== undefined) checkTypeChange(state, this.#change, typeChange);
    if (replacement !== undefined) checkReplacement(state, replacement);
    const schema = state.tables.get(table.id)?.schema;
    // Compactions remove the values of a dropped column, so even reading one would be wrong.
    const used = steps.flatMap((step) => (step.kind === 'check' ? [] : step.columns));
    const dropped = used.find((id) => schema?.isDropped(id));
    if (dropped !== undefined) {
      const name = table.schema.attributes[dropped - ATTRIBUTE_COLUMN_FIRST]?.name;
      throw validation(
        `Column '${name}' was dropped while the statement ran. Nothing was changed.`,
      );
    }
    const { clock, keepDeletedMs = Number.POSITIVE_INFINITY } = this.#options;
    const replacing = state.tables
      .get(table.id)
      ?.replacingLoads?.find(([load]) => load === this.#change.undoneLoad);
    // The rows that an unfinished upsert has replaced are kept for its rollback.
    if (
      replacing &&
      !openInsert(state.inserts, replacing[0]) &&
      replacing[1] <= clock.nowMs() - keepDeletedMs
    )
      throw replacedRowsGone(replacing[0]);
  }

  /** Computes outcomes until nothing is pending. */
  async computeOutcomes(): Promise<void> {
    const { magnetic, catalog } = this.#options;
    while (await magnetic.reading(catalog, (snapshot) => this.#computeRound(snapshot)));
  }

  /** Resolves with false if nothing is pending. */
  async #computeRound(held: MagneticSnapshot<CatalogState>): Promise<boolean> {
    this.#checkSignal();
    const { state } = held;
    const table = state.tables.get(this.#change.table.id);
    if (table === undefined) throw missingTable(this.#change.table.name);
    this.#refreshRead(state);
    const pending = this.#pending(state, MUTATION_ROUND_OBJECTS_MAX);
    const { dimensions } = table.schema;
    const isUnplanned = (id: number) => this.#change.absentDimensions?.includes(dimensions[id]!);
    if (pending.searches.some(({ object }) => object.dimensions.some(isUnplanned)))
      throw busyError();
    for (const group of this.#objects.searchGroups(pending.searches)) {
      const found = await this.#unlessOutdated(group, () => this.#objects.search(group, held));
      for (const [at, matches] of found?.entries() ?? [])
        this.#steps.noteSearch(group[at]!, matches);
    }
    const small = pending.inputs.filter(({ object }) => isSmall(object));
    await this.#computeAll(small, held, MUTATION_OBJECTS_AT_ONCE_MAX);
    // The snapshot delays garbage collection, so a round ends after a few large objects.
    let rows = 0;
    const large = pending.inputs.filter(({ object }) => {
      if (isSmall(object) || rows >= MUTATION_ROUND_ROWS_MAX) return false;
      rows += object.rows;
      return true;
    });
    await this.#computeAll(large, held, this.#objects.largeAtOnce(large));
    return sizeOf(pending) > 0;
  }

  /** An object mostly waits for threads and for the store, so several are changed at once. */
  async #computeAll(inputs: readonly StepInput[], held: ObjectHold, atOnce: number): Promise<void> {
    const waiting = inputs.toReversed();
    const work = async (): Promise<void> => {
      try {
        for (let input = waiting.pop(); input !== undefined; input = waiting.pop()) {
          const own = { ...input, held };
          const outcome = await this.#unlessOutdated([own], () => this.#objects.outcomeOf(own));
          if (outcome !== undefined) this.#steps.noteOutcome(own, outcome);
        }
      } finally {
        waiting.length = 0;
      }
    };
    await allEnded(Array.from({ length: atOnce }, work));
  }

  /** Ignores a failure if other work has replaced an object, whose rows may be different now. */
  async #unlessOutdated<T>(
    objects: readonly StepObject[],
    compute: () => Promise<T>,
  ): Promise<T | undefined> {
    try {
      return await compute();
    } catch (error) {
      if (!(error instanceof ServiceError || error instanceof RunFailure)) throw error;
      const { searches, inputs } = this.#pending(this.#options.catalog.state);
      const needed = new Set([...searches, ...inputs].map(({ basis }) => basis));
      if (objects.every(({ basis }) => needed.has(basis))) throw error;
      return undefined;
    }
  }

  /** A quick test that may err towards true. Throws if the statement no longer applies. */
  #isWorthComputing({ object }: StepObject): boolean {
    const { catalog, magnetic } = this.#options;
    const { state } = catalog;
    this.#checkSignal();
    if (this.#statement.isDone(state)) return false;
    if (!state.tables.has(this.#change.table.id)) throw missingTable(this.#change.table.name);
    this.checkTargets(state);
    return !magnetic.isRetired(object.key);
  }

  /** After a fence the garbage collector may delete all objects that were written so far. */
  #refreshRead(state: CatalogState): void {
    if (this.#read !== undefined && !areEpochsCurrent(state, this.#read)) {
      this.#retireUnreferenced(undefined);
      this.#steps = new MutationSteps(this.#change);
    }
    this.#read = readSetOf(state, { table: this.#change.table.id, tiles: [] });
  }

  #manifestsChangedBy(commit: MutationCommitted, state: CatalogState): readonly Manifest[] {
    const ids = new Set(commit.tiles.map(({ tile }) => tile).filter((id) => !state.tiles.tile(id)));
    if (ids.size === 0) return [];
    const changed = tilesOf(this.#withManifests(state), this.#change).filter(({ id }) =>
      ids.has(id),
    );
    const manifests = new Set(
      changed.flatMap(({ table, rectangle }) => state.tiles.entries(table, rectangle).manifests),
    );
    return [...manifests];
  }

  /** Returns undefined if there are rows whose outcome is not known. */
  decide(state: CatalogState, stamp: Stamp): Decision | undefined {
    if (sizeOf(this.#pending(state, 1)) > 0) return undefined;
    const { droppedMeasure, typeChange } = this.#change;
    if (typeChange !== undefined && hasGenerations(state, typeChange)) return undefined;
    const isWritten = () => residentTiles(state, this.#change).flatMap(generationsOf).length > 0;
    if (this.#change.excludesWriters && isWritten()) throw keptWritingError();
    if (droppedMeasure !== undefined) {
      const owned = residentTiles(state, this.#change).filter(({ id }) =>
        this.#options.isOwned(id),
      );
      if (owned.some((tile) => hasHotRows(this.#options.memory, tile, this.#change)))
        throw measureInUse(droppedMeasure);
    }
    const difference = this.#steps.difference(this.#seenIn(state), stamp);
    const decision = decide(state, this.#change, difference, stamp);
    const { commit, isEmpty } = decision;
    if (isEmpty) return decision;
    const offloaded = this.#manifestsChangedBy(commit, state);
    const { table, schema, epochs } = assertDefined(this.#read, 'a read set');
    const tiles = commit.tiles.map(({ tile }) => tile);
    const read = { ...readSetOf(state, { table, tiles }), schema, epochs };
    return { ...decision, commit: { ...commit, read }, ...(offloaded.length > 0 && { offloaded }) };
  }

  /** Retires the new objects that the commit does not reference. */
  #retireUnreferenced(
    commit: MutationCommitted | undefined,
    others: readonly TileObject[] = [],
  ): void {
    const referenced = new Set(
      commit?.tiles.flatMap(({ added, deleted = [] }) =>
        [...added, ...deleted.map(([, object]) => object)].map(([, key]) => key),
      ),
    );
    const written = this.#steps.outcomes.flatMap((outcome) => outcome.written).concat(others);
    this.#options.scheduler.retire(written.filter(({ key }) => !referenced.has(key)));
  }

  /** Throws ValidationException if an UNDELETE matched nothing in a table that had rows erased. */
  checkErased(): void {
    const { kind, table, steps } = this.#change;
    const namesReplaced = steps.some((step) => step.kind === 'undelete' && step.namesReplaced);
    if (kind !== 'undelete' || namesReplaced) return;
    if (this.#steps.outcomes.some(({ isBlocked }) => isBlocked)) return;
    const { changes } = this.#options.catalog.state;
    if (!changes.some(({ purged }) => purged === table.id)) return;
    throw validation(
      'There are no such rows. What was deleted PERMANENTLY cannot be brought back.',
    );
  }

  #checkSignal(): void {
    if (this.#statement.signal.aborted) throw new RunFailure('cancelled', 'cancelled');
  }
}

function decide(
  state: CatalogState,
  change: RowsChange,
  { tiles, rows: stepRows, changed }: Difference,
  { mutationId, atMs }: Stamp,
): Decision {
  const { kind, table, isPermanent, droppedMeasure, replacement, typeChange } = change;
  const undone = state.tables
    .get(table.id)
    ?.imports?.find(({ load }) => load === change.undoneLoad);
  const counts = stepRows.filter((_, at) => change.steps[at]?.kind !== 'check');
  const [rows = 0, ...restored] = counts;
  const restoredRows = sumOf(restored, (count) => count);
  const done = { kind: 'mutation-committed', rows, atMs, mutationId, tiles } as const;
  if (
    tiles.length === 0 &&
    !isPermanent &&
    (droppedMeasure ?? replacement ?? typeChange ?? undone) === undefined
  ) {
    return { rows, restoredRows, isEmpty: true, commit: done };
  }
  const own: MutationCommitted = {
    ...done,
    changed,
    ...(typeChange && { effect: { kind: 'type-changed', change: typeChange } }),
    ...(isPermanent && { effect: { kind: 'erasure', table: table.id } }),
    ...(kind === 'undo-import' && { restoredRows }),
    ...(undone && { effect: { kind: 'import-undone', table: table.id, load: undone.load } }),
    ...(droppedMeasure !== undefined && {
      effect: { kind: 'measure-dropped', table: table.id, name: droppedMeasure },
    }),
  };
  const commit = replacement ? withReplacement(own, state, table.id, replacement) : own;
  return { rows, restoredRows, commit };
}

function replacedRowsGone(load: string): ServiceError {
  return validation(
    `Import ${load} cannot be undone, because the rows that it replaced are no longer kept. To ` +
      `remove its rows all the same, DELETE them WHERE ts_load = '${load}'. Nothing was changed.`,
  );
}

export function busyError(): ServiceError {
  const text = 'Other work keeps changing the rows of the table. Retry the statement later.';
  return new ServiceError('ThrottlingException', text);
}
