import { describe, expect, test } from 'vitest';
import { parseStatement } from '../../src/query/parse/api.ts';
import { ResultRows } from '../results/rows.ts';
import { deletionOf, type Selection, undoStatement, withMutationId } from './deletion.ts';
import { tableQuery } from './row-source.ts';

const STORED = [
  { name: 'pump', kind: 'dimension' },
  { name: 'measure_name', kind: 'measure_name' },
  { name: 'time', kind: 'time' },
  { name: 'flow', kind: 'multi' },
  { name: 'heat', kind: 'multi' },
] as const;
const DATA: readonly Readonly<Record<string, string | null>>[] = [
  { pump: "o'hara", measure_name: 'm', time: '2026-01-31 09:30:00.000000000', flow: '1' },
  { pump: "o'hara", measure_name: 'm', time: '2026-01-31 09:31:00.000000000', flow: '2' },
  { pump: null, measure_name: 'm', time: '2026-01-31 09:31:00.000000000', flow: '3' },
];
const [T0, T1] = ['09:30', '09:31'].map((time) => `TIMESTAMP '2026-01-31 ${time}:00'`);
const MS1 = Date.parse('2026-01-31T09:31:00Z');
const TYPES: Readonly<Record<string, string>> = { time: 'TIMESTAMP', flow: 'DOUBLE' };
const ALL = 'pump measure_name time flow';

/** Proposes a deletion for a result that has the given columns of DATA. */
function proposed(sql: string, columns: string, selected: Partial<Selection> = {}, data = DATA) {
  const names = columns.split(' ');
  const rows = new ResultRows();
  rows.append({
    QueryId: 'q',
    ColumnInfo: names.map((Name) => ({ Name, Type: { ScalarType: TYPES[Name] ?? 'VARCHAR' } })),
    Rows: data.map((row) => ({
      Data: names.map((name) => (row[name] ? { ScalarValue: row[name] } : { NullValue: true })),
    })),
  });
  const query = tableQuery(sql);
  if (query === undefined) throw new Error('the query does not read one table');
  return deletionOf(query, STORED, { rows, isTruncated: false, ...selected });
}

/** Returns the proposed condition on one line, or the reason why there is none. */
function condition(...input: Parameters<typeof proposed>): string {
  const proposal = proposed(...input);
  if ('reason' in proposal) return proposal.reason;
  expect(parseStatement(proposal.statement).kind).toBe('delete');
  return proposal.statement.replace('DELETE FROM a.b\nWHERE ', '').replaceAll('\n  ', ' ');
}

const EACH_ROW =
  `(pump = 'o''hara' AND measure_name = 'm' AND time IN (${T0}, ${T1}))` +
  ` OR (pump IS NULL AND measure_name = 'm' AND time = ${T1})`;

describe('a whole result', () => {
  test.each(['', 'LIMIT 4'])('with "%s" is deleted up to its last time', (limit) => {
    const sql = `SELECT * FROM a.b p WHERE p.flow > 1 OR pump = 'p.x' ${limit}`;
    expect(condition(sql, ALL)).toBe(`(flow > 1 OR pump = 'p.x') AND time BETWEEN ${T0} AND ${T1}`);
    expect(proposed(sql, ALL)).toMatchObject({ rowsMax: 3 });
  });

  test('keeps the white space and the comments of its condition', () => {
    const where = "pump = 'two  words' -- why\nAND flow > 1";
    expect(condition(`SELECT * FROM a.b WHERE ${where} -- end`, ALL)).toBe(
      `${where} AND time BETWEEN ${T0} AND ${T1}`,
    );
  });

  test.each(['LIMIT 3', 'OFFSET 1', 'QUALIFY row_number() OVER (ORDER BY flow) < 4'])(
    'with %s is deleted row by row',
    (clause) => {
      expect(condition(`SELECT * FROM a.b WHERE flow > 0 ${clause}`, ALL)).toBe(EACH_ROW);
    },
  );

  test('that is truncated is deleted row by row, up to a limit', () => {
    expect(condition('SELECT * FROM a.b', ALL, { isTruncated: true })).toBe(EACH_ROW);
    const many = Array(334).fill(DATA).flat();
    expect(condition('SELECT * FROM a.b', ALL, { isTruncated: true }, many)).toMatch(
      /^These 1,002 rows are only some .* at most 1,000/,
    );
  });
});

