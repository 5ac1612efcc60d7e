import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import {
  fractionDigits,
  minuteText,
  parseDateTime,
  serverTimeText,
  withoutZeros,
  zone,
  zoneName,
} from './times.ts';

const TIME = '2026-01-31 20:30:15.123456789';

beforeEach(() => {
  vi.stubEnv('TZ', 'Asia/Tokyo');
});

afterEach(() => {
  zone.value = 'utc';
  vi.unstubAllEnvs();
});

test('times are displayed in UTC until another zone is selected', () => {
  const ms = Date.parse('2026-01-31T20:30:00Z');
  expect([minuteText(ms), parseDateTime('2026-01-31 20:30'), serverTimeText(TIME)]).toEqual([
    '2026-01-31 20:30',
    ms,
    TIME,
  ]);
  zone.value = 'local';
  expect(zoneName()).toBe('Asia/Tokyo');
  expect([minuteText(ms), parseDateTime('2026-02-01 05:30')]).toEqual(['2026-02-01 05:30', ms]);
  expect(serverTimeText(TIME)).toBe('2026-02-01 05:30:15.123456789');
});

test('parseDateTime() accepts a date alone, and rejects invalid input', () => {
  expect(parseDateTime(' 2026-01-31 ')).toBe(Date.parse('2026-01-31T00:00:00Z'));
  expect(parseDateTime('2026-01-31 09:30:15')).toBe(Date.parse('2026-01-31T09:30:15Z'));
  expect(parseDateTime('yesterday')).toBeUndefined();
  expect(parseDateTime('2026-13-31')).toBeUndefined();
});

test('only trailing zeros are trimmed from timestamps', () => {
  expect(withoutZeros('2026-01-31 09:30:15.000000000', 0)).toBe('2026-01-31 09:30:15');
  expect(withoutZeros('2026-01-31 09:30:15.000000000', 3)).toBe('2026-01-31 09:30:15.000');
  expect(withoutZeros('2026-01-31 09:30:15.120000000', 0)).toBe('2026-01-31 09:30:15.120');
  expect(withoutZeros(TIME, 0)).toBe(TIME);
  expect(fractionDigits('2026-01-31 09:30:15.120400000')).toBe(6);
});
