/**
 * Plans the seal job for a tile: its frozen generations, plus the objects that may have their
 * series and times. The sealing thread merges only those objects that share a row key with the
 * generations, and leaves the others unchanged (seal/write-seal-job.ts).
 *
 * Without frozen generations, all objects of the tile are rewritten: a compaction.
 */

import { assert, assertDefined } from '../../base/assert.ts';
import { OBJECT_BYTES_MAX } from '../../base/limits/store.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  ARRIVAL_COLUMN_ID,
  isHiddenColumn,
  LOAD_COLUMN_ID,
  REPLACED_COLUMN_ID,
  SOURCE_COLUMN_ID,
} from '../../base/rows/hidden-columns.ts';
import { ALL_TIMES } from '../../base/types.ts';
import type { TableEntry } from '../../catalog/api.ts';
import { type MagneticStore, type ObjectLayout, objectLayout } from '../../magnetic/api.ts';
import type { Slabs, TileSnapshot } from '../../memory/api.ts';
import { seriesBoundsIn } from '../../scan/api.ts';
import {
  canHold,
  type Rectangle,
  type Slot,
  type Tile,
  type TileObject,
  UNSPLIT,
} from '../../tiles/api.ts';
import { objectsFor, objectWeight } from '../policy/object-size.ts';
import { slotOf } from '../policy/retiling.ts';
import { type LoadInput, NO_COLUMN } from '../seal/loaded/load-protocol.ts';
import type { SealJob } from '../seal/seal-protocol.ts';
import type { TargetTile } from '../seal/target-rows.ts';
import { recordBudget } from './record-budget.ts';

export interface SealSources {
  readonly table: TableEntry;
  readonly tile: Pick<Tile, 'objects' | 'frozen'>;
  /** Snapshots of all rows of the tile's frozen generations, the oldest first. */
  readonly snapshots: readonly TileSnapshot[];
  /** The memory of the snapshots. Without it, objects are not pruned by their series. */
  readonly slabs?: Slabs;
  /** Whether rows overwritten by imports and batch loads are retained. */
  readonly keepsReplaced?: boolean;
  /** Present if the objects, or a generation without any, are divided by series into these slots. */
  readonly slots?: readonly Slot[];
  readonly boundary?: SealJob['boundary'];
}

export interface SealPlan {
  /** Objects that may be replaced. */
  readonly objects: readonly TileObject[];
  /** Returns the job for the sealing thread, or undefined if there are no rows. */
  job(magnetic: MagneticStore, objectRowsMax: number, objectBytesMax?: number): SealJob | undefined;
}

export function planSeal({
  table,
  tile,
  snapshots,
  slabs,
  keepsReplaced,
  slots,
  boundary,
}: SealSources): SealPlan {
  const objects = snapshots.length === 0 ? tile.objects : overlapping(tile, snapshots, slabs);
  const { dimensions } = table.schema;
  assert(
    objects.every((object) => object.dimensions.every((id) => id < dimensions.length)),
    'the schema has all dimensions of the objects that are rewritten',
  );
  return {
    objects,
    job(magnetic, objectRowsMax, objectBytesMax = OBJECT_BYTES_MAX) {
      const inputs = objects.map((object) => {
        return {
          key: object.key,
          weight: objectWeight(object, { objectRowsMax, objectBytesMax }),
          ...(slotOf(object) !== UNSPLIT && { slot: slotOf(object) }),
          ...magnetic.readable(object),
        };
      });
      const hotRows = sumOf(snapshots, ({ statistics }) => statistics.rows);
      if (hotRows + sumOf(inputs, ({ weight }) => weight) === 0) return undefined;
      const columns = [
        ...snapshots.flatMap((snapshot) => snapshot.columns()),
        ...objects.flatMap((object) => object.columns),
      ];
      const layout = layoutOf(table, columns);
      const withLoads = keepsReplaced ? snapshots.filter(hasLoads) : [];
      const displacedLayout = layoutOf(table, [...columns, REPLACED_COLUMN_ID]);
      // A seal rewrites each re-tiled object by itself.
      const merged = inputs.filter(({ slot }) => snapshots.length === 0 || slot === undefined);
      const weight = hotRows + sumOf(merged, (input) => input.weight);
      const budget = recordBudget({
        layout: displacedLayout,
        inputs: inputs.length,
        retiledInputs: inputs.length - merged.length,
        outputs: slots?.length ?? objectsFor(weight, objectRowsMax),
        loadGenerations: withLoads.length,
      });
      const files = budget.objectsMax + budget.rewritesMax + Number(boundary !== undefined);
      const newStagingPaths = () => Array.from({ length: files }, () => magnetic.newStagingPath());
      const displaced = withLoads.length > 0 && {
        layout: displacedLayout,
        staging: snapshots.map((snapshot) => (hasLoads(snapshot) ? newStagingPaths() : [])),
      };
      return {
        layout,
        objects: inputs,
        generations: snapshots.map(({ descriptor }) => descriptor),
        sortFirst: sortKeyOf(table),
        slots: slots && evenlyChosen(slots, budget.objectsMax),
        boundary,
        objectRowsMax,
        budget,
        staging: newStagingPaths(),
        ...(displaced && { displaced }),
      };
    },
  };
}

