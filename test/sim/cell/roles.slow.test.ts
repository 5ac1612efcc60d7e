/** Who does what in a cell with roles, as members of each kind come and go. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { MemberRole } from '../../../src/host/config/config.ts';
import { allShards } from '../../../src/tiles/api.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { SimCell } from './sim-cell.ts';
import { type CellGround, leaveGround, newGround } from './sim-ground.ts';
import { openMember, SHARDS, type SimMember } from './sim-member.ts';
import { SimProcess } from './sim-process.ts';
import { SimSdk } from './sim-sdk.ts';
import { TableClients } from './table-clients.ts';

/** Long enough for a replica to move, and then the ownership. */
const REBALANCE_MS = 12_000;
const WAIT_MS_MAX = 60_000;
const LONG = { timeout: 120_000 };

let ground: CellGround;
let cell: SimCell;
let sdk: SimSdk;
let clients: TableClients;
const joined = new Map<SimMember, SimProcess>();

beforeEach(async () => {
  ground = await newGround({ seed: 1, log: () => {}, notify: () => {} });
  cell = new SimCell(ground, () => {}, { a: 'query', b: 'ingest', c: 'ingest' });
  await cell.settle();
  const random = seededRandom(1);
  sdk = new SimSdk({
    time: ground.time,
    random,
    endpoint: () => cell.gateways[1],
    trace: () => {},
  });
  clients = new TableClients(sdk);
  await within(clients.begin());
});

afterEach(async () => {
  for (const process of joined.values()) process.kill();
  joined.clear();
  cell.end();
  await leaveGround(ground);
});

function within<T>(work: Promise<T>): Promise<T> {
  return ground.time.until(work, WAIT_MS_MAX);
}

async function join(name: string, zone: string, role: MemberRole): Promise<void> {
  const process = new SimProcess(ground.time);
  const context = { ground, name, zone, process, exit: () => process.kill() };
  joined.set(await within(openMember(context, role)), process);
}

/** Writes and reads while the cell adapts to a change, and expects every result to be right. */
async function rebalance(): Promise<void> {
  for (let ms = 0; ms < REBALANCE_MS; ms += 2000) {
    await within(Promise.all([clients.write(), clients.readAll(), ground.time.sleep(2000)]));
  }
  expect(clients.violations).toEqual([]);
}

function members(): readonly SimMember[] {
  return [...cell.members, ...joined.keys()].sort((a, b) => a.name.localeCompare(b.name));
}

/** Returns for each member how many shards it owns and holds. */
function placement(): Record<string, readonly [owned: number, held: number]> {
  return Object.fromEntries(
    members().map(({ name, stores: { catalog, rows } }) => {
      const held = allShards(catalog.state).filter((shard) => rows.others?.isHeld(shard));
      return [name, [held.filter((shard) => rows.memory.isOwned(shard)).length, held.length]];
    }),
  );
}

function schedulers(): readonly string[] {
  return members().flatMap(({ name, stores }) => (stores.rows.runsSchedules() ? name : []));
}

test('each kind of member has a replica of its own in a zone', LONG, async () => {
  await join('q-b', 'b', 'query');
  await rebalance();
  expect(placement()).toEqual({ 'm-a': [0, 4], 'm-b': [2, 4], 'm-c': [2, 4], 'q-b': [0, 4] });
  expect(schedulers()).toEqual(['m-a']);
  const { others } = members().find(({ name }) => name === 'm-c')!.stores.rows;
  expect(others?.readers).toEqual(['m-a', 'q-b']);
  expect(others?.holdersOf(allShards({ shards: 1 })[0]!)).toEqual(['m-a', 'q-b', 'm-b']);
});

test(
  'a member is ready even if its zone has more members than there are shards',
  LONG,
  async () => {
    for (let count = 1; count <= SHARDS + 1; count++) await join(`q-${count}`, 'a', 'query');
    await rebalance();
    expect(clients.rowsCompared).toBeGreaterThan(0);
  },
);

test('query members own the shards for as long as no ingest member is live', LONG, async () => {
  cell.kill('b');
  cell.kill('c');
  await rebalance();
  expect(placement()).toEqual({ 'm-a': [4, 4] });
  await cell.settle();
  await rebalance();
  expect(placement()).toEqual({ 'm-a': [0, 4], 'm-b': [2, 4], 'm-c': [2, 4] });
});

test('ingest members run the queries for as long as no query member is live', LONG, async () => {
  cell.kill('a');
  await rebalance();
  expect(clients.rowsCompared).toBeGreaterThan(0);
  expect(schedulers()).toEqual(['m-b']);
});

test('roles are ignored while a member of a release without roles is live', LONG, async () => {
  ground.leaderZone = 'c';
  ground.network.older = 'm-b';
  await rebalance();
  expect(placement()).toEqual({ 'm-a': [2, 4], 'm-b': [2, 4], 'm-c': [0, 4] });
  ground.network.older = undefined;
  await rebalance();
  expect(placement()).toEqual({ 'm-a': [0, 4], 'm-b': [4, 4], 'm-c': [0, 4] });
});

test('added shards get owners and replicas, and outlast a restart', LONG, async () => {
  const { answer } = await within(sdk.call('UpdateShardCount', { ShardCount: 6 }));
  expect(answer).toEqual({ ShardCount: 6 });
  for (const zone of ['a', 'b', 'c'] as const) cell.kill(zone);
  await cell.settle();
  await rebalance();
  expect(placement()).toEqual({ 'm-a': [0, 6], 'm-b': [3, 6], 'm-c': [3, 6] });
});
