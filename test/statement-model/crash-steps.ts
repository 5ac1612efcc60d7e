/** The steps that end the server, between statements or during one, and start it again. */
import { expect } from 'vitest';
import { checkAll } from './checks.ts';
import { type Context, literal, type Step } from './context.ts';
import { DAY_MS } from './model.ts';
import { isUnanswered } from './server.ts';

export const REWRITING_KINDS: readonly string[] = [
  'insert',
  'merge',
  'create-table-as',
  'update',
  'delete',
  'undelete',
  'undelete-mutation',
  'undo-import',
  'set-data-type',
];

/** The manual clock starts at the system time again. The jump may postpone deletion by a day. */
function postponeExpiry({ model }: Context): void {
  for (const relation of model.relations) relation.graceFromMs = model.nowMs + DAY_MS;
}

export const restart: Step = async (context) => {
  await context.server.end(context.pick(['kill', 'stop']));
  await context.server.start();
  await context.advance();
  postponeExpiry(context);
  await checkAll(context);
};

/**
 * Kills the server during the step's statement of the given kind, which must then have its whole
 * effect or none. Resolves with false if the step had no such statement.
 */
export async function crashDuring(context: Context, kind: string, step: Step): Promise<boolean> {
  const { server } = context;
  // A definition is one small write, whereas a change of rows may write many files.
  const spans = REWRITING_KINDS.includes(kind) ? [2, 8, 32] : [1, 1, 2];
  server.crash = { kind, fileChanges: 1 + context.integer(context.pick(spans)) };
  postponeExpiry(context);
  await step(context);
  const hasCrashed = server.crash === undefined;
  server.crash = undefined;
  postponeExpiry(context);
  if (hasCrashed) await checkAll(context);
  return hasCrashed;
}

/** Enough rows for many writes. They are too many for the model, so only their totals are checked. */
const BULK_ROWS = 3000;

/** Kills the server during a long INSERT or CREATE TABLE AS, of which queries see all or nothing. */
export const crashDuringBulkInsert: Step = async (context) => {
  const { model, server } = context;
  const [database, name] = [context.pick([...model.databases]), context.newName('bulk')];
  const [table, view] = [`${database}.${name}`, `${database}.${name}_view`];
  const now = literal(model.nowMs, 'timestamp');
  // The older rows go to the magnetic store.
  const start = `${now} - ${context.pick([0, 0, 12])}h`;
  const query = `SELECT ${start} - i * 1ms AS time, 'h' || CAST(i % 3 AS varchar) AS host, i AS v FROM UNNEST(sequence(1, ${BULK_ROWS})) AS numbers (i)`;
  const properties = context.pick(['', " WITH (partition_key = 'host')"]);
  const isInsert = !context.oneIn(3);
  if (isInsert) {
    await server.execute(
      `CREATE TABLE ${table} (time timestamp, host varchar, v bigint)${properties}`,
    );
    // The query has this row too, so it shows whether undoing the statement removes too much.
    await server.execute(`INSERT INTO ${table} VALUES (${start} - 1ms, 'h1', 1)`);
    await server.execute(
      `CREATE MATERIALIZED VIEW ${view} AS SELECT bin(time, 1h) AS time, host, sum(v) AS v, count(*) AS n FROM ${table} GROUP BY 1, 2`,
    );
  }
  const totalsOf = async (relation: string, count: string) => {
    if (!(await server.list(`SHOW TABLES FROM ${database}`)).includes(name)) return undefined;
    const { rows } = await server.query(`SELECT ${count} AS n, sum(v) AS v FROM ${relation}`);
    return rows[0]!.cells;
  };
  const totals = () => totalsOf(table, 'count(*)');
  const before = await totals();
  const whole = { n: BULK_ROWS, v: (BULK_ROWS * (BULK_ROWS + 1)) / 2 };
  const sql = isInsert
    ? `INSERT INTO ${table} ${query}`
    : `CREATE TABLE ${table}${properties} AS ${query}`;
  let hasEnded = false;
  const sent = server.send(sql).finally(() => (hasEnded = true));
  let seen = 0;
  for (let reads = 1 + context.integer(8); reads > 0 && !hasEnded; reads--) {
    seen = Number((await totals())?.['n'] ?? 0);
    expect([Number(before?.['n'] ?? 0), BULK_ROWS]).toContain(seen);
  }
  await server.end('kill');
  const outcome = await sent;
  if (outcome instanceof Error && !isUnanswered(outcome)) throw outcome;
  await server.start();
  // The outcome is settled when the server is ready, before the clock lets background work run.
  const after = await totals();
  server.history.push(`-- ${seen} rows were seen, and ${after?.['n'] ?? 'no table'} remained`);
  expect(isUnanswered(outcome) && seen < BULK_ROWS ? [before, whole] : [whole]).toContainEqual(
    after,
  );
  await context.advance();
  expect(await totals()).toEqual(after);
  if (isInsert) {
    expect(await totalsOf(view, 'sum(n)')).toEqual(after);
    await server.execute(`DROP MATERIALIZED VIEW ${view}`);
  }
  await server.execute(`DROP TABLE IF EXISTS ${table}`);
  postponeExpiry(context);
  await checkAll(context);
};
