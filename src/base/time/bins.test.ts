/**
 * Tests bins in time zones against hand-computed times and a model that walks through the clock.
 */
import { describe, expect, test } from 'vitest';
import { type BinGrid, binAlignments, binStart } from './bins.ts';

const MINUTE = 60_000_000_000n;
const DAY_MINUTES = 1440;

const nanosOf = (text: string): bigint => BigInt(Date.parse(`${text}Z`)) * 1_000_000n;

function gridOf(minutes: number, zone: string, origin = '1970-01-01T00:00'): BinGrid {
  return { nanos: BigInt(minutes) * MINUTE, months: 0, zone, origin: nanosOf(origin) };
}

function monthGrid(months: number, zone: string, origin?: string): BinGrid {
  return { ...gridOf(0, zone, origin), months };
}

test.each<[string, BinGrid, string, string]>([
  ['a day of 23 hours', gridOf(1440, 'Europe/Berlin'), '2026-03-29T21:59', '2026-03-28T23:00'],
  ['the day after it', gridOf(1440, 'Europe/Berlin'), '2026-03-29T22:00', '2026-03-29T22:00'],
  ['a day of 25 hours', gridOf(1440, 'Europe/Berlin'), '2026-10-25T22:59', '2026-10-24T22:00'],
  ['a repeated hour', gridOf(60, 'Europe/Berlin'), '2026-10-25T00:30', '2026-10-25T00:00'],
  ['its repetition', gridOf(60, 'Europe/Berlin'), '2026-10-25T01:30', '2026-10-25T01:00'],
  ['a skipped midnight', gridOf(1440, 'America/Havana'), '2024-03-10T12:00', '2024-03-10T05:00'],
  ['a repeated midnight', gridOf(1440, 'America/Havana'), '2024-11-03T05:30', '2024-11-03T04:00'],
  ['an offset of 5:45', gridOf(60, 'Asia/Kathmandu'), '2026-01-01T00:00', '2025-12-31T23:15'],
  ['a fixed offset', gridOf(1440, '-03:30'), '2026-01-01T00:00', '2025-12-31T03:30'],
  [
    'before the origin',
    gridOf(60, 'UTC', '2030-01-01T00:20'),
    '1969-12-31T23:19',
    '1969-12-31T22:20',
  ],
  ['a local month', monthGrid(1, 'America/New_York'), '2026-04-01T03:59', '2026-03-01T05:00'],
  ['a quarter before 1970', monthGrid(3, 'UTC'), '1969-12-31T00:00', '1969-10-01T00:00'],
  [
    'a fiscal year',
    monthGrid(12, 'UTC', '2030-04-06T00:00'),
    '2026-04-05T23:59',
    '2025-04-06T00:00',
  ],
  [
    'a short month',
    monthGrid(1, 'UTC', '2026-01-31T00:00'),
    '2026-03-30T00:00',
    '2026-02-28T00:00',
  ],
])('%s', (_name, grid, time, start) => {
  expect(binStart(nanosOf(time), grid)).toBe(nanosOf(start));
});

test('an invalid grid or a start outside the range of timestamps is an error', () => {
  expect(() => binStart(0n, gridOf(0, 'UTC'))).toThrow('bin interval must be positive');
  expect(() => binStart(0n, monthGrid(-1, 'UTC'))).toThrow('bin interval must be positive');
  expect(() => binStart(0n, gridOf(1, 'Mars'))).toThrow("'Mars' is not a valid time zone");
  expect(() => binStart(-1n, monthGrid(2 ** 31 - 1, 'UTC'))).toThrow('timestamp out of range');
  expect(() => binStart(-(2n ** 63n), gridOf(1440, 'Asia/Tokyo'))).toThrow('out of range');
});

describe.each([
  ['Europe/Berlin', '2026-03-29', 60],
  ['Europe/Berlin', '2026-10-25', 60],
  ['America/Havana', '2024-03-10', 60],
  ['America/Havana', '2024-11-03', 60],
  ['America/Sao_Paulo', '2018-02-18', 60],
  ['Australia/Lord_Howe', '2026-04-05', 30],
  ['Australia/Lord_Howe', '2026-10-04', 30],
  ['Antarctica/Troll', '2026-10-25', 120],
  ['Pacific/Apia', '2011-12-30', DAY_MINUTES],
])('near the clock change in %s on %s', (zone, day, shift) => {
  const STEP = 5;
  const format = new Intl.DateTimeFormat('sv', {
    timeZone: zone,
    dateStyle: 'short',
    timeStyle: 'short',
  });
  const start = Date.parse(day) / 60_000 - 3 * DAY_MINUTES;
  const clock = Array.from({ length: (5 * DAY_MINUTES) / STEP }, (_, at) => {
    const utc = start + at * STEP;
    return { utc, local: Date.parse(`${format.format(utc * 60_000)}Z`) / 60_000 };
  });

  test.each([15, 40, 60, 120, 180, DAY_MINUTES])('bins of %i minutes follow the clock', (width) => {
    for (const origin of [0, 150]) {
      const grid = { ...gridOf(width, zone), origin: BigInt(origin) * MINUTE };
      const indexOf = (local: number) => Math.floor((local - origin) / width);
      const alignment = binAlignments(grid).reduce(function gcd(a, b): bigint {
        return b === 0n ? a : gcd(b, a % b);
      });
      const [expected, actual]: [bigint[], bigint[]] = [[], []];
      let highest = indexOf(clock[0]!.local);
      let current: number | undefined;
      for (const { utc, local } of clock) {
        const isRepetition = (local - origin) % width === 0 && width <= shift;
        if (indexOf(local) > highest || isRepetition) current = utc;
        highest = Math.max(highest, indexOf(local));
        if (current === undefined) continue;
        for (const time of [BigInt(utc) * MINUTE, BigInt(utc + STEP) * MINUTE - 1n]) {
          expected.push(BigInt(current) * MINUTE);
          actual.push(binStart(time, grid));
        }
      }
      expect(expected.length).toBeGreaterThan(1000);
      expect(actual.join()).toBe(expected.join());
      expect(actual.filter((time) => time % alignment !== 0n)).toEqual([]);
    }
  });
});
