/** Runs both ends of a decoding thread in one thread, with messages cloned as between two. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { plainRequest, print, told } from '../../../../test/support/requests.ts';
import { signedHeaders } from '../../../../test/support/sign.ts';
import { seriesCaches } from '../../../host/series-cache-limits.ts';
import { DecodedWrite } from '../../../ingest/api.ts';
import { readGeneral } from '../write-records/general-reader.ts';
import { OrderDecoder } from './order-decoder.ts';
import type { ClaimedKey, DecodeResult } from './protocol.ts';
import { RequestSlot } from './request-slot.ts';
import { WordReader } from './words.ts';

const HEAD = { method: 'POST', url: '/', headers: {} };

class OneThread {
  readonly #decoder: OrderDecoder;
  #words = new WordReader();
  readonly #places = [new RequestSlot(0), new RequestSlot(1)];
  #next = 0;

  readonly #key: ClaimedKey | undefined;

  /** With a key, requests need its signature. */
  constructor(key?: ClaimedKey) {
    this.#key = key;
    this.#decoder = new OrderDecoder({ verifies: key !== undefined });
  }

  clearCaches(): void {
    this.#decoder.clearCaches();
    this.#words = new WordReader();
  }

  decode(body: Uint8Array, head = HEAD): DecodeResult | DecodedWrite {
    const at = this.#places[this.#next++ % 2] as RequestSlot;
    const key = this.#key;
    const order = { slotId: at.number, memory: at.fill(body), bodyBytes: body.length, head, key };
    const result = structuredClone(this.#decoder.decode(structuredClone(order), Date.now()));
    if (result.kind !== 'decoded') return result;
    if (result.words !== undefined)
      this.#words.learn(
        result.words,
        seriesCaches.open(() => {}),
      );
    at.clear();
    return at.decoded(result, this.#words, body.length);
  }
}

function expected(json: string): unknown {
  const decoded = new DecodedWrite();
  readGeneral(Buffer.from(json), decoded);
  return told(decoded);
}

/** The request as the main thread gets it; throws when it was left to the main thread. */
function read(thread: OneThread, json: string): unknown {
  const decoded = thread.decode(Buffer.from(json));
  if (decoded instanceof DecodedWrite) return told(decoded);
  throw new Error(`the request is ${decoded.kind}`);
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

describe('a decoding thread', () => {
  test('brings over what the general reader reads', () => {
    const thread = new OneThread();
    let read = 0;
    fc.assert(
      fc.property(plainRequest, (json) => {
        const text = print(json, { draw: () => 0, odd: false });
        const decoded = thread.decode(Buffer.from(text));
        if (!(decoded instanceof DecodedWrite)) return;
        read++;
        expect(told(decoded)).toEqual(expected(text));
      }),
      { numRuns: 1000 },
    );
    expect(read).toBeGreaterThan(500);
  });

  test('begins to number series anew when there are too many', () => {
    const thread = new OneThread();
    for (const host of ['a', 'b', 'a', 'c', 'd', 'a']) {
      if (host === 'c') thread.clearCaches();
      const text = requestOf(30, 2, host);
      expect(read(thread, text)).toEqual(expected(text));
    }
  });

  test('brings over more than its memory had room for', () => {
    const thread = new OneThread();
    const large = requestOf(100, 60);
    expect(large.length).toBeGreaterThan(128 * 1024);
    // The cells move for a large request, which is then left alone as its form is unusual.
    const odd = large.replace(/\}$/, ',"Odd":1}');
    for (const text of [requestOf(1, 1), odd, large, large, requestOf(2, 3), large]) {
      if (text === odd) expect(thread.decode(Buffer.from(odd))).toMatchObject({ kind: 'unread' });
      else expect(read(thread, text)).toEqual(expected(text));
    }
  });

  test('checks the signature before it reads', () => {
    const keys = { url: 'http://localhost:8453', accessKeyId: 'AK', secretAccessKey: 'secret' };
    const body = Buffer.from(requestOf(3, 2));
    const headers = signedHeaders(keys, 'Timestream_20181101.WriteRecords', body);
    const thread = new OneThread({ id: 'AK', secret: 'secret' });
    expect(thread.decode(body, { ...HEAD, headers })).toBeInstanceOf(DecodedWrite);
    body[body.length - 5]! ^= 1;
    const refusal = { kind: 'refused', name: 'InvalidSignatureException' };
    expect(thread.decode(body, { ...HEAD, headers })).toMatchObject(refusal);
  });
});
