/**
 * Decodes objects of the magnetic store into tiles: whole ones to be kept, or the rows that one
 * statement wants.
 *
 *     object ──► its series, in order ──────────────┐
 *            └─► its rows, in order, wanted columns ┴──► SealedTile ──► image
 *
 * The summary tells the series, and how many rows each has. Objects without one are grouped by SQL.
 * Both describe the base of an object with a deletion list, whose rows are then left out.
 */

import { floorDiv, sumOf } from '../base/arithmetic.ts';
import { assertDefined } from '../base/assert.ts';
import { EXTRACT_GAP_ROWS_MAX } from '../base/limits/query.ts';
import { ALL_TIMES } from '../base/types.ts';
import { type AbortSignalLike, type Engine, type RunOptions, readRows } from '../engine/api.ts';
import { nodeDisk } from '../host/node-disk.ts';
import {
  type Held,
  KeptSummaries,
  ObjectColumns,
  type ObjectSummary,
  objectSeriesQuery,
  readSummary,
  type SeriesTexts,
} from '../magnetic/api.ts';
import {
  LentChunks,
  type LentMemory,
  type SealedColumn,
  type SealedSeries,
  SealedTile,
  type Slabs,
  type SnapshotRequest,
  sealedBytes,
  type TileImage,
} from '../memory/api.ts';
import { type Stretch, withoutListed } from './deletion-list.ts';
import type { ObjectSource } from './fragment/fragment.ts';
import { passingCells, wantedSeries } from './kernel/groups/summed-groups.ts';
import { type CachedObject, cachedBytes } from './object-cache/cached-object.ts';
import { RunFailure } from './run-failure.ts';

const KEYS_ONLY = { ...ALL_TIMES, columns: [] };

interface DecodeOptions extends RunOptions {
  /** Memory for the rows. If it is too small, the image gets memory of its own. */
  readonly memory?: { readonly slabs: Slabs; readonly lent: LentMemory } | undefined;
}

export async function decodeObject(
  engine: Engine,
  object: CachedObject,
  { memory, ...options }: DecodeOptions = {},
): Promise<TileImage> {
  const { path, rows } = object.base ?? object;
  const summary = await readSummary(nodeDisk, path, KEYS_ONLY);
  const all = summary ? summedSeries(summary, object) : await seriesOf(engine, object, options);
  const whole = { series: all, stretches: [{ from: 0, until: rows }] };
  const { series, stretches } = await withoutListed(whole, { engine, object, options });
  const lent = memory && new LentChunks(memory.slabs, memory.lent);
  const isRoomy = lent?.hasCapacity(sealedBytes(object.columns, series));
  const tile = new SealedTile(object.table, object.columns, lent && isRoomy ? { lent } : {});
  tile.begin(series);
  await fillTile(tile, object, { stretches, hasVersions: true, signal: options.signal });
  return tile.image();
}

/** Returns the series of an object as its summary has them. */
export function summedSeries(
  { dimensions, measureNames, series, rows }: ObjectSummary,
  object: CachedObject,
): readonly SealedSeries[] {
  const measureNameOf = textOf(measureNames);
  const texts = object.dimensions.map(({ id, name }) => {
    return { id, name, textIn: textOf(dimensions.get(id)) };
  });
  const counts = new Int32Array(measureNames.codes.length);
  for (let cell = 0; cell < series.length; cell++) counts[series[cell]!]! += rows[cell]!;
  return Array.from(counts, (count, at) => ({
    definition: {
      dimensions: texts.flatMap(({ id, name, textIn }) => {
        const value = textIn(at);
        return value === undefined ? [] : [{ id, name, value }];
      }),
      measureName: assertDefined(measureNameOf(at), 'a measure name'),
    },
    rows: count,
  }));
}

/** Returns a function that finds the text of a series in a column. */
function textOf(column: SeriesTexts | undefined): (series: number) => string | undefined {
  // Codes may be unpacked whenever they are asked for.
  const codes = column?.codes;
  return (series) => column?.texts[codes?.[series] ?? -1];
}

/** Finds the series of an object by SQL. */
export async function seriesOf(
  engine: Engine,
  { dimensions, ...object }: CachedObject,
  options: RunOptions,
): Promise<readonly SealedSeries[]> {
  const { path, rows } = object.base ?? object;
  const ids = dimensions.map(({ id }) => id);
  const query = objectSeriesQuery({ path, rows, dimensions: ids });
  const found = await readRows(engine, query, options);
  return found.map((row) => ({
    definition: {
      dimensions: dimensions.flatMap(({ id, name }, at) =>
        row[at] === null ? [] : [{ id, name, value: String(row[at]) }],
      ),
      measureName: String(row[dimensions.length]),
    },
    rows: Number(row[dimensions.length + 1]),
  }));
}

/**
 * Adds the rows of some stretches of an object to the tile. Throws RunFailure if cancelled. Then,
 * and if the object cannot be read, the tile is dropped.
 */
