/**
 * Decodes a column of doubles without NULLs into a typed array. hyparquet would make several arrays
 * and an object for each value, which takes most of the time of reading a file of measurements.
 */
import type { DataReader, Encoding } from 'hyparquet';
import { readRleBitPackedHybrid } from 'hyparquet/src/encoding.js';
import { sumOf } from '../../../base/numbers/arithmetic.ts';

/** The checked values of a data page. */
export interface PageValues extends DataReader {
  readonly encoding: Encoding;
  /** The number of values including NULLs. */
  readonly count: number;
  readonly hasNulls: () => boolean;
}

/** Returns undefined if a page has NULLs or a rare encoding. Throws RangeError if one is damaged. */
export function denseDoubles(
  pages: readonly PageValues[],
  dictionary: DataView,
): Float64Array | undefined {
  const isDense = ({ encoding, hasNulls }: PageValues): boolean =>
    (encoding === 'PLAIN' || encoding.endsWith('_DICTIONARY')) && !hasNulls();
  if (!pages.every(isDense)) return undefined;
  const doubles = new Float64Array(sumOf(pages, ({ count }) => count));
  let first = 0;
  for (const page of pages) {
    const into = doubles.subarray(first, first + page.count);
    if (page.encoding === 'PLAIN') copy(page, into);
    else if (page.count > 0) lookUp(page, dictionary, into);
    first += page.count;
  }
  return doubles;
}

function copy({ view, offset }: DataReader, into: Float64Array): void {
  for (let at = 0; at < into.length; at++) into[at] = view.getFloat64(offset + 8 * at, true);
}

function lookUp({ view, offset }: DataReader, dictionary: DataView, into: Float64Array): void {
  const width = view.getUint8(offset);
  const from = offset + 1;
  if (width > 0)
    readRleBitPackedHybrid({ view, offset: from }, width, into, view.byteLength - from);
  for (let at = 0; at < into.length; at++) into[at] = dictionary.getFloat64(8 * into[at]!, true);
}
