/**
 * Applies the steps of a mutation to private copies of the tiles, and computes the difference that
 * is then committed:
 *
 *     tiles ─► step 1 ─► step 2 ─► … ─► tiles afterwards
 *       └────────────── difference ───────────┘
 *
 * A step needs two things of each object that may have its rows, which changed-objects.ts computes:
 *
 *     search    how many matching rows the object has; this depends on no other object
 *     outcome   what replaces an object that has some; this may depend on others of its tile
 *
 * Both are cached under the keys of the objects that they were computed from, and a tile that is
 * complete is cached as a whole. If background work replaces some objects, only what depends on
 * them is computed again. This file does no I/O.
 *
 * A row with new dimensions may belong to another tile, if the tiles of its time are split by
 * series. Moved rows therefore leave their tile as separate objects, one for each target, and join
 * the targets before the next step.
 */

import { createHash } from 'node:crypto';
import { assert, assertDefined } from '../base/assert.ts';
import type { Nanos } from '../base/brand.ts';
import { STALE_RANGES_MAX } from '../base/limits/views.ts';
import { larger, smaller, sumOf } from '../base/numbers/arithmetic.ts';
import { unionOf } from '../base/numbers/intervals.ts';
import { LOAD_COLUMN_ID, REPLACED_COLUMN_ID } from '../base/rows/hidden-columns.ts';
import { type MsRange, msRangeOf } from '../base/time/ms-ranges.ts';
import {
  type CatalogState,
  missingTable,
  type OpenInsert,
  type TileDifference,
} from '../catalog/api.ts';
import { prunedEntries, prunedTiles, replacedRowsOf } from '../scan/api.ts';
import {
  canHold,
  type DeletedRows,
  deletedRowsToJson,
  liesIn,
  type Rectangle,
  type SpaceRange,
  sealed,
  type Tile,
  type TileObject,
  tileObjectToJson,
  type Visibility,
  WHOLE_PLANE,
} from '../tiles/api.ts';
import type { RowsChange } from './change-rows.ts';
import type { MutationStep } from './plan/plan-mutation.ts';

/** An object that may contain rows matched by a step. */
export interface StepObject {
  readonly step: MutationStep;
  readonly object: TileObject;
  /** The cache key: identifies the step and all objects that the result depends on. */
  readonly basis: string;
  /** Present if the object holds deleted rows. */
  readonly deletion?: DeletedRows;
  /** Present if the step considers only some rows of the object. */
  readonly visibility?: Visibility;
}

/** The number of an object's rows that match a step. */
export type Matches = number | 'unknown';

/** An object whose outcome is needed. */
export interface StepInput extends StepObject {
  readonly matches: Matches;
  /** Objects whose rows take precedence over deleted rows with the same key. */
  readonly others: readonly TileObject[];
  /** Objects that were deleted later. Their rows take precedence if they match the step too. */
  readonly newer: readonly TileObject[];
  /** If the step moves rows, the rectangles of all tiles that they may belong to afterwards. */
  readonly targets: readonly Rectangle[];
}

/** What one step still needs. */
export interface PendingWork {
  readonly searches: readonly StepObject[];
  readonly inputs: readonly StepInput[];
}

export const NO_WORK: PendingWork = { searches: [], inputs: [] };

export function sizeOf({ searches, inputs }: PendingWork): number {
  return searches.length + inputs.length;
}

export interface StepOutcome {
  /** False if the object stays as it is. */
  readonly isChanged: boolean;
  /** How many rows the step changes. */
  readonly rows: number;
  /** Whether matching rows stay deleted because their keys are in use. */
  readonly isBlocked?: boolean;
  readonly added: readonly TileObject[];
  /** Objects whose rows are kept as deleted. */
  readonly deleted: readonly TileObject[];
  /** Objects whose rows have new dimensions. They are not among `added`. */
  readonly moved?: readonly MovedRows[];
  /** The objects written for this outcome. */
  readonly written: readonly TileObject[];
}

export interface MovedRows {
  readonly object: TileObject;
  /** Contains the coordinates of all its series. */
  readonly space: SpaceRange;
}

/** The time and mutation ID stored with deleted rows. */
type Stamp = Omit<DeletedRows, 'object'>;

