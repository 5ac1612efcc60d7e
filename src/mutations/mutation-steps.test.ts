import { expect, it } from 'vitest';
import type { Nanos, TableId, TileId } from '../base/brand.ts';
import { REPLACED_COLUMN_ID } from '../base/rows/hidden-columns.ts';
import { ALL_TIMES } from '../base/types.ts';
import type { CatalogState } from '../catalog/api.ts';
import { TileIndex, type TileObject } from '../tiles/api.ts';
import type { RowsChange } from './change-rows.ts';
import { MutationSteps, NO_WORK, type StepInput } from './mutation-steps.ts';
import type { SelectedRows } from './plan/selected-rows.ts';

const TABLE = { id: 1 as TableId, partitionKey: { kind: 'measure' } };
const [FIRST, LEFT, RIGHT, LATER] = [1, 2, 3, 4] as [TileId, TileId, TileId, TileId];
const STAMP = { atMs: 7, mutationId: 'M' };

function objectOf(key: string, minTime: bigint, maxTime = minTime): TileObject {
  const times = { minTime: minTime as Nanos, maxTime: maxTime as Nanos };
  const lists = { dimensions: [0], columns: [], measureNames: ['m'], dimensionValues: new Map() };
  return { key, rows: 2, bytes: 1, crc32: 0, ...times, ...lists };
}

function stateOf(tiles: TileIndex): CatalogState {
  const state = { tables: new Map([[TABLE.id, TABLE]]), tiles, inserts: { open: [] } };
  return state as unknown as CatalogState;
}

function stepsOf(step: Partial<SelectedRows>): MutationSteps {
  const steps = [{ request: ALL_TIMES, changedDimensions: [], ...step }];
  return new MutationSteps({ table: TABLE, request: ALL_TIMES, steps } as unknown as RowsChange);
}

it('finds the overlaps of only those objects that have a matching row', () => {
  const deleted = Array.from({ length: 3000 }, (_, at) => {
    return { atMs: at, object: { ...objectOf(`${at}`, 0n), columns: [REPLACED_COLUMN_ID] } };
  });
  const sealed = { tile: FIRST, generations: [], removed: [], added: [], deleted };
  const state = stateOf(TileIndex.empty.withTable(TABLE.id, FIRST).withSealed(sealed));
  const steps = stepsOf({ kind: 'undelete', namesReplaced: true });
  for (let round = 0; round < 3; round++) {
    const { searches, inputs } = steps.pending(state, 1000);
    expect([searches.length, inputs.length]).toEqual([1000, 0]);
    for (const each of searches) steps.noteSearch(each, each.object.key === '2997' ? 1 : 0);
  }
  const { inputs } = steps.pending(state);
  expect(inputs.map(({ object, others }) => [object, ...others].map(({ key }) => key))).toEqual([
    ['2997', '2998', '2999'],
  ]);
});

it('writes moved rows again if their target is cut between them', () => {
  const split = TileIndex.empty
    .withTable(TABLE.id, FIRST)
    .withCut({ tile: FIRST, at: 0n as Nanos, spaceCuts: [1n << 63n], above: [LEFT, RIGHT] })
    .withSealed({ tile: LEFT, generations: [], removed: [], added: [objectOf('old', 1n, 9n)] });
  const steps = stepsOf({ kind: 'update', changedDimensions: [0] });
  const move = (input: StepInput, objects: readonly TileObject[]) => {
    const moved = objects.map((object) => ({ object, space: input.targets[1]! }));
    const outcome = { isChanged: true, rows: 2, added: [], deleted: [], moved, written: objects };
    steps.noteOutcome(input, outcome);
  };
  const keysIn = (tiles: TileIndex) =>
    steps
      .difference(stateOf(tiles), STAMP)
      .tiles.map(({ tile, removed, added }) => [tile, removed, added.map(([, key]) => key)]);
  steps.noteSearch(steps.pending(stateOf(split)).searches[0]!, 2);
  move(steps.pending(stateOf(split)).inputs[0]!, [objectOf('both', 1n, 9n)]);
  expect(keysIn(split)).toEqual([
    [LEFT, ['old'], []],
    [RIGHT, [], ['both']],
  ]);

  const cut = split.withCut({ tile: RIGHT, at: 5n as Nanos, spaceCuts: [], above: [LATER] });
  const [again] = steps.pending(stateOf(cut)).inputs;
  expect(again?.targets).toHaveLength(3);
  move(again!, [objectOf('early', 1n), objectOf('late', 9n)]);
  expect(steps.pending(stateOf(cut))).toEqual(NO_WORK);
  expect(keysIn(cut)).toEqual([
    [LEFT, ['old'], []],
    [RIGHT, [], ['early']],
    [LATER, [], ['late']],
  ]);
  const written = steps.outcomes.flatMap((outcome) => outcome.written);
  expect(written.map(({ key }) => key).sort()).toEqual(['both', 'early', 'late']);
});