export async function fillTile(
  tile: SealedTile,
  { path, base, columns }: CachedObject,
  rows: {
    readonly stretches: readonly Stretch[];
    /** Whether the versions of the rows will be read. */
    readonly hasVersions: boolean;
    readonly signal?: AbortSignalLike | undefined;
  },
): Promise<void> {
  const { stretches, hasVersions, signal } = rows;
  const filled: readonly (readonly [SealedColumn, Held])[] = [
    ['time', { kind: 'time' }],
    ...(hasVersions ? [['version', { kind: 'version' }] as const] : []),
    ...columns.map(({ id, type }) => [id, { kind: 'measure', columnId: id, type }] as const),
  ];
  let file: ObjectColumns | undefined;
  try {
    file = await ObjectColumns.open(nodeDisk, base?.path ?? path);
    for (const group of file.groups) {
      const own = stretches.filter(({ from, until }) => from < group.until && group.from < until);
      if (own.length === 0) continue;
      if (signal?.aborted) throw new RunFailure('cancelled', 'cancelled');
      for (const [column, held] of filled) {
        const vector = await file.read(group, held);
        for (const { from, until } of own) {
          tile.fill(column, vector, {
            from: Math.max(from, group.from) - group.from,
            until: Math.min(until, group.until) - group.from,
          });
        }
      }
    }
  } catch (error) {
    tile.drop();
    throw error;
  } finally {
    await file?.close();
  }
}

interface Extract {
  readonly stretches: readonly Stretch[];
  /** For each series how many of its rows are in the stretches, in the order of the object. */
  readonly rows: ReadonlyMap<number, number>;
}

/**
 * Decodes the rows of an object that one statement wants, in the thread that reads them. Nothing is
 * kept afterwards, so this serves statements that want little of an object, and those that read
 * more objects than there is memory for.
 *
 *     summary    cells of host a │ host b           │ host c         each says how many rows it has
 *     wanted                       ▓▓▓▓                              host b, 02:00 to 04:00
 *     rows read  ────────────────[1080, 1800)──────────────────      by their positions in the file
 *
 * An object without a summary is read whole. Throws EngineError and RunFailure.
 */
export async function extractRows(
  thread: { readonly engine: Engine | undefined; readonly summaries?: KeptSummaries },
  { resident: object, rows: request }: Pick<ObjectSource, 'resident' | 'rows'>,
  { hasVersions = false, ...options }: RunOptions & { readonly hasVersions?: boolean },
): Promise<ReturnType<SealedTile['open']>> {
  const kept = thread.summaries ?? new KeptSummaries(nodeDisk, 0);
  const file = object.base ?? object;
  const found = await kept.read(file.path, { columns: [] }, (summary) => {
    if (summary === undefined) return undefined;
    const { stretches, rows } = extractOf(summary, request);
    const series = summedSeries(summary, object);
    const own = [...rows].map(([id, count]) => ({
      ...assertDefined(series[id], 'it'),
      rows: count,
    }));
    return { stretches, series: own };
  });
  const { engine } = thread;
  const extract = found ?? {
    series: await seriesOf(assertDefined(engine, 'an engine'), object, options),
    stretches: [{ from: 0, until: file.rows }],
  };
  const { series, stretches } = await withoutListed(extract, { engine, object, options });
  const rows = sumOf(stretches, ({ from, until }) => until - from);
  const bytes = cachedBytes({ rows, columns: object.columns });
  const tile = new SealedTile(object.table, object.columns, { bytes });
  tile.begin(series);
  await fillTile(tile, object, { stretches, hasVersions, signal: options.signal });
  return tile.open(request);
}

/** Finds the cells whose series and spans are wanted, and where their rows are. */
function extractOf(summary: ObjectSummary, request: SnapshotRequest): Extract {
  const { series, spans, rows, spanNanos } = summary;
  const passing = passingCells(wantedSeries(request), summary);
  let next = 0;
  const firstSpan = floorDiv(request.fromTime, spanNanos);
  const lastSpan = floorDiv(request.untilTime - 1n, spanNanos);
  const stretches: { from: number; until: number }[] = [];
  const counts = new Map<number, number>();
  let at = 0;
  // Cells between two wanted ones that are read as well, because they are few.
  let between: number[] = [];
  for (let cell = 0; cell < series.length; cell++) {
    const from = at;
    at += rows[cell]!;
    const isPassing = passing[next] === cell;
    if (isPassing) next++;
    const isIn = isPassing && spans[cell]! >= firstSpan && spans[cell]! <= lastSpan;
    if (!isIn) {
      between.push(cell);
      continue;
    }
    const last = stretches.at(-1);
    if (last !== undefined && from - last.until <= EXTRACT_GAP_ROWS_MAX) {
      for (const each of between) add(counts, series[each]!, rows[each]!);
      last.until = at;
    } else stretches.push({ from, until: at });
    add(counts, series[cell]!, rows[cell]!);
    between = [];
  }
  return { stretches, rows: counts };
}

function add(counts: Map<number, number>, series: number, rows: number): void {
  counts.set(series, (counts.get(series) ?? 0) + rows);
}
