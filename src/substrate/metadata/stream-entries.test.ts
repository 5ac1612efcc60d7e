import { describe, expect, it } from 'vitest';
import type { LogIndex } from '../../base/brand.ts';
import { METADATA_CACHED_BYTES_MAX } from '../../base/limits/substrate.ts';
import { ReplicaDiverged, StreamEntries } from './stream-entries.ts';

const at = (index: number) => index as LogIndex;

/** Reads messages that are written as `position append after`. */
function read(messages: readonly string[], from = 1): StreamEntries {
  const entries = new StreamEntries();
  entries.trimmed(from);
  for (const [number, text] of messages.entries()) {
    const [position, append = '', after = ''] = text.split(' ');
    const payload = new TextEncoder().encode(append);
    entries.add({
      sequence: from + number,
      position: at(Number(position)),
      append,
      after,
      payload,
    });
  }
  return entries;
}

const appends = (entries: StreamEntries) => {
  const found: string[] = [];
  for (let index = entries.first; index < entries.next; index = at(index + 1)) {
    found.push(entries.at(index)?.append ?? '?');
  }
  return found;
};

describe('entries of a stream', () => {
  it('are those that came first to their position', () => {
    const entries = read(['0 a', '1 b a', '1 c a', '0 a', '2 d b', '1 c a', '3 e d']);
    expect(appends(entries)).toEqual(['a', 'b', 'd', 'e']);
    expect([entries.next, entries.sequence, entries.newest]).toEqual([4, 7, 'e']);
    expect(entries.at(at(2))?.sequence).toBe(5);
  });

  it('are numbered by the first message when older ones are gone', () => {
    const entries = read(['7 h g', '8 i h', '8 j h'], 100);
    expect([entries.first, entries.next, entries.sequence]).toEqual([7, 9, 102]);
    entries.trimmed(101);
    expect([entries.first, appends(entries)]).toEqual([8, ['i']]);
    expect(entries.at(at(7))).toBeUndefined();
  });

  it('begin with the first that another one follows', () => {
    const entries = read(['7 x g', '8 y h', '9 j i', '8 z h', '10 k j'], 100);
    expect([entries.first, appends(entries)]).toEqual([9, ['j', 'k']]);
    expect(appends(read(['0 x', '1 b a', '2 c b'], 2))).toEqual(['b', 'c']);
    expect(() => read(['7 h g', '8 i h', '9 k j'], 100)).toThrow(ReplicaDiverged);
  });

  it.each([
    ['lacks an entry', ['0 a', '2 c b']],
    ['has another entry than the next writer saw', ['0 a', '1 x a', '2 c b']],
  ])('are not read from a replica that %s', (_, messages) => {
    expect(() => read(messages)).toThrow(ReplicaDiverged);
  });

  it('keep the payloads of the newest, as far as there is room', () => {
    const entries = new StreamEntries();
    const payload = Buffer.alloc(METADATA_CACHED_BYTES_MAX / 4, 'abc');
    for (let i = 0; i < 6; i++) {
      const [append, after] = [`${i}`, i === 0 ? '' : `${i - 1}`];
      entries.add({ sequence: i + 1, position: at(i), append, after, payload });
    }
    const kept = () => [0, 1, 2, 3, 4, 5].filter((i) => entries.at(at(i))?.payload);
    expect(kept()).toEqual([2, 3, 4, 5]);
    entries.trimmed(5);
    const more = { sequence: 7, position: at(6), append: '6', after: '5', payload };
    expect(entries.add(more)).toBe(true);
    expect(kept()).toEqual([4, 5]);
    expect(payload.equals(entries.at(at(6))!.payload!)).toBe(true);
  });

  it('do not keep the other messages that arrived in the same buffer', () => {
    const entries = new StreamEntries();
    const payload = Buffer.alloc(65_536, 'ab').subarray(101, 104);
    entries.add({ sequence: 1, position: at(0), append: 'a', after: '', payload });
    const kept = entries.at(at(0))!.payload!;
    expect([Buffer.from(kept).toString(), kept.buffer.byteLength]).toEqual(['bab', 3]);
  });
});
