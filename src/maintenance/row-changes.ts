/**
 * Executes mutations (DELETE, UNDELETE, UPDATE, UNDO IMPORT). Each affected object gets a deletion
 * list or is rewritten, and a single record commits the new objects to all tiles.
 *
 *   hot rows of the affected tiles ─► sealed, as under memory pressure
 *   each object that may match ─► its outcome (mutation-steps.ts, changed-objects.ts)
 *   all outcomes known ─► commit ──(objects replaced concurrently)──► recompute those, retry
 *
 * Offloaded tiles are read from their manifests, of which only those that change are inlined.
 *
 * Background maintenance continues between the steps. Nothing is visible before the commit, and a
 * crash leaves only unreferenced objects.
 *
 * Rows written while the statement runs may be ordered before or after it. An INSERT that had not
 * committed when it began is ordered after it, as a whole. If that is impossible, the mutation
 * waits for the INSERT and begins again.
 */
import { assertDefined } from '../base/assert.ts';
import type { LogIndex, TableId, TileId } from '../base/brand.ts';
import { RowsLocked, ServiceError, validation } from '../base/errors.ts';
import { MUTATION_MANIFESTS_MAX } from '../base/limits/manifests.ts';
import { METADATA_RECORD_BYTES_MAX } from '../base/limits/substrate.ts';
import {
  CHANGE_BYTES_MAX,
  CHANGE_REPEATED_MS_MAX,
  CHANGE_TRIES_MAX,
} from '../base/limits/write.ts';
import { type MsRange, msRangeOf } from '../base/ms-ranges.ts';
import {
  ATTRIBUTE_COLUMN_FIRST,
  areEpochsCurrent,
  type Catalog,
  type CatalogState,
  COMMIT_PROTOCOL_FORMAT,
  EXPIRY_FORMAT,
  insertsInto,
  mayHaveSealed,
  missingTable,
  type OpenInsert,
  openInsert,
  type ReadSet,
  readSetOf,
  type TileRecord,
  untilInsertsEnd,
} from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Timers } from '../host/timers.ts';
import type { MagneticSnapshot } from '../magnetic/api.ts';
import type { MemoryStore } from '../memory/api.ts';
import { RunFailure } from '../operators/api.ts';
import {
  type ChangeRows,
  type MutationResult,
  measureInUse,
  type RowsChange,
} from '../query/execute/api.ts';
import {
  canHold,
  generationsOf,
  type LoadedManifests,
  type Manifest,
  type TileObject,
  tileObjectToJson,
} from '../tiles/api.ts';
import { ChangedObjects, type ChangedObjectsOptions } from './changed-objects.ts';
import type { ReachCrashPoint } from './crash-points.ts';
import { inlineManifest } from './inline-manifest.ts';
import { deletedRowsOf, firstMutationId, newMutationId } from './mutation-id.ts';
import {
  differenceOf,
  movesRows,
  pendingInputs,
  type StepInput,
  type StepOutcome,
  tilesOf,
} from './mutation-steps.ts';
import { hasHotRows, residentTiles, sealHotRows } from './seal-hot-rows.ts';
import { checkTypeChange, hasGenerations, keptWritingError } from './type-change.ts';
import { checkReplacement, withReplacement } from './view-replacement.ts';

/** Runs `work` while the writes to a table wait. `id` must be that of no other statement. */
export type PausingWrites = <T>(
  pause: { readonly id: string; readonly table: TableId },
  work: () => Promise<T>,
) => Promise<T>;

export interface RowChangesOptions extends ChangedObjectsOptions {
  readonly catalog: Catalog;
  readonly clock: Clock;
  /** How long a DELETE can be undone. By default, until background work has removed its rows. */
  readonly keepDeletedMs?: number;
  readonly memory: Pick<MemoryStore, 'snapshot'>;
  readonly reached: ReachCrashPoint;
  /** Whether this process seals the hot rows of the tile, and has all of them. */
  readonly isOwned: (tile: TileId) => boolean;
  readonly timers: Pick<Timers, 'sleep' | 'after'>;
  /** Returns the cluster members whose version is too old to read the record. */
  readonly olderMembers: (format?: number) => readonly string[];
  /** Resolves when all other members have caught up with the metadata log. */
  readonly catalogBarrier: () => Promise<void>;
  /** Without it, a change of type succeeds only if nothing is written for a moment. */
  readonly pausingWrites?: PausingWrites;
}

