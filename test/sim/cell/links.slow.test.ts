/** Lasting failures of the links between zones, and of one member's dependencies. */
import { expect, test } from 'vitest';
import { testScale } from '../../harness/scale.ts';
import { testSeed } from '../../support/test-seed.ts';
import { scriptedCell } from './scripted-cell.ts';
import { nameOf, ZONES } from './sim-cell.ts';
import { endpointOf } from './sim-gateway.ts';
import type { LinkFailure } from './sim-network.ts';
import { SimSdk } from './sim-sdk.ts';

const LINKS = ZONES.flatMap((from) => ZONES.filter((to) => to !== from).map((to) => from + to));
const SETTLED_MS = 10_000;
const LONG = 900_000;

async function watchedCell() {
  const { ground, cell, time, random } = await scriptedCell();
  let door = 'm-a';
  const endpoint = () => endpointOf(ground.network, door);
  const sdk = new SimSdk({ time, random, endpoint, trace: () => {} });
  const run = (sql: string) => sdk.execute(sql, sdk.newToken());
  let rows = 0;
  const wait = (ms: number) => time.until(time.sleep(ms), ms + 1000);
  const catalogs = () => cell.members.map(({ stores }) => stores.catalog);
  const newest = () => catalogs().reduce((a, b) => (b.position > a.position ? b : a)).state;
  const problems = () =>
    cell.members.flatMap(({ name, stores }) => (stores.rows.problem() ? name : [])).sort();
  await time.until(run('CREATE SCHEMA sim'), LONG);
  await time.until(run('CREATE TABLE sim.links (time timestamp, host varchar, v bigint)'), LONG);
  return {
    ground,
    cell,
    time,
    random,
    wait,
    problems,
    /** Returns the client, which now talks to this member. */
    at(member: string) {
      door = member;
      return sdk;
    },
    /** Writes a row at the member, and reads it back. That needs the owners of all shards. */
    async expectServing(member: string, what: string) {
      door = member;
      const serve = async () => {
        await run(`INSERT INTO sim.links (time, host, v) VALUES (now(), 'h', ${++rows})`);
        return await sdk.query('SELECT max(v) FROM sim.links');
      };
      const answer = await time.until(serve(), 3000).catch((error: Error) => error.message);
      expect(answer, `${member} with ${what}`).toEqual([[`${rows}`]]);
    },
    owners: () => [...new Set(newest().owners.values())].sort(),
    /** It changes with every takeover. */
    epochs: () => [...newest().epochs].filter(([key]) => key.startsWith('shard')).join(),
  };
}

test.each<LinkFailure | 'both'>(['all', 'ports', 'both'])(
  `while two zones reach each other, shards find an owner and keep it: %s (seed ${testSeed})`,
  async (kind) => {
    const { ground, random, wait, epochs, owners, problems, expectServing } = await watchedCell();
    const sets = Array.from({ length: 2 ** LINKS.length - 1 }, (_, at) =>
      LINKS.filter((_, link) => (at + 1) & (1 << link)),
    );
    const pairsIn = (failed: readonly string[]) =>
      LINKS.filter((link) => ![link, link[1]! + link[0]].some((each) => failed.includes(each)));
    const working = sets.filter((failed) => pairsIn(failed).length > 0);
    const count = Math.ceil(working.length * Math.min(1, testScale));
    for (let round = 0; round < count; round++) {
      const failed = working.splice(random.integer(working.length), 1)[0]!;
      ground.leaderZone = ZONES[random.integer(ZONES.length)]!;
      await wait(9000);
      const failures = failed.map((link) => {
        const failure = kind === 'both' ? (random.integer(2) === 0 ? 'all' : 'ports') : kind;
        ground.network.failLink(link[0]!, link[1]!, failure);
        return `${link} ${failure}`;
      });
      const what = `${failures.join(', ')}; the leader is in ${ground.leaderZone}`;
      await wait(SETTLED_MS);
      const settled = epochs();
      for (const owner of owners()) await expectServing(owner, what);
      await wait(SETTLED_MS);
      const ready = ZONES.map(nameOf).filter((name) => !problems().includes(name));
      expect(ready, what).not.toEqual([]);
      for (const member of ready) await expectServing(member, what);
      expect(epochs(), what).toBe(settled);
      ground.network.heal();
    }
  },
  LONG,
);

test('two members that reach the log but hear nobody stop taking shards from each other', async () => {
  const { ground, cell, wait, epochs } = await watchedCell();
  cell.kill('a');
  ground.network.failLink('b', 'c', 'all');
  ground.network.failLink('c', 'b', 'all');
  await wait(60_000);
  const seen = new Set<string>();
  for (let second = 0; second < 60; second++, await wait(1000)) seen.add(epochs());
  expect(seen.size).toBeLessThanOrEqual(3);
});

test('a member whose port fails again and again gets no shards back in between', async () => {
  const { ground, wait, owners } = await watchedCell();
  const regained = [];
  for (let round = 0; round < 4; round++) {
    for (const from of ['a', 'c']) ground.network.failLink(from, 'b', 'ports');
    await wait(SETTLED_MS);
    expect(owners()).toEqual(['m-c']);
    ground.network.heal();
    await wait(15_000);
    regained.push(owners().includes('m-b'));
  }
  expect(regained).toEqual([true, true, false, false]);
});

test('a member that alone has lost the store is not ready, and gives up its shards', async () => {
  const { ground, wait, owners, problems } = await watchedCell();
  await wait(SETTLED_MS);
  ground.network.cut('m-b', 'store');
  await wait(SETTLED_MS);
  expect([problems(), owners()]).toEqual([['m-b'], ['m-c']]);
  for (const zone of ZONES) ground.network.cut(nameOf(zone), 'store');
  await wait(SETTLED_MS);
  expect(problems()).toEqual([]);
});

test('members stay ready while the metadata log elects a leader, but not without NATS', async () => {
  const { ground, time, wait, problems, epochs } = await watchedCell();
  await wait(SETTLED_MS);
  const before = epochs();
  ground.nats.stream('metadata').awayUntilMs = time.nowMs + 9000;
  for (let step = 0; step < 30; step++, await wait(500)) expect(problems()).toEqual([]);
  expect(epochs()).toBe(before);
  ground.nats.elect(() => true, time.nowMs + 15_000);
  await wait(SETTLED_MS);
  expect(problems()).toEqual(ZONES.map(nameOf));
  await wait(SETTLED_MS);
  expect(problems()).toEqual([]);
});

test('a deletion waits for a member that only a third one hears', async () => {
  const { ground, cell, time, wait, at } = await watchedCell();
  ground.network.failLink('b', 'c', 'all');
  ground.network.failLink('c', 'b', 'all');
  await wait(SETTLED_MS);
  ground.network.overlooked = 'm-c';
  ground.network.isOverlookedHeard = true;
  const table = { DatabaseName: 'sim', TableName: 'links' };
  await time.until(at('m-b').call('DeleteTable', table), 5000);
  const { catalog } = cell.members.find(({ name }) => name === 'm-c')!.stores;
  expect(catalog.own.findTable({ database: 'sim', table: 'links' })).toBeUndefined();
});
