/** Rows whose time is an interval, has its zone in another column, or is before 1970. */
import { describe, expect, test } from 'vitest';
import { readTable } from '../../../test/support/components/read-table.ts';
import { UTC } from '../../base/time/time-zone.ts';
import { LinePoints } from '../read/line-points.ts';
import type { TimeHints } from './guess-time.ts';
import { readTime } from './time-text.ts';

/** Adds a measure to the rows, which are separated by `|`. */
function read(table: string, time: TimeHints = {}) {
  const rows = table.split('|').map((row, at) => `${row};${at === 0 ? 'kWh' : `${at}.5`}`);
  return readTable(Buffer.from(rows.join('\n')), { time });
}

/** Returns the times of the rows in UTC, or the question with its choices. */
function timesOf(table: string, time: TimeHints = {}): string {
  const { guess, records } = read(table, time);
  if ('questions' in guess) {
    return guess.questions.map(({ about, choices }) => `? ${about} ${choices}`.trim()).join();
  }
  const times = records.map((record) => {
    if (typeof record === 'string') return record;
    const iso = new Date(Number(BigInt(record.Time) / 1_000_000n)).toISOString();
    return iso.slice(0, 16).replace(/^2026-11-20T|T00:00$/, '');
  });
  return times.join(' ');
}

function mappingOf(table: string, time: TimeHints = {}) {
  const { guess } = read(table, time);
  if ('questions' in guess) throw new Error(guess.questions[0]?.why);
  return guess.mapping;
}

describe.each([
  ['beside a date', 'Date;Time', '2026-11-20;'],
  ['after a date', 'Time', '2026-11-20 '],
  ['after a date with dots', 'Zeit', '20.11.2026 '],
])('%s', (_, head, date) => {
  const table = (cells: string) => `${head}|${date}${cells.replaceAll('|', `|${date}`)}`;

  test.each([
    ['08:00-08:15|08:15-08:30', '08:00 08:15'],
    ['08:00 - 08:15|23:45 - 00:00', '08:00 23:45'],
    ['08:00\u201309:00|23:00\u201424:00', '08:00 23:00'],
    ['08:00\u221209:00', '08:00'],
    ['8:00-9:00|9:00-10:00', '08:00 09:00'],
    ['00:00-04:00|04:00-08:00|08:00-12:00', '00:00 04:00 08:00'],
    ['06:00-14:00|14:00-22:00|22:00-06:00', '06:00 14:00 22:00'],
    ['08:00:00-09:00:00', '08:00'],
    ['08:00:00-08:59|09:00:00-09:59', '08:00 09:00'],
    ['11:45-12:00 PM|1:00 to 1:15 pm|11:45 PM - 12:00 AM', '11:45 13:00 23:45'],
    ['08:00 bis 08:15 Uhr', '08:00'],
    ['0800-0815|0815-0830', '08:00 08:15'],
    ['08.00-08.15|08.15-08.30', '08:00 08:15'],
    ['08:00-09:00+01:00', '07:00'],
    ['08:00-08:15 UTC', '08:00'],
  ])('%s are intervals', (cells, times) => {
    expect(timesOf(table(cells))).toBe(times);
  });

  test.each([
    ['04:00-05:00|08:00-05:00|09:00-05:00', '09:00 13:00 14:00'],
    ['04:00:00-05:00', '09:00'],
    ['04:00 -05:00', '09:00'],
    ['04:00:00-04:56|05:00:00-04:56', '08:56 09:56'],
    ['08:00+05:00', '03:00'],
  ])('%s have UTC offsets', (cells, times) => {
    expect(timesOf(table(cells))).toBe(times);
  });

  test('a cell that can be either prompts a question', () => {
    expect(timesOf(table('04:00-05:00'))).toBe('? clock interval,offset');
    expect(timesOf(table('04:00-05:00'), { clockFormat: 'interval' })).toBe('04:00');
    expect(timesOf(table('04:00-05:00'), { clockFormat: 'offset' })).toBe('09:00');
  });
});

