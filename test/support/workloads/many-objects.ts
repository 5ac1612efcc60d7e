/**
 * A table of many small objects, and statements that change every one of them. The table is built
 * once, and each run gets a copy of its data directory.
 */
import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import type { CrashPoint } from '../../../src/maintenance/crash-points.ts';
import { clockedServerOf } from '../servers/clocked-server.ts';
import { makeDataDir, PROGRAM, startTessera, type Tessera } from '../servers/tessera.ts';
import { rowsOf } from '../sql/rows.ts';

/** With this setting a seal divides rows into objects of 20. */
const BUILDING_TILE_ROWS = 32;
const OBJECT_ROWS = 20;
/** With this one compaction leaves them alone, and the seal of an upsert does not divide them. */
const TILE_ROWS = 40;
/** A seal writes larger objects if their entries would not fit one metadata record. */
const OBJECTS_PER_SEAL = 50;
const DEVICES = 4;
const NOW_MS = Date.UTC(2026, 0, 1);
const ROLLBACK_MS_MAX = 3_600_000;
const ROLLED_BACK = /rolled back an unfinished INSERT/;
const DAY_MS = 86_400_000;
/** The time of the runs, which is later than all building. */
const RUN_MS = NOW_MS + 30 * DAY_MS;
/** The length of a label is just below that up to which the tile index lists its values. */
const LABEL_CHARS = 950;

export interface ManyObjects {
  readonly dataDir: string;
  readonly rows: number;
  readonly labels: number;
  /** The number of objects that the server reports. */
  readonly objects: number;
}

/** The number of rows, the sum of their values, and the number of rows of the device `d0`. */
type Totals = readonly [rows: number, sum: number, ofDevice: number];

export interface LargeStatement {
  readonly name: string;
  readonly sql: string;
  /** The number in its result, or undefined if it has to fail. */
  readonly result: number | undefined;
  readonly after: Totals;
}

/** Selects the rows with some numbers, of which each time has one for each device. */
function rowsQuery(
  { from, until, step }: { readonly from: number; readonly until: number; readonly step: number },
  { v, labels }: { readonly v: number; readonly labels: number },
): string {
  return `SELECT from_milliseconds(${NOW_MS - 30 * DAY_MS} + n / ${DEVICES} * 1000) AS time,
      'd' || CAST(n % ${DEVICES} AS varchar) AS device, ${labelsOf(labels)} ${v} AS v
    FROM (SELECT ${from} + a * 1000 + b AS n
      FROM UNNEST(sequence(0, ${Math.floor((until - from) / 1000)})) AS x (a),
        UNNEST(sequence(0, 999)) AS y (b))
    WHERE n < ${until} AND n % ${step} = 0`;
}

function labelsOf(count: number): string {
  const label = (_: unknown, at: number) => `rpad('x', ${LABEL_CHARS}, 'x') AS label${at}, `;
  return Array.from({ length: count }, label).join('');
}

interface Start {
  readonly nowMs?: number;
  readonly args?: readonly string[];
  /** Another build of the server. */
  readonly program?: string;
}

export function startOn(
  { dataDir }: { readonly dataDir: string },
  { nowMs = RUN_MS, args = [], program = PROGRAM }: Start = {},
): Promise<Tessera> {
  const tiles = args.includes('--tile-rows') ? [] : ['--tile-rows', `${TILE_ROWS}`];
  const flags = ['--clock', 'manual', '--clock-start', `${nowMs}`, '--memory-limit', '1G'];
  return startTessera({ program, dataDir, args: [...flags, ...tiles, ...args] });
}

/** Each of the `labels` is a long dimension, which makes fewer objects fill a metadata record. */
export async function buildManyObjects(
  objects: number,
  labels = 0,
  program = PROGRAM,
): Promise<ManyObjects> {
  const [dataDir, rows] = [await makeDataDir(), objects * OBJECT_ROWS];
  const args = ['--tile-rows', `${BUILDING_TILE_ROWS}`];
  const server = await startOn({ dataDir }, { nowMs: NOW_MS, args, program });
  try {
    const clocked = clockedServerOf(server);
    await clocked.rows('CREATE SCHEMA plant');
    for (let from = 0; from < rows; from += OBJECTS_PER_SEAL * OBJECT_ROWS) {
      const until = Math.min(rows, from + OBJECTS_PER_SEAL * OBJECT_ROWS);
      const verb = from === 0 ? 'CREATE TABLE plant.readings AS' : 'INSERT INTO plant.readings';
      await clocked.rows(`${verb} ${rowsQuery({ from, until, step: 1 }, { v: 1, labels })}`);
      await clocked.advance('11m');
    }
    assert.equal(await clocked.metric('tessera_memory_rows'), 0);
    return { dataDir, rows, labels, objects: await clocked.metric('tessera_magnetic_objects') };
  } finally {
    await server.stop();
  }
}

/** Starts a server on a copy of the table. Disposing of it removes the copy. */
export async function startOnCopy(
  table: ManyObjects,
  args: readonly string[] = [],
): Promise<Tessera> {
  const dataDir = await makeDataDir();
  await cp(table.dataDir, dataDir, { recursive: true });
  return await startOn({ dataDir }, { args });
}

