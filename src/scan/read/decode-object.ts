/**
 * Decodes Parquet objects into tiles, the layout of hot rows, in which each series can be read in
 * order of time.
 *
 *     decodeObject()      a whole object for the object cache, or the rows with which one write may
 *                         conflict
 *     extractRows()       the rows that one statement requests
 *     extractLastRows()   the last row of each series, for the last-value cache
 *
 * Each of them first lists the series and their *stretches*, which are ranges of row positions in
 * the file, and then copies those rows column by column:
 *
 *     object ──► its series, in order ─────────────────┐
 *            └─► its rows, in order, projected columns ┴──► SealedTile ──► image
 *
 * An object's rows are sorted by series and time. Its *summary* has a *cell* for each series and
 * span of time, in the same order and with a row count, so adding up the counts gives the position
 * of any cell. Without a summary, the series are found in the key columns (dimensions and measure
 * name). If an object has a deletion list, both describe its base file, and the deleted rows are
 * skipped.
 */

import { assert, assertDefined } from '../../base/assert.ts';
import { floorDiv, sumOf } from '../../base/numbers/arithmetic.ts';
import { ALL_TIMES, type RowBounds } from '../../base/types.ts';
import type { AbortSignalLike } from '../../engine/api.ts';
import {
  type ColumnContent,
  type FileAccess,
  keyColumnsOf,
  ObjectReader,
  type ObjectSummary,
  readKeyAt,
  readSeries,
  readSummary,
  type SeriesTexts,
  SummaryCache,
  seriesStarts,
} from '../../magnetic/api.ts';
import {
  imageOf,
  LentChunks,
  type LentMemory,
  type SealedColumn,
  type SealedSeries,
  SealedTile,
  type Slabs,
  sealedBytes,
  type TileImage,
  TileReader,
} from '../../memory/api.ts';
import {
  type CachedObject,
  cachedBytes,
  keyFields,
  keyHashOf,
  type ObjectPart,
  type ObjectSplit,
  type Points,
  RunFailure,
  requestedSeriesFilters,
  type SeriesFilter,
  tileFields,
} from '../../operators/api.ts';
import { MEASURE_NAME_ID } from '../../tiles/api.ts';
import { passingCells } from '../kernel/groups/summed-groups.ts';
import {
  type RowPositionRange,
  rangesIn,
  type SeriesRanges,
  withoutDeletedRows,
} from './deletion-list.ts';
import { mayPass } from './key-filter.ts';
import type { Files } from './read-context.ts';

const KEYS_ONLY = { ...ALL_TIMES, columns: [] };

interface Reading extends FileAccess {
  readonly signal?: AbortSignalLike | undefined;
}

interface DecodeOptions extends Reading {
  /** Memory for the rows. If it is too small, the image allocates its own. */
  readonly memory?: { readonly slabs: Slabs; readonly lent: LentMemory } | undefined;
}

/** Decodes the object, or with `points` a part of it, into a tile image for another thread. */
export async function decodeObject(
  object: ObjectPart,
  { memory, ...options }: DecodeOptions = {},
): Promise<TileImage> {
  if (object.points !== undefined) return await decodePoints(object, object.points, options);
  const { rows } = object.base ?? object;
  const summary = await readSummary(object.base ?? object, KEYS_ONLY, options);
  const all = summary
    ? summedSeries(summary, object, rowsBySeries(summary))
    : await seriesOf(object, options);
  const extract = { series: all, stretches: [{ from: 0, until: rows }] };
  const { series, stretches } = await withoutDeletedRows(extract, object, options);
  const lent = memory && new LentChunks(memory.slabs, memory.lent);
  const fitsLentMemory = lent?.hasCapacity(sealedBytes(object.columns, series));
  const tile = new SealedTile(object.table, object.columns, lent && fitsLentMemory ? { lent } : {});
  tile.begin(series);
  await fillTile(tile, object, { ...options, stretches, hasVersions: true });
  return tile.image();
}

/**
 * Decodes the rows near the *points*, which are the series and times of a write. Many writes may do
 * this at once, so it builds only their series, and returns an image that is no larger than their
 * rows.
 */
