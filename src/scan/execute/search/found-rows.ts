/**
 * Collects the rows of objects that a search (search-rows.ts) has found, and encodes them for the
 * thread that returns the statement's result. The output columns of a row group are decoded only
 * after the filter has found rows in it (late materialization).
 *
 * The collected rows have a size limit. If they exceed it, the search gives up.
 */

import type { OutputColumn, StoredColumn } from '../../../operators/api.ts';
import type { PartialColumn } from '../../kernel/groups/key-values.ts';
import type { Prefilter } from '../../kernel/rows/row-selection.ts';
import { type GatheredCodes, gather, passingRows } from '../../read/gather-rows.ts';
import type { GroupScan } from '../../read/object-scan.ts';
import { encodeRows } from '../row-blocks.ts';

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
    const rows = positions.length;
    if (rows === 0) return true;
    this.#bytesLeft -= rows * this.outputs.length * CELL_BYTES;
    scan.reader.narrowTo({ from: positions[0]!, until: positions.at(-1)! + 1 });
    const columns: PartialColumn[] = [];
    for (const source of this.outputs) {
      if (this.#bytesLeft < 0) return false;
      const column = gather(scan.reader, source, positions);
      columns.push(column.kind === 'codes' ? this.#texts(column) : column);
      scan.reader.release(source);
    }
    if (this.#bytesLeft < 0) return false;
    this.rows += rows;
    this.blocks.push(encodeRows({ rows, columns }));
    return true;
  }

  /**
   * Replaces the codes of the file's dictionary with strings that can be sent to another thread.
   * Consecutive equal codes share one string. It stops when the size limit is exceeded.
   */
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
