/** Reads the series of an object one after the other, with only one row group in memory. */
import { type DecodedChunk, ROW_BYTES, type RowGroup } from '../../codecs/parquet/api.ts';
import { ObjectReader, returnBuffer, takeBuffer } from '../../magnetic/api.ts';
import type { SealedSeries } from '../../memory/api.ts';
import type { CachedObject } from '../../operators/api.ts';
import { type RowPositionRange, rangesIn, type SeriesRanges } from './deletion-list.ts';
import type { Files } from './read-context.ts';

export interface PlacedSeries extends SealedSeries {
  readonly stretches: readonly RowPositionRange[];
}

/** Gives each series its own rows. */
export function* placedSeries({ series, stretches: all }: SeriesRanges): Iterable<PlacedSeries> {
  let [next, from] = [0, 0];
  for (const { definition, rows } of series) {
    const stretches: RowPositionRange[] = [];
    for (let left = rows; left > 0; ) {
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

/** Receives the vectors of the fields, and a range of their rows. */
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

  /** Lends `use` a cursor for these ascending stretches. */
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

  /** The stretch must follow those that have been read. */
  read({ from, until }: RowPositionRange, visit: RowsVisitor): void {
    for (let row = from; row < until; ) {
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
