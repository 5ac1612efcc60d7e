/** Tests how a gateway chooses among members with roles, by where a table's rows are. */
import { expect, onTestFinished, test } from 'vitest';
import { InProcessBus } from '../../test/support/components/in-process-bus.ts';
import { newCatalog } from '../../test/support/components/new-catalog.ts';
import { systemTimers } from '../host/timers.ts';
import { MemberChoice } from './member-choice.ts';
import { MEMBER_ROLE } from './members.ts';
import { serveTableShards } from './table-shards.ts';

const HEAT = { accessKeyId: 'KEY', database: 'iot', table: 'heat' };
const NONE = new Set<string>();
const MEMBERS = {
  'ingest-0': { role: 'ingest', zone: 'a', owns: '0:1', holds: '0,1' },
  'ingest-1': { role: 'ingest', zone: 'b', owns: '1:1', holds: '0,1' },
  'query-0': { role: 'query', zone: 'a', holds: '0' },
  'query-1': { role: 'query', zone: 'a', holds: '1' },
};

/** A gateway in zone a, which has learnt that the table is in shard 1. Its clock stands still. */
async function newChoice(): Promise<MemberChoice> {
  const { catalog, clock } = await newCatalog();
  await catalog.fixShards(2);
  await catalog.own.createDatabase({ name: HEAT.database, region: 'us-east-1' });
  await catalog.own.createTable(HEAT);
  const bus = new InProcessBus(systemTimers);
  serveTableShards({ bus, self: 'ingest-0', catalog, accountOf: () => catalog.own.accountId });
  const choice = new MemberChoice({
    post: expect.unreachable,
    bus,
    clock,
    timers: systemTimers,
    zone: 'a',
  });
  onTestFinished(() => choice.stop());
  for (const [member, status] of Object.entries(MEMBERS)) {
    bus.beat({ role: MEMBER_ROLE, member, status: { ...status, url: member } });
  }
  await expect.poll(() => choice.isEmpty).toBe(false);
  const first = choice.choose(NONE, { workload: 'ingest', table: HEAT })!;
  expect(first.name).toBe('ingest-0');
  choice.accepted(first, HEAT);
  return choice;
}

test("writes go to the owner of the table's shard, unless it has just failed one", async () => {
  const choice = await newChoice();
  const chosen = () => choice.choose(NONE, { workload: 'ingest', table: HEAT })!;
  await expect.poll(() => chosen().name).toBe('ingest-1');
  choice.avoid(chosen());
  expect(chosen().name).toBe('ingest-0');
});

test('queries go to the member with the rows, until it is twice as busy as another', async () => {
  const choice = await newChoice();
  const route = { workload: 'query', table: HEAT } as const;
  const twice = () => [choice.choose(NONE, route)?.name, choice.choose(NONE, route)?.name];
  await expect.poll(twice).toEqual(['query-1', 'query-1']);
  const names = Array.from({ length: 7 }, () => {
    const member = choice.choose(NONE, route)!;
    choice.begin(member, () => {});
    return member.name;
  });
  expect(names.filter((name) => name === 'query-0')).toHaveLength(2);
});
