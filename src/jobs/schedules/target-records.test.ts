/**
 * The five shapes of targets that Timestream's guide to scheduled queries documents, and results
 * that do not fit them.
 */
import { describe, expect, test } from 'vitest';
import type { ScheduledTarget } from '../../catalog/api.ts';
import type { ResultColumn } from '../../query/analyse/api.ts';
import type { ResultRow } from '../../query/execute/api.ts';
import { type SourceColumn, targetError } from './check-target.ts';
import { TargetRecords } from './target-records.ts';

const COLUMNS: readonly SourceColumn[] = [
  { name: 'host', type: 'VARCHAR' },
  { name: 'at', type: 'TIMESTAMP' },
  { name: 'what', type: 'VARCHAR' },
  { name: 'cpu', type: 'DOUBLE' },
  { name: 'n', type: 'BIGINT' },
  { name: 'seen', type: 'TIMESTAMP' },
];
const RESULT = COLUMNS.map(
  ({ name, type }) => ({ name, type: { kind: type?.toLowerCase() } }) as ResultColumn,
);
const TIME = 1769860800000000001n;
const ROW = ['a', TIME, 'cpu', 1.5, 7n, TIME];
const NANOS = '1769860800000000001';
const BASE = {
  databaseName: 'd',
  tableName: 't',
  timeColumn: 'at',
  dimensionMappings: [{ name: 'host' }],
};
const CPU = { sourceColumn: 'cpu', measureValueType: 'DOUBLE' } as const;
const N = { sourceColumn: 'n', measureValueType: 'BIGINT' } as const;
const TABLE = { partitionKey: { kind: 'measure' } } as const;

/** Returns the measure name and values of each record. */
function measuresOf(target: Partial<ScheduledTarget>, row: ResultRow = ROW) {
  const records = new TargetRecords({ ...BASE, ...target }, RESULT).of(row);
  return records.map(({ series, shape: { names }, values }) => {
    const texts = values.map((value, at) => (names[at] ? `${names[at]}=${value}` : value));
    return `${series.form.measureName}: ${texts.join(' ')}`;
  });
}

