/** Transactions on real stores, disturbed at the steps that the statement model rarely meets. */

import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { Database } from '../../test/differential/database.ts';
import { membersOn, OWNER } from '../../test/support/components/new-catalog.ts';
import { newTransactions } from '../../test/support/components/new-transactions.ts';
import {
  LARGE_ENTRY_COLUMNS,
  largeEntryRows,
  OBJECTS_TO_STAGE,
} from '../../test/support/workloads/large-entries.ts';
import { assert } from '../base/assert.ts';
import { ServiceError } from '../base/errors.ts';
import type { Commit } from '../catalog/api.ts';
import { planWithCompanions } from '../mutations/api.ts';

const ROWS = 2 * OBJECTS_TO_STAGE;
let database: Database;
let tables = 0;

beforeAll(async () => {
  database = await Database.open();
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => database.close());

/** Returns a table with two rows in each of its objects, whose values are all 1. */
async function largeTable() {
  const { catalog, clock } = database.world;
  const table = `t${++tables}`;
  const startMs = clock.nowMs() - 3_600_000;
  await database.execute(`CREATE TABLE iot.${table} ${LARGE_ENTRY_COLUMNS}`);
  for (let first = 0; first < ROWS; first += 2) {
    await database.execute(
      `INSERT INTO iot.${table} ${largeEntryRows(startMs, first, first + 1, '1')}`,
    );
    await database.seal(table, { cut: true });
  }
  const totals = async () => {
    const result = await database.query(`SELECT count(*), sum(v) FROM iot.${table}`);
    return 'rows' in result ? result.rows[0]!.map(Number) : result;
  };
  const even = `to_milliseconds(time) % 2000 = ${startMs % 2000}`;
  return { catalog, table, startMs, totals, even, name: `iot.${table}` };
}

/** Calls `after` when an operation has been committed, and returns the list of all. */
function watchCommits(after: (operation: Commit) => unknown = () => {}): readonly Commit[] {
  const { catalog } = database.world;
  const commit = catalog.commit.bind(catalog);
  const committed: Commit[] = [];
  vi.spyOn(catalog, 'commit').mockImplementation(async (decide, options) => {
    let operation: Commit | undefined;
    const isCommitted = await commit((state) => {
      operation = decide(state);
      return operation;
    }, options);
    if (isCommitted && committed.push(operation!)) await after(operation!);
    return isCommitted;
  });
  return committed;
}

test('a large DELETE is invisible until its commit, and takes in what was sealed meanwhile', async () => {
  const { catalog, name, table, startMs, totals, even } = await largeTable();
  const seen: unknown[] = [];
  const committed = watchCommits(async ({ kind }) => {
    if (kind !== 'changes-staged' || seen.push(await totals()) > 1) return;
    // The tile of the first object changes after its difference has been staged.
    await database.write(table, [
      {
        Dimensions: [{ Name: 'label0', Value: 'late' }],
        MeasureName: 'metrics',
        MeasureValueType: 'MULTI',
        MeasureValues: [{ Name: 'v', Value: '1', Type: 'BIGINT' }],
        Time: `${startMs}`,
      },
    ]);
    await database.seal(table, { cut: false });
  });
  expect(await database.query(`DELETE FROM ${name} WHERE ${even}`)).toMatchObject({
    rows: [[`${ROWS / 2 + 1}`]],
  });
  expect(seen.length).toBeGreaterThan(1);
  expect(seen.at(-1)).toEqual([ROWS + 1, ROWS + 1]);
  expect(committed.at(-1)).toMatchObject({ staged: expect.any(String), tiles: { length: 1 } });
  expect([await totals(), catalog.state.staged.size]).toEqual([[ROWS / 2, ROWS / 2], 0]);
  await database.execute(`UNDELETE FROM ${name} WHERE true`);
  expect(await totals()).toEqual([ROWS + 1, ROWS + 1]);
});

test('a mutation gives up if another member has taken it for abandoned, and retired its objects', async () => {
  const { catalog, name, totals, even } = await largeTable();
  let isEnded = false;
  const committed = watchCommits(async (operation) => {
    if (operation.kind !== 'changes-staged' || isEnded) return;
    isEnded = true;
    await catalog.commit(() => ({ kind: 'transaction-ended', id: operation.id, atMs: 0 }));
  });
  const sql = `DELETE FROM ${name} WHERE ${even}`;
  await expect(database.execute(sql)).rejects.toThrow('interrupted by a failover');
  expect(committed.map(({ kind }) => kind)).toEqual(['changes-staged', 'transaction-ended']);
  expect(await totals()).toEqual([ROWS, ROWS]);
  await database.execute(sql);
  expect(await totals()).toEqual([ROWS / 2, ROWS / 2]);
});

test('a rollback goes in parts that need no staging, and readers never see one', async () => {
  const { catalog, name, startMs, totals } = await largeTable();
  database.world.joinMembers(membersOn('0.6.0', 'older'));
  try {
    const seen: unknown[] = [];
    watchCommits(async ({ kind }) => kind === 'mutation-committed' && seen.push(await totals()));
    const insert = `INSERT INTO ${name} ${largeEntryRows(startMs + 500, 0, ROWS - 1, '5')}
      UNION ALL ${largeEntryRows(startMs, 100_000, 100_000)}`;
    await expect(database.execute(insert)).rejects.toThrow('No rows were stored.');
    expect(seen.length).toBeGreaterThan(2);
    expect([...seen, await totals()]).toEqual([...seen, 0].map(() => [ROWS, ROWS]));
    expect(catalog.state.inserts.open).toEqual([]);
    await expect(
      database.execute(`DELETE FROM ${name} WHERE to_milliseconds(time) % 2000 < 1000`),
    ).rejects.toThrow('without --compatible-with');
  } finally {
    database.world.joinMembers(undefined);
  }
});

test.each([
  new ServiceError('ServiceUnavailableException', 'no quorum'),
  new Error('the connection was lost'),
])('recovery completes a rollback that $message has interrupted', async (error) => {
  const { catalog } = database.world;
  const table = `t${++tables}`;
  await database.execute(`CREATE TABLE iot.${table} (time timestamp, v bigint)`);
  const open = () => catalog.state.inserts.open;
  // The rows have been removed by then, but not their measure name.
  watchCommits(({ kind }) => kind === 'mutation-committed' && Promise.reject(error));
  const insert = `INSERT INTO iot.${table} (time, measure_name, v) VALUES (now(), 'new', 1), (now() + 1d, 'new', 2)`;
  await expect(database.execute(insert)).rejects.toThrow('What it has stored is being removed.');
  expect(open()).toMatchObject([{ isAborted: true }]);
  vi.restoreAllMocks();
  const recovering = newTransactions({ ...database.transactionDeps });
  await recovering.start();
  await recovering.stop();
  expect(open()).toEqual([]);
  expect(catalog.own.table({ database: 'iot', table }).schema.measureNames).toEqual([]);
});

test.each(['before', 'after'])(
  'CREATE TABLE AS can be retried if it is rolled back %s its table appears',
  async (when) => {
    const { catalog } = database.world;
    const table = `t${++tables}`;
    const other = newTransactions({ ...database.transactionDeps });
    let isRolledBack = false;
    watchCommits(async () => {
      const hasTable = catalog.own.findTable({ database: 'iot', table }) !== undefined;
      const isDue = catalog.state.inserts.open.length > 0 && hasTable === (when === 'after');
      if (isRolledBack || !isDue) return;
      isRolledBack = true;
      await other.start();
      await other.stop();
    });
    const sql = `CREATE TABLE iot.${table} AS SELECT now() AS time, 1 AS v`;
    await expect(database.execute(sql)).rejects.toThrow('interrupted by a failover');
    await database.execute(sql);
    const count = await database.query(`SELECT count(*) FROM iot.${table}`);
    expect(count).toMatchObject({ rows: [['1']] });
  },
);

test.each([
  { outcome: 'commits', rest: 'AS SELECT now() AS time, 2 AS v', sum: '1' },
  { outcome: 'commits', rest: '(time timestamp, v bigint)', sum: '1' },
  { outcome: 'fails', rest: 'AS SELECT now() AS time, 2 AS v', sum: '2' },
  { outcome: 'fails', rest: '(time timestamp, v bigint)', sum: null },
])(
  'IF NOT EXISTS $rest waits for a CREATE TABLE AS that $outcome',
  async ({ outcome, rest, sum }) => {
    const { catalog } = database.world;
    const name = `iot.t${++tables}`;
    const conditional = () => database.execute(`CREATE TABLE IF NOT EXISTS ${name} ${rest}`);
    let [isPaused, resume] = [false, () => {}];
    watchCommits(async () => {
      const table = catalog.own.findTable({ database: 'iot', table: `t${tables}` });
      if (isPaused || table === undefined) return;
      isPaused = true;
      await new Promise<void>((resolve) => (resume = resolve));
    });
    const time = outcome === 'commits' ? 'now()' : 'now() + 1d';
    const first = database.execute(`CREATE TABLE ${name} AS SELECT ${time} AS time, 1 AS v`).then(
      () => 'commits',
      () => 'fails',
    );
    await vi.waitUntil(() => isPaused, 20_000);
    await expect(conditional()).rejects.toThrow(
      'ThrottlingException: Another statement is creating the table.',
    );
    const waits = vi.spyOn(catalog, 'onChange');
    const second = conditional();
    await vi.waitUntil(() => waits.mock.calls.length > 0, 20_000);
    resume();
    await second;
    expect(await database.query(`SELECT sum(v) FROM ${name}`)).toMatchObject({ rows: [[sum]] });
    expect(await first).toBe(outcome);
  },
);

test('a statement that takes hours notices that another attempt has committed meanwhile', async () => {
  const { catalog, clock } = database.world;
  const { transactions, engine } = database.changes;
  await database.execute('CREATE TABLE iot.slow (time timestamp, v bigint)');
  await database.execute('INSERT INTO iot.slow VALUES (now(), 1)');
  const request = { sql: 'DELETE FROM iot.slow WHERE true', caller: OWNER, insights: false };
  const { signal } = new AbortController();
  const planned = await engine.prepare({ ...request, signal: () => signal }, false);
  assert(planned.kind === 'other' && planned.statement.kind === 'change', 'a DELETE');
  const mutation = planWithCompanions(planned.statement.change, planned.lookup, planned.context);
  const result = await transactions.run({ key: 'same', signal }, async (transaction) => {
    const other = { key: 'same', mutationId: 'OTHER', rows: 7, atMs: clock.nowMs() };
    await catalog.commit(() => ({ kind: 'mutation-committed', tiles: [], ...other }));
    clock.advance(2 * 3_600_000);
    transaction.changeRows(mutation);
  });
  expect(result).toEqual({ id: 'OTHER', rows: 7, restoredRows: 0 });
  expect(await database.query('SELECT count(*) FROM iot.slow')).toMatchObject({ rows: [['1']] });
});

test.each([
  'DELETE FROM iot.old WHERE true',
  'ALTER TABLE iot.old ALTER COLUMN v SET DATA TYPE double',
  'INSERT INTO iot.old VALUES (now(), 1, NULL) ON CONFLICT DO UPDATE',
  'CREATE MATERIALIZED VIEW iot.v AS SELECT bin(time, 1h) AS hour, count(*) AS n FROM iot.old GROUP BY 1',
])('a member that would misread it is named before anything changes: %s', async (sql) => {
  const { catalog, joinMembers } = database.world;
  await database.execute(
    'CREATE TABLE IF NOT EXISTS iot.old (time timestamp, v bigint, host varchar)',
  );
  const self = { name: 'a' };
  joinMembers({ self, present: [{ name: 'older', recordsFormat: 5 }], hasHeardAll: true });
  const { position } = catalog;
  await expect(database.execute(sql).finally(() => joinMembers(undefined))).rejects.toThrow(
    /Older: older/,
  );
  expect(catalog.position).toBe(position);
});
