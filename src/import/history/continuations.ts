/**
 * Decides which input file continues which earlier import. A file continues an import if it begins
 * with all the rows that the import has read, except for a last line that was unfinished. An import
 * is continued by at most one file, and by none while its own file is among the inputs, unchanged.
 */
import { type Interval, intersectionOf, unionOf } from '../../base/numbers/intervals.ts';
import { type ImportRecord, latestRecords } from '../../base/rows/import-records.ts';
import type { ComparedFile } from './compare-file.ts';

/** An input that may be the file of an earlier import. */
export interface Match {
  /** The index of the input. */
  readonly input: number;
  readonly file: string;
  /** The number of leading rows that they share. */
  readonly rows: number;
  /** An older version is one that was imported before the file grew. */
  readonly kind: 'unchanged' | 'grown' | 'older version';
  readonly hasSameName: boolean;
}

const PRECEDENCE: readonly Match['kind'][] = ['unchanged', 'grown', 'older version'];

/** Returns at most one match for each input and for each file, by the index of the input. */
export function chooseMatches(matches: readonly Match[]): ReadonlyMap<number, Match> {
  const chosen = new Map<number, Match>();
  const files = new Set<string>();
  const sorted = matches.toSorted(
    (a, b) =>
      PRECEDENCE.indexOf(a.kind) - PRECEDENCE.indexOf(b.kind) ||
      b.rows - a.rows ||
      Number(b.hasSameName) - Number(a.hasSameName),
  );
  for (const match of sorted) {
    if (chosen.has(match.input) || files.has(match.file)) continue;
    chosen.set(match.input, match);
    files.add(match.file);
  }
  return chosen;
}

/** The records of the files that no import has replaced. */
export class RecordedFiles {
  readonly latest: ReadonlyMap<string, ImportRecord>;
  readonly #byFile = new Map<string, ImportRecord[]>();
  readonly #byPrefix = new Map<string, ImportRecord[]>();

  constructor(records: readonly ImportRecord[]) {
    this.latest = latestRecords(records);
    const add = (all: Map<string, ImportRecord[]>, key: string, record: ImportRecord) =>
      all.get(key)?.push(record) ?? all.set(key, [record]);
    for (const record of records) {
      add(this.#byFile, record.file, record);
      add(this.#byPrefix, record.hash, record);
      if (record.complete) add(this.#byPrefix, record.complete.hash, record);
    }
  }

  matchesOf(compared: ComparedFile, input: number, name: string): readonly Match[] {
    const records = [...compared.prefixes].flatMap((hash) => this.#byPrefix.get(hash) ?? []);
    return records.flatMap((record) => {
      const latest = this.latest.get(record.file)!;
      const isEqual = record.hash === compared.hash;
      if (record !== latest && !isEqual) return [];
      const kind = record !== latest ? 'older version' : isEqual ? 'unchanged' : 'grown';
      const rows = sharedRows(record, compared);
      return { input, file: record.file, rows, kind, hasSameName: latest.name === name } as const;
    });
  }

  /** Returns the rows of an input that imports of this file have provably stored. */
  storedRows(file: string, compared: ComparedFile): readonly Interval[] {
    return unionOf(
      (this.#byFile.get(file) ?? []).flatMap((record) =>
        intersectionOf(record.stored, [[0, sharedRows(record, compared)]]),
      ),
    );
  }
}

function sharedRows(record: ImportRecord, { prefixes }: ComparedFile): number {
  return [record, record.complete].find((prefix) => prefix && prefixes.has(prefix.hash))?.rows ?? 0;
}
