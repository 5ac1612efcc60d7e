import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SharedArena } from '../chunks/arena.ts';
import { InternCursor, InternTable } from './intern-table.ts';

function keyOf({ buffer }: ArrayBufferView, hash: number) {
  return { view: new DataView(buffer), from: 0, length: buffer.byteLength, hash };
}

describe('an intern table', () => {
  const arena = new SharedArena();

  it('numbers byte strings as a Map would, even if their hashes collide', async () => {
    const string = fc
      .tuple(fc.constantFrom(0, 1, 60, 200, 1023, 70_000), fc.nat(30))
      .map(([length, last]) => new Uint8Array(length).fill(last, -1));
    await fc.assert(
      fc.property(fc.array(string, { maxLength: 80, size: 'max' }), (strings) => {
        const table = new InternTable(arena);
        const cursor = new InternCursor(arena.slabs);
        const ids = new Map<string, number>();
        for (const bytes of strings) {
          const key = `${bytes.length} ${bytes.at(-1)}`;
          const hash = -(bytes.length % 3);
          expect(table.find(keyOf(bytes, hash))).toBe(ids.get(key) ?? -1);
          if (!ids.has(key)) ids.set(key, table.add(keyOf(bytes, hash)));
        }
        for (const [key, id] of ids) {
          cursor.seek(table.directory, id);
          const stored = arena.slabs.u8[cursor.slab]!.subarray(
            cursor.from,
            cursor.from + cursor.length,
          );
          expect(`${stored.length} ${stored.at(-1)}`).toBe(key);
        }
        table.retireAll();
        expect(arena.usedBytes).toBe(0);
      }),
      { numRuns: 30 },
    );
  });

  it('finds every string at every stage of its growth', () => {
    const table = new InternTable(arena);
    const bytesOf = (value: number) => new Uint8Array(Int32Array.of(value).buffer);
    for (let value = 0; value < 5000; value++) {
      table.add(keyOf(bytesOf(value), value * 31));
      for (const earlier of [0, value >> 1, value]) {
        expect(table.find(keyOf(bytesOf(earlier), earlier * 31))).toBe(earlier);
      }
    }
    table.retireAll();
    expect(arena.usedBytes).toBe(0);
  });

  it('keeps an old directory valid for its readers while it grows', () => {
    const table = new InternTable(arena);
    const add = (value: number) => table.add(keyOf(Int32Array.of(value), value));
    add(70);
    const pin = arena.pin();
    const { directory } = table;
    for (let value = 100; value < 20_000; value++) add(value);
    expect(table.directory).not.toBe(directory);
    const cursor = new InternCursor(arena.slabs);
    cursor.seek(directory, 0);
    expect(arena.slabs.i32[cursor.slab]![cursor.from / 4]).toBe(70);
    arena.unpin(pin);
    table.retireAll();
  });
});
