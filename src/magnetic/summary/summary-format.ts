/**
 * The binary format of an object's summary, which is stored between the row groups and the footer
 * of its Parquet file. Parquet readers follow the offsets in the footer, so they never see it.
 *
 *     PAR1 │ row groups │ arrays │ directory │ trailer │ Parquet footer │ its length │ PAR1
 *                       └────────── summary ──────────┘
 *
 *     trailer     offset 0   u32      bytes of the directory
 *                        4   u32      bytes of the arrays
 *                        8   8 bytes  "TSSUM" 0 0 and the version, 1
 *     directory   JSON, deflated: SummaryDirectory
 *     array       the first bytes of all values, then the second ones, and so on; deflated
 *
 * All numbers are little-endian. A reader that does not know the version treats the object as
 * having no summary. The checksums of the file (magnetic/format/object-tail.ts) follow the arrays,
 * and count as their bytes.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { assert, assertDefined } from '../../base/assert.ts';
import { uniteBytes } from '../../codecs/parquet/api.ts';

export type ArrayType = 'i32' | 'i64' | 'f64';
export type SummaryArray = Int32Array | BigInt64Array | Float64Array;

export interface SummaryDirectory {
  /** The length of the spans in nanoseconds, as decimal text. */
  readonly span: string;
  readonly cells: number;
  /** The field id and the dictionary of each column of the series key. */
  readonly keys: readonly (readonly [fieldId: number, texts: readonly string[]])[];
  /** Where each array lies, counted from the first one. */
  readonly arrays: Readonly<
    Record<string, readonly [type: ArrayType, length: number, offset: number, bytes: number]>
  >;
}

export const TRAILER_BYTES = 16;
/** The smallest chunk size that Node accepts. */
const CHUNK_BYTES_MIN = 64;
const MAGIC = [0x54, 0x53, 0x53, 0x55, 0x4d, 0, 0, 1];

export function encodeSummary(
  head: Omit<SummaryDirectory, 'arrays'>,
  arrays: ReadonlyMap<string, SummaryArray>,
): Uint8Array {
  const parts: Uint8Array[] = [];
  const entries: Record<string, SummaryDirectory['arrays'][string]> = {};
  let offset = 0;
  const twins = twinsOf(arrays);
  for (const [name, array] of arrays) {
    if (twins.has(name)) continue;
    const bytes = deflateRawSync(planesOf(array));
    entries[name] = [typeOf(array), array.length, offset, bytes.length];
    offset += bytes.length;
    parts.push(bytes);
  }
  for (const [name, twin] of twins) entries[name] = entries[twin]!;
  const directory: SummaryDirectory = { ...head, arrays: entries };
  const packed = deflateRawSync(JSON.stringify(directory));
  const trailer = new Uint8Array(TRAILER_BYTES);
  const view = new DataView(trailer.buffer);
  view.setUint32(0, packed.length, true);
  view.setUint32(4, offset, true);
  trailer.set(MAGIC, 8);
  return Buffer.concat([...parts, packed, trailer]);
}

/**
 * The minima of a counter are its first values, and its maxima are its last ones, so these arrays
 * share their bytes. Readers fetch a measure from its `counts` to its `lasts`, which must stay.
 */
function twinsOf(arrays: ReadonlyMap<string, SummaryArray>): ReadonlyMap<string, string> {
  const bytesOf = ({ buffer, byteOffset, byteLength }: SummaryArray) =>
    Buffer.from(buffer, byteOffset, byteLength);
  const twins = new Map<string, string>();
  for (const [name, array] of arrays) {
    const twin = name.replace(/ minima$/, ' firsts').replace(/ maxima$/, ' lasts');
    const other = twin === name ? undefined : arrays.get(twin);
    if (other !== undefined && bytesOf(array).equals(bytesOf(other))) twins.set(name, twin);
  }
  return twins;
}

/** Returns undefined when the bytes are not the trailer of a summary. */
export function decodeTrailer(
  bytes: Uint8Array,
): { readonly directoryBytes: number; readonly arrayBytes: number } | undefined {
  if (bytes.length !== TRAILER_BYTES || MAGIC.some((byte, at) => bytes[8 + at] !== byte)) {
    return undefined;
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, TRAILER_BYTES);
  return { directoryBytes: view.getUint32(0, true), arrayBytes: view.getUint32(4, true) };
}

/** Returns the length of the spans of an encoded summary, in nanoseconds. */
export function spanOfSummary(summary: Uint8Array): bigint {
  const end = summary.length - TRAILER_BYTES;
  const trailer = assertDefined(decodeTrailer(summary.subarray(end)), 'the trailer of a summary');
  return BigInt(decodeDirectory(summary.subarray(end - trailer.directoryBytes, end)).span);
}

/**
 * Divides an encoded summary, so that other bytes can follow its arrays. `rest` returns what comes
 * after so many of those.
 */
export function summaryAround(summary: Uint8Array) {
  const trailerAt = summary.length - TRAILER_BYTES;
  const { arrayBytes } = assertDefined(decodeTrailer(summary.subarray(trailerAt)), 'a trailer');
  const rest = (insertedBytes: number): Uint8Array => {
    const bytes = Buffer.from(summary.subarray(arrayBytes));
    bytes.writeUInt32LE(arrayBytes + insertedBytes, bytes.length - TRAILER_BYTES + 4);
    return bytes;
  };
  return { arrays: summary.subarray(0, arrayBytes), rest };
}

export function decodeDirectory(bytes: Uint8Array): SummaryDirectory {
  return JSON.parse(inflateRawSync(bytes).toString()) as SummaryDirectory;
}

export function decodeArray(type: ArrayType, length: number, packed: Uint8Array): SummaryArray {
  const width = type === 'i32' ? 4 : 8;
  // A chunk that fits the whole output is inflated in one step.
  const planes = inflateRawSync(packed, { chunkSize: Math.max(CHUNK_BYTES_MIN, length * width) });
  assert(planes.length === length * width, 'an array of a summary has its length');
  const words = new Int32Array((length * width) / 4);
  uniteBytes(planes, width, words);
  if (type === 'i32') return words;
  return type === 'i64' ? new BigInt64Array(words.buffer) : new Float64Array(words.buffer);
}

function planesOf(array: SummaryArray): Uint8Array {
  const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
  const width = array.BYTES_PER_ELEMENT;
  const planes = new Uint8Array(bytes.length);
  for (let plane = 0; plane < width; plane++) {
    const start = plane * array.length;
    for (let i = 0; i < array.length; i++) planes[start + i] = bytes[i * width + plane]!;
  }
  return planes;
}

function typeOf(array: SummaryArray): ArrayType {
  if (array instanceof Int32Array) return 'i32';
  return array instanceof Float64Array ? 'f64' : 'i64';
}