/** Marks the rows that the mutation itself deletes, until the time of its commit is known. */
const UNSTAMPED: Stamp = { atMs: -1 };

/** A tile after one step. */
interface AppliedStep {
  /** It lacks the moved rows. */
  readonly tile: Tile;
  readonly rows: number;
  readonly changed: readonly MsRange[];
  readonly remainderOf: Readonly<Record<string, string>>;
  /** Each has the key of its outcome. */
  readonly moved: readonly (MovedRows & { readonly basis: string })[];
}

/** The tiles before the first step, each of them after each step, and after the last. */
interface AppliedSteps {
  readonly before: readonly Tile[];
  readonly steps: readonly (readonly AppliedStep[])[];
  readonly after: readonly Tile[];
}

export interface Difference {
  readonly tiles: readonly TileDifference[];
  /** The number of rows of each step. */
  readonly rows: readonly number[];
  readonly changed: readonly MsRange[];
}

/** Throws ResourceNotFoundException if the table has been deleted, or ManifestsNeeded. */
export function tilesOf(
  { tables, tiles }: CatalogState,
  { table, request, steps }: RowsChange,
): readonly Tile[] {
  if (!tables.has(table.id)) throw missingTable(table.name);
  // Tiles with deleted rows are always resident.
  const onlyRestores = steps.every(({ kind }) => kind === 'undelete');
  return (onlyRestores ? prunedEntries : prunedTiles)(tiles, table, request).tiles;
}

/**
 * The open statements of each state that is passed in must be those of the table that had not
 * committed when the mutation began.
 */
export class MutationSteps {
  readonly #change: RowsChange;
  /** The results of searches, by their bases. */
  readonly #matches = new Map<string, Matches>();
  readonly #outcomes = new Map<string, StepOutcome>();
  /** Outcomes whose moved rows no longer fit into the tiles. */
  readonly #outdated: StepOutcome[] = [];
  /** For each step, its results by the tile that it was given. */
  readonly #applied: readonly WeakMap<Tile, AppliedStep>[];
  /** The tiles with the moved rows that have joined them, by the tiles without these. */
  readonly #joined = new WeakMap<Tile, { moved: readonly TileObject[]; tile: Tile }>();
  readonly #moved = new Set<TileObject>();

  constructor(change: RowsChange) {
    this.#change = change;
    this.#applied = change.steps.map(() => new WeakMap());
  }

  /** All outcomes that have been computed, including those that are no longer needed. */
  get outcomes(): readonly StepOutcome[] {
    return [...this.#outcomes.values(), ...this.#outdated];
  }

  noteSearch({ basis }: StepObject, matches: Matches): void {
    this.#matches.set(basis, matches);
  }

  noteOutcome({ basis }: StepInput, outcome: StepOutcome): void {
    this.#outcomes.set(basis, { ...outcome, written: trimmed(outcome.written) });
    for (const { object } of outcome.moved ?? []) this.#moved.add(object);
  }

  /** Returns what the first incomplete step needs, for at most `countMax` objects. */
  pending(state: CatalogState, countMax = Number.POSITIVE_INFINITY): PendingWork {
    const applied = this.#applyAll(state, countMax);
    return 'inputs' in applied ? applied : NO_WORK;
  }

  /** Nothing may be pending. */
  difference(state: CatalogState, stamp: Stamp): Difference {
    const applied = this.#applyAll(state, 1);
    assert(!('inputs' in applied), 'all outcomes are known');
    const { before, steps, after } = applied;
    const tiles = before.flatMap((tile, at) => {
      if (after[at] === tile) return [];
      const remainderOf = Object.assign({}, ...steps.map((step) => step[at]!.remainderOf));
      return tileDifference(tile, after[at]!, { remainderOf, stamp });
    });
    const changed = steps.flat().flatMap((each) => each.changed);
    return {
      tiles,
      rows: steps.map((step) => sumOf(step, ({ rows }) => rows)),
      changed: unionOf(changed, STALE_RANGES_MAX),
    };
  }

  #applyAll(state: CatalogState, countMax: number): AppliedSteps | PendingWork {
    const before = tilesOf(state, this.#change);
    const steps: AppliedStep[][] = [];
    let tiles = before;
    for (const [at, step] of this.#change.steps.entries()) {
      const applied = this.#applyToTiles(tiles, { at, step, state }, countMax);
      if ('inputs' in applied) return applied;
      const after = movesRows(step)
        ? this.#withMovedRows(tiles, applied, { at, step, state })
        : applied.map(({ tile }) => tile);
      if (after === undefined) return this.#applyAll(state, countMax);
      steps.push(applied);
      tiles = after;
    }
    return { before, steps, after: tiles };
  }

  #applyToTiles(
    tiles: readonly Tile[],
    context: StepContext,
    countMax: number,
  ): AppliedStep[] | PendingWork {
    const known = this.#applied[context.at]!;
    const applied: AppliedStep[] = [];
    const pending = { searches: [] as StepObject[], inputs: [] as StepInput[] };
    for (const tile of tiles) {
      if (sizeOf(pending) >= countMax) break;
      const own = known.get(tile) ?? this.#applyToTile(tile, context, countMax - sizeOf(pending));
      if ('inputs' in own) {
        for (const search of own.searches) pending.searches.push(search);
        for (const input of own.inputs) pending.inputs.push(input);
      } else {
        known.set(tile, own);
        applied.push(own);
      }
    }
    return sizeOf(pending) > 0 ? pending : applied;
  }

