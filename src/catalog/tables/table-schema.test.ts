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

test('a column gets its comment in the step that adds it', () => {
  const attributes = [{ name: 'v', type: 'double' }] as const;
  const added = TableSchema.empty.extended({
    measures: [],
    attributes,
    comments: [['v', 'volts']],
  });
  const plain = TableSchema.empty.extended({ measures: [], attributes });
  expect(added.toJson()).toEqual(plain.commented('v', 'volts').toJson());
});
