/** What has become of each record of a batch while one process writes it. The object is reused. */
import type { ShardId } from '../base/brand.ts';
import { BATCH_RECORDS_MAX as ROWS } from '../base/limits/write.ts';
import type { Rejection } from './reasons.ts';
import { RowBatches } from './row-batches.ts';

export class RecordStates {
  count = 0;
  /** Why the record is rejected, as far as that is known yet. */
  readonly rejection: (Rejection | undefined)[] = [];
  /** 1 when the record is older than the memory store's window. */
  readonly isLate = new Uint8Array(ROWS);

  /** 1 when the record is stored while others of the request still have to be. */
  readonly isStored = new Uint8Array(ROWS);
  /**
   * 1 if the record duplicates a stored one. Reported only to callers that request exact outcomes.
   */
  readonly isRepeat = new Uint8Array(ROWS);
  /** The shard of the record, if another process has to store it. */
  readonly remoteShard: (ShardId | undefined)[] = [];

  readonly batches = new RowBatches();

  begin(count: number): void {
    this.count = count;
    // fill() calls into the runtime, which costs more than this loop.
    for (let row = 0; row < count; row++) {
      this.isStored[row] = 0;
      this.isRepeat[row] = 0;
      this.rejection[row] = undefined;
      this.remoteShard[row] = undefined;
    }
    this.batches.clear();
  }

  /** Marks the record as a duplicate, which need not be stored. */
  noteRepeat(record: number): void {
    this.isRepeat[record] = 1;
    this.isStored[record] = 1;
  }
}