test.each([
  ['Date;Hours|2026-11-20;08 - 09|2026-11-20;23 - 00', '08:00 23:00'],
  ['Date;Age|2026-11-20;10-14|2026-11-21;15-19', '00:00 2026-11-21'],
  ['time|20 Nov 2026 - 08:15', '? time'],
  ['time|2026-11-20T04:00-05:00', '09:00'],
  ['time|2026-11-20T03:00-04:00|2026-11-20T04:00-05:00', '03:00 04:00'],
  ['time|2026-11-20T08:00Z/PT15M', '08:00'],
  ['time|2026-11-20T08:00:00-05:00/2026-11-20T09:00:00-05:00', '13:00'],
  ['time|20.11.2026 23:45-21.11.2026 00:00', '23:45'],
])('%s is read as %s', (table, times) => {
  expect(timesOf(table)).toBe(times);
});

test('without a decision for its column, a likely interval is not read as an offset', () => {
  expect(readTime('2026-11-20 04:00-05:00', { zone: UTC })).toEqual({
    fault: 'can be an interval or a time with a UTC offset',
  });
});

describe('a start and an end', () => {
  const rows = '|20/11/2026;22:00;20/11/2026;23:00|20/11/2026;23:00;21/11/2026;00:00';

  test.each([
    'From (date);From (time);Until (date);Until (time)',
    'StartDate;StartTime;EndDate;EndTime',
    'Datum von;Uhrzeit von;Datum bis;Uhrzeit bis',
  ])('%s are paired', (head) => {
    const [, startClock, endDate, endClock] = head.split(';');
    expect(timesOf(head + rows)).toBe('22:00 23:00');
    expect(timesOf(head + rows, { column: startClock })).toBe('22:00 23:00');
    expect(timesOf(head + rows, { column: endDate })).toBe('23:00 2026-11-21');
    expect(timesOf(head + rows, { column: endClock })).toBe('23:00 2026-11-21');
    expect(Object.keys(mappingOf(head + rows).measures)).toEqual([endDate, endClock, 'kWh']);
  });

  test('an end that shares its date with the start can be on the next day', () => {
    const table = 'Date;From;To|2026-11-20;23:30;23:45|2026-11-20;23:45;00:00';
    expect(timesOf(table, { column: 'To' })).toBe('23:45 2026-11-21');
  });

  test('other pairs prompt a question that each choice settles', () => {
    const table = `Read date;Read time;Sent date;Sent time${rows}`;
    expect(timesOf(table)).toBe('? time Read date,Sent date');
    expect(timesOf(table, { column: 'Sent date' })).toBe('23:00 2026-11-21');
  });

  test.each([
    'Datum;Von;Bis|20.11.2026;23:45;00:00',
    'Date;Start;End time|2026-11-20;23:45;00:00',
    'Start;End time|2026-11-20 23:45;2026-11-21 00:00',
  ])('%s has the time of its start', (table) => {
    expect(timesOf(table)).toBe('23:45');
  });
});

