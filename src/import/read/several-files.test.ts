import { expect, test } from 'vitest';
import type { BuiltRecord } from '../../codecs/columns/built-record.ts';
import { FileClashes, fileNames } from './several-files.ts';

const record = (site: string, Time: string, MeasureValue: string): BuiltRecord => ({
  Dimensions: [{ Name: 'site', Value: site }],
  MeasureName: 'n',
  Time,
  MeasureValue,
  MeasureValueType: 'DOUBLE',
});

test('files conflict only if they have different values for the same series and time', () => {
  const clashes = new FileClashes();
  expect(clashes.add(0, record('a', '1', '5'))).toBeUndefined();
  expect(clashes.add(0, record('a', '1', '6'))).toBeUndefined();
  expect(clashes.add(1, record('b', '1', '6'))).toBeUndefined();
  expect(clashes.add(1, record('a', '2', '6'))).toBeUndefined();
  expect(clashes.add(1, record('a', '1', '5'))).toBeUndefined();
  expect(clashes.add(1, record('a', '1', '6'))).toBe(0);
});

test('files with the same name are identified by their directories', () => {
  expect(fileNames(['x/north.csv.gz', 'x/south.v2.csv', '.a'])).toEqual(['north', 'south', '.a']);
  expect(fileNames(['north/data.csv', 'south/data.csv'])).toEqual(['north', 'south']);
});