describe('TargetRecords', () => {
  test('has the time in nanoseconds, and dimensions that are not NULL', () => {
    const target = { ...BASE, mixedMeasureMappings: [CPU] };
    const [record] = new TargetRecords(target, RESULT).of(ROW);
    expect(record).toMatchObject({ time: TIME, values: [1.5] });
    expect(record?.series.dimensions()).toEqual([{ name: 'host', value: 'a' }]);
    const [without] = new TargetRecords(target, RESULT).of([null, ...ROW.slice(1)]);
    expect(without?.series.dimensions()).toEqual([]);
  });

  test('converts the values of columns that have another type', () => {
    const valuesOf = (sourceColumn: string, measureValueType: 'DOUBLE' | 'BIGINT' | 'VARCHAR') =>
      new TargetRecords(
        { ...BASE, mixedMeasureMappings: [{ sourceColumn, measureValueType }] },
        RESULT,
      ).of(ROW)[0]?.values;
    expect(valuesOf('n', 'DOUBLE')).toEqual([7]);
    expect(valuesOf('cpu', 'VARCHAR')).toEqual(['1.5']);
    expect(() => valuesOf('cpu', 'BIGINT')).toThrow('The value 1.5 of cpu cannot be stored.');
  });

  test('makes one record with a name for all', () => {
    const attributes = [CPU, { ...N, targetMultiMeasureAttributeName: 'count' }];
    const seen = { sourceColumn: 'seen', measureValueType: 'TIMESTAMP' } as const;
    const multiMeasureMappings = {
      targetMultiMeasureName: 'all',
      multiMeasureAttributeMappings: [...attributes, seen],
    };
    expect(measuresOf({ multiMeasureMappings })).toEqual([`all: cpu=1.5 count=7 seen=${NANOS}`]);
    expect(measuresOf({ multiMeasureMappings, measureNameColumn: 'what' })).toEqual([
      `cpu: cpu=1.5 count=7 seen=${NANOS}`,
    ]);
  });

  test('makes several records of a row, or the one that it names', () => {
    const both = { measureValueType: 'MULTI', multiMeasureAttributeMappings: [CPU, N] } as const;
    const mixedMeasureMappings = [{ ...both, targetMeasureName: 'both' }, CPU, N];
    expect(measuresOf({ mixedMeasureMappings })).toEqual(['both: cpu=1.5 n=7', 'cpu: 1.5', 'n: 7']);
    const own = [
      { ...both, measureName: 'pair' },
      { ...CPU, measureName: 'load' },
    ];
    expect(measuresOf({ mixedMeasureMappings: own })).toEqual(['pair: cpu=1.5 n=7', 'load: 1.5']);
    const named = [
      { ...CPU, measureName: 'cpu' },
      { ...N, measureName: 'disk', targetMeasureName: 'files' },
    ];
    const of = { mixedMeasureMappings: named, measureNameColumn: 'what' };
    expect(measuresOf(of)).toEqual(['cpu: 1.5']);
    expect(measuresOf(of, ['a', TIME, 'disk', 1.5, 7n, TIME])).toEqual(['files: 7']);
  });

  test('leaves out what is NULL, and says so when nothing is left', () => {
    const mixedMeasureMappings = [CPU, N];
    expect(measuresOf({ mixedMeasureMappings }, ['a', TIME, 'x', null, 7n])).toEqual(['n: 7']);
    const nothing = () => measuresOf({ mixedMeasureMappings }, ['a', TIME, 'x', null, null]);
    expect(nothing).toThrow('All measures of the row are NULL.');
    expect(() => measuresOf({ mixedMeasureMappings }, ['a'])).toThrow(
      'The time column at is NULL.',
    );
  });
});

describe('targetError()', () => {
  const multi = { targetMultiMeasureName: 'm', multiMeasureAttributeMappings: [CPU] };
  const key = { kind: 'dimension', name: 'rack', enforcement: 'REQUIRED' } as const;

  test.each<[Partial<ScheduledTarget>, string | undefined, object?]>([
    [{ multiMeasureMappings: multi }, undefined],
    [{}, 'Exactly one of MultiMeasureMappings and MixedMeasureMappings is needed.'],
    [
      { mixedMeasureMappings: [CPU], timeColumn: 'host' },
      'The column host is VARCHAR, not TIMESTAMP.',
    ],
    [
      { mixedMeasureMappings: [CPU], dimensionMappings: [{ name: 'x' }] },
      'The query has no column x.',
    ],
    [
      { mixedMeasureMappings: [{ ...N, sourceColumn: 'cpu' }] },
      'The column cpu is DOUBLE, not BIGINT.',
    ],
    [{ mixedMeasureMappings: [{ ...CPU, sourceColumn: 'n' }] }, undefined],
    [
      { multiMeasureMappings: { multiMeasureAttributeMappings: [CPU] } },
      'A multi-measure record needs a name: a TargetMultiMeasureName, or the TargetMeasureName or ' +
        'MeasureName of its mapping.',
    ],
    [
      {
        mixedMeasureMappings: [
          { measureValueType: 'MULTI', measureName: 'm', multiMeasureAttributeMappings: [CPU] },
        ],
      },
      undefined,
    ],
    [
      { mixedMeasureMappings: [CPU], measureNameColumn: 'what' },
      'Each mapping needs a MeasureName where there is a MeasureNameColumn.',
    ],
    [
      { multiMeasureMappings: multi },
      'The table needs the dimension rack, which is not mapped.',
      { partitionKey: key },
    ],
  ])('%j: %s', (target, fault, table = TABLE) => {
    expect(targetError({ ...BASE, ...target }, COLUMNS, table as typeof TABLE)).toBe(fault);
  });
});
