import { describe, expect, test } from 'vitest';
import { downsampled, pointAt, segmentsOf, stacked, type Trace } from './trace.ts';

const HOUR = 3600;
const repeated = (count: number, ...steps: number[]) =>
  Array.from({ length: count }, () => steps).flat();

function timesOf(steps: readonly number[]): readonly number[] {
  const times = [0];
  for (const step of steps) times.push((times.at(-1) ?? 0) + step);
  return times;
}

function trace(points: Readonly<Record<number, number>>): Trace {
  const [times, values] = [Object.keys(points).map(Number), Object.values(points)];
  return { times, values, lows: values, highs: values, segments: segmentsOf(times) };
}

describe('gaps', () => {
  /** Exponentially distributed intervals, in a scrambled order. */
  const random = Array.from({ length: 500 }, (_, at) => -60 * Math.log(((at + 1) * 0.618_034) % 1));

  test.each([
    ['a 16-hour outage', [...repeated(50, 600), 16 * HOUR, ...repeated(50, 600)], 2],
    ['an outage of irregular samples', [...random, 16 * HOUR, ...random], 2],
    ['an outage among a few samples', [HOUR, HOUR, 16 * HOUR, HOUR], 2],
    ['an outage before the last sample', [...repeated(50, 60), HOUR], 2],
    ['two outages in a row', [...repeated(50, 60), HOUR, HOUR, ...repeated(50, 60)], 3],
    ['an outage every night', repeated(10, ...repeated(8, HOUR), 16 * HOUR), 11],
    ['one missing sample', [...repeated(20, 60), 120, ...repeated(20, 60)], 1],
    ['irregular samples', random, 1],
    ['a change of the sampling rate', [...repeated(500, 1), ...repeated(30, 600)], 1],
    ['pairs of samples', repeated(50, 1, 59), 1],
    ['two samples', [HOUR], 1],
  ])('%s', (_, steps, segments) => {
    expect(segmentsOf(timesOf(steps))).toHaveLength(segments);
  });

  test('a line has no value in a gap or beyond its ends', () => {
    const line = trace({ 0: 1, 10: 1, 20: 1, 500: 1, 510: 1 });
    const found = [-50, 4, 6, 21, 200, 600].map((time) => pointAt(line, time, 2));
    expect(found).toEqual([undefined, 0, 1, 2, undefined, undefined]);
  });
});

test('downsampling keeps the ends, and the peak and trough of each bucket', () => {
  const times = timesOf(repeated(99_999, 1));
  const values = times.map((time) => ({ 41234: 85, 41240: -5 })[time] ?? 20 + (time % 3));
  const kept = downsampled(times, values, [0, times.length], 1000);
  expect(kept.length).toBeLessThanOrEqual(400);
  expect(kept).toEqual(expect.arrayContaining([0, 41_234, 41_240, 99_999]));
  expect(kept).toEqual(kept.toSorted((a, b) => a - b));
  expect(downsampled(times, values, [5, 8], 0.5)).toEqual([5, 6, 7]);
});

describe('stacking', () => {
  test('adds the latest values of lines with other timestamps', () => {
    const [a, b, c] = [trace({ 0: 1, 2: 3 }), trace({ 1: 10, 3: 10 }), trace({ 2: 100, 3: 200 })];
    expect(stacked([[a], [b, c]])).toMatchObject([
      { times: [0, 1, 2], values: [1, 1, 3], lows: [0, 0, 0] },
      { times: [1, 2, 3], values: [11, 113, 210], lows: [1, 3, 0] },
    ]);
  });

  test('keeps the gap of a line, which adds nothing there', () => {
    const broken = trace({ 0: 1, 1: 1, 2: 1, 20: 1, 21: 1 });
    const [first, second] = stacked([[broken], [trace({ 0: 5, 10: 5, 20: 5 })]]);
    expect(first?.segments).toEqual(broken.segments);
    expect(second).toMatchObject({ times: [0, 1, 2, 10, 20], values: [6, 6, 6, 5, 6] });
  });
});
