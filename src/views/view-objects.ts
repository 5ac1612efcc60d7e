/**
 * Writes result rows of a materialized view as objects. They bypass the WAL and the memory store's
 * generations, so that one record can exchange them for the view's old rows (view-refresh.ts).
 *
 *     rows in time order ─► divided among tiles ─► by series, in columns ─► seal job ─► objects
 */

import { assertDefined } from '../base/assert.ts';
import type { Nanos } from '../base/brand.ts';
import type { Steps } from '../base/concurrency/steps.ts';
import { validation } from '../base/errors.ts';
import { VIEW_STRING_BYTES_MAX } from '../base/limits/views.ts';
import type { DownsampledSeries } from '../base/rows/downsampling.ts';
import { floorMs } from '../base/time/ms-ranges.ts';
import { ALL_TIMES, type StoredType } from '../base/types.ts';
import type { Catalog } from '../catalog/api.ts';
import {
  ATTRIBUTE_COLUMN_FIRST,
  NON_FINITE_COLUMN,
  type TableEntry,
  utf8Length,
  VIEW_MEASURE_NAME,
} from '../catalog/api.ts';
import type { VectorView } from '../engine/api.ts';
import { runInTurns } from '../host/timers.ts';
import type { InliningDeps } from '../maintenance/api.ts';
import { inlineManifest, type TileScheduler } from '../maintenance/api.ts';
import { type MemoryStore, SealedTile, type TileImage, type TileSnapshot } from '../memory/api.ts';
import { superseded } from '../mutations/api.ts';
import type { ResultRow } from '../query/execute/api.ts';
import type { TileObject } from '../tiles/api.ts';
import { DownsampledRows } from './downsampled-rows.ts';

export interface ViewObjectsOptions extends InliningDeps {
  readonly catalog: Catalog;
  readonly memory: Pick<MemoryStore, 'adoptImage'>;
  readonly scheduler: Pick<TileScheduler, 'between' | 'retire'>;
}

/** Writes the rows of a materialized view as objects, which no tile references yet. */
export interface ViewObjects {
  /**
   * The rows must be in time order. Objects are reported as they are stored, even if a later one
   * fails.
   */
  write(
    view: TableEntry,
    rows: readonly ResultRow[],
    onWritten: (objects: readonly TileObject[]) => void,
  ): Promise<void>;
  /** The same for a downsampled view, whose schema it extends. */
  writeSeries(
    view: TableEntry,
    series: readonly DownsampledSeries[],
    onWritten: (objects: readonly TileObject[]) => void,
  ): Promise<void>;
  retire(objects: readonly TileObject[]): void;
}

type Value = ResultRow[number];

const ROWS_PER_STEP = 2000;

export function viewObjects(options: ViewObjectsOptions): ViewObjects {
  const { catalog, memory, scheduler } = options;
  const writeTile = (view: TableEntry, image: Steps<TileImage>) =>
    withImage(memory, image, (snapshot) =>
      scheduler.between((work) => work.objects.writeRows(view, snapshot)),
    );
  const endOfTile = async ({ id }: TableEntry, time: Nanos): Promise<Nanos> => {
    const manifest = catalog.state.tiles.manifestAt(id, 0n, time);
    if (manifest !== undefined) await inlineManifest(options, manifest);
    const tile = catalog.state.tiles.at(id, 0n, time);
    if (tile === undefined) throw superseded();
    return tile.rectangle.timeHi;
  };
  return {
    retire: (objects) => scheduler.retire(objects),
    async write(view, rows, onWritten) {
      const timeAt = positionsOf(view, 'time')[0]!;
      for (let from = 0; from < rows.length;) {
        const end = await endOfTile(view, rows[from]![timeAt] as Nanos);
        let until = from;
        while (until < rows.length && (rows[until]![timeAt] as Nanos) < end) until++;
        onWritten(await writeTile(view, imageOf(view, rows.slice(from, until))));
        from = until;
      }
    },
    async writeSeries(view, series, onWritten) {
      const rows = new DownsampledRows();
      const outcome = await catalog.extendSchema(view.id, await runInTurns(rows.add(series)));
      if (outcome.kind === 'table-gone') throw superseded();
      if (outcome.kind === 'refused') throw validation('The view has too many metrics or labels.');
      const extended = { ...view, schema: outcome.schema };
      while (rows.firstMs < Infinity) {
        const end = await endOfTile(view, (BigInt(rows.firstMs) * 1_000_000n) as Nanos);
        onWritten(await writeTile(extended, rows.take(extended, floorMs(end - 1n))));
      }
    },
  };
}

