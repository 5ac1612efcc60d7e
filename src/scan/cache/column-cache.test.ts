import { expect, test } from 'vitest';
import { Requester } from '../../magnetic/api.ts';
import { createMemoryStore } from '../../memory/api.ts';
import type { ColumnRequest } from '../../operators/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import { CacheSpace } from './cache-space.ts';
import { ColumnCache } from './column-cache.ts';

const COLUMN_BYTES = 8192;

function requestOf(key: string, ...ids: readonly number[]): ColumnRequest {
  const object = { key, rows: 1024, columns: [1, 2, 3], dimensions: [] } as unknown as TileObject;
  return {
    object,
    columns: ids.map((columnId) => ({ kind: 'measure', columnId, type: 'double' })),
  };
}

function open(columnsMax: number, whilePacking = (): void => {}) {
  const memory = createMemoryStore({ memoryLimitBytes: 2 ** 26 });
  const packed: string[] = [];
  const failures: unknown[] = [];
  const cache = new ColumnCache(
    {
      memory,
      magnetic: {
        path: (key) => key,
        hasBeenRead: () => true,
        withFiles: (_reads, _options, read) => read(undefined),
      },
      async pack({ path }) {
        packed.push(path);
        whilePacking();
        const chunks = [new Uint8Array(COLUMN_BYTES)];
        return { kind: 'double', values: 1024, texts: 0, chunks, pages: [] };
      },
      onFailed: (error) => failures.push(error),
    },
    new CacheSpace({ bytesMax: columnsMax * COLUMN_BYTES }),
    new Requester('background'),
  );
  const scan = async (times: number, ...requests: readonly ColumnRequest[]): Promise<void> => {
    for (let run = 0; run < times; run++) {
      cache.want(requests);
      await cache.queue.settled();
    }
  };
  return { cache, memory, packed, failures, scan };
}

test('a column is loaded after its second request, and no other one with it', async () => {
  const { cache, packed, scan } = open(4);
  await scan(1, requestOf('a', 1));
  expect(packed).toEqual([]);
  await scan(1, requestOf('a', 1, 2));
  expect(packed).toEqual(['a']);
  expect(cache.find(requestOf('a', 1, 99)).hasAll).toBe(true);
  expect(cache.find(requestOf('a', 1, 2)).hasAll).toBe(false);
});

test('a new object joins its cached neighbours at once', async () => {
  const { packed, scan } = open(4);
  await scan(2, requestOf('a', 1), requestOf('b', 1));
  await scan(1, requestOf('a', 1), requestOf('b', 1), requestOf('c', 1));
  expect(packed).toEqual(['a', 'b', 'c']);
});

test('scans that would evict themselves or each other load nothing', async () => {
  const { packed, scan } = open(2);
  await scan(3, requestOf('a', 1, 2, 3));
  for (const key of 'abcabcabc') await scan(1, requestOf(key, 1));
  expect(packed).toEqual([]);
});

test('the least recently used column is evicted, and freed after its last reader', async () => {
  const { cache, memory, scan } = open(2);
  await scan(2, requestOf('a', 1), requestOf('b', 1));
  cache.find(requestOf('a', 1));
  const pin = memory.blocks.pin();
  await scan(2, requestOf('c', 1));
  expect([...'abc'].filter((key) => cache.find(requestOf(key, 1)).hasAll)).toEqual(['a', 'c']);
  expect(memory.usage().remoteBytes).toBe(3 * COLUMN_BYTES);
  pin.release();
  expect(memory.usage().remoteBytes).toBe(cache.bytes);
});

test('nothing remains of an object that is retired while it is packed', async () => {
  const opened = open(4, () => opened.cache.forget('a'));
  await opened.scan(2, requestOf('a', 1, 2));
  expect(opened.packed).toEqual(['a']);
  expect(opened.memory.usage().remoteBytes).toBe(0);
});

test('a failure is reported, and the column has to be requested twice again', async () => {
  const { failures, scan } = open(4, () => expect.fail('damaged'));
  await scan(3, requestOf('a', 1));
  expect(failures).toHaveLength(1);
});
