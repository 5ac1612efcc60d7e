import { describe, expect, test } from 'vitest';
import type { ShardId } from '../base/brand.ts';
import {
  combineOutcomes,
  ingestOutcome,
  type RecordOutcome,
  recordsLeft,
} from './record-outcomes.ts';

const memory: RecordOutcome = { kind: 'memory' };
const magnetic: RecordOutcome = { kind: 'magnetic' };
const rejected: RecordOutcome = { kind: 'rejected', reason: 'too old' };
/** Outcomes for all records of a request. */
const all = (...outcomes: readonly RecordOutcome[]) => ({
  records: [...outcomes.keys()],
  outcomes,
});
const inShard = (shard: number): RecordOutcome => ({ kind: 'elsewhere', shard: shard as ShardId });

describe('outcomes of two processes', () => {
  test("combine to the outcome from each record's owner", () => {
    const here = [memory, inShard(1), inShard(1), inShard(2)];
    const there = [inShard(0), magnetic, rejected, inShard(2)];
    const both = [memory, magnetic, rejected, inShard(2)];
    expect(combineOutcomes(here, all(...there))).toEqual(both);
    expect(combineOutcomes(there, all(...here))).toEqual(both);
  });

  test('count a record as stored if one process stored it and the other rejected it', () => {
    expect(combineOutcomes([rejected], all(memory))).toEqual([memory]);
    expect(combineOutcomes([magnetic], all(rejected))).toEqual([magnetic]);
  });

  test('assign an unhandled record to the most recently reported shard', () => {
    const left = combineOutcomes(
      [inShard(1), inShard(1), memory],
      all(inShard(3), inShard(3), rejected),
    );
    expect(left).toEqual([inShard(3), inShard(3), memory]);
    expect(recordsLeft(left)).toEqual(new Map([[3, [0, 1]]]));
    expect(recordsLeft([memory, rejected])).toEqual(new Map());
  });

  test('are unchanged for records that were not forwarded', () => {
    const here = [inShard(1), memory, inShard(2), inShard(2)];
    const there = { records: [3, 2], outcomes: [rejected, magnetic] };
    expect(combineOutcomes(here, there)).toEqual([inShard(1), memory, magnetic, rejected]);
  });
});

describe('the response', () => {
  test('counts the records of each store when all are stored', () => {
    expect(ingestOutcome([memory, magnetic, memory])).toEqual({
      kind: 'ingested',
      memoryStore: 2,
      magneticStore: 1,
      repeated: 0,
    });
  });

  test('lists the rejected records by their index', () => {
    const older: RecordOutcome = { kind: 'rejected', reason: 'version', existingVersion: 2n };
    expect(ingestOutcome([memory, rejected, older])).toEqual({
      kind: 'rejected',
      rejected: [
        { recordIndex: 1, reason: 'too old' },
        { recordIndex: 2, reason: 'version', existingVersion: 2n },
      ],
      repeated: 0,
    });
  });
});
