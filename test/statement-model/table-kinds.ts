/**
 * Steps on tables with a primary key, without a time, or with appended rows. They have a database
 * and a model of their own, because the main model identifies a row by its series and time.
 */
import { expect } from 'vitest';
import type { Context } from './context.ts';

interface Row {
  readonly key: string;
  readonly v: number;
}

const KINDS = {
  keyed: '(day timestamp, id integer, v bigint, PRIMARY KEY (day, id))',
  lookup: '(id integer PRIMARY KEY, v bigint)',
  appended:
    "(day timestamp, id integer, v bigint) WITH (dimensions = ARRAY['id'], append_only = true)",
  keyless: '(id integer, v bigint)',
  /** A row has a key unless its id is NULL. */
  nullable: "(day timestamp, id integer, v bigint) WITH (dimensions = ARRAY['id'])",
};

/** What each clause makes of a stored and a proposed value. */
const CONFLICTS: Readonly<Record<string, (stored: number, proposed: number) => number>> = {
  'DO NOTHING': (stored) => stored,
  'DO UPDATE': (_, proposed) => proposed,
  'DO UPDATE SET v = v + excluded.v': (stored, proposed) => stored + proposed,
  'DO UPDATE SET v = excluded.v WHERE excluded.v > v': Math.max,
};

export async function alterDatabase(context: Context): Promise<void> {
  const { server } = context;
  const database = context.newName('kinds');
  const days = 10 + context.integer(10);
  await server.execute(`CREATE SCHEMA ${database}`);
  await server.execute(
    `ALTER SCHEMA ${database} SET PROPERTIES retention = ${days}d`,
    false,
    false,
  );
  for (const [kind, definition] of Object.entries(KINDS)) {
    const table = `${database}.${kind}`;
    await server.execute(`CREATE TABLE ${table} ${definition}`);
    const [created] = await server.list(`SHOW CREATE TABLE ${table}`);
    // A time column that is only guessed does not make rows expire.
    const hasDeclaredTime = /KEY \(day|time_column/.test(definition);
    expect(created!.includes(`retention = '${days}d'`)).toBe(hasDeclaredTime);
    await changeRows(context, table, kind as keyof typeof KINDS);
    await server.execute(`DROP TABLE ${table}`);
  }
  await server.execute(`DROP SCHEMA ${database}`);
}

async function changeRows(
  context: Context,
  table: string,
  kind: keyof typeof KINDS,
): Promise<void> {
  const { server } = context;
  const hasKey = kind !== 'appended' && kind !== 'keyless';
  const hasTime = KINDS[kind].includes('day');
  const keys = kind === 'nullable' ? ['1', '2', 'NULL', 'NULL'] : ['1', '2', '3', '4'];
  const [now] = await server.list('SELECT to_milliseconds(now())');
  let rows: Row[] = [];
  for (let step = 0; step < 5; step++) {
    const time = hasTime
      ? `from_milliseconds(${Number(now) + context.pick([-2, 40]) * 86_400_000}), `
      : '';
    const ids = context.shuffled(hasKey ? keys : ['1', '1', '1', '2']).slice(1);
    const added = ids.map((id) => ({ key: time + id, v: context.integer(3) }));
    const [clause, resolve] = context.pick(Object.entries(CONFLICTS));
    const values = added.map(({ key, v }) => `(${key}, ${v})`).join(', ');
    if (context.oneIn(20)) server.crash ??= { kind: 'insert', fileChanges: 1 + context.integer(4) };
    await server.execute(
      `INSERT INTO ${table} VALUES ${values}${hasKey ? ` ON CONFLICT ${clause}` : ''}`,
    );
    for (const row of added) {
      const canConflict = hasKey && !row.key.endsWith('NULL');
      const at = canConflict ? rows.findIndex(({ key }) => key === row.key) : -1;
      if (at < 0) rows.push(row);
      else rows[at] = { ...row, v: resolve(rows[at]!.v, row.v) };
    }
    if (context.oneIn(4)) {
      await server.execute(`DELETE FROM ${table} WHERE v = 0`);
      rows = rows.filter(({ v }) => v !== 0);
    } else if (context.oneIn(3)) {
      await server.execute(`UPDATE ${table} SET v = v + 1 WHERE id = 1`);
      rows = rows.map(({ key, v }) => ({ key, v: v + Number(key.endsWith('1')) }));
    }
    const found = (await server.query(`SELECT * FROM ${table}`)).rows.map(
      ({ cells: { day, id, v } }) =>
        `${hasTime ? `from_milliseconds(${day}), ` : ''}${id ?? 'NULL'}: ${v}`,
    );
    expect(found.sort()).toEqual(rows.map(({ key, v }) => `${key}: ${v}`).sort());
  }
}