/** Size of a tile's entry in the record, excluding its objects. */
const TILE_BYTES = 100;
/** An upper bound for the time, the mutation id and the position of one object of deleted rows. */
const DELETION_BYTES = 150;

/** The second attempt converts what was written during the first, which leaves little for a pause. */
const UNPAUSED_TRIES = 2;

/** The combined outcome of the mutation. The record is undefined if there is nothing to commit. */
interface Decision {
  readonly result: MutationResult;
  /** Nothing changes. A record then only keeps a retry from finding rows that are written later. */
  readonly isEmpty?: boolean;
  readonly record: Extract<TileRecord, { kind: 'rows-changed' }> | undefined;
}

export function rowChanges(options: RowChangesOptions): ChangeRows {
  return async (change, signal) => {
    for (let tries = 1; ; tries++) {
      try {
        return await new Mutation(options, change, signal).run();
      } catch (error) {
        const isLocked = error instanceof RowsLocked && tries < CHANGE_TRIES_MAX;
        if (!(isLocked && (await untilInsertsEnd(options, error.inserts)))) throw error;
      }
    }
  };
}

class Mutation {
  readonly #options: RowChangesOptions;
  readonly #change: RowsChange;
  readonly #signal: AbortSignal;
  readonly #objects: ChangedObjects;
  readonly #loaded: LoadedManifests;
  /** The computed outcomes, keyed by StepInput.basis. */
  readonly #outcomes = new Map<string, StepOutcome>();
  /** Estimated size of the commit record. */
  #recordBytes = 0;
  /** The schema and the epochs with which the outcomes were computed. */
  #read: ReadSet | undefined;
  /** Whether a commit is in doubt. This stays true only if the server stops during the commit. */
  #isCommitting = false;
  /** A mutation with the same ID committed after this time is a retry of this statement. */
  readonly #sinceMs: number;
  /** The position in the metadata log at which it began. */
  readonly #position: LogIndex;