  #applyToTile(tile: Tile, context: StepContext, countMax: number): AppliedStep | PendingWork {
    const candidates = candidatesOf(tile, context, this.#moved);
    const searches = candidates.filter(({ basis }) => !this.#matches.has(basis));
    if (searches.length > 0) return { searches: searches.slice(0, countMax), inputs: [] };
    const matching = candidates.filter(({ basis }) => this.#matches.get(basis) !== 0);
    const known: StepObject[] = [];
    const inputs: StepInput[] = [];
    for (const candidate of matching) {
      if (inputs.length === countMax) break;
      const overlaps = overlapsOf(candidate, tile, matching);
      const own = { ...candidate, basis: basisWith(candidate.basis, overlaps) };
      if (this.#outcomes.has(own.basis)) {
        known.push(own);
        continue;
      }
      const matches = this.#matches.get(candidate.basis)!;
      inputs.push({ ...own, ...overlaps, matches, targets: this.#targetsOf(own, tile, context) });
    }
    return inputs.length > 0 ? { searches: [], inputs } : applyStep(tile, known, this.#outcomes);
  }

  #targetsOf({ step, object }: StepObject, tile: Tile, { state }: StepContext): Rectangle[] {
    if (!movesRows(step)) return [];
    if (coversSpace(tile.rectangle, WHOLE_PLANE)) return [tile.rectangle];
    const { table, request } = this.#change;
    const fromTime = larger(object.minTime, request.fromTime) as Nanos;
    const untilTime = smaller(object.maxTime + 1n, request.untilTime) as Nanos;
    const { tiles } = prunedTiles(state.tiles, table, { ...request, fromTime, untilTime });
    return tiles.map(({ rectangle }) => rectangle);
  }

  /**
   * Adds the moved rows to their tiles. A target may have been cut or divided since its rows were
   * written. Their outcome is then forgotten, and the result is undefined.
   */
  #withMovedRows(
    sources: readonly Tile[],
    applied: readonly AppliedStep[],
    { at, state }: StepContext,
  ): readonly Tile[] | undefined {
    const arrivals = new Map(sources.map(({ id }) => [id, [] as TileObject[]]));
    let areCurrent = true;
    for (const [index, source] of sources.entries()) {
      for (const rows of applied[index]!.moved) {
        const target = tileFor(rows, source, state);
        const joining = target && arrivals.get(target.id);
        joining?.push(rows.object);
        if (joining !== undefined) continue;
        areCurrent = false;
        this.#applied[at]!.delete(source);
        const outcome = this.#outcomes.get(rows.basis);
        if (outcome !== undefined) this.#outdated.push(outcome);
        this.#outcomes.delete(rows.basis);
      }
    }
    if (!areCurrent) return undefined;
    return applied.map(({ tile }) => this.#joinedBy(tile, arrivals.get(tile.id)!));
  }

  /** Returns the same tile for the same arguments, because the next step caches by its identity. */
  #joinedBy(tile: Tile, moved: readonly TileObject[]): Tile {
    if (moved.length === 0) return tile;
    const known = this.#joined.get(tile);
    if (known?.moved.length === moved.length && moved.every((one, at) => one === known.moved[at]))
      return known.tile;
    const joined = sealed(tile, { generations: [], removed: [], added: moved });
    this.#joined.set(tile, { moved, tile: joined });
    return joined;
  }
}

/** Returns the tile that contains all of the moved rows, if there is one. */
function tileFor({ object, space }: MovedRows, source: Tile, { tiles }: CatalogState) {
  const contains = ({ rectangle }: Tile) =>
    coversSpace(rectangle, space) && liesIn(object, rectangle);
  if (contains(source)) return source;
  const [timeLo, timeHi] = [object.minTime, (object.maxTime + 1n) as Nanos];
  return tiles.within(source.table, { ...space, timeLo, timeHi }).find(contains);
}

function coversSpace(outer: SpaceRange, inner: SpaceRange): boolean {
  return outer.spaceLo <= inner.spaceLo && inner.spaceHi <= outer.spaceHi;
}

/** Returns ranges that contain the rows which queries see differently after the step. */
function changedBy(
  { step, object, deletion }: StepObject,
  { added, deleted }: StepOutcome,
): readonly MsRange[] {
  const objects = deletion !== undefined ? added : deleted.length > 0 ? deleted : [object];
  const { fromTime, untilTime } = step.request;
  return objects.map(({ minTime, maxTime }) =>
    msRangeOf(larger(minTime, fromTime), smaller(maxTime, untilTime - 1n)),
  );
}

interface StepContext {
  readonly step: MutationStep;
  /** The position of the step among those of the mutation. */
  readonly at: number;
  readonly state: CatalogState;
}

/** Returns the objects that may have rows of the step. Their bases are those of their searches. */
function candidatesOf(
  tile: Tile,
  { step, at, state }: StepContext,
  moved: ReadonlySet<TileObject>,
): readonly StepObject[] {
  const uncommitted = state.inserts.open;
  const skips = step.kind !== 'check' && step.skipsUncommitted && uncommitted.length > 0;
  const committed = skips ? { uncommitted: uncommitted.map(({ id }) => id) } : undefined;
  return objectsFor(step, tile, { moved, uncommitted })
    .filter(({ object }) => canHold(object, step.request))
    .map((found) => {
      const { object, deletion } = found;
      // An object keeps its key when all its rows are deleted or restored.
      const basis = `${at};${deletion === undefined ? 'current' : 'deleted'};${object.key}`;
      const visibility = object.columns.includes(LOAD_COLUMN_ID) ? committed : undefined;
      return { step, basis, ...(visibility && { visibility }), ...found };
    });
}

function objectsFor(
  step: MutationStep,
  { objects, deleted = [] }: Tile,
  known: { readonly moved: ReadonlySet<TileObject>; readonly uncommitted: readonly OpenInsert[] },
): readonly Pick<StepObject, 'object' | 'deletion' | 'visibility'>[] {
  const current = objects.map((object) => ({ object }));
  const retained = deleted.map((deletion) => ({ object: deletion.object, deletion }));
  if (step.kind === 'check') {
    switch (step.among) {
      case 'current':
        return current;
      case 'moved':
        return current.filter(({ object }) => known.moved.has(object));
      case 'replaced':
        return retained.filter(({ object }) => hasReplacedRows(object));
      case 'locked':
        return retained.flatMap((each) => {
          const visibility = replacedRowsOf(each.object, known.uncommitted);
          return visibility ? { ...each, visibility } : [];
        });
    }
  }
  if (step.isPermanent || step.isConversion) return [...current, ...retained];
  if (step.kind !== 'undelete') return current;
  return retained.filter(({ object, deletion }) =>
    step.deletedBy === undefined
      ? hasReplacedRows(object) === step.namesReplaced
      : deletion.mutationId === step.deletedBy,
  );
}

type Overlaps = Pick<StepInput, 'others' | 'newer'>;

/** `matching` are the step's objects in the tile that may have a matching row, in their order. */
function overlapsOf(own: StepObject, tile: Tile, matching: readonly StepObject[]): Overlaps {
  const { step, object, deletion } = own;
  const overlapping = (objects: readonly TileObject[]) =>
    objects.filter(
      (other) =>
        other !== object && other.minTime <= object.maxTime && object.minTime <= other.maxTime,
    );
  const hasOverlaps =
    step.kind === 'check'
      ? step.among === 'moved' || step.among === 'replaced'
      : step.kind === 'undelete';
  if (!hasOverlaps) return { others: [], newer: [] };
  const others = overlapping(tile.objects);
  if (step.kind === 'check' || step.deletedBy !== undefined) return { others, newer: [] };
  // If a row was deleted twice, the later deletion wins. The lists are in deletion order.
  if (!step.namesReplaced) {
    const later = matching.slice(matching.indexOf(own) + 1).map((each) => each.object);
    return { others, newer: overlapping(later) };
  }
  const { deleted = [] } = tile;
  const later = deleted.slice(deleted.indexOf(deletion!) + 1).map((each) => each.object);
  return { others: [...others, ...overlapping(later.filter(hasReplacedRows))], newer: [] };
}

/** The keys of overlapping objects are hashed, because there may be thousands for each object. */
function basisWith(basis: string, { others, newer }: Overlaps): string {
  if (others.length + newer.length === 0) return basis;
  const keys = [others, newer].map((objects) => objects.map(({ key }) => key).join());
  return `${basis};${createHash('sha256').update(keys.join(';')).digest('base64')}`;
}

export function hasReplacedRows({ columns }: TileObject): boolean {
  return columns.includes(REPLACED_COLUMN_ID);
}

function applyStep(
  tile: Tile,
  inputs: readonly StepObject[],
  outcomes: ReadonlyMap<string, StepOutcome>,
): AppliedStep {
  const removed: string[] = [];
  const added: TileObject[] = [];
  const deleted: DeletedRows[] = [];
  const remainderOf: Record<string, string> = {};
  const changed: MsRange[] = [];
  const moved: AppliedStep['moved'][number][] = [];
  let rows = 0;
  for (const input of inputs) {
    const { basis, deletion } = input;
    const outcome = assertDefined(outcomes.get(basis), 'the outcome of a step');
    if (!outcome.isChanged) continue;
    rows += outcome.rows;
    changed.push(...changedBy(input, outcome));
    removed.push(input.object.key);
    added.push(...outcome.added);
    moved.push(...(outcome.moved ?? []).map((each) => ({ ...each, basis })));
    for (const object of outcome.deleted) {
      deleted.push({ ...(deletion ?? UNSTAMPED), object });
      if (deletion !== undefined) remainderOf[object.key] = input.object.key;
    }
  }
  const change = { generations: [], removed, added, deleted, remainderOf };
  const after = removed.length === 0 ? tile : sealed(tile, change);
  return { tile: after, rows, changed: trimmed(changed), remainderOf, moved };
}

/**
 * Returns a copy without spare capacity, for a list that is kept for each object until the commit.
 * V8 reserves 17 elements for an array when the first one is pushed.
 */
function trimmed<T>(items: readonly T[]): readonly T[] {
  return items.slice();
}

function tileDifference(
  before: Tile,
  after: Tile,
  { remainderOf, stamp }: Pick<AppliedStep, 'remainderOf'> & { readonly stamp: Stamp },
): TileDifference {
  const [deletedBefore, deletedAfter] = [before.deleted ?? [], after.deleted ?? []];
  const removed = [
    ...without(before.objects, after.objects),
    ...without(deletedBefore, deletedAfter).map(({ object }) => object),
  ];
  return {
    tile: before.id,
    removed: removed.map(({ key }) => key),
    added: without(after.objects, before.objects).map(tileObjectToJson),
    deleted: without(deletedAfter, deletedBefore).map((rows) =>
      deletedRowsToJson(rows.atMs === UNSTAMPED.atMs ? { ...rows, ...stamp } : rows),
    ),
    ...(Object.keys(remainderOf).length > 0 && { remainderOf }),
  };
}

function without<T>(items: readonly T[], others: readonly T[]): readonly T[] {
  const excluded = new Set(others);
  return items.filter((item) => !excluded.has(item));
}

export function movesRows(step: MutationStep): boolean {
  return step.kind !== 'check' && step.changedDimensions.length > 0;
}
