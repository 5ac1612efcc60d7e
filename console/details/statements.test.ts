import { expect, test } from 'vitest';
import { parseStatement } from '../../src/query/parse/api.ts';
import type { TableColumn } from '../server/schema.ts';
import {
  frequentStatement,
  histogramStatement,
  type Quantity,
  quantitiesOf,
  rowsStatement,
  seriesStatement,
  valuesStatement,
} from './statements.ts';

const ROWS = {
  database: 'plant',
  table: 'odd name',
  time: { column: 'time', range: 'time > ago(1h)' },
};
const column = (name: string, kind: TableColumn['kind'], type: string) =>
  ({ name, kind, type: { kind: type } }) as TableColumn;

test('lists the dimensions and attributes of a table, and measures that share a column', () => {
  const columns = [
    column('pump', 'dimension', 'varchar'),
    column('time', 'time', 'timestamp'),
    column('measure_value::double', 'measure_value', 'double'),
    column('flow', 'multi', 'double'),
  ];
  const found = quantitiesOf(columns, [
    ["it's", 'double'],
    ['metrics', 'multi'],
  ]);
  expect(found.map(({ name }) => name)).toEqual(['pump', 'flow', "it's"]);
  for (const each of found) checkAll(each);
});

function checkAll(quantity: Quantity): void {
  const statements = [
    valuesStatement(ROWS, quantity),
    histogramStatement(ROWS, quantity, [-1, 1e-9]),
    frequentStatement(ROWS, quantity),
    rowsStatement(ROWS, quantity, [0, 5]),
  ];
  for (const statement of statements) parseStatement(statement);
}

test('series are counted in total and without each dimension', () => {
  const statement = seriesStatement(ROWS, ['pump', 'my site', 'measure_name']);
  parseStatement(statement);
  expect(statement).toContain('(SELECT DISTINCT pump, measure_name FROM series)');
});
