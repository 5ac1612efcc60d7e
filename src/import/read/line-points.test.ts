/** Line protocol as files have it, cut anywhere. */
import { expect, test } from 'vitest';
import { NEAR_POINTS_MAX } from '../../base/limits/formats.ts';
import { JoinedPoints } from './joined-points.ts';
import { LinePoints } from './line-points.ts';

function pointsOf(text: string, size: number, isScattered = false) {
  const points = new LinePoints(undefined, [], isScattered);
  const found: (readonly [number, unknown])[] = [];
  const take = () => {
    for (let each = points.next(); each; each = points.next()) found.push([each.line, each.record]);
  };
  const file = Buffer.from(text);
  for (let at = 0; at < file.length; at += size) {
    points.add(file.subarray(at, at + size));
    take();
  }
  points.end();
  take();
  return found;
}

const record = (fields: object, time = '1797580800000000000') => ({
  Dimensions: [{ Name: 'host', Value: 'a b' }],
  MeasureName: 'cpu',
  ...fields,
  Time: time,
});

test.each([3, 1000])('points are read from chunks of %i bytes', (size) => {
  const text =
    '\uFEFF# comment\n\ncpu,host=a\\ b load=1.5,n=2i,up=t,text="two\nlines, \\"x\\"" 1797580800000000000\r\n' +
    'cpu,host=a\\ b measure_value::double=3 1797580800\n' +
    'cpu,host=a\\ b load="open 1797580800\ncpu,host=a\\ b load=x 1\ncpu,host=a\\ b load=1';
  const values = [
    { Name: 'load', Value: '1.5', Type: 'DOUBLE' },
    { Name: 'n', Value: '2', Type: 'BIGINT' },
    { Name: 'up', Value: 'true', Type: 'BOOLEAN' },
    { Name: 'text', Value: 'two\nlines, "x"', Type: 'VARCHAR' },
  ];
  expect(pointsOf(text, size)).toEqual([
    [3, record({ MeasureValues: values, MeasureValueType: 'MULTI' })],
    [5, record({ MeasureValue: '3', MeasureValueType: 'DOUBLE' })],
    [6, "There is no field at 'load=\"open 1797580800'."],
    [7, "Field load: 'x' is no value."],
    [8, 'The line has no timestamp.'],
  ]);
});

const NOTE = { Name: 'note', Value: '', Type: 'VARCHAR' };

test('empty strings are values', () => {
  const lines =
    'cpu,host=a\\ b note="",load=1 1797580800000000000\ncpu,host=a\\ b note="" 1797580800000000000\n';
  const MeasureValues = [NOTE, { Name: 'load', Value: '1', Type: 'DOUBLE' }];
  expect(pointsOf(lines, 1000)).toEqual([
    [1, record({ MeasureValues, MeasureValueType: 'MULTI' })],
    [2, record({ MeasureValues: [NOTE], MeasureValueType: 'MULTI' })],
  ]);
});

/** Whether points have to be put together, as a first reading finds out. */
function isScattered(text: string): boolean {
  const points = new LinePoints();
  points.add(Buffer.from(text));
  points.end();
  while (points.next() !== undefined);
  return points.isScattered;
}

const ABOVE = '# INFLUXDB EXPORT: 1677 - 2262\n# DDL\nCREATE DATABASE t WITH NAME autogen\n# DML\n';

test.each([
  ['influx_inspect export', ABOVE, 4],
  ['influxd inspect export-lp', '', 0],
])('%s has the fields of a point on lines that are far apart', (_, above, lines) => {
  const text = `${above}cpu,host=a\\ b idle=98.5 1797580800000000000
cpu,host=a\\ b idle=97 1797580810000000000
cpu,host=a\\ b note="" 1797580800000000000
cpu,host=a\\ b note="" 1797580820000000000
cpu,host=a\\ b user=1i 1797580800000000000
cpu,host=a\\ b user=2i 1797580800000000000
`;
  const idle = (Value: string) => ({ Name: 'idle', Value, Type: 'DOUBLE' });
  const user = { Name: 'user', Value: '2', Type: 'BIGINT' };
  expect(isScattered(text)).toBe(true);
  for (const size of [5, 1000]) {
    expect(pointsOf(text, size, true)).toEqual([
      [lines + 1, record({ MeasureValues: [idle('98.5'), NOTE, user], MeasureValueType: 'MULTI' })],
      [
        lines + 2,
        record({ MeasureValues: [idle('97')], MeasureValueType: 'MULTI' }, '1797580810000000000'),
      ],
      [
        lines + 4,
        record({ MeasureValues: [NOTE], MeasureValueType: 'MULTI' }, '1797580820000000000'),
      ],
    ]);
  }
});

test('points of other files are emitted immediately, even if some lack a field', () => {
  const line = (fields: string, at: number) => `cpu,host=a ${fields} 179758080${at}000000000\n`;
  expect(isScattered(line('a=1,b=2', 0) + line('b=3', 1) + line('c=1,a=2', 2))).toBe(false);
});

test('a point is emitted once other series have followed, so that a file can have any size', () => {
  const points = new JoinedPoints();
  const add = (Dimensions: [], Name: string, count: number) => {
    for (let at = 0; at < count; at++) {
      const MeasureValues = [{ Name, Value: '1', Type: 'DOUBLE' as const }];
      const [MeasureName, MeasureValueType, Time] = ['m', 'MULTI' as const, `${at}`];
      const record = { Dimensions, MeasureName, MeasureValueType, MeasureValues, Time };
      points.add({ line: 1, text: '', record });
    }
  };
  const one: [] = [];
  for (const field of ['x', 'y']) add(one, field, NEAR_POINTS_MAX + 10);
  // A series makes room when it begins, which a reader lets it do before its second line.
  while (points.next(false) !== undefined);
  add(one, 'z', NEAR_POINTS_MAX + 10);
  expect(points.next(false)).toBeUndefined();
  add([], 'x', 1);
  const values = [{ Name: 'x' }, { Name: 'y' }, { Name: 'z' }];
  expect(points.next(false)?.record).toMatchObject({ MeasureValues: values });
});
