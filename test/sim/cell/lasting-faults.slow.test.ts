/** Permanent faults, which a random run cannot inject because they never heal. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { seededRandom } from '../../support/seeded-random.ts';
import { SimCell, ZONES } from './sim-cell.ts';
import { type ApiEndpoint, endpointOf } from './sim-gateway.ts';
import { type CellGround, leaveGround, newGround } from './sim-ground.ts';
import { SimSdk } from './sim-sdk.ts';
import { TableClients } from './table-clients.ts';

const SHARDS = [0, 1, 2, 3];
/** Queries are rejected after twelve seconds. */
const ANSWER_MS_MAX = 20_000;
const HOUR_MS = 3_600_000;
const LONG = { timeout: 120_000 };

let ground: CellGround;
let cell: SimCell;
let traced: string[];
const random = seededRandom(1);

beforeEach(async () => {
  traced = [];
  const log = (_member: string, _level: string, what: unknown, text?: string) =>
    traced.push(`${text}: ${(what as { readonly err?: Error }).err?.message}`);
  ground = await newGround({ seed: 1, log, notify: () => {} });
  const { time } = ground;
  cell = new SimCell(ground, (line) => traced.push(line));
  await cell.settle();
  const sdk = new SimSdk({
    time,
    random,
    endpoint: () => cell.endpointFor(random),
    trace: () => {},
  });
  await time.until(new TableClients(sdk).begin(), ANSWER_MS_MAX);
  expect(await statusOfQuery()).toBe(200);
});

afterEach(async () => {
  cell.end();
  await leaveGround(ground);
});

async function statusOfQuery(): Promise<number> {
  const body = Buffer.from(JSON.stringify({ QueryString: 'SELECT count(*) FROM sim.cell' }));
  const asked = cell.endpointFor(random)!.ask('Query', body, new AbortController().signal);
  return (await ground.time.until(asked, ANSWER_MS_MAX)).status;
}

function aWhile(): Promise<void> {
  return ground.time.until(ground.time.sleep(ANSWER_MS_MAX), 2 * ANSWER_MS_MAX);
}

async function startAllAgain(): Promise<void> {
  for (const zone of ZONES) {
    cell.kill(zone);
    cell.start(zone);
  }
  await aWhile();
}

test('members neither serve nor reinitialize when the WALs are lost', LONG, async () => {
  for (const shard of SHARDS) ground.nats.vanish(`shard-${shard}`, ground.time.nowMs);
  await aWhile();
  expect(await statusOfQuery()).toBe(503);
  expect(traced.join('\n')).toContain('the log of rows is not complete: its NATS streams are gone');
  await startAllAgain();
  expect(cell.members).toEqual([]);
});

test('members neither continue nor reinitialize when the metadata log is lost', LONG, async () => {
  ground.time.leaptMs += 30 * HOUR_MS;
  await aWhile();
  ground.nats.vanish('metadata', ground.time.nowMs);
  await aWhile();
  // A server exits when it logs this.
  expect(traced.filter((line) => line.startsWith('the metadata cannot be followed'))).toHaveLength(
    3,
  );
  await startAllAgain();
  expect(cell.members).toEqual([]);
  expect(traced.at(-1)).toMatch(/does not start: .*metadata/);
});

test('a member owns no shards for as long as its clock is wrong', LONG, async () => {
  const owned = () =>
    cell.members[0]!.stores.rows.members().find(({ name }) => name === 'm-b')!.shards;
  expect(owned()).toBeGreaterThan(0);
  cell.machines.get('b')!.setClock({ aheadMs: HOUR_MS / 3, haste: 0 });
  await aWhile();
  expect([owned(), await statusOfQuery()]).toEqual([0, 200]);
  cell.machines.get('b')!.setClock({ aheadMs: 0, haste: 0 });
  await aWhile();
  expect(owned()).toBeGreaterThan(0);
});

test('a member that has missed a change of type does not reject the new type', LONG, async () => {
  const { time, network } = ground;
  const at = (name: string) =>
    new SimSdk({ time, random, endpoint: () => endpointOf(network, name), trace: () => {} });
  const table = { DatabaseName: 'sim', TableName: 'retyped' };
  const write = (member: string, Type: string) => {
    const record = {
      Dimensions: [{ Name: 'host', Value: Type }],
      Time: `${Math.floor(time.dayMs)}`,
      MeasureName: 'm',
      MeasureValueType: 'MULTI',
      MeasureValues: [{ Name: 'v', Value: '1', Type }],
    };
    return at(member).call('WriteRecords', { ...table, Records: [record] });
  };
  const scenario = async () => {
    await at('m-c').call('CreateTable', table);
    await write('m-c', 'BIGINT');
    cell.processOf('c').pause(8000);
    const sql = 'ALTER TABLE sim.retyped ALTER COLUMN v SET DATA TYPE varchar';
    await at('m-a').execute(sql, 'retype'.padStart(32, '0'));
    return (await write('m-c', 'VARCHAR')).answer;
  };
  expect(await time.until(scenario(), 4 * ANSWER_MS_MAX)).toMatchObject({
    RecordsIngested: { Total: 1 },
  });
});

test('a member that hung with a write does not bring back deleted rows', LONG, async () => {
  const { time, network } = ground;
  const through = (endpoint: ApiEndpoint) =>
    new SimSdk({ time, random, endpoint: () => endpoint, trace: () => {} });
  const gateway = through(cell.gateways.find(({ name }) => name === 'g-c')!);
  const member = through(endpointOf(network, 'm-a'));
  const table = { DatabaseName: 'sim', TableName: 'fenced' };
  const write = (Value: string) => {
    const Dimensions = [{ Name: 'host', Value }];
    const Time = `${Math.floor(time.dayMs)}`;
    const Records = [{ Dimensions, Time, MeasureName: 'm', MeasureValue: '1' }];
    return gateway.call('WriteRecords', { ...table, Records });
  };
  const scenario = async () => {
    await member.call('CreateTable', table);
    await write('kept');
    cell.processOf('c').pause(20_000);
    // One goes to the main thread, and the other to a request thread.
    await Promise.all([write('a'), write('b')]);
    await member.execute("DELETE FROM sim.fenced WHERE host <> 'kept'", 'fence'.padStart(32, '0'));
    await time.sleep(40_000);
    return (await member.call('Query', { QueryString: 'SELECT host FROM sim.fenced' })).answer;
  };
  expect(await time.until(scenario(), 10 * ANSWER_MS_MAX)).toMatchObject({
    Rows: [{ Data: [{ ScalarValue: 'kept' }] }],
  });
});