export function largeStatements(table: ManyObjects): readonly LargeStatement[] {
  const { rows, labels } = table;
  const [own, others] = [rows / DEVICES, rows - rows / DEVICES];
  const ofDevice = rowsQuery({ from: 0, until: rows, step: DEVICES }, { v: 2, labels });
  const tooLate = `SELECT now() + 1d, 'z', ${labelsOf(labels)} 2`;
  return [
    {
      name: 'DELETE',
      sql: "DELETE FROM plant.readings WHERE device = 'd0'",
      result: own,
      after: [others, others, 0],
    },
    {
      name: 'UPDATE',
      sql: "UPDATE plant.readings SET v = v + 1 WHERE device = 'd0'",
      result: own,
      after: [rows, rows + own, own],
    },
    {
      name: 'failing upsert',
      sql: `INSERT INTO plant.readings ${ofDevice} UNION ALL ${tooLate} ON CONFLICT DO UPDATE`,
      result: undefined,
      after: [rows, rows, own],
    },
  ];
}

/** Throws unless the statement returns its result, or fails at its last row if it has to. */
export async function runStatement(server: Tessera, statement: LargeStatement): Promise<void> {
  const running = rowsOf(server.query, statement.sql);
  if (statement.result === undefined) await assert.rejects(running, /Row \d+ was rejected/);
  else assert.deepEqual(await running, [[`${statement.result}`]]);
}

async function totalsOf(server: Tessera): Promise<readonly number[]> {
  const sql = "SELECT count(*), sum(v), count_if(device = 'd0') FROM plant.readings";
  return (await rowsOf(server.query, sql)).flat().map(Number);
}

/** Waits for the end of the rollback that a server does after its start. */
export async function untilRolledBack(server: Tessera): Promise<void> {
  for (const untilMs = Date.now() + ROLLBACK_MS_MAX; !ROLLED_BACK.test(server.log());) {
    assert.ok(Date.now() < untilMs, 'the rollback has not ended');
    await setTimeout(200);
  }
}

/** Throws unless the table has these totals, and its first rows can be deleted. */
export async function checkTable(server: Tessera, expected: Totals): Promise<void> {
  assert.deepEqual(await totalsOf(server), expected);
  const firstRows = `FROM plant.readings WHERE time = from_milliseconds(${NOW_MS - 30 * DAY_MS})`;
  const count = await rowsOf(server.query, `SELECT count(*) ${firstRows}`);
  assert.deepEqual(await rowsOf(server.query, `DELETE ${firstRows}`), count);
  // Each row has the value 1, except that an UPDATE has raised those of `d0`.
  const [rows, sum, ofDevice] = expected;
  const deleted = Number(count[0]?.[0]);
  const left = [rows - deleted, sum - deleted - Number(sum > rows), Math.max(0, ofDevice - 1)];
  assert.deepEqual(await totalsOf(server), left);
}

/**
 * Runs the statement on a server that kills itself at a crash point, and restarts the server.
 * The rollback after that is killed at each point of `again` in turn, all of which it has to reach.
 * Throws unless the statement is then applied entirely or not at all.
 */
export async function runUntilKilled(
  table: ManyObjects,
  statement: LargeStatement,
  point: CrashPoint,
  again: readonly CrashPoint[] = [],
): Promise<'applied' | 'not applied' | 'not reached'> {
  const doomed = await startOnCopy(table, ['--crash-at', point]);
  try {
    const failure = await runStatement(doomed, statement).catch((error: unknown) => error);
    if (failure === undefined) return 'not reached';
    const signal = await doomed.ended().catch(() => Promise.reject(failure));
    assert.equal(signal, 'SIGKILL');
    for (const next of again) await killRollback(doomed.dataDir, next);
    const server = await startOn(doomed);
    try {
      const isApplied = point === 'change: recorded' && statement.result !== undefined;
      const before = [table.rows, table.rows, table.rows / DEVICES] as const;
      if (statement.result === undefined) {
        assert.deepEqual(await totalsOf(server), before);
        await untilRolledBack(server);
      }
      await checkTable(server, isApplied ? statement.after : before);
      return isApplied ? 'applied' : 'not applied';
    } finally {
      await server.kill();
    }
  } finally {
    await doomed.kill();
    await doomed.dispose();
  }
}

/** Starts a server that has a rollback to do, and waits until it has killed itself at a point. */
async function killRollback(dataDir: string, point: CrashPoint): Promise<void> {
  const server = await startOn({ dataDir }, { args: ['--crash-at', point] }).catch((error: Error) =>
    // A process that a signal ends has no exit code.
    assert.match(error.message, /ended with null while starting/),
  );
  if (server === undefined) return;
  try {
    const isServing = () => fetch(`${server.url}/ready`).then(Boolean, () => false);
    while (await isServing()) {
      assert.doesNotMatch(server.log(), ROLLED_BACK, `'${point}' was not reached`);
      await setTimeout(200);
    }
    assert.equal(await server.ended(), 'SIGKILL');
  } finally {
    await server.kill();
  }
}
