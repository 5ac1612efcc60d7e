/**
 * Divides a GROUP BY among threads by hash partitioning, so that they need not merge the same
 * strings or groups afterwards. Every thread reads one column of all rows, hashes each value to a
 * byte, and keeps the rows whose hash is in its own range, its share. Each row is thus kept by
 * exactly one thread, and rows with equal values by the same one.
 *
 * vector-run.ts applies it to each vector (up to 1,024 rows) before it groups the rows.
 */
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { ColumnType } from '../../../engine/api.ts';
import { columnTypeOf, type HashedRows } from '../../../operators/api.ts';
import { ALL_VALID, type ColumnView } from '../rows/column-view.ts';
import type { VectorRows } from '../rows/open-tile.ts';
import { viewOf } from '../rows/row-values.ts';
import type { ScanOrdinals, TextOrdinals } from '../texts/text-ordinals.ts';

/** The hash of NULL. All hashes are odd, so that 0 can stand for one that is not known yet. */
const NULL_HASH = 1;

export class RowShare {
  readonly #view: ColumnView;
  readonly #type: ColumnType;
  readonly #ordinals: TextOrdinals | undefined;
  /** Has a 1 for each hash of this share. */
  readonly #isOwn: Uint8Array;
  /** The hash of each selected row, by its position. */
  readonly #hashes = new Uint8Array(CHUNK_ROWS_MAX);
  readonly #kept = new Int32Array(CHUNK_ROWS_MAX);

  constructor({ column, functions, share: { nth, of } }: HashedRows, ordinals: ScanOrdinals) {
    this.#view = viewOf(column);
    this.#type = columnTypeOf(column);
    this.#ordinals = this.#type === 'varchar' ? ordinals.of(column, functions) : undefined;
    this.#isOwn = new Uint8Array(256).map((_, hash) => Number((hash * of) >> 8 === nth));
  }

  /** Drops the rows of other threads from the selection. Returns whether any are left. */
  narrow(rows: VectorRows): boolean {
    const { order, from, until } = rows;
    const [hashes, kept, isOwn] = [this.#hashes, this.#kept, this.#isOwn];
    this.#view.bind(rows);
    if (this.#view.isAbsent) hashes.fill(NULL_HASH, from, until);
    else if (this.#ordinals) this.#hashTexts(rows, this.#ordinals);
    else this.#hashCells(rows);
    let count = 0;
    for (let at = from; at < until; at++) {
      kept[count] = order[at]!;
      count = (count + isOwn[hashes[at]!]!) | 0;
    }
    rows.select(kept, 0, count);
    return count > 0;
  }

  #hashTexts(rows: VectorRows, ordinals: TextOrdinals): void {
    const { ints, base, valid, stored } = this.#view;
    const { source, order, from, until } = rows;
    const hashes = this.#hashes;
    ordinals.bind(source, stored.dictionary);
    const known = ordinals.hashesOfCodes;
    let areKnown = Number(valid === undefined && known.length >= stored.dictionary.size);
    // Tries the cached hashes first. `areKnown` stays 1 only if all are odd, and so known. The loop
    // has no branch, so that the processor can wait for several cache misses at once.
    if (areKnown === 1) {
      for (let at = from; at < until; at++) {
        const hash = known[ints[(base + order[at]!) | 0]!]!;
        hashes[at] = hash;
        areKnown &= hash;
      }
    }
    for (let at = from; areKnown === 0 && at < until; at++)
      hashes[at] = valid?.[at] === 0 ? NULL_HASH : ordinals.hashOf(ints[base + order[at]!]!);
  }

  #hashCells({ order, from, until }: VectorRows): void {
    const { ints, doubles, bytes, base, valid = ALL_VALID } = this.#view;
    const [hashes, type] = [this.#hashes, this.#type];
    for (let at = from; at < until; at++) {
      const cell = base + at;
      // Both zeros are one group, and so are all NaNs, although their bits differ.
      if (valid[at] === 0 || (type === 'double' && !doubles[cell])) hashes[at] = NULL_HASH;
      else if (type === 'boolean') hashes[at] = bytes[base + order[at]!] ? 255 : NULL_HASH;
      else hashes[at] = (Math.imul(ints[2 * cell]! ^ ints[2 * cell + 1]!, 0x9e3779b1) >>> 24) | 1;
    }
  }
}