async function decodePoints(
  object: CachedObject,
  points: Points,
  options: Reading,
): Promise<TileImage> {
  const { summaries = new SummaryCache(0), fetch } = options;
  const cells = await summaries.read(object.base ?? object, { columns: [], fetch }, (summary) => {
    return summary && cellsWith(points, summary, object);
  });
  const extract =
    cells ?? (await seriesInKeys(object, seriesWith(points, object, summaries), options))!;
  const { series, stretches } = await withoutDeletedRows(extract, object, options);
  const bytes = cachedBytes({ rows: sumOf(series, ({ rows }) => rows), columns: object.columns });
  const tile = new SealedTile(object.table, object.columns, { bytes });
  tile.begin(series);
  await fillTile(tile, object, { ...options, stretches, hasVersions: true });
  const opened = tile.open(ALL_TIMES);
  try {
    return imageOf(new TileReader(opened.slabs, opened.tile));
  } finally {
    opened.drop();
  }
}

/** Returns the rows of the summary cells that may have one of the points. */
function cellsWith(points: Points, summary: ObjectSummary, object: CachedObject): SeriesRanges {
  const { series, spans, rows, spanNanos, dimensions, measureNames } = summary;
  const spansOf = (times: readonly bigint[]) =>
    new Set(times.map((time) => Number(floorDiv(time, spanNanos))));
  const spansByHash = new Map([...points].map(([hash, times]) => [hash, spansOf(times)]));
  // Computes seriesHashOf() for all series, one key column at a time.
  const hashes = new Int32Array(measureNames.codes.length);
  for (const [id, { codes, texts }] of [[MEASURE_NAME_ID, measureNames] as const, ...dimensions]) {
    const ofTexts = texts.map((text) => keyHashOf(id, text));
    for (let at = 0; at < codes.length; at++)
      if (codes[at]! >= 0) hashes[at]! += ofTexts[codes[at]!]!;
  }
  const stretches: RowPositionRange[] = [];
  const counts = new Map<number, number>();
  for (let cell = 0, from = 0; cell < series.length; from += rows[cell++]!) {
    if (!spansByHash.get(hashes[series[cell]!]!)?.has(spans[cell]!)) continue;
    stretches.push({ from, until: from + rows[cell]! });
    add(counts, series[cell]!, rows[cell]!);
  }
  return { series: summedSeries(summary, object, counts), stretches };
}

/**
 * Chooses the series that may have one of the points. A large upsert does this for each of its
 * batches, so what is computed from all series of the object is cached.
 */
function seriesWith(points: Points, object: CachedObject, cache: SummaryCache): ChooseSeries {
  const { path } = object.base ?? object;
  const keys = keyColumnsOf(object.dimensions.map(({ id }) => id));
  return async (file) => {
    const starts = await cache.computed({ path, name: 'starts' }, () => seriesStarts(file, keys));
    const hashes = await cache.computed({ path, name: 'hashes' }, async () => {
      const positions = starts.subarray(0, -1);
      const sums = new Int32Array(positions.length);
      for (const key of keys) {
        const id = key.kind === 'dimension' ? key.dimensionId : MEASURE_NAME_ID;
        await readKeyAt(file, { key, positions }, (at, text) => {
          sums[at]! += keyHashOf(id, text);
        });
      }
      return sums;
    });
    const chosen: number[] = [];
    for (let at = 0; at < hashes.length; at++) if (points.has(hashes[at]!)) chosen.push(at);
    return { starts, chosen: Int32Array.from(chosen) };
  };
}

function rowsBySeries({ series, rows }: ObjectSummary): ReadonlyMap<number, number> {
  const counts = new Map<number, number>();
  for (let cell = 0; cell < series.length; cell++) add(counts, series[cell]!, rows[cell]!);
  return counts;
}

