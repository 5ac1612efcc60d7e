import { expect, test } from 'vitest';
import type { Mapping } from '../../import/api.ts';
import { pointWriter } from './row-writers.ts';

test('line protocol export rejects a name that would make the line a comment', () => {
  const mapping: Mapping = {
    time: { column: 'time', format: 'iso' },
    dimensions: { site: 'site' },
    measureName: 'measure_name',
    measures: { n: { column: 'n', type: 'bigint' } },
  };
  const columns = ['site', 'measure_name', 'time', 'n'].map((name) => ({ name, type: 'varchar' }));
  const { line } = pointWriter(columns, mapping);
  const row = (measureName: string) =>
    line(['#1', measureName, '1970-01-01 00:00:00.000000007', '5']);
  expect(row('m#')).toBe('m#,site=#1 n=5i 7\n');
  expect(() => row('#m')).toThrow('line protocol cannot hold the name "#m"');
});
