import { describe, expect, it } from 'vitest';
import { describeFollower } from '../../../test/support/contracts/log-follower-contract.ts';
import type { LogIndex } from '../../base/brand.ts';
import { InMemoryLogs, LogTrimmed } from './api.ts';

describeFollower('in memory', async () => new InMemoryLogs());

describe('a follower of a log in memory', () => {
  it('says so when the log is trimmed beyond where it has read to', async () => {
    const logs = new InMemoryLogs();
    const log = await logs.open('shard-0', { writer: 'a' });
    for (const entry of ['a', 'b', 'c']) await log.append(Buffer.from(entry));
    const follower = await logs.follow('shard-0');
    const slow = follower.entries(0 as LogIndex)[Symbol.asyncIterator]();
    expect((await slow.next()).value).toMatchObject({ index: 0 });
    await log.trim(3 as LogIndex);
    await expect(slow.next()).rejects.toBeInstanceOf(LogTrimmed);
    await follower.close();
  });
});
