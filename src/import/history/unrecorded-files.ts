/**
 * Examines the inputs that continue no record of an import, by asking the table about its rows.
 * Such an input may continue an import of an earlier release (named-origins.ts), or be a part of
 * any imported file.
 */
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import { ColumnReader } from '../../codecs/columns/api.ts';
import type { Batch } from '../send/batch.ts';
import type { ComparedFile } from './compare-file.ts';
import type { Match } from './continuations.ts';
import { type FileHead, HEAD_ROWS_MAX, parseSource } from './named-origins.ts';
import type { StoredRows, StoredSource, TimeSpan } from './stored-rows.ts';

export interface UnrecordedInput {
  readonly index: number;
  readonly compared: ComparedFile;
  readonly head: () => Promise<FileHead>;
  /** Reads the file again. */
  readonly batches: () => AsyncIterable<Batch>;
}

/** Returns the id of the file that a row came from, given the row's hidden column `ts:source`. */
export function fileIn(source: string): string {
  return parseSource(source)?.file ?? source;
}

export class UnrecordedFiles {
  /** The sources of the stored rows that lie among the times of the inputs. */
  readonly sources: readonly StoredSource[];
  readonly #stored: StoredRows;

  private constructor(stored: StoredRows, sources: readonly StoredSource[]) {
    this.#stored = stored;
    this.sources = sources;
  }

  static async among(stored: StoredRows, inputs: readonly UnrecordedInput[]) {
    const span = spanOf(inputs.flatMap(timesOf));
    return new UnrecordedFiles(stored, span ? await stored.sourcesIn(span) : []);
  }

  /**
   * Returns the imports of release 0.6.0 that the input continues. `mayContinue` rules out the
   * files that have been replaced, or that have a record by now.
   */
  async matchesOf(
    input: UnrecordedInput,
    mayContinue: (file: string) => boolean,
  ): Promise<Match[]> {
    const named = this.#near(input).flatMap(({ source }) => parseSource(source) ?? []);
    const longest = new Map(named.sort((a, b) => a.rows - b.rows).map((each) => [each.file, each]));
    const matches: Match[] = [];
    for (const { file, rows, hash } of longest.values()) {
      const { hashes } = mayContinue(file) ? await input.head() : { hashes: [] };
      if (hashes[rows - 1] !== hash) continue;
      if (rows === HEAD_ROWS_MAX && !(await this.#hasEqualCount(input, file))) continue;
      const kind = rows === input.compared.rows ? 'unchanged' : 'grown';
      matches.push({ input: input.index, file, rows, kind, hasSameName: false });
    }
    return matches;
  }

  /** Whether rows without a source lie among those of the input, as after an import by 0.5.0. */
  meetsRowsWithoutSource(input: UnrecordedInput): boolean {
    return this.#near(input).some(({ source }) => source === '');
  }

  /**
   * Returns the files that have stored one of the input's sample rows, each with the line of such a
   * row. An empty name stands for the rows without a source.
   */
  async sharedBy(input: UnrecordedInput): Promise<ReadonlyMap<string, number>> {
    if (this.#near(input).length === 0) return new Map();
    const { sampleRows } = input.compared;
    const found = await this.#stored.sourcesOf(sampleRows.map(({ record }) => record));
    return new Map([...found].map(([source, at]) => [fileIn(source), sampleRows[at]!.line]));
  }

  #near(input: UnrecordedInput): readonly StoredSource[] {
    const span = spanOf(timesOf(input));
    return span
      ? this.sources.filter(({ times }) => times[0] <= span[1] && span[0] <= times[1])
      : [];
  }

  /**
   * The hash in a source covers only the start of a long file. If a later line has been added or
   * removed, the following rows have other line numbers, and would be stored a second time. So the
   * file and the table must have equally many rows between the first and the last stored time.
   */
  async #hasEqualCount(input: UnrecordedInput, file: string): Promise<boolean> {
    const own = this.sources.filter(({ source }) => source.startsWith(file));
    const [first, last] = spanOf(own.flatMap(({ times }) => times))!;
    if (first === last) return true;
    let count = 0;
    for await (const { columns } of input.batches()) {
      for (const { bytes } of columns) {
        const { view, timesAt, rows } = await ColumnReader.open(bytes);
        for (let row = 0; row < rows; row++) {
          const time = view.getBigInt64(timesAt + 8 * row, true);
          if (first < time && time < last) count++;
        }
      }
    }
    return count === (await this.#stored.countBetween(file, [first, last]));
  }
}

function timesOf({ compared }: UnrecordedInput): readonly bigint[] {
  return compared.sampleRows.map(({ record }) => BigInt(record.Time));
}

function spanOf(times: readonly bigint[]): TimeSpan | undefined {
  return times.length === 0 ? undefined : [times.reduce(smaller), times.reduce(larger)];
}
