import { expect, test } from 'vitest';
import type { TableColumn } from '../server/schema.ts';
import { FOUND_MAX, type KnownNames, type TreeRow, treeRows } from './tree-rows.ts';

const columns = (...names: string[]): readonly TableColumn[] =>
  names.map((name) => ({ name, kind: 'dimension', type: { kind: 'varchar' } }));

const TABLES: Readonly<Record<string, Readonly<Record<string, readonly TableColumn[]>>>> = {
  plant: { pumps: columns('Site', 'flow'), valves: columns('site') },
  shop: { orders: columns('customer') },
  spare: {},
};

function known(databases = Object.keys(TABLES)): KnownNames {
  const columnsOf = (database: string, table: string) => TABLES[database]?.[table];
  return {
    databases,
    tables: (database) => Object.keys(TABLES[database] ?? {}),
    columns: columnsOf,
    fetchedColumns: columnsOf,
  };
}

function labelsOf(rows: readonly TreeRow[]): readonly string[] {
  return rows.map((row) => {
    if (row.kind === 'column') return `    ${row.column.name}`;
    if (row.kind === 'table') return `  ${row.table}`;
    return row.kind === 'database' ? row.database : `  ${row.kind}`;
  });
}

test('expands the opened nodes, and the database if there is only one', () => {
  expect(labelsOf(treeRows(known(), new Set(), ''))).toEqual(['plant', 'shop', 'spare']);
  const open = new Set(['plant', 'plant\npumps', 'spare']);
  expect(labelsOf(treeRows(known(), open, ''))).toEqual([
    'plant',
    '  pumps',
    '  growth',
    '    Site',
    '    flow',
    '  valves',
    'shop',
    'spare',
    '  no-tables',
  ]);
  expect(labelsOf(treeRows(known(['shop']), new Set(), ''))).toEqual(['shop', '  orders']);
  expect(labelsOf(treeRows(known(['shop']), new Set(['shop']), ''))).toEqual(['shop']);
});

test('finds names of databases, tables and columns in any letter case', () => {
  const find = (text: string) => labelsOf(treeRows(known(), new Set(), text));
  expect(find('SITE')).toEqual(['plant', '  pumps', '    Site', '  valves', '    site']);
  expect(find(' order ')).toEqual(['shop', '  orders']);
  expect(find('plant.v')).toEqual(['plant', '  valves']);
  expect(find('spare')).toEqual(['spare']);
  expect(find('nowhere')).toEqual([]);
});

test('limits the number of search results', () => {
  const tables = Array.from({ length: 2 * FOUND_MAX }, (_, at) => `pump_${at}`);
  const many = { ...known(['plant']), tables: () => tables };
  const found = labelsOf(treeRows(many, new Set(), 'p'));
  expect([found.length, found.at(-1)]).toEqual([FOUND_MAX + 1, '  more']);
  expect(labelsOf(treeRows(many, new Set(), 'pump_1999'))).toEqual(['plant', '  pump_1999']);
  expect(labelsOf(treeRows(many, new Set(), ''))).toHaveLength(tables.length + 1);
});
