/**
 * Times of rows in the ways of loggers, spreadsheets and weather services, or questions about them.
 */
import { expect, test } from 'vitest';
import { readTable } from '../../../test/support/components/read-table.ts';
import type { MappingHints } from '../infer/guess-mapping.ts';

/** The times of the rows, or what the question is about. */
function timesOf(rows: readonly string[], hints: Partial<MappingHints> = {}): readonly string[] {
  const { guess, records } = readTable(Buffer.from(rows.join('\n')), hints);
  if ('questions' in guess) return guess.questions.map(({ about }) => `? ${about}`);
  return records.map((record) => {
    if (typeof record === 'string') return record;
    return new Date(Number(BigInt(record.Time) / 1_000_000n)).toISOString().slice(0, 16);
  });
}

const HALF_PAST_TWO = ['2026-10-13T14:30', '2026-10-13T14:45'];

test.each([
  ['digits', 'Date,Time', '20261013,1430', '20261013,1445'],
  ['digits and seconds', 'Date,Time', '20261013,143000', '20261013,144510'],
  ['a letter for the hour', 'Date;Heure', '13/10/2026;14h30', '13/10/2026;14h45'],
  ['a point', 'Datum;Uhrzeit', '13.10.2026;14.30', '13.10.2026;14.45'],
  ['half of a day', 'Date,Time', '2026-10-13,2:30PM', '2026-10-13,02:45 p.m.'],
  ['one letter for the half', 'Date,Time', '2026-10-13,2:30p', '2026-10-13,2:45p'],
  [
    'a part of the day',
    'Date,Time',
    '2026-10-13,0.604166666666667',
    '2026-10-13,0.614583333333333',
  ],
  ['few digits of it', 'Date,Time', '2026-10-13,0.60417', '2026-10-13,0.61458'],
  ['numbers of Excel', 'Date,Time', '46308,0.604166666666667', '46308,0.614583333333333'],
  ['minutes of the day', 'date,minute of day', '2026-10-13,870', '2026-10-13,885'],
  ['parts of the date', 'year,month,day,hour,minute', '2026,10,13,14,30', '2026,10,13,14,45'],
  ['the day of the year', 'year,doy,time', '2026,286,1430', '2026,286,1445'],
  ['twelve digits', 'MESS_DATUM', '202610131430', '202610131445'],
  [
    'a span of time',
    'MTU (UTC)',
    '13.10.2026 14:30 - 13.10.2026 14:45',
    '13.10.2026 14:45 - 13.10.2026 15:00',
  ],
  ['an offset in the name', 'time (UTC+2)', '2026-10-13 16:30', '2026-10-13 16:45'],
  ['a zone in the name', 'time [Europe/Berlin]', '2026-10-13 16:30', '2026-10-13 16:45'],
  ['letters for a zone', 'Datum (MEZ)', '13.10.2026 15:30', '13.10.2026 15:45'],
  [
    'the zone of a logger',
    '"Date Time, GMT-05:00"',
    '10/13/26 09:30:00 AM',
    '10/13/26 09:45:00 AM',
  ],
])('%s', (_, head, one, two) => {
  const separator = head.includes(';') ? ';' : ',';
  const rows = [head, one, two].map((row, at) => `${row}${separator}${at === 0 ? 'load' : at}`);
  expect(timesOf(rows)).toEqual(HALF_PAST_TWO);
});

test('hours are hours of the day, and hours from 1 to 24 prompt a question', () => {
  expect(timesOf(['Date,Hour,n', '2026-10-13,0,1', '2026-10-13,13,2'])).toEqual([
    '2026-10-13T00:00',
    '2026-10-13T13:00',
  ]);
  const from1 = ['Date,Hour,n', '2026-10-13,1,1', '2026-10-13,24,2'];
  expect(timesOf(from1)).toEqual(['? clock']);
  expect(timesOf(from1, { time: { clockFormat: 'ending' } })).toEqual([
    '2026-10-13T00:00',
    '2026-10-13T23:00',
  ]);
});

test('ten digits are a date if all of them can be one, and else seconds', () => {
  expect(timesOf(['time,n', '2026110113,1', '2026110114,2'])).toEqual([
    '2026-11-01T13:00',
    '2026-11-01T14:00',
  ]);
  expect(timesOf(['time,n', '2026110113,1', '2026110199,2'])[0]).toMatch(/^2034-03/);
});

test('hours up to 25 are counted from midnight, also on days when clocks change', () => {
  const day = (date: string, hours: number) =>
    Array.from({ length: hours }, (_, at) => `${date},${at + 1},a,${at}.5`);
  const rows = ['Datum,Stunde,meter,kwh', ...day('2026-03-29', 23), ...day('2026-03-30', 24)];
  const all = [...rows, ...day('2026-10-25', 25), ...day('2026-10-26', 24)];
  expect(timesOf(all)).toEqual(['? zone']);
  const found = timesOf(all, { time: { zone: 'Europe/Berlin' } });
  const from = (time: string, hours: number) =>
    Array.from({ length: hours }, (_, at) =>
      new Date(Date.parse(time) + at * 3_600_000).toISOString().slice(0, 16),
    );
  expect(found).toEqual([...from('2026-03-28T23:00Z', 47), ...from('2026-10-24T22:00Z', 49)]);
  const wrong = timesOf([...all, ...day('2026-10-27', 25)], { time: { zone: 'Europe/Berlin' } });
  expect(wrong.at(-1)).toContain('is no hour of this day in Europe/Berlin');
});

