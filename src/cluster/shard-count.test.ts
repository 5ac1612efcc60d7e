import { afterEach, expect, test } from 'vitest';
import { InProcessBus } from '../../test/support/components/in-process-bus.ts';
import { newCatalog } from '../../test/support/components/new-catalog.ts';
import { SHARDS_MAX } from '../base/limits/cluster.ts';
import { systemClock } from '../host/clock.ts';
import { systemTimers } from '../host/timers.ts';
import { InMemoryLogs } from '../substrate/wal/api.ts';
import { MEMBER_ROLE, Members } from './members.ts';
import { raiseShardCount } from './shard-count.ts';

let members: Members;
afterEach(() => members.stop());

/** A cluster of two shards, in which heartbeats never become too old. */
async function newCluster() {
  const { catalog, clock, joinMembers } = await newCatalog();
  await catalog.fixShards(2);
  const bus = new InProcessBus(systemTimers);
  const deps = { bus, clock: { ...systemClock, elapsedMs: () => clock.elapsedMs() } };
  const self = { name: 'new', zone: 'a', url: '' };
  members = new Members({
    ...deps,
    timers: systemTimers,
    self,
    owned: () => new Map(),
    held: () => [],
  });
  joinMembers(members);
  const logs = new InMemoryLogs();
  const logName = (shard: number) => `shard-${shard}`;
  const raise = (total: number) =>
    raiseShardCount(total, { catalog, members, logs, logName, untilOwned: async () => {} });
  return { catalog, bus, logs, raise };
}

test('only the WALs of the new shards are opened, and a retry changes nothing', async () => {
  const { catalog, logs, raise } = await newCluster();
  await raise(4);
  await raise(4);
  expect(await logs.list()).toEqual(['shard-2', 'shard-3']);
  expect(catalog.state).toMatchObject({ shards: 4, earlierShards: [{ shards: 2 }] });
});

test('the number of shards can neither fall nor exceed the limit', async () => {
  const { raise } = await newCluster();
  await expect(raise(1)).rejects.toThrow('has 2 shards, and their number cannot be lowered');
  await expect(raise(SHARDS_MAX + 1)).rejects.toThrow(`at most ${SHARDS_MAX} shards`);
});

test('no shard is added while a member that could not read the record is live', async () => {
  const { catalog, bus, logs, raise } = await newCluster();
  bus.beat({ role: MEMBER_ROLE, member: 'old', status: { recordsFormat: 5 } });
  await expect(raise(3)).rejects.toThrow('until these members are upgraded: old.');
  expect([catalog.state.shards, await logs.list()]).toEqual([2, []]);
});