/**
 * Plans the job that writes at most `rows` rows of a bulk load. `objects` are those that may have
 * their keys. With `slot`, the rows become one re-tiled object.
 */
export function planLoad(
  { table, objects, rows, slot }: LoadSources,
  loaded: LoadInput,
  magnetic: MagneticStore,
  objectRowsMax: number,
): SealJob {
  const columns = new Set(loaded.blocks.flatMap(({ columnIds }) => columnIds));
  columns.delete(NO_COLUMN);
  for (const id of objects.flatMap((object) => object.columns))
    if (!isHiddenColumn(id)) columns.add(id);
  if (loaded.load !== '') columns.add(LOAD_COLUMN_ID);
  if (loaded.blocks[0]?.appended) columns.add(ARRIVAL_COLUMN_ID).add(SOURCE_COLUMN_ID);
  const layout = layoutOf(table, [...columns]);
  const outputs = slot === undefined ? objectsFor(rows, objectRowsMax) : 1;
  const budget = recordBudget({ layout, inputs: 0, retiledInputs: 0, outputs, loadGenerations: 0 });
  return {
    layout,
    objects: objects.map((each) => ({ key: each.key, weight: 0, ...magnetic.readable(each) })),
    generations: [],
    loaded,
    sortFirst: sortKeyOf(table),
    slots: slot === undefined ? undefined : [slot],
    objectRowsMax,
    budget,
    staging: Array.from({ length: budget.objectsMax }, () => magnetic.newStagingPath()),
  };
}

interface LoadSources {
  readonly table: TableEntry;
  readonly objects: readonly TileObject[];
  readonly rows: number;
  readonly slot: Slot | undefined;
}

function overlapping(
  tile: SealSources['tile'],
  snapshots: readonly TileSnapshot[],
  slabs: Slabs | undefined,
): readonly TileObject[] {
  const inTime = tile.objects.filter(({ minTime, maxTime }) =>
    snapshots.some(({ statistics }) => {
      const { minTime: first, maxTime: last } = statistics;
      return first !== undefined && last !== undefined && minTime <= last && first <= maxTime;
    }),
  );
  const series = slabs && inTime.length > 0 ? seriesBoundsIn(snapshots, slabs) : undefined;
  return series ? inTime.filter((object) => canHold(object, { ...ALL_TIMES, ...series })) : inTime;
}

function evenlyChosen(slots: readonly Slot[], countMax: number): readonly Slot[] {
  const length = Math.min(slots.length, countMax);
  return Array.from({ length }, (_, at) => slots[Math.floor((at * slots.length) / length)]!);
}

function hasLoads(snapshot: TileSnapshot): boolean {
  return snapshot.columns().includes(LOAD_COLUMN_ID);
}

function layoutOf({ schema }: TableEntry, columns: readonly number[]): ObjectLayout {
  return objectLayout(schema, {
    dimensions: schema.dimensions.keys(),
    columns: columns.filter((column) => !schema.isDropped(column)),
  });
}

export function sortKeyOf({ partitionKey, schema }: TableEntry): SealJob['sortFirst'] {
  if (partitionKey.kind === 'measure') return { kind: 'measure' };
  const dimensionId = schema.dimensionId(partitionKey.name);
  return dimensionId === undefined ? { kind: 'measure' } : { kind: 'dimension', dimensionId };
}

export function targetTile({ schema, partitionKey }: TableEntry, rectangle: Rectangle): TargetTile {
  const seriesKeys = schema.dimensions.map((_, id) => assertDefined(schema.seriesKey(id), 'a key'));
  if (partitionKey.kind === 'measure')
    return { rectangle, seriesKeys, partitionKey: { kind: 'measure-name' } };
  const dimensionId = schema.dimensionId(partitionKey.name);
  const key = dimensionId === undefined ? undefined : ({ kind: 'dimension', dimensionId } as const);
  return { rectangle, seriesKeys, partitionKey: key };
}
