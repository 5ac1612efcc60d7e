/** Tests that every implementation of objects has to pass. */
import { describe, expect, it } from 'vitest';
import { type Disk, readWhole, writeWhole } from '../../../src/host/files/disk.ts';
import { checkObjectKey, type RangedObjects } from '../../../src/substrate/objects/api.ts';
import { seededRandom } from '../seeded-random.ts';

export interface ObjectsUnderTest {
  readonly objects: RangedObjects;
  /** The disk and the folder in which the test may create files. */
  readonly disk: Disk;
  readonly directory: string;
}

/** `create` returns a store without objects. */
export function describeObjects(name: string, create: () => Promise<ObjectsUnderTest>): void {
  describe(`objects ${name}`, () => {
    it('returns a stored object', async () => {
      const { objects } = await create();
      expect(await objects.putIfAbsent('tiles/7/a.parquet', text('body'))).toBe('stored');
      expect(await objects.get('tiles/7/a.parquet')).toEqual(text('body'));
      expect(await objects.getRange('tiles/7/a.parquet', 1, 2)).toEqual(text('od'));
      expect(await objects.getRange('tiles/7/a.parquet', 2, 9)).toEqual(text('dy'));
      expect(await objects.getRange('tiles/7/b.parquet', 0, 1)).toBeUndefined();
    });

    it('keeps the first of two puts under one key', async () => {
      const { objects } = await create();
      const puts = ['one', 'two'].map((body) => objects.putIfAbsent('k', text(body)));
      expect((await Promise.all(puts)).toSorted()).toEqual(['present', 'stored']);
      const kept = await objects.get('k');
      expect(await objects.putIfAbsent('k', text('three'))).toBe('present');
      expect(await objects.get('k')).toEqual(kept);
    });

    it('returns undefined for a missing key', async () => {
      const { objects } = await create();
      expect(await objects.get('no/such/key')).toBeUndefined();
    });

    it('lists keys by prefix, in key order rather than directory order', async () => {
      const { objects } = await create();
      const keys = ['a/x', 'a-b', 'a.c', 'a/y/z', 'b/1', 'a0'];
      for (const key of keys) await objects.putIfAbsent(key, text(key));
      expect(await listed(objects, '')).toEqual(['a-b', 'a.c', 'a/x', 'a/y/z', 'a0', 'b/1']);
      expect(await listed(objects, 'a/')).toEqual(['a/x', 'a/y/z']);
      expect(await listed(objects, 'a/y/z')).toEqual(['a/y/z']);
      expect(await listed(objects, 'none/')).toEqual([]);
      expect(await objects.bytesOf('a/')).toBe('a/x'.length + 'a/y/z'.length);
    });

    it('deletes objects, and ignores missing ones', async () => {
      const { objects } = await create();
      await objects.putIfAbsent('k', text('body'));
      await objects.delete('k');
      await objects.delete('k');
      expect(await objects.get('k')).toBeUndefined();
      expect(await listed(objects, '')).toEqual([]);
    });

    it('takes ownership of a file, whatever the outcome', async () => {
      const { objects, disk, directory } = await create();
      for (const [body, outcome] of [
        ['first', 'stored'],
        ['second', 'present'],
      ] as const) {
        await writeWhole(disk, `${directory}/made`, text(body));
        expect(await objects.putFileIfAbsent('taken', `${directory}/made`)).toBe(outcome);
        await expect(readWhole(disk, `${directory}/made`)).rejects.toMatchObject({
          code: 'ENOENT',
        });
      }
      expect(await objects.get('taken')).toEqual(text('first'));
    });

    it('downloads an object to a file, and creates no file for a missing object', async () => {
      const { objects, disk, directory } = await create();
      const body = seededRandom(7).bytes(3_000_000);
      await objects.putIfAbsent('k', body);
      expect(await objects.getFile('k', `${directory}/got`)).toBe(true);
      expect(Buffer.from(body).equals(await readWhole(disk, `${directory}/got`))).toBe(true);
      expect(await objects.getFile('no/such/key', `${directory}/none`)).toBe(false);
      await expect(readWhole(disk, `${directory}/none`)).rejects.toMatchObject({ code: 'ENOENT' });
    });

    it('does not share buffers with callers on put or get', async () => {
      const { objects } = await create();
      const body = text('body');
      await objects.putIfAbsent('k', body);
      body.fill(0);
      (await objects.get('k'))?.fill(1);
      expect(await objects.get('k')).toEqual(text('body'));
    });

    it.each(['../x', '/x', 'a//b', 'a/', '', '.hidden', 'a/../b', 'a/.b', 'a b', 'ä', 'a\\b'])(
      'rejects the key %j',
      async (key) => {
        const { objects } = await create();
        expect(() => checkObjectKey(key)).toThrow('not an object key');
        await expect(objects.putIfAbsent(key, text(''))).rejects.toThrow('not an object key');
        await expect(objects.get(key)).rejects.toThrow('not an object key');
        await expect(objects.delete(key)).rejects.toThrow('not an object key');
      },
    );
  });
}

export async function listed(objects: RangedObjects, prefix: string): Promise<string[]> {
  const keys: string[] = [];
  for await (const key of objects.list(prefix)) keys.push(key);
  return keys;
}

export function text(value: string): Uint8Array {
  return new TextEncoder().encode(value);
}
