/**
 * Reads the series of a Parquet object one after the other, with only one decoded row group in
 * memory. PromQL uses it (promql/storage/scanned-series.ts) to avoid decoding a whole object at
 * once.
 *
 * The rows of an object are sorted by series and time, so the caller selects rows by *stretches*:
 * ranges of row positions in the file, which locateSeries() in decode-object.ts finds.
 */
import { type DecodedChunk, ROW_BYTES, type RowGroup } from '../../codecs/parquet/api.ts';
import { ObjectReader, returnBuffer, takeBuffer } from '../../magnetic/api.ts';
import type { SealedSeries } from '../../memory/api.ts';
import type { CachedObject } from '../../operators/api.ts';
import { type RowPositionRange, rangesIn, type SeriesRanges } from './deletion-list.ts';
import type { Files } from './read-context.ts';

export interface PlacedSeries extends SealedSeries {
  readonly stretches: readonly RowPositionRange[];
}

/**
 * Divides the stretches among the series. For series of 3 and 4 rows and the stretches [0, 5) and
 * [8, 10), the first series gets [0, 3), and the second [3, 5) and [8, 10).
 */
export function* placedSeries({ series, stretches: all }: SeriesRanges): Iterable<PlacedSeries> {
  let [next, from] = [0, 0];
  for (const { definition, rows } of series) {
    const stretches: RowPositionRange[] = [];
    for (let left = rows; left > 0;) {
      from = Math.max(from, all[next]!.from);
      const until = Math.min(all[next]!.until, from + left);
      stretches.push({ from, until });
      if (until === all[next]!.until) next++;
      left -= until - from;
      from = until;
    }
    yield { definition, rows, stretches };
  }
}

/**
 * Receives the decoded columns of a row group, one for each field, and the rows to read in them.
 */
export type RowsVisitor = (vectors: readonly DecodedChunk[], from: number, until: number) => void;

interface NeededGroup {
  readonly group: RowGroup;
  readonly needed: RowPositionRange;
}

export class ObjectCursor {
  readonly #file: ObjectReader;
  readonly #fields: readonly number[];
  readonly #groups: readonly NeededGroup[];
  readonly #memory: readonly ArrayBuffer[];
  #at = 0;
  #vectors: readonly DecodedChunk[] | undefined;

  private constructor(file: ObjectReader, fields: readonly number[], groups: NeededGroup[]) {
    const rows = Math.max(0, ...groups.map(({ group }) => group.until - group.from));
    this.#file = file;
    this.#fields = fields;
    this.#groups = groups;
    this.#memory = fields.map(() => takeBuffer(rows * ROW_BYTES));
  }

  /**
   * Fetches the row groups with these stretches, which must be ascending, and calls `use` with a
   * cursor. The cursor is valid until `use` has finished.
   */
  static with(
    { base, path }: CachedObject,
    wanted: { readonly fields: readonly number[]; readonly stretches: readonly RowPositionRange[] },
    files: Files,
    use: (cursor: ObjectCursor) => Promise<void>,
  ): Promise<void> {
    const { fields, stretches } = wanted;
    const read = async (file: ObjectReader): Promise<void> => {
      const groups = file.groups.flatMap((group) => {
        const own = rangesIn(group, stretches);
        return own[0] ? { group, needed: { from: own[0].from, until: own.at(-1)!.until } } : [];
      });
      const isPart = groups.length < file.groups.length;
      await file.fetch({
        fields,
        groups: isPart ? groups.map(({ group }) => group.from) : undefined,
      });
      const cursor = new ObjectCursor(file, fields, groups);
      await use(cursor);
      for (const buffer of cursor.#memory) returnBuffer(buffer);
    };
    return ObjectReader.with(base?.path ?? path, read, { ...files, parts: {} });
  }

  /** Calls `visit` for each row group of a stretch, which must follow those read before. */
  read({ from, until }: RowPositionRange, visit: RowsVisitor): void {
    for (let row = from; row < until;) {
      for (; this.#groups[this.#at]!.group.until <= row; this.#at++) this.#vectors = undefined;
      const { group, needed } = this.#groups[this.#at]!;
      this.#vectors ??= this.#fields.map((field, at) =>
        this.#file.decode(group, field, { memory: this.#memory[at]!, needed }),
      );
      const end = Math.min(until, group.until);
      visit(this.#vectors, row - group.from, end - group.from);
      row = end;
    }
  }
}