/** Returns the definitions of the series in `counts`, which maps them to their numbers of rows. */
function summedSeries(
  { dimensions, measureNames }: ObjectSummary,
  object: CachedObject,
  counts: ReadonlyMap<number, number>,
): readonly SealedSeries[] {
  const measureNameOf = textOf(measureNames);
  const texts = object.dimensions.map(({ id, name }) => {
    return { id, name, textIn: textOf(dimensions.get(id)) };
  });
  const series: SealedSeries[] = [];
  for (const [at, rows] of counts) {
    const own = [];
    for (const { id, name, textIn } of texts) {
      const value = textIn(at);
      if (value !== undefined) own.push({ id, name, value });
    }
    const measureName = assertDefined(measureNameOf(at), 'a measure name');
    series.push({ definition: { dimensions: own, measureName }, rows });
  }
  return series;
}

/** Returns a function that looks up the string value of a series in a column. */
function textOf(column: SeriesTexts | undefined): (series: number) => string | undefined {
  // Read once, because each access may unpack the codes again.
  const codes = column?.codes;
  return (series) => column?.texts[codes?.[series] ?? -1];
}

/** Resolves with the series of an object's file, in its order. */
export async function allSeriesOf(
  object: CachedObject,
  files: Files,
): Promise<readonly SealedSeries[]> {
  const { summaries, fetch } = files;
  const summed = await summaries.read(object.base ?? object, { columns: [], fetch }, (summary) => {
    return summary && summedSeries(summary, object, rowsBySeries(summary));
  });
  return summed ?? (await seriesOf(object, files));
}

async function seriesOf(
  object: CachedObject,
  access: FileAccess,
): Promise<readonly SealedSeries[]> {
  return (await seriesInKeys(object, seriesPassing(object, [], Infinity), access))!.series;
}

/**
 * Chooses series of an object without a summary. Resolves with `starts`, the first row of each
 * series followed by the end of the last, and the ascending numbers of the series to read. It
 * resolves with undefined to give up.
 */
type ChooseSeries = (
  file: ObjectReader,
) => Promise<{ readonly starts: Int32Array; readonly chosen: Int32Array } | undefined>;

/** Chooses the series that may pass all filters, unless they are more than `seriesMax`. */
function seriesPassing(
  { dimensions }: CachedObject,
  filters: readonly SeriesFilter[],
  seriesMax: number,
): ChooseSeries {
  return async (file) => {
    const starts = await seriesStarts(file, keyColumnsOf(dimensions.map(({ id }) => id)));
    let chosen = starts.subarray(1).map((_, series) => series);
    for (const filter of filters) {
      const positions = chosen.map((series) => starts[series]!);
      const passes = await mayPass(filter, file, positions);
      chosen = chosen.filter((_, at) => passes[at] === 1);
    }
    return chosen.length > seriesMax ? undefined : { starts, chosen };
  };
}

/** Reads the chosen series of an object that has no summary from its key columns. */
function seriesInKeys(
  object: CachedObject,
  choose: ChooseSeries,
  access: FileAccess,
): Promise<SeriesRanges | undefined> {
  const names = new Map(object.dimensions.map(({ id, name }) => [id, name]));
  const ids = [...names.keys()];
  const read = async (file: ObjectReader): Promise<SeriesRanges | undefined> => {
    const choice = await choose(file);
    if (choice === undefined) return undefined;
    const { starts, chosen } = choice;
    const found = await readSeries(file, ids, starts, chosen);
    const series = found.map(({ dimensions: values, measureName, rows }) => {
      const named = values.map(({ id, value }) => ({ id, name: names.get(id)!, value }));
      return { definition: { dimensions: named, measureName }, rows };
    });
    const stretches: { from: number; until: number }[] = [];
    for (const each of chosen) addRange(stretches, starts[each]!, starts[each + 1]!);
    return { series, stretches };
  };
  const parts = { fields: keyFields(object) };
  return ObjectReader.with((object.base ?? object).path, read, { ...access, parts });
}

function addRange(ranges: { from: number; until: number }[], from: number, until: number): void {
  const last = ranges.at(-1);
  if (last?.until === from) last.until = until;
  else ranges.push({ from, until });
}

