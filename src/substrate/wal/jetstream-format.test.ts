import { describe, expect, it } from 'vitest';
import {
  type Batch,
  decodeMessage,
  encodeMessage,
  type Fence,
  LANE_START,
} from './jetstream-format.ts';

const batch: Batch = {
  kind: 'entries',
  epoch: 2 ** 40 + 3,
  waypoint: { kept: 5, position: 2 ** 33, epoch: 7, number: 8, index: 9, chain: 10 },
  number: 2 ** 35,
  index: 2 ** 34,
  chain: 2 ** 32 - 1,
  entries: [Uint8Array.of(1, 2, 3), new Uint8Array(), Uint8Array.of(4)],
};

describe('message of a lane', () => {
  it('is read as it was written', () => {
    const fence: Fence = { kind: 'fence', epoch: 0, waypoint: LANE_START };
    const pieces = [{ kind: 'piece' } as const, { kind: 'last piece' } as const];
    for (const message of [batch, fence, ...pieces.map((kind) => ({ ...batch, ...kind }))]) {
      expect(decodeMessage(encodeMessage(message))).toEqual(message);
    }
  });

  it('says so when any byte of it is different', () => {
    const bytes = encodeMessage(batch);
    for (const at of bytes.keys()) {
      const damaged = Uint8Array.from(bytes);
      damaged[at]! ^= 16;
      expect(decodeMessage(damaged)).toBeTypeOf('string');
    }
    expect(decodeMessage(bytes.subarray(0, 40))).toBe('the message is incomplete');
    expect(decodeMessage(bytes.subarray(0, -1))).toBe('it does not match its checksum');
  });
});
