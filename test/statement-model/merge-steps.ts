/**
 * The step for MERGE. Like those of table-kinds.ts, it has a database and a model of its own,
 * because the main model does not know the rows that a statement has replaced.
 */
import { expect } from 'vitest';
import { type Context, literal, type Step } from './context.ts';
import { DAY_MS } from './model.ts';
import { LOST } from './server.ts';

/** Each kind of table, and the SQL for a key with the number `n`, by column. */
const KINDS: readonly {
  readonly definition: string;
  readonly key: (n: string, now: string) => Readonly<Record<string, string>>;
}[] = [
  { definition: '(id integer PRIMARY KEY, n bigint, v bigint)', key: (n) => ({ id: n }) },
  {
    definition: '(day timestamp, id integer, n bigint, v bigint, PRIMARY KEY (day, id))',
    key: (n, now) => ({ day: `${now} - ${n} % 2 * 3d`, id: `${n} / 2` }),
  },
  {
    definition: '(time timestamp, host varchar, rack varchar, n bigint, v bigint)',
    key: (n, now) => ({
      time: `${now} - ${n} % 2 * 3d`,
      host: `CAST(${n} / 4 AS varchar)`,
      rack: `if(${n} % 4 < 2, 'r')`,
    }),
  },
];

const KEYS = [0, 1, 2, 3, 4, 5, 6, 7];

/** `stored` is undefined for a row that is not matched. */
type Evaluate<T> = (proposed: number, stored: number | undefined) => T;

interface Clause {
  readonly sql: string;
  readonly applies: Evaluate<boolean>;
  /** Returns undefined to delete the row. */
  readonly value: Evaluate<number | undefined>;
}

function drawClause(context: Context, insert: string): Clause {
  const isMatched = !context.oneIn(3);
  const [condition, holds] = context.pick<readonly [string, Evaluate<boolean>]>([
    ['', () => true],
    [' AND s.v > 1', (proposed) => proposed > 1],
    isMatched
      ? [' AND t.v <= s.v', (proposed, stored) => stored! <= proposed]
      : [' AND s.v <> 2', (proposed) => proposed !== 2],
  ]);
  const [action, value] = context.pick<readonly [string, Clause['value']]>(
    isMatched
      ? [
          ['DELETE', () => undefined],
          ['UPDATE SET v = s.v', (proposed) => proposed],
          ['UPDATE SET v = t.v + s.v', (proposed, stored) => stored! + proposed],
        ]
      : [[insert, (proposed) => proposed]],
  );
  return {
    sql: `WHEN ${isMatched ? '' : 'NOT '}MATCHED${condition} THEN ${action}`,
    applies: (proposed, stored) => (stored !== undefined) === isMatched && holds(proposed, stored),
    value,
  };
}

export const merge: Step = async (context) => {
  const { server, model } = context;
  const database = context.newName('merged');
  const table = `${database}.t`;
  const { definition, key: keyOf } = context.pick(KINDS);
  const key = Object.entries(keyOf('s.n', literal(model.nowMs - DAY_MS / 24, 'timestamp')));
  const values = `${key.map(([, value]) => value).join(', ')}, s.n, s.v`;
  const on = key.map(([name, value]) => `t.${name} IS NOT DISTINCT FROM ${value}`).join(' AND ');
  const drawRows = () =>
    context
      .shuffled(KEYS)
      .slice(3)
      .map((n) => [n, context.integer(4)] as const);
  const sourceOf = (rows: ReturnType<typeof drawRows>) =>
    `(VALUES (${rows.map((row) => row.join(', ')).join('), (')})) s (n, v)`;

  await server.execute(`CREATE SCHEMA ${database}`);
  await server.execute(`CREATE TABLE ${table} ${definition}`);
  let rows = new Map(drawRows());
  const names = `${key.map(([name]) => name).join(', ')}, n, v`;
  await server.execute(
    `INSERT INTO ${table} (${names}) SELECT ${values} FROM ${sourceOf([...rows])}`,
  );
  for (let step = 0; step < 4; step++) {
    const source = drawRows();
    if (context.oneIn(6)) source.push([source[0]![0], context.integer(4)]);
    const clauses = Array.from({ length: 2 + context.integer(3) }, () =>
      drawClause(context, `INSERT VALUES (${values})`),
    );
    const after = new Map(rows);
    const affected: number[] = [];
    for (const [n, proposed] of source) {
      const clause = clauses.find(({ applies }) => applies(proposed, rows.get(n)));
      if (clause === undefined) continue;
      affected.push(n);
      const value = clause.value(proposed, rows.get(n));
      if (value === undefined) after.delete(n);
      else after.set(n, value);
    }
    const sql = `MERGE INTO ${table} t USING ${sourceOf(source)} ON ${on}`;
    const result = await server.execute(
      `${sql} ${clauses.map((clause) => clause.sql).join(' ')}`,
      new Set(affected).size < affected.length,
    );
    if (result) rows = after;
    if (result && result !== LOST) expect(result['rows'], 'the count').toBe(affected.length);
    const found = (await server.query(`SELECT n, v FROM ${table} ORDER BY n`)).rows;
    const expected = [...rows].sort(([a], [b]) => a - b);
    expect(found.map(({ cells: { n, v } }) => [n, v])).toEqual(expected);
  }
  await server.execute(`DROP TABLE ${table}`);
  await server.execute(`DROP SCHEMA ${database}`);
};