/**
 * Appends row ranges of an object to the tile. Throws RunFailure if cancelled. The tile is dropped
 * on cancellation and on read errors.
 */
async function fillTile(
  tile: SealedTile,
  object: CachedObject,
  rows: Reading & {
    readonly stretches: readonly RowPositionRange[];
    /** Whether the versions of the rows will be read. */
    readonly hasVersions: boolean;
  },
): Promise<void> {
  const { path, base, columns } = object;
  const { stretches, hasVersions, signal, fetch, summaries } = rows;
  const filled: readonly (readonly [SealedColumn, ColumnContent])[] = [
    ['time', { kind: 'time' }],
    ...(hasVersions ? [['version', { kind: 'version' }] as const] : []),
    ...columns.map(({ id, type }) => [id, { kind: 'measure', columnId: id, type }] as const),
  ];
  let file: ObjectReader | undefined;
  try {
    file = await ObjectReader.open(base?.path ?? path, { fetch, summaries, parts: {} });
    const selected = file.groups
      .map((group) => ({ group, own: rangesIn(group, stretches) }))
      .filter(({ own }) => own.length > 0);
    const groups =
      selected.length < file.groups.length ? selected.map(({ group }) => group.from) : undefined;
    await file.fetch({ fields: tileFields(object, hasVersions), groups });
    for (const { group, own } of selected) {
      if (signal?.aborted) throw new RunFailure('cancelled', 'cancelled');
      const needed = { from: own[0]!.from, until: own.at(-1)!.until };
      for (const [column, held] of filled) {
        const vector = await file.read(group, held, needed);
        for (const range of own) tile.fill(column, vector, range);
      }
    }
  } catch (error) {
    tile.drop();
    throw error;
  } finally {
    file?.close();
  }
}

interface ExtractOptions extends Pick<Reading, 'signal'> {
  readonly hasVersions?: boolean;
  /** Series that fail these filters may be left out. */
  readonly seriesFilters?: readonly SeriesFilter[];
  /** The reading gives up if an object without a summary has more matching series than this. */
  readonly seriesMax?: number | undefined;
}

interface Extract {
  readonly stretches: readonly RowPositionRange[];
  /** The number of rows that each series has in the ranges, in file order. */
  readonly rows: ReadonlyMap<number, number>;
}

/**
 * Decodes only the rows of an object that one statement requests, in the reading thread. Nothing is
 * cached. This is for kernels that need series, and for rows that have to be deduplicated.
 *
 *     summary    cells of host a │ host b           │ host c         each has a row count
 *     requested                    ▓▓▓▓                              host b, 02:00 to 04:00
 *     rows read  ────────────────[1080, 1800)──────────────────      by position in the file
 *
 * Without a summary, whole series are read. Resolves with undefined if they exceed `seriesMax`.
 * Throws RunFailure.
 */
export async function extractRows(
  files: Files,
  split: Pick<ObjectSplit, 'resident' | 'rows'>,
  { hasVersions = false, ...options }: ExtractOptions,
): Promise<ReturnType<SealedTile['open']> | undefined> {
  const { resident: object, rows: request } = split;
  const located = await locateSeries(files, split, options);
  if (located === undefined) return undefined;
  const { series, stretches } = located;
  const rows = sumOf(stretches, ({ from, until }) => until - from);
  const bytes = cachedBytes({ rows, columns: object.columns });
  const tile = new SealedTile(object.table, object.columns, { bytes });
  tile.begin(series);
  await fillTile(tile, object, { ...files, stretches, hasVersions, signal: options.signal });
  return tile.open(request);
}

/** Finds the rows that extractRows() decodes. Some may lie outside the requested times. */
export async function locateSeries(
  files: Files,
  { resident: object, rows: request }: Pick<ObjectSplit, 'resident' | 'rows'>,
  { seriesFilters = [], seriesMax = Infinity }: ExtractOptions,
): Promise<SeriesRanges | undefined> {
  const { summaries, fetch } = files;
  const found = await summaries.read(object.base ?? object, { columns: [], fetch }, (summary) => {
    if (summary === undefined) return undefined;
    const { stretches, rows } = extractOf(summary, request, seriesFilters);
    return { stretches, series: summedSeries(summary, object, rows) };
  });
  const filters = [...requestedSeriesFilters(request), ...seriesFilters];
  const extract =
    found ?? (await seriesInKeys(object, seriesPassing(object, filters, seriesMax), files));
  return extract && (await withoutDeletedRows(extract, object, files));
}

