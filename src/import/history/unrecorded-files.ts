/**
 * Examines the inputs that continue no record of an import, by asking the table about its rows.
 * Such an input may continue an import of an earlier release (named-origins.ts), or be a part of
 * any imported file.
 */
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import type { Batch } from '../send/batch.ts';
import type { ComparedFile } from './compare-file.ts';
import type { Match } from './continuations.ts';
import { type FileHead, HEAD_ROWS_MAX, parseSource } from './named-origins.ts';
import { restates } from './row-values.ts';
import { hasStoredRows } from './stored-file.ts';
import type { StoredRows, StoredSource, TimeSpan } from './stored-rows.ts';

export interface UnrecordedInput {
  readonly index: number;
  readonly compared: ComparedFile;
  readonly head: () => Promise<FileHead>;
  /** Reads the file again. */
  readonly batches: () => AsyncIterable<Batch>;
}

/**
 * Two columns of different files may have equal values by chance, such as zeros. So a renamed or
 * added column is assumed only if this many sample rows with different values fit, or all samples
 * of a shorter file.
 */
const RESTATED_SAMPLES_MIN = 3;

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
      if (rows === HEAD_ROWS_MAX && !(await this.#hasAllRowsOf(input, file))) continue;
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
   * Returns the earlier files from which the table has one of the input's sample rows, each with
   * the line of such a row. An empty name stands for the rows without a source.
   */
  async sharedBy(input: UnrecordedInput): Promise<ReadonlyMap<string, number>> {
    if (this.#near(input).length === 0) return new Map();
    const { sampleRows } = input.compared;
    const found = await this.#stored.sourcesOf(sampleRows.map(({ record }) => record));
    return new Map([
      ...(await this.#restatedBy(input)),
      ...[...found].map(([source, at]) => [fileIn(source), sampleRows[at]!.line] as const),
    ]);
  }

  /** Like sharedBy(), for files of which the input is an export with added or renamed columns. */
  async #restatedBy({ compared: { sampleRows } }: UnrecordedInput) {
    const similar = await this.#stored.similarTo(sampleRows.map(({ record }) => record));
    const lines = new Map<string, Map<string, number>>();
    for (const { record, line } of sampleRows) {
      const row = this.#stored.comparable(record);
      for (const { source, values } of similar.filter((stored) => restates(row, stored))) {
        const byValues = lines.get(fileIn(source)) ?? new Map<string, number>();
        lines.set(fileIn(source), byValues.set(JSON.stringify([...values.values()]), line));
      }
    }
    return [...lines]
      .filter(([, { size }]) => size >= Math.min(RESTATED_SAMPLES_MIN, sampleRows.length))
      .map(([file, byValues]) => [file, Math.min(...byValues.values())] as const);
  }

  #near(input: UnrecordedInput): readonly StoredSource[] {
    const span = spanOf(timesOf(input));
    return span
      ? this.sources.filter(({ times }) => times[0] <= span[1] && span[0] <= times[1])
      : [];
  }

  /** The hash in a source covers only the start of a long file, so the rest is compared row by row. */
  #hasAllRowsOf(input: UnrecordedInput, file: string): Promise<boolean> {
    const own = this.sources.filter(({ source }) => source.startsWith(file));
    const span = spanOf(own.flatMap(({ times }) => times))!;
    return hasStoredRows(input.batches(), { stored: this.#stored, file, span });
  }
}

function timesOf({ compared }: UnrecordedInput): readonly bigint[] {
  return compared.sampleRows.map(({ record }) => BigInt(record.Time));
}

function spanOf(times: readonly bigint[]): TimeSpan | undefined {
  return times.length === 0 ? undefined : [times.reduce(smaller), times.reduce(larger)];
}