describe('a zone in a column of its own', () => {
  const table = (name: string, ...zones: readonly string[]) =>
    [`time;${name}`, ...zones.map((zone) => `2026-11-20 12:00;${zone}`)].join('|');

  test.each([
    ['tz_cd', ['EDT', 'EST'], '16:00 17:00'],
    ['tz_cd', ['CDT', 'CST'], '17:00 18:00'],
    ['Zone', ['CEST', 'CET'], '10:00 11:00'],
    ['Time Zone', ['Asia/Tokyo', 'UTC'], '03:00 12:00'],
    ['offset', ['+05:30', '-03:00'], '06:30 15:00'],
    ['UTC offset', ['01:00', 'UTC+2'], '11:00 10:00'],
    ['utc_offset', ['+0100', '-0330'], '11:00 15:30'],
    ['utc_offset', ['1', '5.5'], '11:00 06:30'],
    ['utc_offset_minutes', ['60', '-300'], '11:00 17:00'],
    ['timezone', ['28800', '32400'], '04:00 03:00'],
    ['offset', ['1'], '12:00'],
    ['zone', ['WEST'], '12:00'],
    ['tz', ['CST'], '? zone'],
    ['timezone', ['Eastern Standard Time'], '? zone'],
    ['user_timezone', ['Asia/Tokyo'], '? zoneColumn user_timezone,none'],
    ['tzOffset', ['-60'], '? zoneColumn tzOffset:minutes,tzOffset:minutes-west,none'],
  ])('%s with %j gives %s', (name, zones, times) => {
    expect(timesOf(table(name, ...zones))).toBe(times);
  });

  test('flags, and offsets in the timestamps, take precedence', () => {
    expect(timesOf(table('tz', 'EST'), { zone: '+01:00' })).toBe('11:00');
    expect(timesOf(table('tz', 'EST'), { zoneColumn: 'none' })).toBe('12:00');
    expect(timesOf(table('x', '-60'), { zoneColumn: 'x:minutes-west' })).toBe('11:00');
    expect(timesOf('time;tz|2026-11-20T12:00:00Z;EST')).toBe('12:00');
    expect(timesOf('time_utc;tz|2026-11-20 12:00;EST')).toBe('12:00');
  });

  test('a row without a valid zone is rejected', () => {
    expect(timesOf(table('tz', 'EST', ''))).toMatch(/^17:00 .* has no time zone in column tz/);
    expect(timesOf(table('tz', 'EST', 'Mars/Base'))).toMatch(/^17:00 .* unknown or ambiguous/);
  });

  test('the zone resolves the repeated hour without splitting the series', () => {
    const night = 'Date;Time;Zone|25.10.2026;02:30;CEST|25.10.2026;02:30;CET';
    expect(timesOf(night)).toBe('2026-10-25T00:30 2026-10-25T01:30');
    expect(Object.keys(mappingOf(night).measures)).toEqual(['Zone', 'kWh']);
    expect(timesOf('time;tz|2026-10-25 02:30;Europe/Berlin')).toBe('? repeated first,second');
  });
});

describe('times before 1970', () => {
  test.each([
    ['date|1951-07-01|1881-01-01', {}, '1951-07-01 1881-01-01'],
    ['MESS_DATUM|18810101|19510701', {}, '1881-01-01 1951-07-01'],
    ['MESS_DATUM|1893010112|2020010112', {}, '1893-01-01T12:00 2020-01-01T12:00'],
    ['year;month;day|1951;7;1', {}, '1951-07-01'],
    ['time|1947-07-01 12:00', { zone: 'Europe/Berlin' }, '1947-07-01T10:00'],
    ['time|-86400|86400', {}, '? dates s,ms,us,ns'],
    ['time|-86400|86400', { format: 's' }, '1969-12-31 1970-01-02'],
    ['date|18810|18811', {}, '? dates excel,s,ms'],
    ['date|18810|1', { format: 'excel' }, '1951-07-01 1900-01-01'],
  ] as const)('%s with %j gives %s', (table, hints, times) => {
    expect(timesOf(table, hints)).toBe(times);
  });

  test.each([
    ['1969-12-31 23:59:59.25', { nanos: '-750000000' }],
    ['1677-09-21 00:12:43.145224192', { nanos: '-9223372036854775808' }],
    ['2262-04-11 23:47:16.854775807', { nanos: '9223372036854775807' }],
    ['2262-04-11 23:47:16.854775808', { fault: expect.stringContaining('outside the range') }],
    ['0001-01-01', { fault: expect.stringContaining('outside the range') }],
  ])('%s is %j', (text, result) => {
    expect(readTime(text, { zone: UTC })).toEqual(result);
  });

  test('line protocol infers the unit from the magnitude', () => {
    const points = new LinePoints();
    points.add(Buffer.from('m v=1 -86400\nm v=1 -86400000000000000\n'));
    points.end();
    expect([points.next()?.record, points.next()?.record]).toMatchObject([
      { Time: '-86400000000000' },
      { Time: '-86400000000000000' },
    ]);
  });
});
