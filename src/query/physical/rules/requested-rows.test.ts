/** The estimated costs lead to the fastest way of reading typical objects. */
import { expect, test } from 'vitest';
import type { Nanos } from '../../../base/brand.ts';
import { ALL_TIMES } from '../../../base/types.ts';
import { type ScanKernel, THRESHOLDS } from '../../../operators/api.ts';
import type { MemorySource } from '../../../scan/api.ts';
import { SERIES_KEYS, type TileObject } from '../../../tiles/api.ts';
import {
  hasShortSeries,
  isQuickerAsFile,
  rowGroupBytes,
  scansFiles,
  searchesObjects,
} from './object-reading.ts';

const METRICS: TileObject = {
  key: 'key',
  rows: 1_000_000,
  bytes: 1,
  crc32: 0,
  minTime: 0n as Nanos,
  maxTime: 999n as Nanos,
  dimensions: [0, 1],
  columns: [4],
  measureNames: ['m'],
  dimensionValues: new Map(),
  summarySpanNanos: 300_000_000_000n,
};
/** Its series are too short for a summary. */
const EVENTS: TileObject = { ...METRICS, summarySpanNanos: 0n };

function kernelOf(kind: string, rowFilters: readonly object[] = []): ScanKernel {
  return {
    keys: [],
    aggregates: [{ kind, column: { kind: 'measure' } }],
    seriesFilters: [],
    rowFilters,
  } as unknown as ScanKernel;
}

const SCAN = {
  request: ALL_TIMES,
  measures: [{ id: 4, type: 'double' }],
} as const;

const LIMITS = { thresholds: THRESHOLDS, textBytesMax: 2 ** 24 };

test('one series counts as few rows only if a summary locates it, or if the object is tiny', () => {
  const request = { ...ALL_TIMES, dimensions: new Map([[0, ['host']]]) };
  const verdicts = [METRICS, EVENTS, { ...EVENTS, rows: 3000 }].map((object) =>
    scansFiles(kernelOf('avg'), [object], { ...SCAN, request }, LIMITS),
  );
  expect(verdicts).toEqual(['always', 'tentatively', 'always']);
});

test('a kernel scans an object with any number of series, unless it has to build them', () => {
  const fleet = { ...EVENTS, rows: 90_000, largeColumns: [{ id: SERIES_KEYS }] };
  expect(scansFiles(kernelOf('avg'), [fleet], SCAN, LIMITS)).toBe('always');
  expect(scansFiles(kernelOf('time-series'), [fleet], SCAN, LIMITS)).toBe('never');
});

test('SQL scans very many columns, and very large strings', () => {
  const measures = Array.from({ length: 100 }, (_, id) => ({ id, type: 'double' as const }));
  expect(scansFiles(kernelOf('avg'), [METRICS], { ...SCAN, measures }, LIMITS)).toBe('never');
  const logs = { ...EVENTS, largeColumns: [{ id: 4, textMib: 100 }] };
  expect(scansFiles(kernelOf('count'), [logs], SCAN, LIMITS)).toBe('never');
});

test('the strings of other columns make the row groups of a column smaller', () => {
  const measures = [{ id: 4, type: 'varchar' }] as const;
  const withTexts = (...sizes: number[]): TileObject => ({
    ...EVENTS,
    columns: sizes.map((_, at) => 4 + at),
    largeColumns: sizes.map((textMib, at) => ({ id: 4 + at, textMib })),
  });
  const objects = [withTexts(120), withTexts(120, 240)];
  expect(objects.map((object) => rowGroupBytes(object, measures) / 2 ** 20)).toEqual([24, 8]);
  const filters = { time: {}, seriesFilters: [], rowFilters: [] };
  const top = { column: { kind: 'time' }, count: 1, descending: true, nullsFirst: false } as const;
  const limits = { thresholds: THRESHOLDS, textBytesMax: 8 * 2 ** 20 };
  const verdicts = objects.map((object) =>
    searchesObjects({ filter: filters, top }, [object], { measures }, limits),
  );
  expect(verdicts).toEqual(['never', 'always']);
});

test('SQL evaluates expressions over many rows of uncached objects', () => {
  const aggregates = [{ kind: 'sum', column: { kind: 'computed' } }];
  const kernel = { ...kernelOf('sum'), aggregates } as unknown as ScanKernel;
  expect(scansFiles(kernel, [METRICS], SCAN, LIMITS)).toBe('if-minor');
  expect(scansFiles(kernel, [{ ...METRICS, rows: 3000 }], SCAN, LIMITS)).toBe('always');
});

test('a cached object with very short series is read from its file, unless rows are filtered', () => {
  const isShort = (kernel: ScanKernel, series: number): boolean => {
    const cached = { object: EVENTS, statistics: { rows: EVENTS.rows, series } } as MemorySource;
    return hasShortSeries(cached, kernel, THRESHOLDS);
  };
  expect(isShort(kernelOf('avg'), 100_000)).toBe(true);
  expect(isShort(kernelOf('avg'), 10_000)).toBe(false);
  expect(isShort(kernelOf('avg', [{ kind: 'flag' }]), 100_000)).toBe(false);
});

test('SQL reads a quarter of the series from the file only if it needs large strings', () => {
  const dimensionValues = new Map([[0, ['a', 'b', 'c', 'd']]]);
  const request = { ...ALL_TIMES, dimensions: new Map([[0, ['a']]]) };
  const scan = { request, measures: SCAN.measures, earlyFilters: undefined };
  const small = { ...EVENTS, dimensionValues };
  const large = { ...small, largeColumns: [{ id: 4, textMib: 5 }] };
  expect(isQuickerAsFile(small, scan, THRESHOLDS)).toBe(false);
  expect(isQuickerAsFile(large, scan, THRESHOLDS)).toBe(true);
});
