/**
 * Dictionary encoding between threads. A word is a dimension set, a measure name or a MeasureValues
 * shape. Words recur across requests, so each is sent once and then referred to by number.
 *
 *   decoding thread   WordWriter   rows ──► numbers, and the words that are new
 *   main thread       WordReader   numbers, and the words that are new ──► rows
 *
 * Both sides number words identically: the nth word of a kind has number n, until `isAnew` resets
 * the dictionary.
 */
import { assertDefined } from '../../../base/assert.ts';
import { RECORDS_PER_WRITE_MAX } from '../../../base/limits/write.ts';
import {
  COMMON_ROW,
  type DecodedWrite,
  DimensionSet,
  MeasureShape,
  NO_MEASURES,
} from '../../../ingest/api.ts';

const ROWS = RECORDS_PER_WRITE_MAX + 1;
const NAMES = ROWS;
const SHAPES = 2 * ROWS;
/** Numbers of a request: those of all rows' dimensions, then of measure names, then of shapes. */
export const WORD_NUMBERS = 3 * ROWS;
const NO_WORD = -1;

/** New words as they arrive in the other thread, where they have lost their classes. */
export interface NewWords {
  /** Whether the dictionary is reset. */
  readonly isReset: boolean;
  readonly dimensions: readonly Pick<DimensionSet, 'names' | 'values'>[];
  readonly measureNames: readonly string[];
  readonly shapes: readonly Pick<MeasureShape, 'names' | 'types'>[];
}

export class WordWriter {
  readonly #dimensions = new Numbering<DimensionSet>();
  readonly #measureNames = new Numbering<string>();
  readonly #shapes = new Numbering<MeasureShape>();
  readonly #wordsMax: number;
  #isReset = false;

  /** Takes the dictionary size per kind, which must be at least the number of rows in a request. */
  constructor(wordsMax: number) {
    this.#wordsMax = wordsMax;
  }

  /** Writes the rows' numbers. Returns the new words; undefined when there are none. */
  write(decoded: DecodedWrite, numbers: Int32Array): NewWords | undefined {
    if (this.#kinds.some((kind) => kind.size + ROWS > this.#wordsMax)) this.#resetWords();
    for (let row = 0; row < decoded.records; row++) this.#writeRow(decoded, numbers, row);
    this.#writeRow(decoded, numbers, COMMON_ROW);
    if (!this.#isReset && this.#kinds.every((kind) => kind.news.length === 0)) return undefined;
    const news = {
      isReset: this.#isReset,
      dimensions: this.#dimensions.takeNews(),
      measureNames: this.#measureNames.takeNews(),
      shapes: this.#shapes.takeNews(),
    };
    this.#isReset = false;
    return news;
  }

  get #kinds(): readonly Numbering<unknown>[] {
    return [this.#dimensions, this.#measureNames, this.#shapes];
  }

  #resetWords(): void {
    for (const kind of this.#kinds) kind.clear();
    this.#isReset = true;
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

  get size(): number {
    return this.#numbers.size;
  }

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

  clear(): void {
    this.#numbers.clear();
    this.#last = undefined;
  }

  #add(word: Word): number {
    const number = this.#numbers.size;
    this.#numbers.set(word, number);
    this.news.push(word);
    return number;
  }
}

export class WordReader {
  #dimensions: DimensionSet[] = [];
  #measureNames: string[] = [];
  #shapes: MeasureShape[] = [];

  /** Adds new words, in the order in which they were written. */
  learn({ isReset, dimensions, measureNames, shapes }: NewWords): void {
    if (isReset) {
      this.#dimensions = [];
      this.#measureNames = [];
      this.#shapes = [];
    }
    for (const { names, values } of dimensions) {
      this.#dimensions.push(new DimensionSet(this.#shared(names), values));
    }
    this.#measureNames.push(...measureNames);
    for (const { names, types } of shapes) this.#shapes.push(new MeasureShape(names, [...types]));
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

  /** Sets with the same names share one array, so they can be compared by identity. */
  #shared(names: readonly string[]): readonly string[] {
    const likely = this.#dimensions.at(-1)?.names;
    if (likely?.length !== names.length) return names;
    return names.every((name, at) => name === likely[at]) ? likely : names;
  }
}
