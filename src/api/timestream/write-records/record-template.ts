/**
 * Byte templates of previously seen records, with gaps for the values:
 *
 *   {"Dimensions":▢,"MeasureName":"cpu",…,"MeasureValues":[{"Name":"user","Value":▢,"Type":…},…],"Time":▢}
 *
 * Clients repeat everything but the values byte for byte, so a record costs only comparisons and
 * value parsing. A gap is a whole JSON value, parsed by the same code as the first time.
 * byte-template.ts explains why matching bytes can be trusted.
 */
import { MEASURES_PER_RECORD_MAX, RECORD_TEMPLATES_MAX } from '../../../base/limits/write.ts';
import type { MeasureShape } from '../../../ingest/api.ts';
import type { DecodedWrite } from './decoded-write.ts';

/** Gap kinds other than measure values, whose kind is their type code. */
export const DIMENSIONS_GAP = 10;
export const SCALAR_GAP = 11;
export const TIME_GAP = 12;
export const VERSION_GAP = 13;

const GAPS_MAX = MEASURES_PER_RECORD_MAX + 4;

export class RecordTemplate {
  /** The text between the gaps, piece by piece. */
  readonly text: DataView;
  /** The end of each piece. There is one piece more than gaps. */
  readonly ends: Int32Array;
  readonly gaps: Uint8Array;
  readonly #measureName: string | undefined;
  readonly #measureType: number;
  readonly #timeUnit: number;
  readonly #measures: MeasureShape;

  constructor(
    pieces: { readonly text: Uint8Array; readonly ends: Int32Array; readonly gaps: Uint8Array },
    decoded: DecodedWrite,
    row: number,
  ) {
    const { text, ends, gaps } = pieces;
    this.text = new DataView(text.buffer, text.byteOffset, text.byteLength);
    this.ends = ends;
    this.gaps = gaps;
    this.#measureName = decoded.measureName[row];
    this.#measureType = decoded.measureType[row]!;
    this.#timeUnit = decoded.timeUnit[row]!;
    this.#measures = decoded.measures[row]!;
  }

  /** Fills in the fields that all records of the template share. */
  fill(decoded: DecodedWrite, row: number): void {
    decoded.measureName[row] = this.#measureName;
    decoded.measureType[row] = this.#measureType;
    decoded.timeUnit[row] = this.#timeUnit;
    decoded.measures[row] = this.#measures;
  }
}

/** Tracks the values of the record being scanned, and builds a template from the scanned bytes. */
export class RecordTemplates {
  /** The template that matched last comes first. */
  readonly recent: RecordTemplate[] = [];
  readonly #starts = new Int32Array(GAPS_MAX);
  readonly #ends = new Int32Array(GAPS_MAX);
  readonly #gaps = new Uint8Array(GAPS_MAX);
  #count = 0;
  /** Lengths of records without their values, at the position of their remainder. */
  readonly #seen = new Int32Array(64);

  begin(): void {
    this.#count = 0;
  }

  /** Notes a value from `start` to `end`. Nothing is learned from records with too many values. */
  note(gap: number, start: number, end: number): void {
    const at = this.#count++;
    this.#starts[at] = start;
    this.#ends[at] = end;
    this.#gaps[at] = gap;
  }

  /** Call when the record has a value that cannot be represented as a gap. */
  giveUp(): void {
    this.#count = GAPS_MAX + 1;
  }

  /** Makes a template of the record from `start` to `end`, which is now row `row`. */
  learn(
    bytes: Uint8Array,
    record: { readonly start: number; readonly end: number },
    decoded: DecodedWrite,
    row: number,
  ): void {
    const count = this.#count;
    if (count > GAPS_MAX) return;
    let length = record.end - record.start;
    for (let i = 0; i < count; i++) length -= this.#ends[i]! - this.#starts[i]!;
    // Most layouts occur only once, so a template is built on the second occurrence.
    const slot = length % this.#seen.length;
    if (this.#seen[slot] !== length) {
      this.#seen[slot] = length;
      return;
    }
    const text = new Uint8Array(length);
    const ends = new Int32Array(count + 1);
    let from = record.start;
    let at = 0;
    for (let i = 0; i <= count; i++) {
      const until = i < count ? this.#starts[i]! : record.end;
      text.set(bytes.subarray(from, until), at);
      at += until - from;
      ends[i] = at;
      from = this.#ends[i] ?? record.end;
    }
    const pieces = { text, ends, gaps: this.#gaps.slice(0, count) };
    if (this.recent.length === RECORD_TEMPLATES_MAX) this.recent.pop();
    this.recent.unshift(new RecordTemplate(pieces, decoded, row));
  }
}
