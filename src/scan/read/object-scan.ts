/**
 * Scans one Parquet object, row group by row group, for aggregates, searches and streamed scans
 * (execute/). The rows that pass the scan's filter reach the operator in *vectors* of up to 1,024
 * rows. Each step avoids work for the next:
 *
 *     select   The object's summary, which lists its series and their times, narrows the rows to
 *              ranges. Deleted rows and those that were written again are cut out of the ranges,
 *              and Bloom filters rule out row groups.
 *     fetch    The needed columns of the remaining row groups are downloaded if necessary.
 *     read     Columns come from the column cache or the file (row-group-reader.ts).
 *     filter   The minimum and maximum of a column accept or reject whole vectors where possible.
 *              In the other vectors, the conditions are tested row by row.
 */

import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { RowGroup, RowRange } from '../../codecs/parquet/api.ts';
import { ObjectReader, type ObjectSummary } from '../../magnetic/api.ts';
import {
  type Filter,
  fieldIdOf,
  type ObjectSplit,
  requestedSeriesFilters,
  requiredValues,
  type ScannedColumns,
  scannedFields,
  selectingParts,
  timesCutting,
} from '../../operators/api.ts';
import { VectorRows } from '../kernel/rows/open-tile.ts';
import { type Prefilter, RowFilters } from '../kernel/rows/row-selection.ts';
import type { ScanOrdinals } from '../kernel/texts/text-ordinals.ts';
import { extractOf } from './decode-object.ts';
import { rangesIn, withoutDeletedRows } from './deletion-list.ts';
import type { ReadContext, ReadingThread } from './read-context.ts';
import { type Files, filesOf } from './read-context.ts';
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

  /**
   * Passes the operator each vector in which a row passes. `first` is tested before the filters.
   */
  feed(operator: { add(rows: VectorRows): void }, first?: Prefilter): void {
    const rows = new VectorRows(this.reader);
    for (const { from, until } of this.rows.ranges) {
      // Vectors begin at multiples of CHUNK_ROWS_MAX, so `from` is rounded down to one.
      for (let start = from & -CHUNK_ROWS_MAX; start < until; start += CHUNK_ROWS_MAX) {
        rows.moveTo(start, Math.max(0, from - start), Math.min(CHUNK_ROWS_MAX, until - start));
        if (first?.narrow(rows) !== false && this.#filters.test(rows)) operator.add(rows);
      }
    }
  }
}

/**
 * Describes what a scan reads of an object. Other columns are not fetched, and must not be read.
 */
export interface ObjectScan extends ScannedColumns {
  /** If present, the row groups for which it returns false are skipped. */
  readonly isNeeded?: (group: RowGroup) => boolean;
  /** Whether each row group is fetched only when it is reached. */
  readonly isLimited?: boolean | undefined;
}

export async function* scanObject(
  columns: ObjectScan,
  source: ObjectSplit,
  { thread, reading, ordinals }: ObjectScanDeps,
): AsyncGenerator<GroupScan, void> {
  const { read: filter, isNeeded = () => true, isLimited } = columns;
  const files = filesOf(thread, reading);
  const { summary, ...parts } = selectingParts(filter, source);
  const file = await ObjectReader.open((source.resident.base ?? source.resident).path, {
    ...files,
    parts,
  });
  const reader = new RowGroupReader(source, thread.slabs, file, reading.meter);
  try {
    const { ranges, seriesFilters } = await selectRows(
      filter,
      source,
      files,
      summary !== undefined,
    );
    const required = filter.rowFilters.flatMap((each) => requiredValues(each) ?? []);
    const mayPass = ({ group }: GroupRows): boolean =>
      isNeeded(group) &&
      required.every(({ column, values }) => file.mayHave(group, fieldIdOf(column), values));
    const selected = groupsIn(file.groups, ranges, source.piece).filter(mayPass);
    const groups =
      selected.length < file.groups.length ? selected.map(({ group }) => group.from) : undefined;
    const fields = scannedFields(columns, source, seriesFilters.length === 0);
    if (!isLimited) await file.fetch({ fields, groups });
    const range = timesCutting(filter, source);
    const times = range ? [{ kind: 'time', range } as const] : [];
    const rowFilters = [...seriesFilters, ...times, ...filter.rowFilters];
    const tests = new RowFilters({ time: {}, rowFilters }, ordinals);
    const rewritten = source.late && (await RewrittenRows.of(source, thread.slabs, files));
    for (const rows of selected) {
      if (isLimited) await file.fetch({ fields, groups: [rows.group.from] });
      reader.moveTo(rows);
      yield new GroupScan(reader, rewritten?.without(rows, reader) ?? rows, tests);
      await reading.turn();
    }
  } finally {
    reader.close();
    file.close();
  }
}

/**
 * Returns the row groups that have rows in the ranges. If several threads divide the object, they
 * are cut into `of` consecutive parts, and only the `nth` is returned.
 */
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

/**
 * Resolves with the ranges of rows to read, and the conditions on series that those rows still have
 * to pass. No conditions remain if the summary has been used, which is tried if `isNarrowed`.
 */
async function selectRows(
  { seriesFilters }: Filter,
  { resident: object, rows: request }: ObjectSplit,
  files: Files,
  isNarrowed: boolean,
) {
  const file = object.base ?? object;
  const { summaries, fetch } = files;
  const filters = [...requestedSeriesFilters(request), ...seriesFilters];
  const locate = (summary: ObjectSummary | undefined) =>
    summary && extractOf(summary, request, seriesFilters).stretches;
  const located = isNarrowed
    ? await summaries.read(file, { columns: [], fetch }, locate)
    : undefined;
  const stretches = located ?? [{ from: 0, until: file.rows }];
  const series = [{ rows: sumOf(stretches, ({ from, until }) => until - from) }];
  const kept = await withoutDeletedRows({ series, stretches }, object, files);
  return { ranges: kept.stretches, seriesFilters: located ? [] : filters };
}
