/**
 * Finds the rows of an object that pass the filters of a scan, as vectors for any operator.
 *
 *     select   the summary narrows the rows to ranges, deleted and rewritten rows cut holes into
 *              them, and Bloom filters rule out row groups
 *     read     columns from the cache or the file, one row group at a time (row-group-reader.ts)
 *     filter   zone maps decide whole vectors, and conditions narrow the selection of the others
 */
import { sumOf } from '../../base/arithmetic.ts';
import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import { type RowGroup, type RowRange, zstdDecoder } from '../../codecs/parquet/api.ts';
import { nodeDisk } from '../../host/node-disk.ts';
import { SummaryCache } from '../../magnetic/api.ts';
import {
  type Filter,
  narrowed,
  type ObjectSplit,
  requestedSeriesFilters,
  requiredValues,
} from '../../operators/api.ts';
import { VectorRows } from '../kernel/rows/open-tile.ts';
import { type Prefilter, RowFilters } from '../kernel/rows/row-selection.ts';
import type { ScanOrdinals } from '../kernel/texts/text-ordinals.ts';
import { extractOf } from './decode-object.ts';
import { rangesIn, withoutDeletedRows } from './deletion-list.ts';
import type { ReadContext, ReadingThread } from './read-context.ts';
import { RewrittenRows } from './rewritten-rows.ts';
import { type GroupRows, RowGroupReader } from './row-group-reader.ts';

export interface ObjectScanDeps {
  readonly thread: ReadingThread;
  readonly reading: ReadContext;
  readonly ordinals: ScanOrdinals;
}

/** The selected rows of one row group. They are valid until the next one is requested. */
export class GroupScan {
  readonly reader: RowGroupReader;
  readonly rows: GroupRows;
  readonly #filters: RowFilters;

  constructor(reader: RowGroupReader, rows: GroupRows, filters: RowFilters) {
    this.reader = reader;
    this.rows = rows;
    this.#filters = filters;
  }

  /** Passes the operator each vector in which a row passes. */
  feed(operator: { add(rows: VectorRows): void }, first?: Prefilter): void {
    const rows = new VectorRows(this.reader);
    for (const { from, until } of this.rows.ranges) {
      for (let start = from & -CHUNK_ROWS_MAX; start < until; start += CHUNK_ROWS_MAX) {
        rows.moveTo(start, Math.max(0, from - start), Math.min(CHUNK_ROWS_MAX, until - start));
        if (first?.narrow(rows) !== false && this.#filters.test(rows)) operator.add(rows);
      }
    }
  }
}

export async function* scanObject(
  filters: Filter,
  source: ObjectSplit,
  deps: ObjectScanDeps,
): AsyncGenerator<GroupScan, void> {
  const { resident: object, rows: request } = source;
  const { thread, reading, ordinals } = deps;
  const summaries = thread.summaries ?? new SummaryCache(nodeDisk, 0);
  const reader = new RowGroupReader(source, thread.slabs, await zstdDecoder(), reading.meter);
  const release = await reading.fetch?.(source.file.key);
  try {
    const { ranges, seriesFilters } = await selectRows(filters, source, summaries);
    const range = narrowed(filters.time, { from: request.fromTime, until: request.untilTime });
    const rowFilters = [...seriesFilters, { kind: 'time', range } as const, ...filters.rowFilters];
    const tests = new RowFilters({ time: {}, rowFilters }, ordinals);
    const required = filters.rowFilters.flatMap((filter) => requiredValues(filter) ?? []);
    const groups = await summaries.rowGroups((object.base ?? object).path);
    const rewritten = source.late && (await RewrittenRows.of(source, thread.slabs, summaries));
    for (const rows of groupsIn(groups, ranges, source.piece)) {
      reader.moveTo(rows);
      if (required.every(({ column, values }) => reader.mayHave(column, values)))
        yield new GroupScan(reader, rewritten?.without(rows, reader) ?? rows, tests);
      await reading.turn();
    }
  } finally {
    reader.close();
    release?.();
  }
}

function groupsIn(
  groups: readonly RowGroup[],
  ranges: readonly RowRange[],
  { nth, of } = { nth: 0, of: 1 },
): readonly GroupRows[] {
  return groups
    .map((group, ordinal) => ({ group, ordinal, ranges: rangesIn(group, ranges) }))
    .filter((rows) => rows.ranges.length > 0)
    .filter((_, at, { length }) => Math.floor((at * of) / length) === nth);
}

/** Resolves with the rows to read, and the conditions on series that they still have to pass. */
async function selectRows(
  { seriesFilters }: Filter,
  { resident: object, rows: request }: ObjectSplit,
  summaries: SummaryCache,
) {
  const { path, rows } = object.base ?? object;
  const filters = [...requestedSeriesFilters(request), ...seriesFilters];
  const hasAllTimes = request.fromTime <= object.minTime && object.maxTime < request.untilTime;
  const located =
    filters.length === 0 && hasAllTimes
      ? undefined
      : await summaries.read(path, { columns: [] }, (summary) => {
          return summary && extractOf(summary, request, seriesFilters).stretches;
        });
  const stretches = located ?? [{ from: 0, until: rows }];
  const series = [{ rows: sumOf(stretches, ({ from, until }) => until - from) }];
  const kept = await withoutDeletedRows({ series, stretches }, object);
  return { ranges: kept.stretches, seriesFilters: located ? [] : filters };
}
