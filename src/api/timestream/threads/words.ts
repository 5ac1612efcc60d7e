/**
 * Dictionary encoding between threads. A word is a dimension set, a measure name or a MeasureValues
 * shape. Words recur across requests, so each is sent once and then referred to by number.
 *
 *   request thread    WordWriter   rows ──► numbers, and the words that are new
 *   main thread       WordReader   numbers, and the words that are new ──► rows
 *
 * Both sides number words identically: the nth word of a kind has number n. The main thread
 * charges the words to the budget of the caches, and replaces both sides when that is full.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { CacheAccount } from '../../../base/collections/cache-budget.ts';
import { RECORDS_PER_WRITE_MAX } from '../../../base/limits/write.ts';
import { DimensionSet, MeasureShape, NO_MEASURES } from '../../../ingest/api.ts';
import { COMMON_ROW, type DecodedWrite } from '../write-records/decoded-write.ts';

const ROWS = RECORDS_PER_WRITE_MAX + 1;
const NAMES = ROWS;
const SHAPES = 2 * ROWS;
/** Numbers of a request: those of all rows' dimensions, then of measure names, then of shapes. */
export const WORD_NUMBERS = 3 * ROWS;
const NO_WORD = -1;
/** Heap memory for the numbering of a word on both sides. */
const WORD_BYTES = 100;

/** New words as they arrive in the other thread, where they have lost their classes. */
export interface NewWords {
  readonly dimensions: readonly (readonly [formKey: string, packedValues: string])[];
  readonly measureNames: readonly string[];
  readonly shapes: readonly Pick<MeasureShape, 'names' | 'types'>[];
}

export class WordWriter {
  readonly #dimensions = new Numbering<DimensionSet>();
  readonly #measureNames = new Numbering<string>();
  readonly #shapes = new Numbering<MeasureShape>();

  /** Writes the rows' numbers. Returns the new words; undefined when there are none. */
  write(decoded: DecodedWrite, numbers: Int32Array): NewWords | undefined {
    for (let row = 0; row < decoded.records; row++) this.#writeRow(decoded, numbers, row);
    this.#writeRow(decoded, numbers, COMMON_ROW);
    if (this.#kinds.every((kind) => kind.news.length === 0)) return undefined;
    return {
      dimensions: this.#dimensions
        .takeNews()
        .map(({ form, packedValues }) => [form.key, packedValues]),
      measureNames: this.#measureNames.takeNews(),
      shapes: this.#shapes.takeNews(),
    };
  }

  get #kinds(): readonly Numbering<unknown>[] {
    return [this.#dimensions, this.#measureNames, this.#shapes];
  }

  #writeRow(decoded: DecodedWrite, numbers: Int32Array, row: number): void {
    const measures = decoded.measures[row];
    numbers[row] = this.#dimensions.of(decoded.dimensions[row]);
    numbers[NAMES + row] = this.#measureNames.of(decoded.measureName[row]);
    numbers[SHAPES + row] = this.#shapes.of(measures === NO_MEASURES ? undefined : measures);
  }
}

class Numbering<Word> {
  news: Word[] = [];
  readonly #numbers = new Map<Word, number>();
  /** The word that came last. Records of one request mostly have the same names. */
  #last: Word | undefined;
  #lastNumber = NO_WORD;

  of(word: Word | undefined): number {
    if (word === undefined) return NO_WORD;
    if (word !== this.#last) {
      this.#lastNumber = this.#numbers.get(word) ?? this.#add(word);
      this.#last = word;
    }
    return this.#lastNumber;
  }

  takeNews(): readonly Word[] {
    const { news } = this;
    this.news = [];
    return news;
  }

  #add(word: Word): number {
    const number = this.#numbers.size;
    this.#numbers.set(word, number);
    this.news.push(word);
    return number;
  }
}

export class WordReader {
  readonly #dimensions: DimensionSet[] = [];
  readonly #measureNames: string[] = [];
  readonly #shapes: MeasureShape[] = [];

  /** Adds new words, in the order in which they were written, and charges them to the account. */
  learn({ dimensions, measureNames, shapes }: NewWords, account: CacheAccount): void {
    let bytes = WORD_BYTES * (dimensions.length + measureNames.length + shapes.length);
    for (const [formKey, packedValues] of dimensions) {
      const set = new DimensionSet(formKey, packedValues);
      this.#dimensions.push(set);
      set.chargeTo(account);
    }
    for (const name of measureNames) {
      this.#measureNames.push(name);
      bytes += name.length;
    }
    for (const { names, types } of shapes) {
      const shape = new MeasureShape(names, [...types]);
      this.#shapes.push(shape);
      // The writer holds on to its own shape, even after its cache has been reset.
      bytes += 2 * shape.heapBytes() + names.reduce((sum, name) => sum + name.length, 0);
    }
    account.charge(bytes);
  }

  /** Fills in the words of all rows. */
  read(decoded: DecodedWrite, numbers: Int32Array): void {
    for (let row = 0; row < decoded.records; row++) this.#readRow(decoded, numbers, row);
    this.#readRow(decoded, numbers, COMMON_ROW);
  }

  #readRow(decoded: DecodedWrite, numbers: Int32Array, row: number): void {
    const shape = numbers[SHAPES + row]!;
    decoded.dimensions[row] = this.#dimensions[numbers[row]!];
    decoded.measureName[row] = this.#measureNames[numbers[NAMES + row]!];
    decoded.measures[row] =
      shape === NO_WORD ? NO_MEASURES : assertDefined(this.#shapes[shape], 'a shape');
  }
}
