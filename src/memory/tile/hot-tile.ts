/**
 * The recent rows of one tile: its dictionary, series and chunks, and how WAL entries change them.
 *
 *   entry ──► row by row: newer than its series?  yes ──► appended in place
 *                                                 no  ──► inserted in place if slightly late,
 *                                                         or else merged per series at the end
 *
 * Rows enter only through `apply()`, both live and during recovery. It is synchronous, so a
 * snapshot sees all of an entry or none of it, and a restart rebuilds the same rows. The version
 * rule was applied before the entry was written, so here later rows win.
 */
import type { GenerationId, TableId } from '../../base/brand.ts';
import type { ChunkMemory, SharedArena } from '../chunks/arena.ts';
import type { RowSource } from '../chunks/chunk.ts';
import { Chunks, LAST_HI, LAST_LO, LAYOUT, STRIDE } from '../chunks/chunk.ts';
import { type LateRow, mergeLateRows, writeInPlace } from '../chunks/chunk-merge.ts';
import { compareHalves, isLess } from '../chunks/halves.ts';
import type { ChunkLayout } from '../chunks/layout.ts';
import { Layouts } from '../chunks/layouts.ts';
import { type Shape, Shapes } from '../chunks/shape.ts';
import { TileMemory } from '../chunks/tile-memory.ts';
import type { Entry } from '../log/batch-format.ts';
import { Dictionary } from '../series/dictionary.ts';
import { SeriesTable } from '../series/series-table.ts';
import { storedVersion } from './amendments.ts';
import { ReplacedRows } from './replaced-rows.ts';
import { versionToBeat } from './version-rule.ts';

/**
 * The objects that every tile has in the heap, whatever its rows. They count once it has rows, so
 * that thousands of tiles with a few rows each fill the store as they fill the process.
 */
export const TILE_HEAP_BYTES = 8 * 1024;

let codes = new Int32Array(0);

let lastNumber = 0;

export class HotTile {
  /**
   * The id of the tile within this process. A generation that is replayed again gets a new one,
   * because its strings get new codes.
   */
  readonly number = ++lastNumber;
  readonly id: GenerationId;
  readonly table: TableId;
  readonly memory: TileMemory;
  readonly dictionary: Dictionary;
  readonly series: SeriesTable;
  readonly layouts: Layouts;
  readonly chunks: Chunks;
  readonly replaced: ReplacedRows;
  /** The number of applied entries. The rows are unchanged as long as it is. */
  entries = 0;
  #isDropped = false;
  #hasOnlyLoads = true;
  #hasUpserts = false;
  readonly #shapes: Shapes;

  constructor(
    arena: SharedArena,
    ids: { readonly generation: GenerationId; readonly table: TableId },
    rows?: ChunkMemory,
  ) {
    this.id = ids.generation;
    this.table = ids.table;
    this.memory = new TileMemory(arena);
    this.dictionary = new Dictionary(this.memory);
    this.series = new SeriesTable(this.memory, this.dictionary);
    this.layouts = new Layouts(this.memory);
    this.#shapes = new Shapes(this.memory);
    this.chunks = new Chunks(rows ?? this.memory, this);
    this.replaced = new ReplacedRows(this.chunks, this.memory);
  }