describe('selected rows', () => {
  test('are identified by time, dimensions and measure name', () => {
    expect(condition('SELECT * FROM a.b WHERE flow > 0', ALL, { marked: [0] })).toBe(
      `pump = 'o''hara' AND measure_name = 'm' AND time = ${T0}`,
    );
  });

  test('keep the WHERE clause if the result lacks a key column', () => {
    const sql = "SELECT time, flow FROM a.b WHERE pump = 'x'";
    expect(condition(sql, 'time flow', { marked: [0] })).toBe(`pump = 'x' AND time = ${T0}`);
    expect(proposed(sql, 'time flow', { marked: [0] })).toMatchObject({ rowsMax: 1 });
  });

  test('of a grouped result are identified by all their keys', () => {
    const sql = 'SELECT bin(time, 1m) AS t, round(flow) AS f FROM a.b GROUP BY bin(time,1m), f';
    expect(condition(sql, 'time flow', { marked: [1] })).toBe(
      `(round(flow)) = CAST('2' AS double) AND bin(time, 1m) = ${T1}`,
    );
  });

  test('are identified by the local time that a key with a time zone shows', () => {
    const local = "date_trunc('hour', time AT TIME ZONE '+01:00')";
    const sql = `SELECT bin(time, 1d), ${local} FROM a.b GROUP BY 1, 2`;
    expect(condition(sql, 'time time', { marked: [0] })).toContain(`CAST(${local} AS timestamp) =`);
  });
});

describe('a range of a chart', () => {
  const range = { fromMs: MS1 - 1000, toMs: MS1 + 1000 };
  const lines = [{ texts: ["o'hara"], column: 2 }];
  const binned = 'SELECT bin(time, 1m) AS time, pump, avg(flow) FROM a.b GROUP BY 1, 2';

  test('covers only the visible series, and whole bins that have their measure', () => {
    expect(condition(binned, 'time pump flow', { range, lines })).toBe(
      `flow IS NOT NULL AND pump = 'o''hara' AND bin(time, 1m) BETWEEN ${T1} AND ${T1}`,
    );
  });

  test('covers only the groups that HAVING lets through', () => {
    expect(condition(`${binned} HAVING avg(flow) > 1`, 'time pump flow', { range, lines })).toBe(
      `flow IS NOT NULL AND pump = 'o''hara' AND bin(time, 1m) = ${T1}`,
    );
  });

  test('is not offered if it has no visible point', () => {
    const later = { fromMs: MS1 + 1000, toMs: MS1 + 2000 };
    expect(condition(binned, 'time pump flow', { range: later, lines })).toMatch(/no rows/);
  });
});

test.each([
  ['SELECT count(*) FROM a.b', 'flow', /times/],
  ['SELECT pump, avg(flow) FROM a.b GROUP BY 1', 'pump flow', /times/],
  ['SELECT time + 1h AS time, flow FROM a.b', 'time flow', /times/],
  ['SELECT max(time) AS time, pump FROM a.b GROUP BY 2', 'time pump', /times/],
  ['SELECT bin(time, 1h), avg(flow) FROM a.b GROUP BY 1, pump', 'time flow', /behind/],
  ["SELECT time, avg(flow) FILTER (WHERE pump = 'x') FROM a.b GROUP BY 1", 'time flow', /own/],
  ['SELECT time, pump FROM a.b GROUP BY ROLLUP (time, pump)', 'time pump', /behind/],
])('no deletion is offered for %s', (sql, columns, reason) => {
  expect(proposed(sql, columns)).toEqual({ reason: expect.stringMatching(reason) });
});

test.each([
  'SELECT 1',
  'SHOW DATABASES',
  'SELECT * FROM a.b JOIN a.c USING (time)',
  'WITH x AS (SELECT * FROM a.b) SELECT * FROM x',
  'SELECT * FROM (SELECT * FROM a.b)',
  'SELECT * FROM a.b UNION SELECT * FROM a.c',
  'SELECT * FROM a.b TABLESAMPLE BERNOULLI (1)',
  'SELECT * FROM a.b AS t (flow, pump)',
  'SELECT FROM',
])('%s does not read one table directly', (sql) => {
  expect(tableQuery(sql)).toBeUndefined();
});

test.each(['', ';', ' -- why', "; -- it's; over", ' RETURNING mutation_id;'])(
  'a DELETE that ends with "%s" returns its mutation id',
  (end) => {
    const sql = withMutationId(`DELETE FROM a.b WHERE c = ';'${end}`);
    expect(parseStatement(sql)).toMatchObject({ kind: 'delete', returnsId: true });
  },
);

test('a DELETE is undone by its id instead of its condition, unless it was permanent', () => {
  const sql = 'DELETE FROM a."b-c" WHERE time > ago(1h)';
  expect(undoStatement(sql, 'ID')).toBe(`UNDELETE FROM a."b-c" MUTATION 'ID'`);
  expect(undoStatement(`${sql} PERMANENTLY`, 'ID')).toBeUndefined();
});
