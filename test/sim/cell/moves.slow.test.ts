/**
 * An account moves back and forth between two simulated cells while it is written. Each time, the
 * command dies after another of its steps, and so does the member that has carried that step out.
 */
import { expect, onTestFinished, test } from 'vitest';
import { AccountMove, type CallCell, CellRefusal, cellClient } from '../../../src/cells/api.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import { abortAfter, type Timers } from '../../../src/host/timers.ts';
import { InMemoryObjects } from '../../../src/substrate/objects/api.ts';
import { testScale } from '../../harness/scale.ts';
import { ACCOUNT } from '../../support/components/new-catalog.ts';
import { testSeed } from '../../support/test-seed.ts';
import { nameOf, SimCell, ZONES } from './sim-cell.ts';
import { besides, CELLS, leaveGround, newGround } from './sim-ground.ts';
import { SimProcess } from './sim-process.ts';
import { SimSdk } from './sim-sdk.ts';

const STEPS = [
  'leaving',
  'receiving',
  'seal',
  'tidy',
  'write',
  'paused',
  'fenced',
  'installing',
  'define',
  'fill',
  'left',
  'serving',
];
const CHOSEN = testScale < 1 ? ['write', 'fenced', 'fill', 'left'] : STEPS;

async function twoCells() {
  const errors: string[] = [];
  const log = (_: string, level: string, what: unknown, text?: string) => {
    if (level === 'error' || level === 'fatal') errors.push(`${text}: ${Object(what).err}`);
  };
  const ground = await newGround({ seed: testSeed, log, notify: () => {} });
  const cells: readonly SimCell[] = CELLS.map((cell, at) => {
    const own = {
      cell,
      callCell: (name: string, { timers }: SimProcess) => clientOf(cells, name, timers).call,
      directory: `${ground.directory}/${cell}`,
      backup: new InMemoryObjects(nodeDisk),
    };
    return new SimCell({ ...besides(ground, testSeed + at), ...own }, () => {});
  });
  onTestFinished(async () => {
    for (const cell of cells) cell.end();
    await leaveGround(ground);
  });
  for (const cell of cells) await cell.settle();
  const { time, random } = ground;
  // Clients reach either cell, so one that accepted rows at the wrong time would lose them.
  const endpoint = () => cells[random.integer(2)]!.endpointFor(random);
  return {
    cells,
    errors,
    time,
    random,
    sdk: new SimSdk({ time, random, endpoint, trace: () => {} }),
  };
}

/** Calls any running member of a cell. */
function clientOf(cells: readonly SimCell[], name: string, timers: Timers) {
  const cell = cells.find(({ ground }) => ground.cell === name)!;
  const zones = ZONES.filter((each) => cell.members.some((member) => member.name === nameOf(each)));
  const zone = zones[cell.ground.random.integer(zones.length || 1)] ?? ZONES[0];
  const post = async (url: string, body: Uint8Array, signal: AbortSignal) => {
    const page = await cell.ground.network.post('client', { url, body, signal });
    return { status: page.status, body: Buffer.from(page.body) };
  };
  const call = cellClient(post, `http://${nameOf(zone)}`, () => abortAfter(timers, 30_000));
  return { cell, zone, call };
}

function commandOf(cells: readonly SimCell[], fatalStep?: string): AccountMove {
  const { time, random } = cells[0]!.ground;
  const { clock, timers } = new SimProcess(time);
  let isDead = false;
  const cellNamed =
    (name: string): CallCell =>
    async (step, ...request) => {
      if (isDead) throw new CellRefusal('killed');
      const { cell, zone, call } = clientOf(cells, name, timers);
      const result = await call(step, ...request);
      if (isDead || (Object(request[0]).phase ?? step) !== fatalStep) return result as never;
      isDead = true;
      cell.kill(zone);
      time.after(1000, () => cell.start(zone));
      throw new CellRefusal('killed');
    };
  const output = { say: () => {}, onCopying: () => ({ add() {}, end() {} }) };
  const limits = { pauseMsMax: 6000, keepMs: 5000 * random.integer(3), leavesFiles: false };
  return new AccountMove({
    accountId: ACCOUNT,
    assigned: CELLS[0],
    cellNamed,
    clock,
    timers,
    ...limits,
    ...output,
  });
}

test(`a crash at any step of a move loses and repeats no row (seed ${testSeed})`, async () => {
  const { cells, errors, time, random, sdk } = await twoCells();
  const run = (sql: string) => sdk.execute(sql, sdk.newToken());
  const write = (at: number) => {
    const MeasureValues = [{ Name: 'v', Type: 'BIGINT', Value: '1' }];
    const row = {
      MeasureName: 'metrics',
      MeasureValueType: 'MULTI',
      MeasureValues,
      Time: `${Math.floor(sdk.nowMs)}`,
    };
    const Records = [{ ...row, Dimensions: [{ Name: 'host', Value: `w${at}` }] }];
    return sdk.call('WriteRecords', { DatabaseName: 'sim', TableName: 'fleet', Records });
  };
  const scenario = async () => {
    await commandOf(cells).moveTo(CELLS[1]);
    await run('CREATE SCHEMA sim');
    await run('CREATE TABLE sim.fleet (time timestamp, host varchar, v bigint)');
    await run(
      'CREATE MATERIALIZED VIEW sim.daily AS SELECT bin(time, 1d) AS day, sum(v) AS v FROM sim.fleet GROUP BY 1',
    );
    await run(
      "INSERT INTO sim.fleet SELECT ago(5d) + r * 3h, 'h' || CAST(r % 3 AS varchar), 1 FROM UNNEST(sequence(1, 30)) AS a(r)",
    );
    await run("DELETE FROM sim.fleet WHERE host = 'h0'");
    let rows = 20;
    for (const [at, step] of CHOSEN.entries()) {
      const to = CELLS[at % 2]!;
      let isMoving = true;
      const writing = async () => {
        for (; isMoving; await time.sleep(100)) await write(rows++);
      };
      const moving = async () => {
        await expect(commandOf(cells, step).moveTo(to), step).rejects.toThrow('killed');
        const isCommitted = step === 'left' || step === 'serving';
        // No write has to wait for another command, whichever cell has the account by now.
        await write(rows++);
        if (!isCommitted && random.integer(2) === 0) await commandOf(cells).abandon(to);
        await commandOf(cells).moveTo(to);
        isMoving = false;
      };
      await Promise.all([writing(), moving()]);
      expect(
        await sdk.query('SELECT count(*), (SELECT sum(v) FROM sim.daily) FROM sim.fleet'),
        step,
      ).toEqual([[`${rows}`, `${rows}`]]);
    }
    await run("UNDELETE FROM sim.fleet WHERE host = 'h0'");
    expect(await sdk.query('SELECT sum(v) FROM sim.daily')).toEqual([[`${rows + 10}`]]);
    await time.sleep(12_000);
  };
  await time.until(scenario(), 900_000);
  expect(cells.map(({ members }) => members[0]!.stores.catalog.state.tables.size)).toEqual([0, 2]);
  expect(errors).toEqual([]);
}, 600_000);
