/**
 * Writes one object in pieces of bounded size, whatever the number and length of its columns:
 *
 *     slice of rows ─► a few columns ─► engine ─► temporary file ─┐
 *                   ─► the next ones ─► engine ─► temporary file ─┼─► assembleObject
 *     unchanged row group or chunk of an existing object ─────────┘
 *
 * Keys, hidden strings, and the numbers of an object with many series or irregular times, are
 * encoded by encodePages() instead of the engine. Their chunks stay in memory while they fit.
 *
 * A column without any value is not in the object. Where a column has no value in a slice only, its
 * chunks are copies of one chunk of NULLs.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import { isHiddenColumn } from '../../base/rows/hidden-columns.ts';
import { SCAN_ROWS_MAX, type ScanSource } from '../../engine/api.ts';
import { removeIfThere } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import {
  assembleObject,
  type ColumnContent,
  canWritePages,
  encodePages,
  groupTextBytes,
  moveToFile,
  type NamedColumn,
  OBJECT_ROW_GROUP_ROWS,
  type ObjectLayout,
  type PagedColumn,
  type StoredGroup,
  storedGroupsOf,
  type WritePlan,
  writeParquet,
} from '../../magnetic/api.ts';
import { ChunkFilters, type GatheredColumn } from './chunk-filters.ts';
import { type ColumnBuffer, physicalType, SliceTooLarge } from './column-buffer.ts';
import { forEachSlice, type SealContext, type Slice } from './slices.ts';

/** Reads a column of a slice into the workspace. */
export type ReadSlice = (column: ColumnContent, slice: Slice) => Promise<ColumnBuffer>;

/** DuckDB needs up to a megabyte for each column that it encodes, even for few rows. */
const PIECE_COLUMNS_MAX = 32;
/** The size of DuckDB's largest cell, which is that of a string. */
const ENGINE_CELL_BYTES = 16;

/** With this many series, one of them is a small part of a row group, and is read by its pages. */
const PAGED_SERIES_MIN = 2048;
/** When the engine looks up one series, it decompresses a whole row group. */
const RETILED_GROUP_ROWS = OBJECT_ROW_GROUP_ROWS / 2;

/** It is a prime, so that the sample does not keep step with the length of series. */
const TIME_SAMPLE_STEP = 101;

/** Shorter runs of keys take less space if the engine packs their bits. */
const RUN_ROWS_MIN = 8;

interface ObjectFile {
  readonly layout: ObjectLayout;
  readonly path: string;
  readonly isRetiled?: boolean;
  /** The number of its series. */
  readonly series?: number;
}

/** Consecutive row groups of an existing object, all of whose rows are kept. */
interface ChangedGroups {
  /** The output row at which they begin. */
  readonly from: number;
  readonly stored: readonly StoredGroup[];
  /** The ids of the measure columns that have new values. */
  readonly changed: readonly number[];
}

export class ObjectWriter {
  readonly #context: SealContext;
  readonly #layout: ObjectLayout;
  readonly #path: string;
  #hasSmallPages: boolean;
  readonly #groupRows: number;
  readonly #groups: StoredGroup[] = [];
  readonly #temporaryPaths: string[] = [];
  /** The size of the chunks that are in memory. */
  #heldBytes = 0;
  readonly #filters = new ChunkFilters();

  private constructor(
    context: SealContext,
    { layout, path, isRetiled = false, series = 0 }: ObjectFile,
  ) {
    this.#hasSmallPages = isRetiled || series >= PAGED_SERIES_MIN;
    this.#groupRows = isRetiled ? RETILED_GROUP_ROWS : OBJECT_ROW_GROUP_ROWS;
    this.#context = context;
    this.#layout = layout;
    this.#path = path;
  }