  /**
   * Applies an entry. `series` holds this tile's ids for the entry's rows; rows with a negative id
   * are left out.
   */
  apply(entry: Entry, series: Int32Array): void {
    const { time, version, cells, shapeStart, shape } = entry;
    if (this.entries++ === 0) this.memory.charge(TILE_HEAP_BYTES);
    this.#shapes.trim();
    const shapes: Shape[] = [];
    for (let i = 0; i < entry.counts.shapes; i++) {
      shapes.push(this.#shapes.intern(entry.columns, shapeStart[i]!, shapeStart[i + 1]!));
    }
    this.#hasOnlyLoads &&= shapes.every(({ isOfLoad }) => isOfLoad);
    const textCodes = unresolvedCodes(entry.counts.texts);
    const source: RowSource = { time, version, cells, textCodes, row: 0, cell: 0 };
    let late: Map<number, LateRow[]> | undefined;
    let cell = 0;
    for (let row = 0; row < entry.counts.rows; row++) {
      const own = shapes[shape[row]!]!;
      if (own.textCells.length > 0) this.#internTexts(entry, own, cell);
      const id = series[row]!;
      source.row = row;
      source.cell = cell;
      if (own.isOfLoad && isLess(1, 0, version[row * 2]!, version[row * 2 + 1]!))
        this.#hasUpserts = true;
      if (id >= 0 && !this.#appendNewer(id, own, source) && !this.#replace(id, own, source)) {
        const rows = late?.get(id);
        if (rows !== undefined) rows.push({ row, cell, shape: own });
        else if (!writeInPlace(this.chunks, id, { shape: own, source })) {
          late ??= new Map();
          late.set(id, [{ row, cell, shape: own }]);
        }
      }
      cell += own.columns.length;
    }
    if (late === undefined) return;
    for (const [id, rows] of late) mergeLateRows(this.chunks, id, { rows, source });
  }

  /** Whether statements or loads have stored all rows, and some of them to replace others. */
  get isOfUpserts(): boolean {
    return this.#hasOnlyLoads && this.#hasUpserts;
  }

  get isDropped(): boolean {
    return this.#isDropped;
  }

  /** Drops the tile. Its memory stays until no snapshot sees it. */
  drop(): void {
    this.#isDropped = true;
    this.replaced.retireAll();
    this.chunks.retireAll();
    this.layouts.retireAll();
    this.series.retireAll();
    this.dictionary.retireAll();
    this.memory.close();
  }

  /** Applies a row that has to do with replaced rows; returns false if it has not. */
  #replace(series: number, shape: Shape, source: RowSource): boolean {
    if (!shape.isOfLoad && this.replaced.isEmpty) return false;
    const { time, version, row, cell } = source;
    const stored = this.chunks.find(series, time[row * 2]!, time[row * 2 + 1]!);
    if (stored === undefined) return false;
    const own = versionToBeat(storedVersion(this.chunks, stored));
    const incoming = versionToBeat({ lo: version[row * 2]!, hi: version[row * 2 + 1]! });
    const order = compareHalves(incoming.lo, incoming.hi, own.lo, own.hi);
    // Only a generation that is logged again has an older row after a newer one.
    if (order < 0) return true;
    if (order > 0 && shape.isOfLoad) this.replaced.add(series, stored);
    if (!writeInPlace(this.chunks, series, { shape, source }))
      mergeLateRows(this.chunks, series, { rows: [{ row, cell, shape }], source });
    return true;
  }

  /** Appends the row if it is newer than the last one of its series; returns false if it is not. */
  #appendNewer(series: number, shape: Shape, source: RowSource): boolean {
    const { chunks } = this;
    const { records } = chunks;
    const last = this.series.lastChunk[series]!;
    const lo = source.time[source.row * 2]!;
    const hi = source.time[source.row * 2 + 1]!;
    let layout: ChunkLayout;
    if (last >= 0) {
      const at = last * STRIDE;
      if (!isLess(records[at + LAST_LO]!, records[at + LAST_HI]!, lo, hi)) return false;
      layout = this.layouts.get(records[at + LAYOUT]!);
      if (shape.mapping(layout) === null) layout = this.layouts.following(layout, shape.columns);
    } else {
      shape.firstLayout ??= this.layouts.covering(shape.columns);
      layout = shape.firstLayout;
    }
    chunks.appendRow(series, layout, shape.mapping(layout)!, source);
    this.series.raiseLastSeen(series, lo, hi);
    return true;
  }

  #internTexts(entry: Entry, shape: Shape, firstCell: number): void {
    for (const offset of shape.textCells) {
      const text = entry.cells[(firstCell + offset) * 2]!;
      if (codes[text]! >= 0) continue;
      codes[text] = this.dictionary.internListed(entry.texts, text, shape.columns[offset]!.id);
    }
  }
}

/** Dictionary codes for an entry's strings, all initially unresolved. */
function unresolvedCodes(count: number): Int32Array {
  if (count > codes.length) codes = new Int32Array(2 * count);
  return count === 0 ? codes : codes.fill(-1, 0, count);
}
