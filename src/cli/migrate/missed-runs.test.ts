import type { ScheduledQueryDescription } from '@aws-sdk/client-timestream-query';
import { expect, test } from 'vitest';
import { repeatedRange, runsBetween } from './missed-runs.ts';

const HOUR_MS = 3_600_000;
const NOW_MS = 1000 * HOUR_MS;
const UNTOUCHED = { divergedMs: Infinity, writtenMs: Infinity, retentionMs: Infinity };

function pairOf(
  State: 'ENABLED' | 'DISABLED',
  copiedHours: number,
  QueryString = '@scheduled_runtime',
) {
  const ScheduleConfiguration = { ScheduleExpression: 'rate(10 hours)' };
  const query = (hours: number, own: string) =>
    ({
      QueryString,
      ScheduleConfiguration,
      State: own,
      CreationTime: new Date(hours * HOUR_MS),
    }) as ScheduledQueryDescription;
  return { source: query(1, 'ENABLED'), target: query(copiedHours, State) };
}

function repeatedHours(pair: ReturnType<typeof pairOf>, input: object, isCutOver: boolean) {
  const { afterMs, isCutShort } = repeatedRange(pair, [{ ...UNTOUCHED, ...input }], {
    startedMs: NOW_MS,
    isCutOver,
  });
  return [
    ...runsBetween(pair, afterMs, NOW_MS).map((ms) => ms / HOUR_MS),
    ...(isCutShort ? ['cut short'] : []),
  ];
}

test("a cut-over repeats the source's runs, and leaves no gap before the target's next one", () => {
  const pair = pairOf('DISABLED', 998);
  expect(repeatedHours(pair, {}, true)).toEqual([991, 998]);
  expect(repeatedHours(pair, { divergedMs: 965 * HOUR_MS }, true)).toEqual([971, 981, 991, 998]);
  expect(repeatedHours(pairOf('DISABLED', 998, 'now()'), { divergedMs: 0 }, true)).toEqual([998]);
});

test('a run whose rows may have expired is not repeated', () => {
  const input = { divergedMs: 965 * HOUR_MS, retentionMs: 40 * HOUR_MS };
  expect(repeatedHours(pairOf('DISABLED', 998), input, true)).toEqual([981, 991, 998, 'cut short']);
});

test('without a cut-over, only a query that has run without the copied rows is repeated', () => {
  const input = { writtenMs: 0, divergedMs: 0 };
  expect(repeatedHours(pairOf('DISABLED', 975), input, false)).toEqual([]);
  expect(repeatedHours(pairOf('ENABLED', 975), { divergedMs: 0 }, false)).toEqual([]);
  expect(repeatedHours(pairOf('ENABLED', 975), input, false)).toEqual([975, 985, 995]);
});