  /** Writes the rows that `fill` adds. Resolves with false, and writes no file, if there are none. */
  static async write(
    context: SealContext,
    file: ObjectFile,
    fill: (writer: ObjectWriter) => Promise<void>,
  ): Promise<boolean> {
    const writer = new ObjectWriter(context, file);
    try {
      await fill(writer);
      if (writer.#groups.length === 0) return false;
      await writer.#finish();
      return true;
    } finally {
      for (const temporary of writer.#temporaryPaths) await removeIfThere(nodeDisk, temporary);
    }
  }

  /** Appends a row group of an existing object without decoding it. */
  addGroup(group: StoredGroup): void {
    this.#groups.push(group);
  }

  async addRows(
    range: { readonly from: number; readonly until: number },
    read: ReadSlice,
  ): Promise<void> {
    await forEachSlice(this.#context, range, async (slice) => {
      this.#groups.push(...(await this.#encodeSlice(slice, read)));
    });
  }

  /**
   * Appends row groups of an existing object in which only some columns have changed. Where the
   * groups keep their bounds, the chunks of all other columns are copied without decoding them.
   */
  async addChanged({ from, stored, changed }: ChangedGroups, read: ReadSlice): Promise<void> {
    const isChanged = ({ holds }: NamedColumn) =>
      holds.kind === 'measure' && changed.includes(holds.columnId);
    const byStart = new Map<number, StoredGroup>();
    let until = from;
    for (const group of stored) {
      byStart.set(until, group);
      until += group.rows;
    }
    await forEachSlice(this.#context, { from, until }, async (slice) => {
      const old = emptyGroups(slice.until - slice.from, this.#groupRows).map(({ rows }, at) => {
        const group = byStart.get(slice.from + at * this.#groupRows);
        return group?.rows === rows ? group : undefined;
      });
      const keepsBounds = !old.includes(undefined);
      const layout = keepsBounds ? this.#layout.filter(isChanged) : this.#layout;
      const groups = await this.#encodeSlice(slice, read, layout);
      for (const { fieldId } of this.#layout.filter((column) => !layout.includes(column)))
        for (const [at, { chunks }] of groups.entries()) {
          const chunk = old[at]!.chunks.get(fieldId);
          if (chunk !== undefined) chunks.set(fieldId, chunk);
        }
      this.#groups.push(...groups);
    });
  }

  async #encodeSlice(
    slice: Slice,
    read: ReadSlice,
    layout = this.#layout,
  ): Promise<readonly StoredGroup[]> {
    const { workspace, pieceBytes } = this.#context;
    const groups = emptyGroups(slice.until - slice.from, this.#groupRows);
    const encode = async (piece: readonly GatheredColumn[]): Promise<void> => {
      await this.#encodePiece(piece, groups);
      // The engine stores every copy of strings that are too varied for a dictionary.
      if (groups.some((group) => groupTextBytes(group) > slice.stringBytesMax))
        throw new SliceTooLarge();
    };
    let piece: GatheredColumn[] = [];
    let engineBytes = 0;
    // A reader holds at least the distinct strings of all columns of a row group at once.
    let groupStringBytes = 0;
    workspace.clear();
    for (const column of stringsFirst(layout)) {
      const pooledBytes = workspace.strings.usedBytes;
      const buffer = await read(column.holds, slice);
      if (column.holds.kind === 'time' && buffer.rows >= this.#groupRows)
        this.#hasSmallPages ||= areIrregular(buffer);
      groupStringBytes += (workspace.strings.usedBytes - pooledBytes) / groups.length;
      if (groupStringBytes > slice.stringBytesMax) throw new SliceTooLarge();
      if (buffer.hasValue.includes(1)) {
        const stringBytes = largestGroupStringBytes(buffer, this.#groupRows);
        if (stringBytes > slice.stringBytesMax) throw new SliceTooLarge();
        engineBytes += stringBytes + groups[0]!.rows * ENGINE_CELL_BYTES;
        piece.push({ column, buffer });
      } else workspace.giveBack(buffer);
      const bytes = Math.max(engineBytes, workspace.usedBytes);
      if (bytes < pieceBytes && piece.length < PIECE_COLUMNS_MAX) continue;
      await encode(piece);
      piece = [];
      engineBytes = 0;
      workspace.clear();
    }
    await encode(piece);
    return groups;
  }

  /** Encodes the columns, and adds their chunks to the row groups. */
  async #encodePiece(
    piece: readonly GatheredColumn[],
    groups: readonly StoredGroup[],
  ): Promise<void> {
    const paged = piece.flatMap((gathered) => this.#asPages(gathered, groups) ?? []);
    const others = piece.filter(({ column }) => paged.every((each) => each.column !== column));
    const signed = others.filter(hasNegativeZero);
    const usual = others.filter((each) => !signed.includes(each));
    if (usual.length > 0) await this.#encodeInEngine(usual, groups, false);
    if (signed.length > 0) await this.#encodeInEngine(signed, groups, true);
    for (const column of paged) this.#heldBytes += encodePages(column, groups);
    for (const column of piece) this.#filters.add(column, groups);
    if (this.#heldBytes <= this.#context.pieceBytes) return;
    await moveToFile(nodeDisk, this.#newTemporaryPath(), [...this.#groups, ...groups]);
    this.#heldBytes = 0;
  }

  /** Returns undefined if the engine is to encode the column. */
  #asPages(gathered: GatheredColumn, groups: readonly StoredGroup[]): PagedColumn | undefined {
    const { column, buffer } = gathered;
    if (!canWritePages(column)) return undefined;
    if (buffer.isNumeric)
      return this.#hasSmallPages || hasNegativeZero(gathered) ? gathered : undefined;
    // The engine writes a small object in one piece, which need not be assembled.
    const isSmall = !this.#hasSmallPages && buffer.rows < this.#groupRows;
    const { holds } = column;
    if (isSmall || (holds.kind === 'measure' && !isHiddenColumn(holds.columnId))) return undefined;
    const runs = groups.flatMap(({ rows }, at) => {
      const from = at * this.#groupRows;
      return buffer.textRuns(from, from + rows, this.#groupRows / RUN_ROWS_MIN) ?? [];
    });
    return runs.length === groups.length ? { ...gathered, runs } : undefined;
  }

  async #encodeInEngine(
    piece: readonly GatheredColumn[],
    groups: readonly StoredGroup[],
    hasNegativeZeros: boolean,
  ): Promise<void> {
    const { engine } = this.#context;
    const scan = engine.addScan(scanOf(piece));
    try {
      const inPiece = new Set(piece.map(({ column }) => column));
      const layout = this.#layout.filter((column) => inPiece.has(column));
      const relation = `SELECT * FROM ${engine.tableOf(scan)}`;
      const written = await this.#encode({
        layout,
        relation,
        groupRows: this.#groupRows,
        hasNegativeZeros,
        isScan: true,
      });
      const sizesOf = (all: readonly StoredGroup[]): string => all.map(({ rows }) => rows).join();
      assert(
        sizesOf(written) === sizesOf(groups),
        'the engine divides all columns into the same row groups',
      );
      for (const [at, { chunks }] of written.entries()) {
        for (const [fieldId, chunk] of chunks) groups[at]!.chunks.set(fieldId, chunk);
      }
    } finally {
      engine.dropScan(scan);
    }
  }

  async #encode(plan: Omit<WritePlan, 'path'>): Promise<readonly StoredGroup[]> {
    const path = this.#newTemporaryPath();
    await writeParquet(this.#context.engine, { ...plan, path });
    return await storedGroupsOf(nodeDisk, path);
  }

  #newTemporaryPath(): string {
    const path = `${this.#path}.${this.#temporaryPaths.length}`;
    this.#temporaryPaths.push(path);
    return path;
  }

  async #finish(): Promise<void> {
    const groups = this.#groups;
    const layout = this.#layout.filter(({ fieldId }) =>
      groups.some(({ chunks }) => chunks.get(fieldId)?.hasValues),
    );
    const [only, ...others] = this.#temporaryPaths;
    const isOnePiece =
      only !== undefined &&
      others.length === 0 &&
      groups.every(({ chunks }) =>
        [...chunks.values()].every(({ source, filter }) => source === only && !filter),
      );
    if (isOnePiece) {
      await nodeDisk.rename(only, this.#path);
      return;
    }
    for (const rows of new Set(groups.map((group) => group.rows))) {
      await this.#addNullChunks(
        layout,
        groups.filter((group) => group.rows === rows),
      );
    }
    await assembleObject(nodeDisk, { path: this.#path, layout }, groups);
  }

  /** Completes row groups that all have the same number of rows. */
  async #addNullChunks(layout: ObjectLayout, groups: readonly StoredGroup[]): Promise<void> {
    const missing = layout.filter(({ fieldId }) =>
      groups.some(({ chunks }) => !chunks.has(fieldId)),
    );
    if (missing.length === 0) return;
    const ofType = new Map(missing.map((column) => [column.type, column]));
    const samples = [...ofType.values()];
    const nulls = samples.map(
      ({ holds, name }) => `CAST(NULL AS ${physicalType(holds)}) AS ${name}`,
    );
    const relation = `SELECT ${nulls.join(', ')} FROM range(${groups[0]!.rows})`;
    const [written] = await this.#encode({ layout: samples, relation });
    for (const { fieldId, type } of missing) {
      const chunk = assertDefined(
        written?.chunks.get(ofType.get(type)!.fieldId),
        'a chunk of NULLs',
      );
      for (const { chunks } of groups) if (!chunks.has(fieldId)) chunks.set(fieldId, chunk);
    }
  }
}

