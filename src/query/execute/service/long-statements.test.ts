/** Tests planning that pauses, with changes to the catalog during each of its pauses. */
import { expect, test, vi } from 'vitest';
import { OWNER, START_MS } from '../../../../test/support/components/new-catalog.ts';
import { type IngestWorld, newIngest } from '../../../../test/support/components/new-ingest.ts';
import { runSteps, type Steps } from '../../../base/concurrency/steps.ts';
import { ServiceError } from '../../../base/errors.ts';
import { PLANNING_TRIES_MAX, TOKENS_PER_TURN } from '../../../base/limits/query.ts';
import type { AlterTable } from '../../../catalog/api.ts';
import { nextTurn } from '../../../host/timers.ts';
import { tokenize, tokenizeInSteps } from '../../parse/lexer.ts';
import type { PlannedStatement, PlanningDeps } from '../prepare/plan-statement.ts';
import { LongStatements, planUntilCurrent } from './long-statements.ts';

const NAME = { database: 'iot', table: 'sensors' };
const SELECT = 'SELECT * FROM iot.sensors WHERE cpu > 1';
const DELETE = 'DELETE FROM iot.sensors WHERE cpu > 1';

async function addColumn(world: IngestWorld, Name: string): Promise<void> {
  const record = {
    Dimensions: [{ Name: 'host', Value: Name }],
    MeasureName: 'm',
    MeasureValueType: 'MULTI',
    MeasureValues: [{ Name, Type: 'DOUBLE', Value: '1' }],
    Time: `${START_MS}`,
  };
  expect(await world.write([record])).not.toHaveProperty('error');
}

async function newWorld() {
  const world = await newIngest();
  await addColumn(world, 'cpu');
  await addColumn(world, 'load');
  const plans = { inc: vi.fn() };
  const deps: PlanningDeps = {
    catalog: world.catalog.own,
    caller: OWNER,
    clock: world.clock,
    plans,
  };
  return { world, deps, plans };
}

/** Returns what matters about the outcome of planning. */
function outcomeOf(steps: Steps<PlannedStatement>): unknown {
  try {
    const planned = runSteps(steps);
    if (planned.kind === 'other')
      return [planned.lookup.entry(NAME)?.id, planned.lookup.entry(NAME)?.schema.columns];
    if (planned.kind !== 'query') return planned;
    return [planned.lookup.entry(NAME)?.id, planned.query.columns.map(({ name }) => name)];
  } catch (error) {
    return String(error);
  }
}

const altering = (change: AlterTable['change']) => (world: IngestWorld) =>
  world.catalog.own.alterTable({ ...NAME, change });

const CHANGES: Record<string, (world: IngestWorld) => Promise<unknown>> = {
  'a column is added': (world) => addColumn(world, 'disk'),
  'a column is renamed': altering({ kind: 'rename-column', column: 'cpu', to: 'usage' }),
  'a column is dropped': altering({ kind: 'drop-column', column: 'cpu' }),
  'the table is renamed': altering({ kind: 'rename', to: { ...NAME, table: 'other' } }),
  'the table is deleted': (world) => world.catalog.own.deleteTable(NAME),
  'the table is replaced': async (world) => {
    await world.catalog.own.deleteTable(NAME);
    await world.catalog.own.createTable(NAME);
    await addColumn(world, 'cpu');
  },
};

test.each(Object.entries(CHANGES))('the plan is current if %s in a pause', async (_, change) => {
  for (const sql of [SELECT, DELETE]) {
    const pauses = [...planUntilCurrent(sql, (await newWorld()).deps)].length;
    expect(pauses).toBeGreaterThanOrEqual(5);
    for (let pause = 1; pause <= pauses; pause++) {
      const { world, deps } = await newWorld();
      const before = outcomeOf(planUntilCurrent(sql, deps));
      const steps = planUntilCurrent(sql, deps);
      for (let step = 0; step < pause; step++) steps.next();
      await change(world);
      const outcome = outcomeOf(steps);
      expect(outcome).toEqual(outcomeOf(planUntilCurrent(sql, deps)));
      expect(outcome).not.toEqual(before);
    }
  }
});

test.each([SELECT, DELETE])(
  'a permission that is lost in the last pause denies %s',
  async (sql) => {
    const { deps } = await newWorld();
    const pauses = [...planUntilCurrent(sql, deps)].length;
    const require = vi.fn();
    const steps = planUntilCurrent(sql, { ...deps, caller: { require } });
    for (let step = 0; step < pauses; step++) steps.next();
    require.mockImplementation(() => {
      throw new ServiceError('AccessDeniedException', 'denied');
    });
    expect(() => steps.next()).toThrow('denied');
  },
);

test('planning ends even if the table changes in every pause', async () => {
  const { world, deps, plans } = await newWorld();
  const steps = planUntilCurrent(SELECT, deps);
  for (let added = 0; !steps.next().done; added++) await addColumn(world, `c${added}`);
  expect(plans.inc).toHaveBeenCalledTimes(PLANNING_TRIES_MAX);
});

test('a change to another table does not repeat the planning', async () => {
  const { world, deps, plans } = await newWorld();
  const other = { ...NAME, table: 'other' };
  await world.catalog.own.createTable(other);
  const steps = planUntilCurrent(SELECT, deps);
  steps.next();
  await world.catalog.own.alterTable({ ...other, change: { kind: 'comment', comment: 'new' } });
  runSteps(steps);
  expect(plans.inc).toHaveBeenCalledTimes(1);
});

test('statements run one at a time, one step in each turn, until they are cancelled', async () => {
  const events: string[] = [];
  function* work(name: string): Steps<void> {
    for (const step of [1, 2]) {
      events.push(`${name}${step}`);
      void nextTurn().then(() => events.push('turn'));
      yield;
    }
  }
  const long = new LongStatements();
  const [, cancelled] = await Promise.allSettled([
    long.run(work('a'), ''),
    long.run(work('b'), '', AbortSignal.abort()),
    long.run(work('c'), ''),
  ]);
  expect(events.join(' ')).toBe('a1 turn a2 turn c1 turn c2 turn');
  expect(cancelled.status).toBe('rejected');
});

test('tokens that are read in slices are the same as those read at once', () => {
  const sql = "('😀',\n a<=1.5) ".repeat(TOKENS_PER_TURN / 5);
  expect([...tokenizeInSteps(sql)]).toHaveLength(1);
  expect(JSON.stringify(runSteps(tokenizeInSteps(sql)))).toBe(JSON.stringify(tokenize(sql)));
});
