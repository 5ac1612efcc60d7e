import { expect, test } from 'vitest';
import { TableSchema } from './table-schema.ts';

test('a dropped measure leaves its value column, also in a snapshot', () => {
  const measures = [{ name: 'celsius', type: 'bigint', dimensions: ['device'] }] as const;
  const schema = TableSchema.empty.extended({ measures, attributes: [] }).withoutMeasure('celsius');
  const restored = TableSchema.fromJson(JSON.parse(JSON.stringify(schema.toJson())));
  expect(restored.measureNames).toEqual([]);
  expect(restored.columns).toEqual(schema.columns);
  expect(restored.column('measure_value::bigint')).toBeDefined();
});