/** Lends `use` result rows of a view in the form that a seal job reads. */
export function withViewRows<T>(
  memory: Pick<MemoryStore, 'adoptImage'>,
  view: TableEntry,
  rows: readonly ResultRow[],
  use: (snapshot: TileSnapshot) => Promise<T>,
): Promise<T> {
  return withImage(memory, imageOf(view, rows), use);
}

async function withImage<T>(
  memory: Pick<MemoryStore, 'adoptImage'>,
  image: Steps<TileImage>,
  use: (snapshot: TileSnapshot) => Promise<T>,
): Promise<T> {
  const tile = await memory.adoptImage(await runInTurns(image));
  const snapshot = tile.snapshot(ALL_TIMES);
  try {
    return await use(snapshot);
  } finally {
    snapshot.release();
    tile.drop();
  }
}

function positionsOf(
  { view }: TableEntry,
  kind: 'time' | 'dimension' | 'multi',
): readonly number[] {
  return (view?.columns ?? []).flatMap(({ stored }, at) => (stored?.kind === kind ? at : []));
}

/**
 * The view's schema has its dimensions and measures in the order of its columns
 * (catalog/views/view.ts).
 */
function* imageOf(view: TableEntry, rows: readonly ResultRow[]): Steps<TileImage> {
  const { attributes, dimensions } = view.schema;
  const [keys, measures] = [positionsOf(view, 'dimension'), positionsOf(view, 'multi')];
  const bySeries = new Map<string, ResultRow[]>();
  for (const [at, row] of rows.entries()) {
    if (at % ROWS_PER_STEP === 0) yield;
    const key = JSON.stringify(keys.map((position) => textOf(row[position]!)));
    const others = bySeries.get(key);
    if (others === undefined) bySeries.set(key, [row]);
    else others.push(row);
  }
  const series = [...bySeries.values()];
  const columns = attributes.map(({ type }, at) => ({ id: ATTRIBUTE_COLUMN_FIRST + at, type }));
  const tile = new SealedTile(view.id, columns);
  tile.begin(
    series.map((own) => {
      const present = keys.flatMap((position, id) => {
        const value = textOf(own[0]![position]!);
        return value === null ? [] : { id, name: assertDefined(dimensions[id], 'a key'), value };
      });
      return {
        definition: { dimensions: present, measureName: VIEW_MEASURE_NAME },
        rows: own.length,
      };
    }),
  );
  const sorted = series.flat();
  const all = { from: 0, until: sorted.length };
  const timeAt = positionsOf(view, 'time')[0]!;
  tile.fill(
    'time',
    vectorOf(
      'timestamp',
      sorted.map((row) => row[timeAt]!),
    ),
    all,
  );
  tile.fill(
    'version',
    vectorOf(
      'bigint',
      sorted.map(() => 1n),
    ),
    all,
  );
  let measure = 0;
  for (const [at, { name, type }] of attributes.entries()) {
    yield;
    const position = name === NON_FINITE_COLUMN ? undefined : measures[measure++];
    const values = sorted.map((row) =>
      position === undefined ? nonFiniteIn(row) : row[position]!,
    );
    tile.fill(columns[at]!.id, vectorOf(type, values), all);
  }
  return tile.image();
}

function textOf(value: Value): string | null {
  if (value === null) return null;
  const text = String(value);
  if (text.length * 3 <= VIEW_STRING_BYTES_MAX || utf8Length(text) <= VIEW_STRING_BYTES_MAX)
    return text;
  throw validation(`The result has a string of more than ${VIEW_STRING_BYTES_MAX} bytes.`);
}

function isNonFinite(value: Value): value is number {
  return typeof value === 'number' && !Number.isFinite(value);
}

function nonFiniteIn(row: ResultRow): string | null {
  if (!row.some(isNonFinite)) return null;
  const markOf = (value: number) => (value > 0 ? '+' : value < 0 ? '-' : 'n');
  return row.map((value) => (isNonFinite(value) ? markOf(value) : '.')).join('');
}

function vectorOf(type: StoredType, values: readonly Value[]): VectorView {
  const isNull = (row: number): boolean => values[row] === null || isNonFinite(values[row]!);
  const base = { rows: values.length, allValid: false, isNull };
  const cells = <T>(convert: (value: Value) => T, none: T): T[] =>
    values.map((value, row) => (isNull(row) ? none : convert(value)));
  switch (type) {
    case 'varchar':
      return { ...base, kind: type, text: (row) => textOf(values[row]!) ?? '' };
    case 'boolean':
      return { ...base, kind: type, bytes: new Uint8Array(cells(Number, 0)) };
    case 'double':
      return { ...base, kind: type, doubles: new Float64Array(cells(Number, 0)) };
    default: {
      const bigints = new BigInt64Array(cells((value) => BigInt(value as bigint | number), 0n));
      return { ...base, kind: 'bigint', bigints, cells32: new Int32Array(bigints.buffer) };
    }
  }
}
