/**
 * Spellings of whole records that have come before, with gaps in place of the values:
 *
 *   {"Dimensions":▢,"MeasureName":"cpu",…,"MeasureValues":[{"Name":"user","Value":▢,"Type":…},…],"Time":▢}
 *
 * Clients repeat everything but the values to the byte, so that a record costs comparisons and the
 * reading of its values, and no scanning. A gap is a whole JSON value, read by the same code that
 * read it the first time. Equal bytes around it may be trusted for the reason in byte-template.ts.
 */
import { MEASURES_PER_RECORD_MAX, RECORD_TEMPLATES_MAX } from '../../../base/limits/write.ts';
import type { DecodedWrite, MeasureShape } from '../../../ingest/api.ts';

/** Kinds of gaps beside measure values, whose kind is the code of their type. */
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

  /** Fills in what all records of the template have in common. */
  fill(decoded: DecodedWrite, row: number): void {
    decoded.measureName[row] = this.#measureName;
    decoded.measureType[row] = this.#measureType;
    decoded.timeUnit[row] = this.#timeUnit;
    decoded.measures[row] = this.#measures;
  }
}

/** Notes the values of the record being scanned, and makes a template of what has come before. */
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

  /** To be called when the record has a value that no gap can stand for. */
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
    // Most forms come once and never again, so a template is made the second time.
    const place = length % this.#seen.length;
    if (this.#seen[place] !== length) {
      this.#seen[place] = length;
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
