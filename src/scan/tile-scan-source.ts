/**
 * Exposes the rows of tiles as a table that SQL reads in a query worker.
 *
 *   snapshot descriptors ──► TileCursor (runs of rows, one series each) ──► the engine's vectors
 *
 * Rows that fail the scan's filters are skipped. Columns are filled one by one over all runs of a
 * vector, so a column that SQL does not read costs nothing. Strings are passed as codes of the
 * tile's dictionary. The rows that searches have found in objects follow those of the tiles.
 */

import { assertDefined, assertNever } from '../base/assert.ts';
import type { StoredType } from '../base/types.ts';
import {
  type ColumnType,
  SCAN_ROWS_MAX,
  SCAN_RUNS_MAX,
  type ScanColumn,
  type ScanCursor,
  type ScanSource,
} from '../engine/api.ts';
import { type ColumnContent, objectColumn } from '../magnetic/api.ts';
import { TileCursor, type TileSnapshot } from '../memory/api.ts';
import type { RowsColumn, RowsFragment } from './fragment/fragment.ts';
import type { OpenTile } from './kernel/rows/open-tile.ts';
import { RowSelection } from './kernel/rows/row-selection.ts';
import { rowsOf } from './kernel-extents.ts';
import { FoundSource } from './search/found-rows.ts';

export class TileScanSource implements ScanSource {
  readonly columns: ScanSource['columns'];
  readonly rowsEstimated: number;
  /** Rows that all cursors have read together. SQL may read a scan more than once. */
  rowsRead = 0;
  readonly #fragment: RowsFragment;
  readonly #tiles: readonly OpenTile[];
  readonly #found: FoundSource | undefined;

  /** `tiles` are the tiles among the fragment's sources, as opened by openRows(). */
  constructor(fragment: RowsFragment, tiles: readonly OpenTile[]) {
    this.#fragment = fragment;
    this.#tiles = tiles;
    this.#found = fragment.found?.length ? new FoundSource(fragment.found) : undefined;
    this.rowsEstimated =
      (this.#found?.rows ?? 0) + rowsOf(tiles.map(({ reader }) => reader.descriptor.statistics));
    this.columns = fragment.columns.map(({ name, source }) => ({
      name,
      type: physicalType(source),
      isOfRun: this.#found === undefined && isOfSeries(source),
    }));
  }

  open(projected: readonly number[]): ScanCursor {
    const sources = projected.map(
      (at) => assertDefined(this.#fragment.columns[at], 'a scan column').source,
    );
    const { filters } = this.#fragment;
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

/** The target size of the strings in the rows of one call, which are all copied. */
export const CALL_TEXT_BYTES = 2 * 1024 * 1024;
export const CALL_ROWS_MIN = 64;
const SAMPLED_TEXTS = 32;

/** Returns how many rows with this many string measures to fill at once, judging by a sample. */
function textRowsMax({ reader: { dictionary } }: OpenTile, columns: number): number {
  if (columns === 0 || dictionary.size < CALL_ROWS_MIN) return Number.POSITIVE_INFINITY;
  let bytes = 0;
  for (let at = 0; at < SAMPLED_TEXTS; at++) {
    // The golden ratio spreads the sample evenly, and never keeps step with a number of columns.
    const number = Math.floor(((at * 0.618034) % 1) * dictionary.size);
    bytes += dictionary.utf8(Math.min(number, dictionary.pageOf(number).until - 1)).length;
  }
  const average = bytes / SAMPLED_TEXTS;
  if (average * dictionary.size <= CALL_TEXT_BYTES) return Number.POSITIVE_INFINITY;
  return Math.max(CALL_ROWS_MIN, Math.floor(CALL_TEXT_BYTES / (average * columns)));
}

/**
 * Returns a scan of hot rows whose columns have the same names as in objects, for statements
 * that read both.
 */
export function hotScan(
  held: readonly ColumnContent[],
  snapshots: readonly TileSnapshot[],
  scanId: number,
): RowsFragment {
  const columns = held.map((holds) => ({
    name: objectColumn(holds).name,
    source: sourceOf(holds),
  }));
  const sources = snapshots.map(({ descriptor: tile }, place) => {
    return { kind: 'tile', tile, place } as const;
  });
  return { kind: 'part', scanId, sources, columns };
}

/** Returns a SELECT of the scan's columns. `table` is the FROM item that reads the scan. */
export function scanRelation({ columns }: RowsFragment, table: string): string {
  return `SELECT ${columns.map(({ name }) => name).join(', ')} FROM ${table}`;
}

export function sourceOf(holds: ColumnContent): RowsColumn['source'] {
  return holds.kind === 'measure-name' ? { kind: 'measure_name' } : holds;
}

const PHYSICAL: Readonly<Record<StoredType, ColumnType>> = {
  double: 'double',
  bigint: 'bigint',
  timestamp: 'bigint',
  varchar: 'varchar',
  boolean: 'boolean',
};

export function physicalType(source: RowsColumn['source']): ColumnType {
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
export function isOfSeries({ kind }: RowsColumn['source']): boolean {
  return kind === 'dimension' || kind === 'measure_name';
}

/** Scratch array shared by all calls. Each call copies its codes out before it returns. */
let codes = new Int32Array(SCAN_ROWS_MAX);

/** Copies a column of a cursor's rows into a column of a result or of the engine. */
function fillColumn(
  tile: OpenTile,
  cursor: TileCursor,
  { source, column }: { readonly source: RowsColumn['source']; readonly column: ScanColumn },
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
