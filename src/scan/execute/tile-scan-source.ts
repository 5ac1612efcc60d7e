/**
 * Exposes the rows of tiles in memory, which are hot rows or cached objects, as a table that SQL or
 * the root of a plan reads. execute.ts creates one for a `scan` operator.
 *
 *   snapshot descriptors ──► TileCursor (runs of rows, one series each) ──► the engine's vectors
 *
 * A *run* is a range of consecutive rows of one series. Each call of a cursor selects some runs
 * whose rows pass the scan's filters, and then copies one column at a time, so a column that is not
 * read costs nothing. Strings are passed as integer codes of the tile's dictionary.
 *
 * If other threads have searched objects for this scan (search/search-rows.ts), the rows that they
 * have found follow those of the tiles.
 */

import { assertDefined, assertNever } from '../../base/assert.ts';
import type { StoredType } from '../../base/types.ts';
import {
  type ColumnType,
  SCAN_ROWS_MAX,
  SCAN_RUNS_MAX,
  type ScanColumn,
  type ScanCursor,
  type ScanSource,
} from '../../engine/api.ts';
import { TileCursor } from '../../memory/api.ts';
import { blocksOf, type OutputColumn, passesAll, rowsOf, type Scan } from '../../operators/api.ts';
import type { OpenTile } from '../kernel/rows/open-tile.ts';
import { RowSelection } from '../kernel/rows/row-selection.ts';
import { ReceivedRows } from './row-blocks.ts';

export class TileScanSource implements ScanSource {
  readonly columns: ScanSource['columns'];
  readonly rowsEstimated: number;
  /** Rows that all cursors have read together. SQL may read a scan more than once. */
  rowsRead = 0;
  readonly rowsOpened: number;
  readonly #scan: Scan;
  readonly #tiles: readonly OpenTile[];
  readonly #found: ReceivedRows | undefined;

