import { expect, test } from 'vitest';
import type { ColumnType } from '../server/query.ts';
import { type Line, largestLines, linesOf, plotOf, stacked } from './chart-data.ts';
import { ResultRows } from './rows.ts';

function result(
  columns: Readonly<Record<string, string>>,
  rows: readonly (readonly (string | null)[])[],
): ResultRows {
  const result = new ResultRows();
  result.append({
    QueryId: 'Q',
    ColumnInfo: Object.entries(columns).map(([Name, ScalarType]) => ({
      Name,
      Type: { ScalarType } satisfies ColumnType,
    })),
    Rows: rows.map((row) => ({
      Data: row.map((text) => (text === null ? { NullValue: true } : { ScalarValue: text })),
    })),
  });
  return result;
}

const labels = (rows: ResultRows) => linesOf(rows)?.map(({ label }) => label);

const [T0, T1, T2] = [
  '2026-01-31 09:30:00.000000000',
  '2026-01-31 09:31:00.500000000',
  '2026-01-31 09:32:00.000000000',
];
const S0 = Date.parse('2026-01-31T09:30:00Z') / 1000;

test('each host gets a line, with gaps where it has no value', () => {
  const rows = result({ t: 'TIMESTAMP', host: 'VARCHAR', cpu: 'DOUBLE' }, [
    [T0, 'a', '1.5'],
    [T1, 'a', null],
    [T1, 'b', '3.0'],
    [T2, 'a', '2.5'],
  ]);
  expect(plotOf(linesOf(rows) ?? [])).toMatchObject({
    times: [S0, S0 + 60.5, S0 + 120],
    lines: [
      { label: 'a', measure: 'cpu', size: 2, values: [1.5, null, 2.5] },
      { label: 'b', measure: 'cpu', size: 3, values: [null, 3, null] },
    ],
  });
});

test('lines are labelled with both host and measure if there are several of each', () => {
  const rows = result({ t: 'TIMESTAMP', host: 'VARCHAR', cpu: 'DOUBLE', load: 'BIGINT' }, [
    [T0, 'a', '1.0', '2'],
    [T1, 'b', '1.0', null],
    [T1, 'a', '1.0', '2'],
  ]);
  expect(labels(rows)).toEqual(['a · cpu', 'a · load', 'b · cpu']);
});

test('labels contain only what distinguishes the lines, and a line without values is omitted', () => {
  const types = { region: 'VARCHAR', host: 'VARCHAR', t: 'TIMESTAMP', cpu: 'DOUBLE' };
  const hosts = result(types, [
    ['east', 'a', T0, '1.0'],
    ['east', 'b', T1, '1.0'],
    ['west', 'c', T1, '1.0'],
    ['west', 'c', T0, '1.0'],
  ]);
  expect(labels(hosts)).toEqual(['a', 'b', 'c']);
  const one = result({ ...types, count: 'BIGINT' }, [
    ['east', 'a', T0, '1.0', null],
    ['east', 'a', T1, '1.0', null],
  ]);
  expect(labels(one)).toEqual(['cpu']);
});

test('a result without times, or with a single timestamp, has no chart', () => {
  expect(linesOf(result({ n: 'BIGINT' }, [['1'], ['2']]))).toBeUndefined();
  expect(linesOf(result({ t: 'TIMESTAMP', n: 'BIGINT' }, [[T0, '2']]))).toBeUndefined();
});

test('the number of lines with disjoint timestamps is limited to bound memory', () => {
  const rows = Array.from({ length: 120_000 }, (_, at) => {
    const time = new Date(at * 1000).toISOString().slice(0, 19).replace('T', ' ');
    return [time, `host ${at % 60}`, '1.5'];
  });
  const lines = linesOf(result({ t: 'TIMESTAMP', host: 'VARCHAR', cpu: 'DOUBLE' }, rows)) ?? [];
  expect(lines.length).toBe(60);
  const plot = plotOf(lines);
  expect(plot.lines.length * plot.times.length).toBeLessThan(5_000_000);
});

function line(label: string, values: readonly (number | null)[]): Line {
  const points = values.flatMap((value, at) => (value === null ? [] : [[at, value] as const]));
  const sum = points.reduce((all, [, value]) => all + Math.abs(value), 0);
  return { label, measure: 'm', size: sum / points.length, points: new Map(points) };
}

test('only the largest lines are drawn, or those that match the search', () => {
  const all = Array.from({ length: 500 }, (_, at) => line(`host ${at}`, [at, -at]));
  const { visible, more } = largestLines(all, '', 10);
  expect(more).toBe(490);
  expect(visible.map(({ label }) => label)).toEqual(
    Array.from({ length: 10 }, (_, at) => `host ${490 + at}`),
  );
  expect(largestLines(all, 'HOST 12', 20)).toMatchObject({ visible: { length: 11 }, more: 0 });
});

test('only the first measures are drawn, regardless of their magnitude', () => {
  const all = Array.from({ length: 20 }, (_, at) => ({
    ...line(`m${at}`, [at]),
    measure: `m${at}`,
  }));
  expect(largestLines(all, '', 2).visible.map(({ label }) => label)).toEqual(['m0', 'm1']);
});

test('stacked lines add to the preceding lines, even across gaps', () => {
  const plot = plotOf([line('a', [1, null, 3, null]), line('b', [null, 10, 10, 10])]);
  expect(stacked(plot)).toEqual([
    [1, 1, 3, null],
    [1, 11, 13, 10],
  ]);
});