/**
 * Whether most steps between times differ from the step before. The rows are then ticks or events,
 * whose prices and amounts take a quarter less space than in the engine's dictionaries.
 */
function areIrregular({ cells, rows }: ColumnBuffer): boolean {
  let changes = 0;
  for (let row = 2; row < rows; row += TIME_SAMPLE_STEP)
    if (((cells[2 * row]! - 2 * cells[2 * row - 2]! + cells[2 * row - 4]!) | 0) !== 0) changes++;
  return 2 * changes * TIME_SAMPLE_STEP > rows;
}

function hasNegativeZero({ column, buffer: { cells, hasValue, rows } }: GatheredColumn): boolean {
  if (column.type !== 'DOUBLE') return false;
  for (let row = 0; row < rows; row++)
    if (cells[2 * row + 1] === 1 << 31 && cells[2 * row] === 0 && hasValue[row] === 1) return true;
  return false;
}

/** Only strings can make a slice too large, so they come before any work that would be wasted. */
function stringsFirst(layout: ObjectLayout): ObjectLayout {
  const rankOf = ({ holds, type }: NamedColumn): number => {
    if (type !== 'VARCHAR') return 2;
    return holds.kind === 'measure' ? 0 : 1;
  };
  return layout.toSorted((a, b) => rankOf(a) - rankOf(b));
}