  /** `tiles` are the scan's splits, as opened by openRows(). */
  constructor(scan: Scan, tiles: readonly OpenTile[]) {
    const found = blocksOf(scan);
    this.#scan = scan;
    this.#tiles = tiles;
    this.#found = found.length > 0 ? new ReceivedRows(found) : undefined;
    this.rowsOpened = rowsOf(tiles.map(({ reader }) => reader.descriptor.statistics));
    this.rowsEstimated = (this.#found?.rows ?? 0) + this.rowsOpened;
    this.columns = scan.columns.map(({ name, source }) => ({
      name,
      type: physicalType(source),
      isOfRun: this.#found === undefined && isOfSeries(source),
    }));
  }

  open(projected: readonly number[]): ScanCursor {
    const sources = projected.map(
      (at) => assertDefined(this.#scan.columns[at], 'a scan column').source,
    );
    const filters = passesAll(this.#scan.filter) ? undefined : this.#scan.filter;
    const found = this.#found?.open(projected);
    let at = 0;
    let cursor: TileCursor | undefined;
    let tileRowsMax = 0;
    const texts = sources.filter((each) => each.kind === 'measure' && each.type === 'varchar');
    const next = (out: readonly ScanColumn[], rowsMax: number): number => {
      for (let tile = this.#tiles[at]; tile !== undefined; tile = this.#tiles[++at]) {
        if (cursor === undefined) {
          cursor = new TileCursor(tile.reader, filters && new RowSelection(tile, filters));
          tileRowsMax = textRowsMax(tile, texts.length);
        }
        const rows = cursor.next(Math.min(rowsMax, tileRowsMax), SCAN_RUNS_MAX);
        if (rows > 0) {
          if (filters === undefined) this.rowsRead += rows;
          for (const [k, source] of sources.entries()) {
            fillColumn(tile, cursor, { source, column: assertDefined(out[k], 'a column to fill') });
          }
          return rows;
        }
        if (filters !== undefined) this.rowsRead += tile.reader.descriptor.statistics.rows;
        cursor = undefined;
      }
      return found?.next(out, rowsMax) ?? 0;
    };
    return { next };
  }
}

/** The target size of the strings in one call of a cursor, since the engine copies them all. */
export const CALL_TEXT_BYTES = 2 * 1024 * 1024;
/** The limit on strings never reduces a call to fewer rows than this. */
export const CALL_ROWS_MIN = 64;
const SAMPLED_TEXTS = 32;

/**
 * Returns how many rows one call may fill if `columns` string measures are read, so that their
 * strings take about CALL_TEXT_BYTES. The size of a string is estimated from a sample of the tile's
 * dictionary.
 */
export function textRowsMax({ reader: { dictionary } }: OpenTile, columns: number): number {
  if (columns === 0 || dictionary.size < CALL_ROWS_MIN) return Number.POSITIVE_INFINITY;
  let bytes = 0;
  for (let at = 0; at < SAMPLED_TEXTS; at++) {
    // Steps of the golden ratio spread the sample evenly. A fixed step could hit the strings of the
    // same column every time, because the columns of a row add their strings in turn.
    const number = Math.floor(((at * 0.618034) % 1) * dictionary.size);
    bytes += dictionary.utf8(Math.min(number, dictionary.pageOf(number).until - 1)).length;
  }
  const average = bytes / SAMPLED_TEXTS;
  if (average * dictionary.size <= CALL_TEXT_BYTES) return Number.POSITIVE_INFINITY;
  return Math.max(CALL_ROWS_MIN, Math.floor(CALL_TEXT_BYTES / (average * columns)));
}

const PHYSICAL: Readonly<Record<StoredType, ColumnType>> = {
  double: 'double',
  bigint: 'bigint',
  timestamp: 'bigint',
  varchar: 'varchar',
  boolean: 'boolean',
};

export function physicalType(source: OutputColumn['source']): ColumnType {
  switch (source.kind) {
    case 'time':
    case 'version':
      return 'bigint';
    case 'measure_name':
    case 'dimension':
      return 'varchar';
    case 'measure':
      return PHYSICAL[source.type];
    default:
      return assertNever(source, 'scan column');
  }
}

/** Whether all rows of a series have the same value in the column. */
export function isOfSeries({ kind }: OutputColumn['source']): boolean {
  return kind === 'dimension' || kind === 'measure_name';
}

/** Scratch array shared by all calls. Each call copies its codes out before it returns. */
let codes = new Int32Array(SCAN_ROWS_MAX);

/** Copies a column of a cursor's rows into a column of a result or of the engine. */
function fillColumn(
  tile: OpenTile,
  cursor: TileCursor,
  { source, column }: { readonly source: OutputColumn['source']; readonly column: ScanColumn },
): void {
  switch (source.kind) {
    case 'time':
      cursor.readTime(column.cells32);
      return;
    case 'version':
      cursor.readVersion(column.cells32);
      return;
    case 'measure_name':
      fillRuns(tile, cursor, column, (series) => tile.reader.measureCode(series));
      return;
    case 'dimension':
      fillRuns(tile, cursor, column, (series) =>
        tile.reader.dimensionCode(series, source.dimensionId),
      );
      return;
    case 'measure':
      fillMeasure(tile, cursor, column, source);
      return;
    default:
      assertNever(source, 'scan column');
  }
}

function fillMeasure(
  tile: OpenTile,
  cursor: TileCursor,
  column: ScanColumn,
  { columnId, type }: { readonly columnId: number; readonly type: StoredType },
): void {
  switch (type) {
    case 'double':
    case 'bigint':
    case 'timestamp':
      cursor.readCells(columnId, column.cells32, column);
      return;
    case 'boolean':
      cursor.readBooleans(columnId, column.bytes, column);
      return;
    case 'varchar':
      if (codes.length < cursor.rows) codes = new Int32Array(cursor.rows);
      // Rows that are NULL keep a code that means NULL to the engine.
      codes.fill(-1, 0, cursor.rows);
      cursor.readCodes(columnId, codes, column);
      column.putCodes(tile.dictionary, codes, { from: 0, until: cursor.rows, row: 0 });
      return;
    default:
      assertNever(type, 'stored type');
  }
}

/**
 * Fills a column that is constant within a series. Consecutive runs of one series are coalesced.
 */
function fillRuns(
  tile: OpenTile,
  cursor: TileCursor,
  column: ScanColumn,
  codeOf: (series: number) => number,
): void {
  for (let run = 0; run < cursor.runs; run++) {
    const series = cursor.runSeries(run);
    const from = cursor.runFrom(run);
    while (run + 1 < cursor.runs && cursor.runSeries(run + 1) === series) run += 1;
    const until = cursor.runUntil(run);
    const code = codeOf(series);
    if (code < 0) column.setNulls(from, until);
    else column.fillText(tile.dictionary, code, from, until);
  }
}
