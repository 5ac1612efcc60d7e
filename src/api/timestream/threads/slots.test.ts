/** Runs both ends of the slots in one thread, with messages cloned as between two. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { plainRequest, print, told } from '../../../../test/support/inputs/requests.ts';
import { THREAD_WRITE_BODIES_BYTES_MAX } from '../../../base/limits/requests.ts';
import { DecodedWrite } from '../write-records/decoded-write.ts';
import { readGeneral } from '../write-records/general-reader.ts';
import { SlotReader } from './slot-reader.ts';
import { SlotWriter } from './slot-writer.ts';

class BothEnds {
  readonly writer = new SlotWriter();
  readonly #reader = new SlotReader(() => {});

  clearCaches(): void {
    this.writer.clearCaches();
    this.#reader.forgetWords();
  }

  /** The request as the main thread gets it; undefined if it is left to the main thread. */
  read(json: string): unknown {
    const body = Buffer.from(json);
    const filled = this.writer.fill(body);
    if (filled === undefined) return undefined;
    // The main thread must not depend on the thread's own buffer.
    body.fill(0);
    const decoded = this.#reader.read(structuredClone(filled));
    const result = told(decoded);
    decoded.release();
    this.writer.release(filled.slot);
    return result;
  }
}

function expected(json: string): unknown {
  const decoded = new DecodedWrite();
  readGeneral(Buffer.from(json), decoded);
  return told(decoded);
}

function requestOf(records: number, measures: number, host = 'a'): string {
  const values = Array.from({ length: measures }, (_, i) => ({
    Name: `m${i}`,
    Value: `${i}.5`,
    Type: i % 10 === 9 ? 'VARCHAR' : 'DOUBLE',
  }));
  const Records = Array.from({ length: records }, (_, i) => ({
    Dimensions: [{ Name: 'host', Value: `${host}${i}` }],
    MeasureName: 'cpu',
    MeasureValueType: 'MULTI',
    MeasureValues: values,
    Time: `${1_700_000_000_000 + i}`,
  }));
  return JSON.stringify({ DatabaseName: 'd', TableName: 't', Records });
}

describe('the slots of a request thread', () => {
  test('pass on what the general reader reads', async () => {
    const ends = new BothEnds();
    let decoded = 0;
    await fc.assert(
      fc.property(plainRequest, (json) => {
        const text = print(json, { draw: () => 0, odd: false });
        const result = ends.read(text);
        if (result === undefined) return;
        decoded++;
        expect(result).toEqual(expected(text));
      }),
      { numRuns: 1000 },
    );
    expect(decoded).toBeGreaterThan(500);
  });

  test('number series from the start after the caches are emptied', () => {
    const ends = new BothEnds();
    for (const host of ['a', 'b', 'a', 'c', 'd', 'a']) {
      if (host === 'c') ends.clearCaches();
      const text = requestOf(30, 2, host);
      expect(ends.read(text)).toEqual(expected(text));
    }
  });

  test('grow for larger requests, even for one that is then left to the main thread', () => {
    const ends = new BothEnds();
    const large = requestOf(100, 60);
    const odd = large.replace(/\}$/, ',"Odd":1}');
    for (const text of [requestOf(1, 1), odd, large, large, requestOf(2, 3), large]) {
      expect(ends.read(text)).toEqual(text === odd ? undefined : expected(text));
    }
  });

  test('decline requests beyond their memory, until one is released', () => {
    const { writer } = new BothEnds();
    const body = Buffer.from(requestOf(1, 1).padEnd(2 ** 20));
    for (let bytes = 0; bytes < THREAD_WRITE_BODIES_BYTES_MAX; bytes += body.length) {
      expect(writer.fill(body)).toBeDefined();
    }
    expect(writer.fill(body)).toBeUndefined();
    writer.release(3);
    expect(writer.fill(body)).toMatchObject({ slot: 3 });
  });
});
