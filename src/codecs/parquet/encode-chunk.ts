/**
 * Encodes a column chunk of 8-byte numbers in small pages, so that a few rows can be read without
 * the rest of their row group:
 *
 *     [ dictionary page ] │ rows 0 … PAGE_ROWS - 1 │ the next PAGE_ROWS rows │ …
 *
 * Each encoding that suits the type is tried on a sample of the pages, and the smallest is used for
 * all of them. The column is OPTIONAL and not nested. Its data pages have version 1, and all pages
 * are compressed, because readers of single pages take the codec of a column to be the same in all
 * row groups. Pure.
 */
import type { ColumnMetaData } from 'hyparquet';
import { ByteWriter } from 'hyparquet-writer';
import { writeRleBitPackedHybrid } from 'hyparquet-writer/src/encoding.js';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { type Encoding, joinPages, type Page } from './join-pages.ts';
import { boundsOf, type Dictionary, dictionaryOf, type NumberType } from './number-values.ts';
import { packDeltas, packIndexes, packPlain, packPlanes } from './pack-numbers.ts';
import type { Compress } from './zstd.ts';

/** The rows of each data page but the last of its chunk, including NULLs. */
export const PAGE_ROWS = 8192;

/** Reading one page also reads the dictionary, so it must be small and save clearly more. */
const DICTIONARY_BYTES_MAX = 32 * 1024;
const DICTIONARY_SHARE_MAX = 0.9;
/**
 * A scan converts and compares the entries of a dictionary instead of the rows, which is worth this
 * many bytes per value. DuckDB scans regular times in 60 % of the time that it needs for deltas.
 */
const DICTIONARY_CREDIT_BYTES = 0.1;
/** DuckDB regards a chunk as having few distinct values by the same ratio. */
const ROWS_PER_ENTRY_MIN = 5;
const ENTRIES_MAX = 0xffff;
/** The rows of a chunk for each page that is tried in all encodings. */
const ROWS_PER_SAMPLE = 65_536;
/** An encoding that takes this much more space than a dictionary is not tried on the next chunks. */
const CLEAR_LOSS_FACTOR = 1.2;
const SKIPPED_CHUNKS = 7;
/** Doubles take a tenth more space at level 3, and hardly less at higher levels than this. */
const DOUBLES_LEVEL = 5;
const LEVEL = 3;

/** Holds one page before compression. */
const scratch = new ByteWriter();

export interface NumberColumn {
  readonly type: NumberType;
  /** For each row, 1 if it is not NULL, and otherwise 0. */
  readonly hasValue: Uint8Array;
  /** The halves of each row's value. */
  readonly cells: Int32Array;
}

export interface EncodedChunk {
  readonly bytes: Uint8Array;
  /** Its offsets count from the start of `bytes`, and its path is empty. */
  readonly metadata: ColumnMetaData;
  /** The halves of the distinct values if there are few, whatever the encoding. */
  readonly distinct: Int32Array | undefined;
}

/** Some rows of the chunk, and the range of their values among those that are not NULL. */
interface PageRows {
  readonly hasValue: Uint8Array;
  readonly from: number;
  readonly until: number;
}

interface Candidate {
  readonly encoding: Encoding;
  readonly level: number;
  readonly dictionary?: Page;
  /** Appends the values of a page. It may return offsets at which their statistics change. */
  readonly pack: (out: ByteWriter, page: PageRows) => readonly number[] | undefined;
}

/** For each encoding that has clearly lost a trial, the number of further chunks that skip it. */
export type LostTrials = Map<Encoding, number>;

/** The consecutive chunks of a column should share `lost`. */
export function encodeChunk(
  column: NumberColumn,
  compress: Compress,
  lost: LostTrials = new Map(),
): EncodedChunk {
  const { type, hasValue } = column;
  const { values, pages } = presentValues(column);
  const rows = hasValue.length;
  const entriesMax = Math.min(ENTRIES_MAX, Math.ceil(rows / ROWS_PER_ENTRY_MIN));
  const dictionary = values.length === 0 ? undefined : dictionaryOf(values, entriesMax);
  const candidates = [
    ...(dictionary ? dictionaryCandidates(dictionary, compress) : []),
    // A constant needs no trial.
    ...(dictionary?.entries.length === 2 ? [] : directCandidates(type, values)),
  ];
  const { candidate, sampled } = smallestOf(worthTrying(candidates, lost), pages, {
    compress,
    lost,
  });
  const encoded = pages.map((page) => sampled.get(page) ?? encodePage(candidate, page, compress));
  const { bytes, ...stored } = joinPages(candidate, encoded);
  const statistics = {
    ...boundsOf(type, dictionary?.entries ?? values),
    null_count: BigInt(rows - values.length / 2),
    ...(dictionary && { distinct_count: BigInt(dictionary.entries.length / 2) }),
  };
  const metadata = { type, path_in_schema: [], num_values: BigInt(rows), statistics, ...stored };
  return { bytes, metadata, distinct: dictionary?.entries };
}

/** Returns the values that are not NULL, which are the cells themselves if there is none. */
function presentValues({ hasValue, cells }: NumberColumn) {
  const isUnchanged = !hasValue.includes(0);
  const values = isUnchanged ? cells : new Int32Array(cells.length);
  const pages: PageRows[] = [];
  let count = 0;
  for (let first = 0; first < hasValue.length; first += PAGE_ROWS) {
    const from = count;
    const end = Math.min(hasValue.length, first + PAGE_ROWS);
    if (isUnchanged) count = end;
    else {
      for (let row = first; row < end; row++) {
        if (hasValue[row] === 0) continue;
        values[count * 2] = cells[row * 2]!;
        values[count * 2 + 1] = cells[row * 2 + 1]!;
        count++;
      }
    }
    pages.push({ hasValue: hasValue.subarray(first, end), from, until: count });
  }
  return { values: values.subarray(0, count * 2), pages };
}

