/** Tests which time is believed when a clock leaps, falls back, stops, or is simply right. */
import { describe, expect, test } from 'vitest';
import { advanceTrustedTime, type TrustedTime, waitMsOf } from './expiry-clock.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const START = Date.UTC(2030, 0, 1);
const RIGHT: TrustedTime = { believedMs: START, clockMs: START, steadyMs: 0 };

/** Looks at a clock that runs as it should, once a minute for the given time. */
function runOn(from: TrustedTime, forMs: number): TrustedTime {
  let time = from;
  for (let at = 0; at < forMs; at += MINUTE) {
    time = advanceTrustedTime(time, { clockMs: time.clockMs + MINUTE, passedMs: MINUTE });
  }
  return time;
}

function leap(from: TrustedTime, byMs: number): TrustedTime {
  return advanceTrustedTime(from, { clockMs: from.clockMs + byMs, passedMs: 0 });
}

describe('the believed time', () => {
  test('is that of a clock that runs on, also after a restart', () => {
    const later = leap(runOn(RIGHT, HOUR), 5 * MINUTE);
    expect(later.believedMs).toBe(START + HOUR + 5 * MINUTE);
    expect(waitMsOf(later)).toBe(0);
  });

  test('follows a leap when the clock has run on for as long, and a day at most', () => {
    const night = leap(RIGHT, 10 * HOUR);
    expect(waitMsOf(night)).toBe(10 * HOUR);
    expect(runOn(night, 9 * HOUR).believedMs).toBe(START + 9 * HOUR);
    expect(runOn(night, 10 * HOUR).believedMs).toBe(START + 20 * HOUR);
    const months = leap(RIGHT, 60 * DAY);
    expect(runOn(months, DAY - MINUTE).believedMs).toBe(START + DAY - MINUTE);
    expect(runOn(months, DAY).believedMs).toBe(START + 61 * DAY);
  });

  test('is untouched by a clock that is set right in time', () => {
    const wrong = runOn(leap(RIGHT, 60 * DAY), 3 * HOUR);
    const again = leap(wrong, -60 * DAY);
    expect(again).toEqual({ believedMs: START + 3 * HOUR, clockMs: START + 3 * HOUR, steadyMs: 0 });
    // The time that the clock had run on does not count when it goes wrong once more.
    expect(waitMsOf(leap(again, 60 * DAY))).toBe(DAY);
  });

  test('follows a machine that runs for an hour a day only, some day', () => {
    let time = RIGHT;
    let days = 0;
    for (; days < 100 && (days === 0 || waitMsOf(time) > 0); days++) {
      time = runOn(leap(time, 23 * HOUR), HOUR);
    }
    expect(days).toBeLessThan(30);
  });

  test('begins anew with a clock that leaps on and on', () => {
    const wrong = runOn(leap(RIGHT, 60 * DAY), 23 * HOUR);
    expect(waitMsOf(wrong)).toBe(HOUR);
    expect(waitMsOf(leap(wrong, 60 * DAY))).toBe(DAY);
  });

  test('outlasts a clock that begins with the year 1970 until it is set', () => {
    const unset = runOn(leap(RIGHT, -START), 5 * MINUTE);
    const set = leap(unset, START);
    expect(set.believedMs).toBe(START + 5 * MINUTE);
    expect(waitMsOf(set)).toBe(0);
    expect(runOn(leap(RIGHT, -DAY), 11 * MINUTE).believedMs).toBe(START - DAY + 11 * MINUTE);
  });
});