/**
 * Decodes the last row of the series that `isNeeded` selects. It is given an upper bound on the
 * time of that row. Returns undefined, without reading a measure, if it selects none.
 */
export async function extractLastRows(
  object: CachedObject,
  isNeeded: (series: SealedSeries['definition'], timeMax: bigint) => boolean,
  options: Reading,
): Promise<ReturnType<SealedTile['open']> | undefined> {
  const { rows } = object.base ?? object;
  const summary = await readSummary(object.base ?? object, KEYS_ONLY, options);
  const all = summary
    ? summedSeries(summary, object, rowsBySeries(summary))
    : await seriesOf(object, options);
  const lastTimes = summary ? lastTimesOf(summary) : [];
  const needed: SealedSeries[] = [];
  const ranges: RowPositionRange[] = [];
  let from = 0;
  for (const [at, each] of all.entries()) {
    if (isNeeded(each.definition, lastTimes[at] ?? object.maxTime)) {
      needed.push(each);
      ranges.push({ from, until: from + each.rows });
    }
    from += each.rows;
  }
  assert(from === rows, 'the series of an object have all its rows');
  if (needed.length === 0) return undefined;
  const extract = { series: needed, stretches: ranges };
  const { series, stretches } = lastRowsOf(await withoutDeletedRows(extract, object, options));
  const bytes = cachedBytes({ rows: series.length, columns: object.columns });
  const tile = new SealedTile(object.table, object.columns, { bytes });
  tile.begin(series);
  await fillTile(tile, object, { ...options, stretches, hasVersions: true });
  return tile.open(ALL_TIMES);
}

/** Returns the last time of each series, in file order. */
function lastTimesOf({ series, lastTimes }: ObjectSummary): readonly bigint[] {
  const times: bigint[] = [];
  for (let cell = 0; cell < series.length; cell++) {
    if (series[cell] !== series[cell + 1]) times.push(lastTimes[cell]!);
  }
  return times;
}

/** Narrows each series to its last row. No range may span two series. */
function lastRowsOf({ series, stretches }: SeriesRanges): SeriesRanges {
  let next = 0;
  const lastRows = series.map(({ rows }) => {
    for (let left = rows; left > 0; next++) left -= stretches[next]!.until - stretches[next]!.from;
    const { until } = stretches[next - 1]!;
    return { from: until - 1, until };
  });
  return { series: series.map(({ definition }) => ({ definition, rows: 1 })), stretches: lastRows };
}

/** Finds the summary cells of the requested series and spans, and their row ranges. */
export function extractOf(
  summary: ObjectSummary,
  request: RowBounds,
  seriesFilters: readonly SeriesFilter[],
): Extract {
  const { series, spans, rows, spanNanos } = summary;
  const passing = passingCells([...requestedSeriesFilters(request), ...seriesFilters], summary);
  let next = 0;
  const firstSpan = Number(floorDiv(request.fromTime, spanNanos));
  const lastSpan = Number(floorDiv(request.untilTime - 1n, spanNanos));
  const stretches: { from: number; until: number }[] = [];
  const counts = new Map<number, number>();
  let at = 0;
  for (let cell = 0; next < passing.length; cell++) {
    const from = at;
    at += rows[cell]!;
    if (passing[next] !== cell) continue;
    next++;
    if (spans[cell]! < firstSpan || spans[cell]! > lastSpan) continue;
    addRange(stretches, from, at);
    add(counts, series[cell]!, rows[cell]!);
  }
  return { stretches, rows: counts };
}

function add(counts: Map<number, number>, series: number, rows: number): void {
  counts.set(series, (counts.get(series) ?? 0) + rows);
}
