/** The estimated costs lead to the fastest way of reading typical objects. */
import { expect, test } from 'vitest';
import type { Nanos } from '../base/brand.ts';
import { ALL_TIMES } from '../base/types.ts';
import type { TileObject } from '../tiles/api.ts';
import type { ScanKernel } from './kernel/scan-kernel.ts';
import {
  cheapestReading,
  isQuickerAsFile,
  isQuickerBySql,
  readingOfObjects,
} from './object-reading.ts';
import { SIZE_THRESHOLDS } from './size-thresholds.ts';
import type { MemorySource } from './tile-sources.ts';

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
  return { keys: [], aggregates: [{ kind }], rowFilters } as unknown as ScanKernel;
}

const SCAN = {
  rowsInMemory: 0,
  request: ALL_TIMES,
  measures: [{ id: 4, type: 'double' }],
} as const;

test('one series is extracted only if a summary locates it, or if the object is tiny', () => {
  const request = { ...ALL_TIMES, dimensions: new Map([[0, ['host']]]) };
  const limits = { ...SIZE_THRESHOLDS, bytesMax: 2 ** 30 };
  const readings = [METRICS, EVENTS, { ...EVENTS, rows: 3000 }].map((object) =>
    readingOfObjects(kernelOf('avg'), [object], request, limits),
  );
  expect(readings).toEqual(['extracted', 'by-sql', 'extracted']);
});

test.each([
  ['metrics that are read once', METRICS, 0, false, 'by-sql'],
  ['metrics that are read often', METRICS, 0, true, 'decoded'],
  ['metrics next to summaries, read once', METRICS, 1, false, 'extracted'],
  ['events that are read often', EVENTS, 0, true, 'by-sql'],
  ['events next to a few summaries', EVENTS, 3, true, 'by-sql'],
  ['events next to very many summaries', EVENTS, 100, false, 'extracted'],
] as const)('the cheapest way to read %s', (_, object, summaries, isOften, expected) => {
  const covered = Array.from({ length: summaries }, () => METRICS);
  const scan = { ...SCAN, missing: [object], covered, kernel: kernelOf('avg') };
  expect(cheapestReading(scan, isOften)).toBe(expected);
});

test('a kernel parses repeated JSON even if it has to decode the object, but not unique JSON', () => {
  const column = { kind: 'measure', columnId: 4, type: 'varchar' };
  const functions = [{ name: 'json_extract_scalar', argument: '$.a' }];
  const kernel = kernelOf('count-rows', [{ kind: 'text', column, functions }]);
  const readings = [3, 100].map((textMib) => {
    const missing = [
      { ...EVENTS, largeColumns: [{ id: 4, textMib }], dimensions: [], summarySpanNanos: 1n },
    ];
    return cheapestReading({ ...SCAN, missing, covered: [], kernel }, false);
  });
  expect(readings).toEqual(['extracted', 'by-sql']);
});

test('SQL replaces only simple kernels over very many short series', () => {
  const bySql = (kernel: ScanKernel, series: number): boolean => {
    const cached = { object: EVENTS, statistics: { rows: EVENTS.rows, series } } as MemorySource;
    return isQuickerBySql(kernel, [cached], SIZE_THRESHOLDS);
  };
  expect(bySql(kernelOf('avg'), 100_000)).toBe(true);
  expect(bySql(kernelOf('avg'), 10_000)).toBe(false);
  expect(bySql(kernelOf('last'), 100_000)).toBe(false);
  expect(bySql(kernelOf('avg', [{ kind: 'flag' }]), 100_000)).toBe(false);
});

test('SQL reads a quarter of the series from the file only if it needs large strings', () => {
  const dimensionValues = new Map([[0, ['a', 'b', 'c', 'd']]]);
  const request = { ...ALL_TIMES, dimensions: new Map([[0, ['a']]]) };
  const scan = { request, measures: SCAN.measures, earlyFilters: undefined };
  const small = { ...EVENTS, dimensionValues };
  const large = { ...small, largeColumns: [{ id: 4, textMib: 5 }] };
  expect(isQuickerAsFile(small, scan, SIZE_THRESHOLDS)).toBe(false);
  expect(isQuickerAsFile(large, scan, SIZE_THRESHOLDS)).toBe(true);
});

test('SQL counts the distinct strings of bins, but leaves those of whole tables to the sketch', () => {
  const object = { ...EVENTS, largeColumns: [{ id: 4, textMib: 5 }] };
  const cached = {
    object,
    statistics: { rows: EVENTS.rows, series: 1 },
  } as unknown as MemorySource;
  const column = { kind: 'measure', columnId: 4, type: 'varchar' } as const;
  const kernel: ScanKernel = { ...kernelOf('avg'), aggregates: [{ kind: 'distinct', column }] };
  const binned: ScanKernel = { ...kernel, keys: [{ kind: 'bin', nanos: 60n }] };
  expect(isQuickerBySql(kernel, [cached], SIZE_THRESHOLDS)).toBe(false);
  expect(isQuickerBySql(binned, [cached], SIZE_THRESHOLDS)).toBe(true);
});
