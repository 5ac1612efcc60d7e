/**
 * Reads a whole file and compares it with the records of earlier imports. It finds the records
 * whose rows the file begins with, and those whose sample rows it has anywhere.
 */
import type { ImportRecord, RowPrefix } from '../../base/rows/import-records.ts';
import type { BuiltRecord } from '../../codecs/columns/api.ts';
import { TextDecoding } from '../../codecs/text/api.ts';
import type { SourceFile } from '../detect/source-file.ts';
import { type Mapping, mappedColumns } from '../infer/mapping.ts';
import type { FileStore } from '../read/file-store.ts';
import { readRows } from '../read/read-file.ts';
import type { SourceRow } from '../read/rows.ts';
import { pointsOf } from '../send/found-rows.ts';
import { type BuildResult, RecordBuilder } from '../send/record-builder.ts';
import { HASH_CHARS, hashText, lowHalfOf, RowHashes } from './row-hashes.ts';

export interface ComparedFile extends Pick<ImportRecord, 'rows' | 'hash' | 'complete' | 'samples'> {
  /** The hashes of the recorded prefixes that it begins with. */
  readonly prefixes: ReadonlySet<string>;
  /** For each recorded file, the first of its own rows that is a sample of that file. */
  readonly shared: ReadonlyMap<string, SharedRow>;
  /** Its sample rows as the table would store them, without those that are invalid. */
  readonly sampleRows: readonly { readonly line: number; readonly record: BuiltRecord }[];
}

export interface SharedRow {
  readonly row: number;
  readonly line: number;
}

interface Sample {
  readonly high: number;
  readonly low: number;
  readonly line: number;
  readonly build: () => BuildResult;
}

/**
 * The samples are the first row, the last two, and this many with the lowest hashes. The last row
 * may be unfinished, so it is not enough by itself.
 */
const LOWEST_SAMPLES = 9;
const FILTER_MASK = 2 ** 20 - 1;
const [LINE_FEED, RETURN] = [0x0a, 0x0d];

/** The hashes in the records of a table, arranged for a lookup with each row of a file. */
export class RecordedHashes {
  /** The lengths of all prefixes, in ascending order. */
  readonly lengths: readonly number[];
  readonly prefixes: ReadonlySet<string>;
  readonly #filesBySample = new Map<string, Set<string>>();
  /** Rules out nearly all other rows by the low bits of their hashes. */
  readonly #filter = new Uint8Array(FILTER_MASK + 1);

  constructor(records: readonly ImportRecord[]) {
    const prefixes = records.flatMap((record) => [record, record.complete ?? record]);
    this.lengths = [...new Set(prefixes.map(({ rows }) => rows))].sort((a, b) => a - b);
    this.prefixes = new Set(prefixes.map(({ hash }) => hash));
    for (const { file, samples } of records) {
      for (let at = 0; at < samples.length; at += HASH_CHARS) {
        const sample = samples.slice(at, at + HASH_CHARS);
        this.#filesBySample.set(sample, (this.#filesBySample.get(sample) ?? new Set()).add(file));
        this.#filter[lowHalfOf(sample) & FILTER_MASK] = 1;
      }
    }
  }

  /** Returns the files of which the last row is a sample, if there are any. */
  filesWith(hashes: RowHashes): ReadonlySet<string> | undefined {
    return this.#filter[hashes.low & FILTER_MASK]
      ? this.#filesBySample.get(hashes.ofRow)
      : undefined;
  }
}

export async function compareFile(
  store: FileStore,
  file: SourceFile,
  options: {
    readonly mapping: Mapping | undefined;
    readonly recorded: RecordedHashes;
    readonly onBytes?: ((bytes: number) => void) | undefined;
  },
): Promise<ComparedFile> {
  const { recorded, onBytes } = options;
  const mapping = file.kind === 'lines' ? undefined : options.mapping;
  const comparison = new Comparison(recorded, constantsOf(mapping));
  let lastByte = LINE_FEED;
  const onText = (text: Uint8Array) => {
    lastByte = text.at(-1) ?? lastByte;
  };
  if (mapping === undefined) {
    for await (const points of pointsOf(store, file, { onBytes, onText })) {
      for (const { line, text, record } of points) {
        const fault = typeof record === 'string' ? record : undefined;
        comparison.add(
          [],
          { line, cells: [fault ? text : JSON.stringify(record)], fault },
          () => record,
        );
      }
    }
  } else {
    const decoding = new TextDecoding(file.encoding);
    const reading = { columns: mappedColumns(mapping), decoding, onBytes, onText };
    const { columns, rows } = await readRows(store, file, reading);
    const builder = new RecordBuilder(mapping, columns);
    const build = ({ cells }: SourceRow) => builder.build(cells);
    for await (const some of rows) for (const row of some) comparison.add(columns, row, build);
  }
  return comparison.result(lastByte === LINE_FEED || lastByte === RETURN);
}

