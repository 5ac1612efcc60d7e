/**
 * Late materialization: fetches the columns of a result only for the rows that a search has found
 * in objects. They reach the statement's thread in the form of groups that have nothing but keys.
 */
import { assert } from '../../../base/assert.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { type ScanColumn, type ScanCursor, scanDictionary } from '../../../engine/api.ts';
import { columnTypeOf, type KernelColumn, type OutputColumn } from '../../../operators/api.ts';
import { decodeGroups, encodeGroups } from '../../kernel/groups/encoded-groups.ts';
import type { PartialColumn } from '../../kernel/groups/key-values.ts';
import type { OpenRowGroup, VectorRows } from '../../kernel/rows/open-tile.ts';
import type { Prefilter } from '../../kernel/rows/row-selection.ts';
import { StoredCells } from '../../kernel/rows/stored-cells.ts';
import type { GroupScan } from '../../read/object-scan.ts';

/** Fetching a cell takes about as long as copying this many bytes of its string. */
const CELL_BYTES = 32;

export class FoundRows {
  /** The encoded rows of each row group that has some. */
  readonly blocks: Uint8Array[] = [];
  rows = 0;
  readonly #columns: readonly OutputColumn[];
  #bytesLeft: number;

  constructor(columns: readonly OutputColumn[], bytesMax: number) {
    this.#columns = columns;
    this.#bytesLeft = bytesMax;
  }

  /** Adds the rows that pass. Returns false if all rows so far exceed the limit. */
  fetch(scan: GroupScan, first?: Prefilter): boolean {
    const positions: number[] = [];
    const add = ({ slice, order, from, until }: VectorRows): void => {
      this.#bytesLeft -= (until - from) * this.#columns.length * CELL_BYTES;
      if (this.#bytesLeft < 0) return;
      for (let at = from; at < until; at++) positions.push(slice + order[at]!);
    };
    scan.feed({ add }, first);
    if (this.#bytesLeft < 0) return false;
    if (positions.length === 0) return true;
    scan.reader.narrowTo({ from: positions[0]!, until: positions.at(-1)! + 1 });
    const keys = this.#columns.map(({ source }) => {
      assert(source.kind !== 'version', 'searches read no versions');
      const isText = columnTypeOf(source) === 'varchar';
      const cells = cellsAt(scan.reader, source, positions);
      const column = isText
        ? this.#texts(cells, positions.length)
        : numbers(cells, source, positions.length);
      scan.reader.release(source);
      return column;
    });
    if (this.#bytesLeft < 0) return false;
    const groups = positions.length;
    this.rows += groups;
    this.blocks.push(encodeGroups({ groups, keys, states: [], edges: new Map(), values: [] }));
    return true;
  }

  #texts(visit: Cells, rows: number): PartialColumn {
    const codes = new Int32Array(rows).fill(-1);
    const texts: string[] = [];
    let last = -1;
    visit((row, { ints, dictionary }, cell) => {
      if (ints[cell] !== last && this.#bytesLeft >= 0) {
        last = ints[cell]!;
        texts.push(dictionary.text(last));
        this.#bytesLeft -= texts.at(-1)!.length;
      }
      codes[row] = texts.length - 1;
    });
    return { kind: 'texts', codes, texts };
  }
}

/** Calls `use` for each row that is not NULL. */
type Cells = (use: (row: number, cells: StoredCells, cell: number) => void) => void;

function cellsAt(source: OpenRowGroup, column: KernelColumn, positions: readonly number[]): Cells {
  const cells = new StoredCells();
  return (use) => {
    for (const [at, position] of positions.entries()) {
      const row = position % CHUNK_ROWS_MAX;
      if (cells.locate(source, position - row, column) && !cells.isNull(row))
        use(at, cells, cells.base + row);
    }
  };
}

function numbers(visit: Cells, column: KernelColumn, rows: number): PartialColumn {
  const cells32 = new Int32Array(2 * rows);
  const flags = columnTypeOf(column) === 'boolean' ? new Uint8Array(cells32.buffer) : undefined;
  const isNull = new Uint8Array(rows).fill(1);
  visit((row, { ints, bytes }, cell) => {
    isNull[row] = 0;
    if (flags !== undefined) flags[row] = bytes[cell]!;
    else for (let half = 0; half < 2; half++) cells32[2 * row + half] = ints[2 * cell + half]!;
  });
  return { kind: 'cells', cells32, isNull };
}

/** Reads the blocks of FoundRows. */
export class FoundSource {
  readonly rows: number = 0;
  readonly #blocks: readonly ReturnType<typeof decodeGroups>[];

  constructor(blocks: readonly Uint8Array[]) {
    this.#blocks = blocks.map(decodeGroups);
    for (const { groups } of this.#blocks) this.rows += groups;
  }

  open(projected: readonly number[]): ScanCursor {
    let [at, from] = [0, 0];
    return {
      next: (out, rowsMax) => {
        const block = this.#blocks[at];
        if (block === undefined) return 0;
        const rows = Math.min(rowsMax, block.groups - from);
        for (const [k, column] of projected.entries())
          fill(out[k]!, block.keys[column]!, from, from + rows);
        [at, from] = from + rows < block.groups ? [at, from + rows] : [at + 1, 0];
        return rows;
      },
    };
  }
}

function fill(out: ScanColumn, column: PartialColumn, from: number, until: number): void {
  if (column.kind === 'texts') {
    out.putCodes(scanDictionary(column.texts), column.codes, { from, until, row: 0 });
    return;
  }
  const { cells32, isNull } = column;
  if (out.type !== 'boolean') out.cells32.set(cells32.subarray(2 * from, 2 * until));
  else out.bytes.set(new Uint8Array(cells32.buffer, cells32.byteOffset + from, until - from));
  for (let row = from; row < until; row++) if (isNull?.[row] === 1) out.setNull(row - from);
}
