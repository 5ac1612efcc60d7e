/**
 * Sizes a seal so that its metadata record always fits. The record has an entry for each new
 * object, and for each object of rows that a load has replaced. When there would be too many, three
 * things give way:
 *
 *   1. the entries list fewer values of dimensions, which only serve for pruning;
 *   2. the objects get more rows than the target;
 *   3. generations are left for the next seal.
 *
 * The functions are pure, and their results hold for any rows.
 */

import { OBJECT_LISTED_BYTES_MAX } from '../../base/limits/store.ts';
import { SEAL_ENTRIES_BYTES_MAX } from '../../base/limits/substrate.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { TableSchema } from '../../catalog/api.ts';
import type { ObjectContents, ObjectLayout } from '../../magnetic/api.ts';

/** An entry without its lists: the key, counts, times, a sample of series, and a time of deletion. */
const ENTRY_BYTES = 700;
const DIMENSION_BYTES = 5;
const MEASURE_BYTES = 8;
/** A column of strings may also be listed as large, with its size. */
const TEXT_MEASURE_BYTES = MEASURE_BYTES + 20;
const REMOVED_KEY_BYTES = 60;
/**
 * One object together with the objects of replaced rows that belong to it. A generation that has
 * replaced rows in place counts as several, and may exceed this, but not the whole record.
 */
const PART_BYTES_MAX = SEAL_ENTRIES_BYTES_MAX / 8;
const GENERATIONS_MAX = 64;

export interface RecordBudget {
  /** The most objects that rows may be divided into. */
  readonly objectsMax: number;
  /** The JSON bytes that the listed values and key ranges of each object may take. */
  readonly listedBytesMax: number;
  /** The most re-tiled objects that may be rewritten one by one, in addition. */
  readonly rewritesMax: number;
}

export interface SealSize {
  readonly layout: ObjectLayout;
  /** The objects that may be replaced, and how many of these are re-tiled. */
  readonly inputs: number;
  readonly retiledInputs: number;
  /** The objects that the other rows should be divided into. */
  readonly outputs: number;
  /** The generations whose loads may replace rows that are then retained. */
  readonly loadGenerations: number;
}

/** Returns how many generations of a table one seal may take. */
export function generationsPerSeal({ dimensions, attributes }: TableSchema): number {
  // Single measures, and the columns with the ids of loads, are not attributes.
  const bytes =
    ENTRY_BYTES +
    dimensions.length * DIMENSION_BYTES +
    (attributes.length + 8) * TEXT_MEASURE_BYTES;
  return Math.max(1, Math.min(GENERATIONS_MAX, Math.floor(PART_BYTES_MAX / bytes) - 1));
}

export function recordBudget(size: SealSize): RecordBudget {
  const { layout, inputs, retiledInputs, outputs, loadGenerations } = size;
  const partBytes = (ENTRY_BYTES + sumOf(layout, columnBytes)) * (1 + loadGenerations);
  const bytes = SEAL_ENTRIES_BYTES_MAX - inputs * REMOVED_KEY_BYTES;
  // A boundary in time may add one part, which therefore is not handed out.
  const partsMax = Math.max(1, Math.floor(bytes / partBytes) - 1);
  const shareMax = Math.max(partsMax - retiledInputs, Math.ceil(partsMax / 2));
  // Re-tiled objects that cannot be rewritten one by one add their rows to the others.
  const objectsMax = outputs + retiledInputs <= partsMax ? outputs : shareMax;
  const rewritesMax = Math.min(retiledInputs, partsMax - objectsMax);
  const spare = Math.floor(bytes / (objectsMax + rewritesMax + 1)) - partBytes;
  const listedBytesMax = Math.max(0, Math.min(OBJECT_LISTED_BYTES_MAX, spare));
  return { objectsMax, listedBytesMax, rewritesMax };
}

/** Leaves out listed values, and then key ranges, until the rest takes at most `bytesMax`. */
export function withinListedBytes<T extends ObjectContents>(contents: T, bytesMax: number): T {
  let left = bytesMax;
  const fits = (json: unknown): boolean => {
    const bytes = Buffer.byteLength(JSON.stringify(json)) + 1;
    if (bytes > left) return false;
    left -= bytes;
    return true;
  };
  const { series, measureNames, dimensionValues } = contents;
  // The facts about the series are JSON inside a string.
  const ranges = series?.ranges.filter((range) => fits(JSON.stringify(range))) ?? [];
  return {
    ...contents,
    ...(series && { series: { ...series, ranges } }),
    measureNames: measureNames && fits(measureNames) ? measureNames : undefined,
    dimensionValues: new Map([...dimensionValues].filter(fits)),
  };
}

function columnBytes({ holds }: ObjectLayout[number]): number {
  if (holds.kind !== 'measure') return DIMENSION_BYTES;
  return holds.type === 'varchar' ? TEXT_MEASURE_BYTES : MEASURE_BYTES;
}
