/**
 * Late materialization: fetches the columns of a result only for the rows that a search has found
 * in objects. They reach the statement's thread in the form of groups that have nothing but keys.
 */

import type { ScanCursor } from '../../../engine/api.ts';
import type { OutputColumn, StoredColumn } from '../../../operators/api.ts';
import { decodeGroups, encodeGroups } from '../../kernel/groups/encoded-groups.ts';
import type { PartialColumn } from '../../kernel/groups/key-values.ts';
import type { Prefilter } from '../../kernel/rows/row-selection.ts';
import { fillFrom, type GatheredCodes, gather, passingRows } from '../../read/gather-rows.ts';
import type { GroupScan } from '../../read/object-scan.ts';

/** Fetching a cell takes about as long as copying this many bytes of its string. */
const CELL_BYTES = 32;

export class FoundRows {
  /** The encoded rows of each row group that has some. */
  readonly blocks: Uint8Array[] = [];
  rows = 0;
  readonly outputs: readonly StoredColumn[];
  #bytesLeft: number;

  constructor(columns: readonly OutputColumn[], bytesMax: number) {
    this.outputs = columns.map(({ source }) => source);
    this.#bytesLeft = bytesMax;
  }

  /** Adds the rows that pass. Returns false if all rows so far exceed the limit. */
  fetch(scan: GroupScan, first?: Prefilter): boolean {
    const positions = passingRows(scan, first);
    const groups = positions.length;
    if (groups === 0) return true;
    this.#bytesLeft -= groups * this.outputs.length * CELL_BYTES;
    scan.reader.narrowTo({ from: positions[0]!, until: positions.at(-1)! + 1 });
    const keys: PartialColumn[] = [];
    for (const source of this.outputs) {
      if (this.#bytesLeft < 0) return false;
      const column = gather(scan.reader, source, positions);
      keys.push(column.kind === 'codes' ? this.#texts(column) : column);
      scan.reader.release(source);
    }
    if (this.#bytesLeft < 0) return false;
    this.rows += groups;
    this.blocks.push(encodeGroups({ groups, keys, states: [], edges: new Map(), values: [] }));
    return true;
  }

  /** Decodes the string of each run of rows once. It stops when the limit is exceeded. */
  #texts({ codes, dictionary }: GatheredCodes): PartialColumn {
    const texts: string[] = [];
    let last = -1;
    for (let row = 0; row < codes.length && this.#bytesLeft >= 0; row++) {
      const code = codes[row]!;
      if (code < 0) continue;
      if (code !== last) {
        texts.push(dictionary.text(code));
        this.#bytesLeft -= texts.at(-1)!.length;
      }
      last = code;
      codes[row] = texts.length - 1;
    }
    return { kind: 'texts', codes, texts };
  }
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
          fillFrom(out[k]!, block.keys[column]!, from, from + rows);
        [at, from] = from + rows < block.groups ? [at, from + rows] : [at + 1, 0];
        return rows;
      },
    };
  }
}
