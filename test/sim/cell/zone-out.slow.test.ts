/** What a cell leaves alone while one of its zones is out. */
import { expect, test } from 'vitest';
import { scriptedCell } from './scripted-cell.ts';

test('an owner in the zone of the new metadata leader keeps its shards until the lost zone is back', async () => {
  const { ground, cell, time } = await scriptedCell();
  const ownersLater = async () => {
    await time.until(time.sleep(20_000), 30_000);
    return [...new Set(cell.members[0]!.stores.catalog.state.owners.values())].sort();
  };
  expect(await ownersLater()).toEqual(['m-b', 'm-c']);
  cell.kill('a');
  ground.leaderZone = 'b';
  expect(await ownersLater()).toEqual(['m-b', 'm-c']);
  await cell.settle();
  expect(await ownersLater()).toEqual(['m-a', 'm-c']);
});

test('a member that returns does not take the shards of owners that it has not heard yet', async () => {
  const { ground, cell, time, random } = await scriptedCell();
  const wait = (ms: number) => time.until(time.sleep(ms), ms + 1000);
  const owners = () => [...cell.members[0]!.stores.catalog.state.owners.values()];
  for (let round = 0; round < 12; round++) {
    await wait(7000);
    expect(owners()).toContain('m-b');
    ground.network.cut('m-b', 'nats');
    await wait(1500 + random.integer(100));
    ground.network.heal();
    await wait(2000);
    expect(owners(), `round ${round}`).not.toContain('m-b');
  }
});
