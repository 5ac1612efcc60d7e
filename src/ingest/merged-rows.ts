/**
 * The records of one request after the merge with CommonAttributes, as columns. merge.ts fills
 * them, admit.ts validates them, and fill-batch.ts copies them into batches. Like DecodedWrite, the
 * object is reused.
 */
import type { ShardId } from '../base/brand.ts';
import { RECORDS_PER_WRITE_MAX } from '../base/limits/write.ts';
import { Cells } from '../memory/api.ts';
import type { DimensionGroup } from './dimensions.ts';
import type { MeasureGroup } from './measures.ts';
import type { Rejection } from './reasons.ts';
import { RowBatches } from './row-batches.ts';

const ROWS = RECORDS_PER_WRITE_MAX;

export class MergedRows {
  count = 0;
  readonly dimensions: (DimensionGroup | undefined)[] = new Array(ROWS).fill(undefined);
  readonly measureName: (string | undefined)[] = new Array(ROWS).fill(undefined);
  /** Type codes as in value-type.ts, with defaults filled in. */
  readonly type = new Uint8Array(ROWS);
  /** The measures of multi-measure records. */
  readonly measures: (MeasureGroup | undefined)[] = new Array(ROWS).fill(undefined);
  /** The value of single-measure records. For a varchar the low half is an index into `texts`. */
  readonly scalar = new Cells(ROWS);
  readonly texts: string[] = [];
  /** Times in nanoseconds. */
  readonly time = new Cells(ROWS);
  readonly nanosPerUnit = new Float64Array(ROWS);
  readonly version = new Cells(ROWS);
  /** Size of the values of multi-measure records, without their names. */
  readonly valueBytes = new Int32Array(ROWS);

  /** Why the record is rejected, as far as that is known yet. */
  readonly rejection: (Rejection | undefined)[] = new Array(ROWS).fill(undefined);
  /** 1 when the record is older than the memory store's window. */
  readonly isLate = new Uint8Array(ROWS);

  /** 1 when the record is stored while others of the request still have to be. */
  readonly isStored = new Uint8Array(ROWS);
  /**
   * 1 if the record duplicates a stored one. Reported only to callers that request exact outcomes.
   */
  readonly isRepeat = new Uint8Array(ROWS);
  /** The shard of the record, if another process has to store it. */
  readonly remoteShard: (ShardId | undefined)[] = new Array(ROWS).fill(undefined);

  readonly batches = new RowBatches();

  begin(count: number): void {
    this.count = count;
    // fill() calls into the runtime, which costs more than this loop.
    for (let row = 0; row < count; row++) {
      this.isStored[row] = 0;
      this.isRepeat[row] = 0;
    }
    this.batches.clear();
  }

  /** Marks the record as a duplicate, which need not be stored. */
  noteRepeat(record: number): void {
    this.isRepeat[record] = 1;
    this.isStored[record] = 1;
  }

  /** Drops references to the request's data. */
  release(): void {
    // A loop is used because fill() would clear all rows of the arrays, not only those of this
    // request.
    for (let row = 0; row < this.count; row++) {
      this.dimensions[row] = undefined;
      this.measureName[row] = undefined;
      this.measures[row] = undefined;
      this.rejection[row] = undefined;
      this.remoteShard[row] = undefined;
    }
    if (this.texts.length > 0) this.texts.length = 0;
    this.batches.clear();
  }
}
