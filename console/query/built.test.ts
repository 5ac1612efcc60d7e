import { expect, test } from 'vitest';
import type { TableColumn } from '../server/schema.ts';
import { type Built, shapeOf, statementOf } from './built.ts';

const column = (name: string, kind: TableColumn['kind'], type: string) =>
  ({ name, kind, type: { kind: type } }) as TableColumn;

const SINGLE = shapeOf(
  [
    column('pump', 'dimension', 'varchar'),
    column('measure_name', 'measure_name', 'varchar'),
    column('time', 'time', 'timestamp'),
    column('measure_value::double', 'measure_value', 'double'),
  ],
  ['flow', 'heat'],
);
const MULTI = shapeOf(
  [
    column('pump', 'dimension', 'varchar'),
    column('flow', 'multi', 'double'),
    column('state', 'multi', 'varchar'),
    column('odd name', 'multi', 'bigint'),
  ],
  ['metrics'],
);
const bandOf = (name: string) =>
  `min(measure_value::double) AS ${name}__min, max(measure_value::double) AS ${name}__max`;
const ALL: Built = { database: 'plant', table: 'pumps', how: 'avg', every: 'auto', filters: [] };

test('single-measure records are grouped by measure name', () => {
  expect(statementOf(ALL, SINGLE)).toBe(`SELECT bin(time, $__interval_ms) AS time,
  measure_name,
  avg(measure_value::double) AS value, ${bandOf('value')}
FROM plant.pumps
WHERE $__timeFilter
GROUP BY 1, 2
ORDER BY 1`);
});

test('one measure is selected by name, and filter values are string literals', () => {
  const filters = [{ column: 'pump', value: "O'Hara" }];
  const built = { ...ALL, measure: 'flow', how: 'last', by: 'pump', every: '5m', filters } as const;
  expect(statementOf(built, SINGLE)).toBe(`SELECT bin(time, 5m) AS time,
  pump,
  max_by(measure_value::double, time) AS flow, ${bandOf('flow')}
FROM plant.pumps
WHERE $__timeFilter
  AND measure_name = 'flow'
  AND pump = 'O''Hara'
GROUP BY 1, 2
ORDER BY 1`);
});

test('each numeric measure gets a column, and totals have no time column', () => {
  expect(statementOf({ ...ALL, how: 'max', every: 'all' }, MULTI)).toBe(`SELECT max(flow) AS flow,
  max("odd name") AS "odd name"
FROM plant.pumps
WHERE $__timeFilter`);
});

test('a band that a view has stored is read instead of being charted as two more measures', () => {
  const names = ['flow', 'flow__min', 'flow__max'];
  const shape = shapeOf(
    names.map((name) => column(name, 'multi', 'double')),
    [],
  );
  expect(shape.measures).toEqual(['flow']);
  expect(statementOf(ALL, shape)).toContain(
    'avg(flow) AS flow, min(flow__min) AS flow__min, max(flow__max) AS flow__max\nFROM',
  );
  expect(statementOf({ ...ALL, how: 'max' }, shape)).toContain('max(flow__max) AS flow\nFROM');
});

test('days are those of the chosen zone', () => {
  const daily: Built = { database: 'a', table: 'b', how: 'sum', every: '1d', filters: [] };
  const shape = { dimensions: [], measures: ['v'], valueColumns: [] };
  expect(statementOf(daily, shape, 'Asia/Tokyo')).toContain("bin(time, 1d, 'Asia/Tokyo')");
});
