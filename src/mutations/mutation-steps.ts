/**
 * Applies the steps of a mutation to private copies of the tiles, and computes the difference that
 * one record then commits:
 *
 *     tiles ─► step 1 ─► step 2 ─► … ─► tiles afterwards
 *       └────────────── difference ───────────┘
 *
 * The outcome of a step for an object is cached under the keys of all objects that it was computed
 * from. If background work replaces some of them, only those outcomes are computed again
 * (changed-objects.ts). This file does no I/O.
 */

import { assertDefined } from '../base/assert.ts';
import { STALE_RANGES_MAX } from '../base/limits/views.ts';
import { larger, smaller } from '../base/numbers/arithmetic.ts';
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
export interface StepInput {
  readonly step: MutationStep;
  readonly object: TileObject;
  /** The cache key: identifies the step and all objects that the outcome depends on. */
  readonly basis: string;
  /** Objects whose rows take precedence over deleted rows with the same key. */
  readonly others: readonly TileObject[];
  /** Objects that were deleted later. Their rows take precedence if they match the step too. */
  readonly newer: readonly TileObject[];
  /** Present if the object holds deleted rows. */
  readonly deletion?: DeletedRows;
  /** Whether the object's tile has only some of the series of its time range. */
  readonly isSplit: boolean;
  /** Present if the step considers only some rows of the object. */
  readonly visibility?: Visibility;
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
  /** Those of `added` whose rows have new dimensions. */
  readonly moved?: readonly TileObject[];
  /** The objects written for this outcome. */
  readonly written: readonly TileObject[];
}

type Outcomes = ReadonlyMap<string, StepOutcome>;
/** The time and mutation ID stored with deleted rows. */
type Stamp = Omit<DeletedRows, 'object'>;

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
 * Returns the inputs that lack an outcome, for the first step that has any. The open statements of
 * the state must be those of the table that had not committed when the mutation began.
 */
export function pendingInputs(
  state: CatalogState,
  change: RowsChange,
  outcomes: Outcomes,
): readonly StepInput[] {
  let tiles = tilesOf(state, change);
  const uncommitted = state.inserts.open;
  const moved = movedBy(outcomes);
  for (const [at, step] of change.steps.entries()) {
    const inputs = tiles.map((tile) => inputsOf(tile, step, { at, moved, uncommitted }));
    const pending = inputs.flat().filter(({ basis }) => !outcomes.has(basis));
    if (pending.length > 0 || at === change.steps.length - 1) return pending;
    tiles = tiles.map((tile, i) => applyStep(tile, inputs[i]!, outcomes, { atMs: 0 }).tile);
  }
  return [];
}

/**
 * Returns the changed tiles and times, and the number of rows of each step. No input may be
 * pending.
 */
export function differenceOf(
  state: CatalogState,
  change: RowsChange,
  outcomes: Outcomes,
  stamp: Stamp,
): {
  readonly tiles: readonly TileDifference[];
  readonly rows: readonly number[];
  readonly changed: readonly MsRange[];
} {
  const rows = change.steps.map(() => 0);
  const changed: MsRange[] = [];
  const moved = movedBy(outcomes);
  const tiles = tilesOf(state, change).flatMap((before) => {
    let after = before;
    const remainderOf: Record<string, string> = {};
    for (const [at, step] of change.steps.entries()) {
      const inputs = inputsOf(after, step, { at, moved, uncommitted: state.inserts.open });
      for (const input of inputs) changed.push(...changedBy(input, outcomes));
      const applied = applyStep(after, inputs, outcomes, stamp);
      after = applied.tile;
      rows[at]! += applied.rows;
      Object.assign(remainderOf, applied.remainderOf);
    }
    return after === before ? [] : tileDifference(before, after, remainderOf);
  });
  return { tiles, rows, changed: unionOf(changed, STALE_RANGES_MAX) };
}

/** Returns ranges that contain the rows which queries see differently after the step. */
function changedBy(
  { step, object, basis, deletion }: StepInput,
  outcomes: Outcomes,
): readonly MsRange[] {
  const { isChanged, added, deleted } = assertDefined(outcomes.get(basis), 'the outcome of a step');
  if (!isChanged) return [];
  const objects = deletion !== undefined ? added : deleted.length > 0 ? deleted : [object];
  const { fromTime, untilTime } = step.request;
  return objects.map(({ minTime, maxTime }) =>
    msRangeOf(larger(minTime, fromTime), smaller(maxTime, untilTime - 1n)),
  );
}

function movedBy(outcomes: Outcomes): ReadonlySet<TileObject> {
  return new Set([...outcomes.values()].flatMap(({ moved = [] }) => moved));
}

interface StepContext {
  /** The position of the step among those of the mutation. */
  readonly at: number;
  readonly moved: ReadonlySet<TileObject>;
  readonly uncommitted: readonly OpenInsert[];
}

