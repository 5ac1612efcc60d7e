import { expect, test } from 'vitest';
import { CountedLogs } from '../../../test/support/components/counted-logs.ts';
import type { LogIndex } from '../../base/brand.ts';
import { LogClosed } from '../../substrate/wal/api.ts';
import { LogReaders } from './log-readers.ts';

async function setUp() {
  const logs = new CountedLogs();
  const log = await logs.open('shard-0', { writer: 'owner' });
  for (let at = 0; at < 3; at++) await log.append(Uint8Array.of(at));
  const readers = new LogReaders(logs);
  const read = async (at: number) => (await readers.read('shard-0', at as LogIndex).next()).value;
  return { logs, readers, read };
}

test('a read that continues the last one uses its follower', async () => {
  const { logs, readers, read } = await setUp();
  for (const index of [0, 1, 2]) expect(await read(index)).toMatchObject({ index });
  expect(logs.followed).toBe(1);
  expect(await read(0)).toMatchObject({ index: 0 });
  expect([logs.followed, logs.unclosed]).toEqual([2, 1]);
  await readers.close();
  expect(logs.unclosed).toBe(0);
});

test('a backup that outlives its leadership leaves no follower open', async () => {
  const { logs, readers, read } = await setUp();
  const begun = expect(read(0)).rejects.toThrow(LogClosed);
  await readers.close();
  await begun;
  await expect(read(1)).rejects.toThrow(LogClosed);
  expect(logs.unclosed).toBe(0);
});

test('reads that begin together leave only one follower open', async () => {
  const { logs, read } = await setUp();
  await Promise.all([read(0), read(2)]);
  expect(logs.unclosed).toBe(1);
});