/** Equal lines are different rows if they are given different constant dimensions or measure names. */
function constantsOf(mapping: Mapping | undefined): string {
  if (mapping === undefined) return '';
  const { dimensions, measureName, time } = mapping;
  const named = [...Object.entries(dimensions), ['', time && measureName] as const];
  const constants = named.flatMap(([name, from]) =>
    typeof from === 'object' && 'value' in from ? `${name.toLowerCase()}=${from.value}` : [],
  );
  return JSON.stringify(constants.sort());
}

class Comparison {
  readonly #recorded: RecordedHashes;
  readonly #hashes: RowHashes;
  readonly #prefixes = new Set<string>();
  readonly #shared = new Map<string, SharedRow>();
  readonly #seenSamples = new Set<object>();
  /** The index of the next length at which a recorded prefix ends. */
  #lengthAt = 0;
  /** The last line, which may yield several rows, and the state of the hashes before it. */
  readonly #lastLine = { line: 0, rows: 0, high: 0, low: 0, isMalformed: false };
  /** The samples at the start, at the end, and with the lowest hashes. */
  #first: Sample | undefined;
  #last: readonly [Sample?, Sample?] = [];
  readonly #lowest: Sample[] = [];

  constructor(recorded: RecordedHashes, constants: string) {
    this.#recorded = recorded;
    this.#hashes = new RowHashes(constants);
  }

  add(columns: readonly string[], row: SourceRow, build: (row: SourceRow) => BuildResult): void {
    const [hashes, last, { line, fault }] = [this.#hashes, this.#lastLine, row];
    if (line !== last.line) {
      last.line = line;
      last.rows = hashes.rows;
      last.high = hashes.allHigh;
      last.low = hashes.allLow;
    }
    last.isMalformed = fault !== undefined;
    hashes.add(columns, row.cells);
    const { lengths, prefixes } = this.#recorded;
    while (lengths[this.#lengthAt]! < hashes.rows) this.#lengthAt++;
    if (lengths[this.#lengthAt] === hashes.rows && prefixes.has(hashes.ofAll))
      this.#prefixes.add(hashes.ofAll);
    if (fault !== undefined) return;
    this.#noteShared(line);
    this.#sample({ high: hashes.high, low: hashes.low, line, build: () => build(row) });
  }

  /** A line break may be inside a quoted value, so a malformed last row counts as unfinished too. */
  result(endsWithLineBreak: boolean): ComparedFile {
    const { rows, high, low, isMalformed } = this.#lastLine;
    const complete: RowPrefix = { rows, hash: hashText(high, low) };
    const samples = [this.#first, ...this.#last, ...this.#lowest].flatMap((each) => each ?? []);
    const distinct = new Map(samples.map((each) => [hashText(each.high, each.low), each]));
    return {
      rows: this.#hashes.rows,
      hash: this.#hashes.ofAll,
      ...((isMalformed || !endsWithLineBreak) && { complete }),
      samples: [...distinct.keys()].join(''),
      prefixes: this.#prefixes,
      shared: this.#shared,
      sampleRows: [...distinct.values()].flatMap(({ line, build }) => {
        const record = build();
        return typeof record === 'object' && record !== null ? { line, record } : [];
      }),
    };
  }

  #noteShared(line: number): void {
    const files = this.#recorded.filesWith(this.#hashes);
    if (files === undefined || this.#seenSamples.has(files)) return;
    this.#seenSamples.add(files);
    for (const file of files)
      if (!this.#shared.has(file)) this.#shared.set(file, { row: this.#hashes.rows - 1, line });
  }

  #sample(sample: Sample): void {
    const lowest = this.#lowest;
    this.#first ??= sample;
    this.#last = this.#last[0] ? [sample, this.#last[0]] : [sample];
    if (sample.high >= (lowest[LOWEST_SAMPLES - 1]?.high ?? Number.POSITIVE_INFINITY)) return;
    if (lowest.some(({ high }) => high === sample.high)) return;
    lowest.push(sample);
    lowest.sort((a, b) => a.high - b.high).splice(LOWEST_SAMPLES);
  }
}
