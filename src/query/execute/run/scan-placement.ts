/**
 * Decides, by estimated cost, which threads of this process execute a statement. No function has
 * side effects.
 *
 *     small, all in memory, no SQL ───────► the main thread: a millisecond at most, no worker
 *     kernel over large tiles or many
 *     objects; rows filtered by measures ─► fragments, read first by all query workers
 *     everything else ────────────────────► one query worker, starting from the fragment results
 *
 * Most dashboard queries are small. They never wait for a free worker, so long queries do not delay
 * them.
 */

import { floorDiv, sumOf } from '../../../base/arithmetic.ts';
import { noOtherFields } from '../../../base/fast-paths.ts';
import {
  IN_PLACE_CELLS_GUESSED_MAX,
  IN_PLACE_CELLS_MAX,
  IN_PLACE_FILTER_BYTES_MAX,
  IN_PLACE_RESULT_CELLS_MAX,
} from '../../../base/limits/query.ts';
import type { Slabs } from '../../../memory/api.ts';
import {
  columnsRead,
  extentsOf,
  type Fragment,
  type FragmentSource,
  type GroupsFragment,
  groupsMax,
  isBySeriesAndTime,
  isDivisible,
  isInMemory,
  isTopByTime,
  kernelCells,
  narrowed,
  type ObjectSource,
  overlapCells,
  type RowsFragment,
  rowsOf,
  SIZE_THRESHOLDS,
  sampledSeriesGroups,
  splitFragment,
  summedCells,
  textsParsed,
  textsParsedBy,
  timesOf,
} from '../../../scan/api.ts';
import type { DirectResult } from '../../plan/api.ts';
import { filterBytes } from './filter-cost.ts';
import type { GroupsStatement, RowsStatement, Statement } from './statement.ts';

/** Approximate encoded size of one column of a group in a fragment result. */
const MERGED_BYTES = 10;
/** Cells of summaries that have the same series or the same span, in objects of some hours. */
const CELLS_PER_GROUP = 8;

/** Whether the main thread runs the statement in less time than sending it to a worker takes. */
export function fitsInPlace(statement: Statement): statement is GroupsStatement | RowsStatement {
  if (statement.files !== undefined) return false;
  switch (statement.kind) {
    case 'sql':
    case 'metrics':
      return false;
    case 'rows': {
      const { scan, result } = statement;
      const { columns, filters, sources, found } = scan;
      if (found && encodedCells(found) > IN_PLACE_RESULT_CELLS_MAX) return false;
      if (sources.length > 0 && textsParsed(filters?.rowFilters) > 0) return false;
      if (filters && filterBytes(filters, [], sources) > IN_PLACE_FILTER_BYTES_MAX) return false;
      if (sources.some(readsRewrittenRows)) return false;
      const { limit } = result;
      const read = rowsOf(extentsOf(sources));
      const isCut = limit !== undefined && (result.order.length === 0 || scan.top !== undefined);
      const most = isCut ? Math.min(read, Number(limit)) : read;
      const rowFilters = filters?.rowFilters ?? [];
      const { filtered } = columnsRead({ keys: [], rowFilters, aggregates: [] });
      const cells = overlapCells(sources) + read * (1 + filtered);
      return cells <= IN_PLACE_CELLS_MAX && most * columns.length <= IN_PLACE_RESULT_CELLS_MAX;
    }
    case 'groups': {
      const { scan, result } = statement;
      const { limit = Infinity, outputs } = result;
      if (scan.hasManyTexts || scan.sources.some(readsRewrittenRows)) return false;
      // Assumes that summaries cover all objects.
      if (!scan.sources.every((source) => isInMemory(source) || isSummed(source))) return false;
      const { kernel, sources } = scan;
      // Only query workers switch to V8's linear engine when a pattern takes too long.
      if (textsParsedBy(kernel) > 0) return false;
      if (filterBytes(kernel, kernel.keys, sources) > IN_PLACE_FILTER_BYTES_MAX) return false;
      const merged = encodedCells(scan.groups);
      const groups = groupsIn(scan) * outputs.length + merged;
      if (Math.min(groups, Number(limit) * outputs.length) > IN_PLACE_RESULT_CELLS_MAX)
        return false;
      return readCells(scan, result) + merged * SIZE_THRESHOLDS.mergedCells <= IN_PLACE_CELLS_MAX;
    }
  }
}

function readsRewrittenRows(source: FragmentSource): boolean {
  return source.kind === 'contest' && source.scanned !== undefined;
}