/** DuckDB reads BYTE_STREAM_SPLIT only for doubles, and the format has deltas only for integers. */
function directCandidates(type: NumberType, values: Int32Array): Candidate[] {
  const of = ({ from, until }: PageRows): Int32Array => values.subarray(from * 2, until * 2);
  const plain: Candidate = {
    encoding: 'PLAIN',
    level: type === 'DOUBLE' ? DOUBLES_LEVEL : LEVEL,
    pack: (out, page) => void packPlain(out, of(page)),
  };
  if (type === 'DOUBLE') {
    const pack: Candidate['pack'] = (out, page) => packPlanes(out, of(page));
    return [plain, { encoding: 'BYTE_STREAM_SPLIT', level: DOUBLES_LEVEL, pack }];
  }
  const deltas = (unitBits: number): Candidate => ({
    encoding: 'DELTA_BINARY_PACKED',
    level: LEVEL,
    pack: (out, page) => void packDeltas(out, of(page), unitBits),
  });
  return [plain, deltas(1), deltas(8)];
}

/** Indexes of whole bytes compress better if some values are more frequent than others. */
function dictionaryCandidates({ entries, indexes }: Dictionary, compress: Compress): Candidate[] {
  const raw = new Uint8Array(entries.buffer, 0, entries.byteLength);
  const dictionary = {
    values: entries.length / 2,
    rawBytes: raw.length,
    compressed: compress(raw, LEVEL),
  };
  if (dictionary.compressed.length > DICTIONARY_BYTES_MAX) return [];
  const bits = Math.max(1, 32 - Math.clz32(dictionary.values - 1));
  const widths = new Set([bits, bits === 1 ? bits : Math.ceil(bits / 8) * 8]);
  return [...widths].map((width) => ({
    encoding: 'RLE_DICTIONARY',
    level: LEVEL,
    dictionary,
    pack(out, { from, until }) {
      out.appendUint8(width);
      packIndexes(out, indexes.subarray(from, until), width);
      return undefined;
    },
  }));
}

/** Returns the candidate whose chunk is estimated to be the smallest, with the pages of its trial. */
function smallestOf(
  candidates: readonly Candidate[],
  pages: PageRows[],
  { compress, lost }: { readonly compress: Compress; readonly lost: LostTrials },
) {
  const valuesOf = ({ from, until }: PageRows): number => until - from;
  // The fullest page of each stretch, because a column may be NULL in most series.
  const stretch = ROWS_PER_SAMPLE / PAGE_ROWS;
  const sample = Array.from({ length: Math.ceil(pages.length / stretch) }, (_, at) =>
    pages
      .slice(at * stretch, (at + 1) * stretch)
      .reduce((a, b) => (valuesOf(b) > valuesOf(a) ? b : a)),
  );
  const values = sumOf(pages, valuesOf);
  const scale = values / sumOf(sample, valuesOf) || 1;
  const trials = candidates.map((candidate) => {
    const sampled = new Map(sample.map((page) => [page, encodePage(candidate, page, compress)]));
    const { dictionary } = candidate;
    const bytes = scale * sumOf([...sampled.values()], ({ compressed }) => compressed.length);
    const cost = dictionary
      ? (bytes + dictionary.compressed.length) / DICTIONARY_SHARE_MAX -
        values * DICTIONARY_CREDIT_BYTES
      : bytes;
    return { candidate, sampled, cost };
  });
  const best = trials.reduce((least, trial) => (trial.cost < least.cost ? trial : least));
  for (const { candidate } of best.candidate.dictionary ? trials : []) {
    const { encoding } = candidate;
    const own = trials.filter((trial) => trial.candidate.encoding === encoding);
    const hasLost = own.every(({ cost }) => cost > CLEAR_LOSS_FACTOR * best.cost);
    if (hasLost && !candidate.dictionary) lost.set(encoding, SKIPPED_CHUNKS);
  }
  return best;
}

/**
 * Leaves out the encodings that have lost lately, and counts this chunk off their numbers.
 * The trials of a chunk would take longer than writing all its pages with a dictionary.
 */
function worthTrying(candidates: readonly Candidate[], lost: LostTrials): readonly Candidate[] {
  if (!candidates.some(({ dictionary }) => dictionary)) lost.clear();
  const tried = candidates.filter(({ encoding }) => !lost.get(encoding));
  for (const [encoding, chunks] of lost) lost.set(encoding, Math.max(0, chunks - 1));
  return tried;
}

function encodePage({ pack, level }: Candidate, page: PageRows, compress: Compress): Page {
  const { hasValue, from, until } = page;
  const out = scratch;
  out.offset = out.index = 0;
  out.appendUint32(0);
  if (until - from === hasValue.length) {
    out.appendVarInt(hasValue.length * 2);
    out.appendUint8(1);
  } else writeRleBitPackedHybrid(out, hasValue, 1);
  out.view.setUint32(0, out.offset - 4, true);
  const breaks = pack(out, page);
  const bytes = out.getBytes();
  const compressed = compress(bytes, level, breaks);
  return { values: hasValue.length, rawBytes: bytes.length, compressed };
}