function inputsOf(tile: Tile, step: MutationStep, context: StepContext): readonly StepInput[] {
  const { at, uncommitted } = context;
  const skips = step.kind !== 'check' && step.skipsUncommitted && uncommitted.length > 0;
  const committed = skips ? { uncommitted: uncommitted.map(({ id }) => id) } : undefined;
  const { spaceLo, spaceHi } = tile.rectangle;
  const isSplit = spaceLo !== WHOLE_PLANE.spaceLo || spaceHi !== WHOLE_PLANE.spaceHi;
  return candidatesOf(tile, step, context)
    .filter(({ object }) => canHold(object, step.request))
    .map(({ object, deletion, ...competing }) => {
      const overlaps = ({ minTime, maxTime }: TileObject) =>
        minTime <= object.maxTime && object.minTime <= maxTime;
      const others = competing.others.filter(overlaps);
      const newer = competing.newer?.filter(overlaps) ?? [];
      // An object keeps its key when all its rows are deleted or restored.
      const role = deletion === undefined ? 'current' : 'deleted';
      const keys = [others, newer].map((objects) => objects.map(({ key }) => key).join());
      const basis = [at, role, object.key, ...keys].join(';');
      const visibility = object.columns.includes(LOAD_COLUMN_ID) ? committed : undefined;
      const input = { step, object, others, newer, basis, isSplit, ...(deletion && { deletion }) };
      const own = competing.visibility ?? visibility;
      return own === undefined ? input : { ...input, visibility: own };
    });
}

type Candidate = Pick<StepInput, 'object' | 'others' | 'deletion' | 'visibility'> &
  Partial<Pick<StepInput, 'newer'>>;

function candidatesOf(
  { objects, deleted = [] }: Tile,
  step: MutationStep,
  { moved, uncommitted }: StepContext,
): readonly Candidate[] {
  const current = objects.map((object) => ({ object, others: [] }));
  const against = (others: readonly TileObject[]) => (deletion: DeletedRows) => {
    return { object: deletion.object, others, deletion };
  };
  if (step.kind === 'check') {
    if (step.among === 'current') return current;
    if (step.among === 'locked') {
      return deleted.flatMap((deletion) => {
        const visibility = replacedRowsOf(deletion.object, uncommitted);
        return visibility ? { ...against([])(deletion), visibility } : [];
      });
    }
    if (step.among === 'moved') {
      const own = objects.filter((object) => moved.has(object));
      return own.map((object) => ({ object, others: objects.filter((other) => other !== object) }));
    }
    return deleted.filter(({ object }) => hasReplacedRows(object)).map(against(objects));
  }
  if (step.isPermanent || step.isConversion) return [...current, ...deleted.map(against([]))];
  if (step.kind !== 'undelete') return current;
  if (step.deletedBy !== undefined) {
    return deleted.filter(({ mutationId }) => mutationId === step.deletedBy).map(against(objects));
  }
  // If a row was deleted twice, the later deletion wins. The list is in deletion order.
  const alike = deleted.filter(({ object }) => hasReplacedRows(object) === step.namesReplaced);
  return alike.map((deletion, at) => {
    const later = alike.slice(at + 1).map(({ object }) => object);
    if (step.namesReplaced) return against([...objects, ...later])(deletion);
    const newer = later.filter((object) => canHold(object, step.request));
    return { ...against(objects)(deletion), newer };
  });
}

export function hasReplacedRows({ columns }: TileObject): boolean {
  return columns.includes(REPLACED_COLUMN_ID);
}

function applyStep(tile: Tile, inputs: readonly StepInput[], outcomes: Outcomes, stamp: Stamp) {
  const removed: string[] = [];
  const added: TileObject[] = [];
  const deleted: DeletedRows[] = [];
  const remainderOf: Record<string, string> = {};
  let rows = 0;
  for (const { object: input, basis, deletion } of inputs) {
    const outcome = assertDefined(outcomes.get(basis), 'the outcome of a step');
    if (!outcome.isChanged) continue;
    rows += outcome.rows;
    removed.push(input.key);
    added.push(...outcome.added);
    for (const object of outcome.deleted) {
      deleted.push({ ...(deletion ?? stamp), object });
      if (deletion !== undefined) remainderOf[object.key] = input.key;
    }
  }
  const change = { generations: [], removed, added, deleted, remainderOf };
  return { tile: removed.length === 0 ? tile : sealed(tile, change), rows, remainderOf };
}

function tileDifference(
  before: Tile,
  after: Tile,
  remainderOf: Readonly<Record<string, string>>,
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
    deleted: without(deletedAfter, deletedBefore).map((rows) => deletedRowsToJson(rows)),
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