/** Estimates the number of cells that a kernel will read. */
function readCells(scan: GroupsFragment, result: DirectResult): number {
  const { kernel, sources } = scan;
  const cells = kernelCells(kernel, sources);
  const isGuessed = kernel.rowFilters.length > 0;
  // If the data has gaps, more than the first bins are read, but at most all cells.
  if (isGuessed || result.limit === undefined || cells > IN_PLACE_CELLS_GUESSED_MAX) return cells;
  const [near] = nearBins(scan, result);
  if (near === undefined) return cells;
  return overlapCells(near.part.sources) + (cells - overlapCells(sources)) * near.share;
}

/** Estimates the number of cells in the groups or rows of fragment results. */
function encodedCells(blocks: readonly Uint8Array[] = []): number {
  return sumOf(blocks, ({ length }) => length) / MERGED_BYTES;
}

/** Estimates the number of groups that a kernel produces in this thread. */
function groupsIn({ kernel, sources }: GroupsFragment): number {
  const made = groupsMax(kernel, extentsOf(sources.filter(isInMemory)));
  const summed = sumOf(sources.filter(isSummed), summedCells);
  if (summed === 0 || kernel.keys.length === 0) return made;
  return made + summed / (isBySeriesAndTime(kernel) ? 1 : CELLS_PER_GROUP);
}

function isSummed(source: FragmentSource): source is ObjectSource {
  return source.kind === 'object' && source.isWhole === true;
}

export interface LocalReaders {
  /** How many query workers there are. */
  readonly threads: number;
  /** Maximum size of one fragment's encoded groups. Larger results need SQL, which can spill. */
  readonly groupsBytesMax: number;
  /** Minimum number of cells for which a second worker is used. */
  readonly cellsMin: number;
  /** Cost of merging one column of a group, in cell reads. */
  readonly mergedCells: number;
  /** The memory of the tiles, for samples of their rows. */
  readonly slabs?: Slabs;
}

/**
 * Splits a statement's local scans into fragments if several query workers would read them faster
 * than one.
 */
export function takeLocalFragments(
  statement: Statement,
  readers: LocalReaders,
): { readonly statement: Statement; readonly own: readonly Fragment[] } {
  const own: Fragment[] = [];
  const rest = <P extends Fragment>(part: P): P => {
    const fragments =
      'kernel' in part
        ? groupFragments(part, readers)
        : searchFragments(part, readers.threads, readers.cellsMin);
    if (fragments.length < 2) return part;
    own.push(...fragments);
    return { ...part, sources: [], ...('kernel' in part && { groups: part.groups ?? [] }) };
  };
  switch (statement.kind) {
    case 'metrics':
      return { statement, own };
    case 'sql':
      return { statement: { ...statement, scans: statement.scans.map(rest) }, own };
    case 'rows':
      // With a LIMIT, one thread usually finds enough rows quickly.
      if (statement.result.limit !== undefined && !readsAllRows(statement.scan)) {
        return { statement, own };
      }
      return { statement: { ...statement, scan: rest(statement.scan) }, own };
    case 'groups': {
      const scan = rest(statement.scan);
      if (own.length === 0) return { statement, own };
      // If the newest or oldest bins are enough, most rows are never read.
      const isNear = !nearBins(statement.scan, statement.result).next().done;
      return isNear ? { statement, own: [] } : { statement: { ...statement, scan }, own };
    }
  }
}

/** An integer of this size is taken for an identifier, which few rows have. */
const IDENTIFIER_MIN = 100_000n;

/** Whether the scan ranks a measure or looks for an identifier, so that a LIMIT spares it no row. */
function readsAllRows({ filters, top }: RowsFragment): boolean {
  if (top !== undefined && !isTopByTime(top)) return true;
  return (filters?.rowFilters ?? []).some(
    (filter) =>
      filter.kind === 'compare' && filter.operator === '=' && filter.value >= IDENTIFIER_MIN,
  );
}

/** Splits a scan that filters on measures into fragments that query workers search in parallel. */
export function searchFragments(
  part: RowsFragment,
  threads: number,
  cellsMin: number,
): readonly RowsFragment[] {
  const { filters, top, sources, kind: _kind, scanId: _id, columns: _columns, ...others } = part;
  const { found: _found, foundBytesMax: _bytes, ...rest } = others;
  noOtherFields(rest);
  const isSearched = readsAllRows(part) || (filters && filters.rowFilters.length > 0 && !top);
  if (!isSearched || sources.some(({ kind }) => kind === 'contest')) return [];
  return splitFragment(part, threads, cellsMin);
}