test.each([
  ['Settlement Date,Settlement Period', 'Europe/London', 48, 30],
  ['Datum,Viertelstunde', 'Europe/Berlin', 96, 15],
  ['date,interval', 'Europe/Berlin', 96, 15],
])('parts of an hour are counted like hours: %s', (names, zone, parts, minutes) => {
  const day = (date: string, count: number) =>
    Array.from({ length: count }, (_, at) => `${date},${at + 1},${at}.5`);
  const longer = parts + 60 / minutes;
  const all = [`${names},mw`, ...day('2026-10-24', parts), ...day('2026-10-25', longer)];
  expect(timesOf(all)).toEqual(['? zone']);
  const found = timesOf(all, { time: { zone } });
  const fromMs = Date.parse(`${found[0]}Z`);
  expect(found).toEqual(
    Array.from({ length: parts + longer }, (_, at) =>
      new Date(fromMs + at * minutes * 60_000).toISOString().slice(0, 16),
    ),
  );
});

test('dates without a time prompt a question if a series has several rows a day', () => {
  const rows = ['date,site,n', '2026-10-13,a,1', '2026-10-13,b,2', '2026-10-14,a,3'];
  expect(timesOf(rows)).toHaveLength(3);
  expect(timesOf([...rows, '2026-10-14,a,4'])).toEqual(['? columns']);
  expect(timesOf(['Date,Time,n', '2026-10-13,morning,1', '2026-10-13,noon,2'])).toEqual([
    '? place',
  ]);
  expect(timesOf(['date,duration,n', '2026-10-13,00:30,1', '2026-10-14,01:30,2'])).toEqual([
    '2026-10-13T00:00',
    '2026-10-14T00:00',
  ]);
});

test('an ambiguous zone name prompts a question', () => {
  for (const name of ['local time', 'Timestamp (CST)']) {
    expect(timesOf([`${name},n`, '2026-10-13 10:00,1'])).toEqual(['? zone']);
  }
});

test('one date column determines the day and month order of all', () => {
  const rows = ['time,due,n', '13/10/2026 10:00,01/02/2026,1', '14/10/2026 11:00,02/03/2026,2'];
  const { records } = readTable(Buffer.from(rows.join('\n')));
  const due = `${Date.UTC(2026, 1, 1)}000000`;
  expect(records[0]).toMatchObject({ MeasureValues: [{ Name: 'due', Value: due }, {}] });
});

const night = (clocks: readonly string[], site = 'a') =>
  clocks.map((clock) => `2026-10-25 ${clock},${site},1`);
const berlin = { time: { zone: 'Europe/Berlin' } };

test('the repeated hour at the end of DST is resolved by row order', () => {
  const clocks = ['01:30', '02:00', '02:30', '02:00', '02:30', '03:00'];
  const utc = ['24T23:30', '25T00:00', '25T00:30', '25T01:00', '25T01:30', '25T02:00'].map(
    (time) => `2026-10-${time}`,
  );
  const rows = night(clocks);
  expect(timesOf(['time,site,n', ...rows], berlin)).toEqual(utc);
  expect(timesOf(['time,site,n', ...rows.toReversed()], berlin)).toEqual(utc.toReversed());
  const both = rows.flatMap((row, at) => [row, night(clocks, 'b')[at]!]);
  expect(timesOf(['time,site,n', ...both], berlin)).toEqual(utc.flatMap((time) => [time, time]));
  const hourly = night(['01:00', '02:00', '02:00', '03:00']);
  expect(timesOf(['time,site,n', ...hourly], berlin)).toEqual([
    '2026-10-24T23:00',
    '2026-10-25T00:00',
    '2026-10-25T01:00',
    '2026-10-25T02:00',
  ]);
});

test('the repeated hour prompts a question if row order does not resolve it', () => {
  const once = ['time,site,n', ...night(['01:00', '02:00', '03:00'])];
  expect(timesOf(once, berlin)).toEqual(['? repeated']);
  const second = { time: { ...berlin.time, repeated: 'second' } } as const;
  expect(timesOf(once, second)[1]).toBe('2026-10-25T01:00');
  expect(timesOf(once, { time: { zone: '+01:00' } })[1]).toBe('2026-10-25T01:00');
  const mixed = night(['01:30', '02:00', '02:30', '02:10', '02:40', '02:20']);
  expect(timesOf(['time,site,n', ...mixed], berlin)).toEqual(['? repeated']);
});

test('missing-value markers are the specified ones and implausible sentinel values', () => {
  const values = (hints: Partial<MappingHints>, ...cells: readonly string[]) => {
    const rows = cells.map((cell, at) => `2026-10-13 10:0${at},${cell},1`);
    const { records } = readTable(Buffer.from(['time,t,n', ...rows].join('\n')), hints);
    return records.map((record) => {
      return typeof record === 'string' ? record : record.MeasureValues?.[0]?.Value;
    });
  };
  expect(values({}, '21.5', '-999', '20', 'unavailable')).toEqual(['21.5', '1', '20', '1']);
  expect(values({}, '-998', '-999', '-1000')).toEqual(['-998', '-999', '-1000']);
  const missing = { missing: ['9999', 'off'] };
  expect(values(missing, '21.5', '9999.0', '20', 'off')).toEqual(['21.5', '1', '20', '1']);
});
