/** Tests that every follower of a log has to pass. */
import { describe, expect, it } from 'vitest';
import type { LogIndex } from '../../../src/base/brand.ts';
import { type FollowedLogs, type LogFollower, LogTrimmed } from '../../../src/substrate/wal/api.ts';

/** `create` returns new logs. */
export function describeFollower(name: string, create: () => Promise<FollowedLogs>): void {
  describe(`a follower of a log ${name}`, () => {
    it('reads existing entries, then each new entry as it is appended', async () => {
      const logs = await create();
      const log = await logs.open('shard-0', { writer: 'a' });
      await log.append(text('a'));
      await log.append(text('b'));
      const follower = await logs.follow('shard-0');
      const seen = take(follower, 0, 4);
      await log.append(text('c'));
      await log.append(text('d'));
      expect(await seen).toEqual(['0:a', '1:b', '2:c', '3:d']);
      expect(await take(follower, 2, 2)).toEqual(['2:c', '3:d']);
      await follower.close();
    });

    it('does not fence, and reads the entries of successive owners', async () => {
      const logs = await create();
      const follower = await logs.follow('shard-0');
      const seen = take(follower, 0, 3);
      const old = await logs.open('shard-0', { writer: 'a' });
      await old.append(text('old'));
      await old.append(text('still mine'));
      const fresh = await logs.open('shard-0', { writer: 'b' });
      await expect(old.append(text('stale'))).rejects.toThrow();
      await fresh.append(text('new'));
      expect(await seen).toEqual(['0:old', '1:still mine', '2:new']);
      await follower.close();
    });

    it('reports the bounds of the log, even if it does not exist yet', async () => {
      const logs = await create();
      const follower = await logs.follow('shard-0');
      expect(await follower.bounds()).toEqual({ first: 0, durable: 0 });
      expect(await logs.list()).toEqual([]);
      const log = await logs.open('shard-0', { writer: 'a' });
      for (let i = 0; i < 30; i++) await log.append(new Uint8Array(1000));
      await log.trim(20 as LogIndex);
      expect(await follower.bounds()).toEqual({ first: log.first, durable: 30 });
      await follower.close();
    });

    it('reports that the next entry was truncated, and resumes at the first retained one', async () => {
      const logs = await create();
      const log = await logs.open('shard-0', { writer: 'a' });
      for (let i = 0; i < 30; i++) await log.append(new Uint8Array(1000));
      await log.trim(30 as LogIndex);
      const follower = await logs.follow('shard-0');
      await expect(take(follower, 0, 1)).rejects.toBeInstanceOf(LogTrimmed);
      const { first } = await follower.bounds();
      await log.append(text('on'));
      expect((await take(follower, first, 31 - first)).at(-1)).toBe('30:on');
      await follower.close();
    });

    it('ends its readers when closed, and can be closed twice', async () => {
      const logs = await create();
      const log = await logs.open('shard-0', { writer: 'a' });
      await log.append(text('a'));
      const follower = await logs.follow('shard-0');
      const seen = take(follower, 0, 2);
      await Promise.all([follower.close(), follower.close()]);
      expect((await seen).length).toBeLessThan(2);
      await expect(follower.bounds()).rejects.toThrow();
    });
  });
}

/** Reads `count` entries, or fewer when the follower is closed before. */
async function take(follower: LogFollower, from: number, count: number): Promise<string[]> {
  const found: string[] = [];
  for await (const { index, payload } of follower.entries(from as LogIndex)) {
    found.push(`${index}:${Buffer.from(payload).toString()}`);
    if (found.length === count) break;
  }
  return found;
}

function text(value: string): Uint8Array {
  return new TextEncoder().encode(value);
}