/**
 * Splits an aggregation into fragments if merging their groups costs less than the parallelism
 * saves. Time series aggregates are not split, because copying their points takes as long as
 * reading them.
 */
function groupFragments(
  part: GroupsFragment,
  { threads, groupsBytesMax, cellsMin, mergedCells, slabs }: LocalReaders,
): readonly GroupsFragment[] {
  const { kernel, sources } = part;
  const { keys, aggregates } = kernel;
  // The scan is small enough for one thread, so no further estimate is needed.
  if (kernelCells(kernel, sources) < cellsMin) return [];
  if (aggregates.some(({ kind }) => kind === 'time-series')) return [];
  if (!isDivisible(kernel) || part.hasManyTexts) return [];
  const { groups: _, ...read } = part;
  const fragments = splitFragment({ ...read, groupsBytesMax }, threads, cellsMin);
  const tiles = sources.filter(isInMemory);
  const cells = kernelCells(kernel, tiles);
  // Tiles are split between series, so fragments share few groups keyed by series and bin.
  const times = isBySeriesAndTime(kernel) ? 1 : fragments.length;
  const isWorthIt = (seriesMax = Infinity): boolean => {
    const extents = extentsOf(tiles).map((each) => ({
      ...each,
      series: Math.min(each.series, seriesMax),
    }));
    const merged = groupsMax(kernel, extents) * times * (keys.length + aggregates.length);
    return cells === 0 || merged * mergedCells < cells / 2;
  };
  return isWorthIt() || (slabs && isWorthIt(sampledSeriesGroups(kernel, tiles, slabs)))
    ? fragments
    : [];
}

/**
 * Speeds up ORDER BY a bin of time LIMIT n. The result groups are in the newest or oldest bins, so
 * the kernel reads only these, and more only if they have too few groups.
 *
 *     rows      ├──────────────────────────────────────┤
 *     newest 5 bins                             └──┴───┘  5 groups? done
 *     40 bins                   └──────────────────────┘  5 groups? done
 *     all
 *
 * The result of a shorter window is exact. The window begins and ends at the edge of a bin, so its
 * groups are complete, and all groups outside of it come later in the order.
 */
export interface NearBins {
  readonly part: GroupsFragment;
  /** If the window has fewer groups than this, it is too short. */
  readonly groupsWanted: number;
  /** The window's share of the whole time, 0 … 1. */
  readonly share: number;
}

/** Each window is this many times as long as the one before. */
const WIDENING = 8n;

/** Yields windows of growing length. The caller reads everything if none of them is enough. */
export function* nearBins(part: GroupsFragment, direct: DirectResult): Generator<NearBins> {
  const { order, limit, offset = 0n, mayReadTopBins, ...columns } = direct;
  // Output columns are computed from one group each.
  const { outputs: _outputs, computed: _computed, ...rest } = columns;
  noOtherFields(rest);
  const { kernel, sources, groups } = part;
  const [first] = order;
  const key = first && kernel.keys[first.column];
  if (!mayReadTopBins || limit === undefined || key?.kind !== 'bin') return;
  // The fragments have already been read completely by other threads and processes.
  if (groups !== undefined || !sources.every(isInMemory)) return;
  // The first rows of a time window would be missing their predecessors.
  if (!isDivisible(kernel)) return;
  const times = timesOf(extentsOf(sources));
  if (times === undefined) return;
  const requested = limit + offset;
  const oldestBin = floorDiv(times.first, key.nanos);
  const newestBin = floorDiv(times.last, key.nanos);
  for (let bins = requested; bins > 0n && bins <= (newestBin - oldestBin) / 2n; bins *= WIDENING) {
    const near = first?.descending
      ? { from: (newestBin - bins + 1n) * key.nanos }
      : { until: (oldestBin + bins) * key.nanos };
    const time = narrowed(kernel.time, near);
    const within = sources.filter((source) => {
      const { first, last } = timesOf(extentsOf([source])) ?? times;
      return (time.from ?? last) <= last && first < (time.until ?? first + 1n);
    });
    yield {
      part: { ...part, sources: within, kernel: { ...kernel, time } },
      groupsWanted: Number(requested),
      share: Number(bins) / Number(newestBin - oldestBin + 1n),
    };
  }
}