  constructor(options: RowChangesOptions, change: RowsChange, signal: AbortSignal) {
    this.#options = options;
    this.#change = change;
    this.#signal = signal;
    this.#position = options.catalog.position;
    this.#loaded = options.magnetic.manifests.newReader();
    this.#sinceMs = options.clock.nowMs() - CHANGE_REPEATED_MS_MAX;
    this.#objects = new ChangedObjects(options, change, (input) =>
      this.#pending(options.catalog.state).some(({ basis }) => basis === input.basis),
    );
  }

  async run(): Promise<MutationResult> {
    const earlier = this.#earlierResult(this.#options.catalog.state);
    if (earlier !== undefined) return earlier;
    let decision: Decision | undefined;
    try {
      this.#checkMembers();
      this.#checkTargets(this.#options.catalog.state);
      decision = await this.#decided();
      this.#options.reached('change: recorded');
      await this.#options.catalogBarrier();
      return decision.result;
    } finally {
      if (!this.#isCommitting)
        this.#retireUnreferenced(decision?.record, this.#change.replacement?.objects);
    }
  }

  /** A change of type first converts what is stored, and makes writes wait only for the rest. */
  async #decided(): Promise<Decision> {
    const { pausingWrites } = this.#options;
    const { typeChange, queryId: id, table } = this.#change;
    const attempts = () => this.#attempts(CHANGE_TRIES_MAX);
    const decision =
      typeChange === undefined || pausingWrites === undefined
        ? await attempts()
        : ((await this.#attempts(UNPAUSED_TRIES)) ??
          (await pausingWrites({ id, table: table.id }, attempts)));
    if (decision === undefined) throw typeChange ? keptWritingError() : busyError();
    return decision;
  }

  /** Resolves with undefined if none of them has committed. */
  async #attempts(count: number): Promise<Decision | undefined> {
    let decision: Decision | undefined;
    for (let tries = 0; tries < count && decision === undefined; tries++) {
      if (tries === 0 || this.#change.typeChange)
        await sealHotRows(this.#options, this.#change, () => this.#checkSignal());
      decision = await this.#options.magnetic.manifests.reading(async () => {
        await this.#computeOutcomes();
        return await this.#commit();
      });
    }
    return decision;
  }

  /** The result of an earlier attempt of the same statement, if one has been committed. */
  #earlierResult({ changes }: CatalogState): MutationResult | undefined {
    const { id } = this.#change;
    if (id === undefined) return undefined;
    const done = changes.findLast((change) => change.id === id && change.atMs > this.#sinceMs);
    if (done === undefined) return undefined;
    const { rows, restoredRows = 0, mutationId = firstMutationId(this.#change) } = done;
    return { rows, restoredRows, mutationId };
  }

  /** Returns the inputs that still need an outcome. Throws if the statement no longer applies. */
  #pending(state: CatalogState): readonly StepInput[] {
    if (this.#earlierResult(state) !== undefined) return [];
    const pending = pendingInputs(this.#seenIn(state), this.#change, this.#outcomes);
    this.#checkTargets(state);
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

  /** Throws ValidationException if a column or a mutation that the statement names is gone. */
  #checkTargets(state: CatalogState): void {
    const { table, steps, reverts, replacement, typeChange } = this.#change;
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
    if (reverts === undefined || this.#change.partOf) return;
    // Expired rows are removed tile by tile, so those that are left may be only a part.
    const isKept = deletedRowsOf(state, this.#change).some(
      ({ mutationId, atMs }) => mutationId === reverts && atMs > clock.nowMs() - keepDeletedMs,
    );
    if (isKept) return;
    throw validation(
      `Mutation '${reverts}' has no deleted rows in this table: the id is unknown, or its rows have ` +
        'expired or been restored already. SHOW MUTATIONS lists what can be undone.',
    );
  }

  /** Computes outcomes until no input is pending. */
  async #computeOutcomes(): Promise<void> {
    const { magnetic, catalog } = this.#options;
    while (await magnetic.reading(catalog, (snapshot) => this.#computeNext(snapshot)));
  }

  /** Resolves with false if no input is pending. */
  async #computeNext(snapshot: MagneticSnapshot<CatalogState>): Promise<boolean> {
    this.#checkSignal();
    const { state } = snapshot;
    if (!state.tables.has(this.#change.table.id)) throw missingTable(this.#change.table.name);
    this.#refreshRead(state);
    const [next] = this.#pending(state);
    if (next === undefined) return false;
    const outcome = await this.#objects.outcomeOf({ ...next, held: snapshot });
    if (outcome !== undefined) this.#outcomes.set(next.basis, outcome);
    if (outcome?.isChanged) this.#measure(outcome);
    return true;
  }

  /** After a fence the garbage collector may delete all objects that were written so far. */
  #refreshRead(state: CatalogState): void {
    if (this.#read !== undefined && !areEpochsCurrent(state, this.#read)) {
      this.#retireUnreferenced(undefined);
      this.#outcomes.clear();
      this.#recordBytes = 0;
    }
    this.#read = readSetOf(state, { table: this.#change.table.id, tiles: [] });
  }

  /** Throws ValidationException as soon as the change is clearly too large for one record. */
  #measure({ added, deleted }: StepOutcome): void {
    const objects = [...added, ...deleted].map(tileObjectToJson);
    this.#recordBytes +=
      Buffer.byteLength(JSON.stringify(objects)) + TILE_BYTES + deleted.length * DELETION_BYTES;
    if (this.#recordBytes > CHANGE_BYTES_MAX) throw tooLargeError();
  }

  /** Resolves with undefined after a conflict, or if there are objects whose outcome is not known. */
  async #commit(): Promise<Decision | undefined> {
    const { catalog } = this.#options;
    const { table, schema, epochs } = assertDefined(this.#read, 'a read set');
    let decision: Decision | undefined;
    let offloaded: readonly Manifest[] = [];
    const isCommitted = await catalog.changeTiles((state) => {
      decision = this.#decide(state);
      offloaded = this.#manifestsChangedBy(decision?.record, state);
      if (offloaded.length > 0) decision = undefined;
      const record = decision?.record;
      if (record === undefined || decision?.isEmpty) return record;
      const tiles = record.tiles.map(({ tile }) => tile);
      const whole = { ...record, read: { ...readSetOf(state, { table, tiles }), schema, epochs } };
      if (Buffer.byteLength(JSON.stringify(whole)) > METADATA_RECORD_BYTES_MAX)
        throw tooLargeError();
      this.#isCommitting = true;
      return whole;
    });
    this.#isCommitting = false;
    for (const manifest of offloaded) await inlineManifest(this.#options, manifest);
    return isCommitted || decision?.record === undefined ? decision : undefined;
  }

  /** Throws ValidationException if they are too many. */
  #manifestsChangedBy(record: Decision['record'], state: CatalogState): readonly Manifest[] {
    const ids = new Set(
      record?.tiles.map(({ tile }) => tile).filter((id) => !state.tiles.tile(id)),
    );
    if (ids.size === 0) return [];
    const changed = tilesOf(this.#withManifests(state), this.#change).filter(({ id }) =>
      ids.has(id),
    );
    const manifests = new Set(
      changed.flatMap(({ table, rectangle }) => state.tiles.entries(table, rectangle).manifests),
    );
    if (manifests.size > MUTATION_MANIFESTS_MAX) throw tooLargeError();
    return [...manifests];
  }

  #decide(state: CatalogState): Decision | undefined {
    // Being called again means that the previous record was not committed.
    this.#isCommitting = false;
    const earlier = this.#earlierResult(state);
    if (earlier !== undefined) return { result: earlier, record: undefined };
    if (this.#pending(state).length > 0) return undefined;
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
    const atMs = this.#options.clock.nowMs();
    const decision = decide(this.#seenIn(state), this.#change, this.#outcomes, atMs);
    if (decision.isEmpty) this.#checkErased();
    return decision;
  }

  /** Retires the new objects that the record does not reference. */
  #retireUnreferenced(record: Decision['record'], others: readonly TileObject[] = []): void {
    const referenced = new Set(
      record?.tiles.flatMap(({ added, deleted = [] }) =>
        [...added, ...deleted.map(([, object]) => object)].map(([, key]) => key),
      ),
    );
    const written = [...this.#outcomes.values()]
      .flatMap((outcome) => outcome.written)
      .concat(others);
    this.#options.scheduler.retire(written.filter(({ key }) => !referenced.has(key)));
  }

  /** Throws ValidationException if an UNDELETE matched nothing in a table that had rows erased. */
  #checkErased(): void {
    const { kind, table, steps } = this.#change;
    const namesReplaced = steps.some((step) => step.kind === 'undelete' && step.namesReplaced);
    if (kind !== 'undelete' || namesReplaced || this.#change.partOf) return;
    if ([...this.#outcomes.values()].some(({ isBlocked }) => isBlocked)) return;
    const { changes } = this.#options.catalog.state;
    if (!changes.some(({ purged }) => purged === table.id)) return;
    throw validation(
      'There are no such rows. What was deleted PERMANENTLY cannot be brought back.',
    );
  }

  #checkMembers(): void {
    // An older member would move the column to the end, or commit without a check for conflicts.
    const format = this.#change.kind === 'set-data-type' ? EXPIRY_FORMAT : COMMIT_PROTOCOL_FORMAT;
    const older = this.#options.olderMembers(format);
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
  outcomes: ReadonlyMap<string, StepOutcome>,
  atMs: number,
): Decision {
  const { id, kind, table, isPermanent, droppedMeasure, replacement, typeChange } = change;
  const mutationId = change.partOf ?? newMutationId(state, change);
  const {
    tiles,
    rows: stepRows,
    changed,
  } = differenceOf(state, change, outcomes, { atMs, mutationId });
  const counts = stepRows.filter((_, at) => change.steps[at]?.kind !== 'check');
  const [rows = 0, restoredRows = 0] = counts;
  const result = { mutationId, rows, restoredRows };
  const done = { v: 1, kind: 'rows-changed', rows, atMs, mutationId, tiles } as const;
  if (
    tiles.length === 0 &&
    !isPermanent &&
    (droppedMeasure ?? replacement ?? typeChange) === undefined
  ) {
    return { result, isEmpty: true, record: id ? { ...done, id } : undefined };
  }
  const record: Decision['record'] = {
    ...done,
    changed,
    ...(id && { id }),
    ...(typeChange && { typeChange }),
    ...(isPermanent && { purged: table.id }),
    ...(kind === 'undo-import' && { restoredRows }),
    ...(droppedMeasure !== undefined && {
      droppedMeasure: { table: table.id, name: droppedMeasure },
    }),
  };
  return { result, record: replacement ? withReplacement(record, state, replacement) : record };
}

function replacedRowsGone(load: string): ServiceError {
  return validation(
    `Import ${load} cannot be undone, because the rows that it replaced are no longer kept. To ` +
      `remove its rows all the same, DELETE them WHERE ts_load = '${load}'. Nothing was changed.`,
  );
}

function tooLargeError(): ServiceError {
  const advice = 'Divide it into several statements, each for a part of the time.';
  return validation(`The statement changes rows all over a very large table. ${advice}`);
}

function busyError(): ServiceError {
  const text = 'Other work keeps changing the rows of the table. Retry the statement later.';
  return new ServiceError('ThrottlingException', text);
}