function emptyGroups(rows: number, groupRows: number): readonly StoredGroup[] {
  return Array.from({ length: Math.ceil(rows / groupRows) }, (_, at) => ({
    rows: Math.min(groupRows, rows - at * groupRows),
    chunks: new Map(),
  }));
}

/** The engine holds the strings of a whole row group, with a copy for each row. */
function largestGroupStringBytes(buffer: ColumnBuffer, groupRows: number): number {
  let largest = 0;
  for (let from = 0; from < buffer.rows; from += groupRows) {
    largest = Math.max(largest, buffer.stringBytes(from, Math.min(buffer.rows, from + groupRows)));
  }
  return largest;
}

function scanOf(piece: readonly GatheredColumn[]): ScanSource {
  const { rows } = piece[0]!.buffer;
  return {
    columns: piece.map(({ column, buffer }) => ({ name: column.name, type: buffer.type })),
    rowsEstimated: rows,
    open(projected) {
      let from = 0;
      return {
        next(out, rowsMax) {
          // Row groups end at the same row in every piece only if all vectors are full.
          const count = Math.min(rows - from, rowsMax - (rowsMax % SCAN_ROWS_MAX));
          for (const [at, column] of projected.entries())
            piece[column]!.buffer.fill(out[at]!, from, from + count);
          from += count;
          return count;
        },
      };
    },
  };
}
