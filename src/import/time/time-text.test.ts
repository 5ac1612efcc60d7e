/** Times as people and programs write them. */
import { describe, expect, test } from 'vitest';
import { timeZone, UTC } from '../../base/time/time-zone.ts';
import { DateOrders } from './date-order.ts';
import { type DateOrder, readTime } from './time-text.ts';

const isoOf = (text: string, order?: DateOrder, zone = UTC) => {
  const read = readTime(text, { order, zone });
  return 'fault' in read
    ? read.fault
    : new Date(Number(BigInt(read.nanos) / 1_000_000n)).toISOString();
};

test.each([
  '2026-12-18T08:00:00Z',
  '2026-12-18 08:00',
  '20261218T080000',
  '20261218 0800',
  '2026/12/18 8:00:00 +0000',
  '18.12.2026 08:00',
  '18.12.26 8:00',
  '18-Dec-2026 08:00',
  'Fri, 18 Dec 2026 08:00:00 GMT',
  'Dec 18, 2026 8:00:00 AM',
  '18/Dec/2026:08:00:00 +0000',
  'Fri Dec 18 08:00:00 2026',
  'Fri Dec 18 08:00:00 UTC 2026',
  'Fr, 18. Dez 2026 08:00',
  'Fri Dec 18 2026 08:00:00 GMT+0000 (Coordinated Universal Time)',
  '18-DEC-26 08.00.00.000000 AM',
  '2026-12-18_08:00:00',
  '2026-12-18 08:00:00 +0000 UTC',
  '2026-12-18T09:00+01:00[Europe/Berlin]',
  '2026-12-18T08:00:00Z[UTC]',
  '18. Dezember 2026 08:00',
  '2026-12-18T13:30:00+05:30',
  '2026-12-18 08:00:00 UTC',
])('%s', (text) => {
  expect(isoOf(text)).toBe('2026-12-18T08:00:00.000Z');
});

test('all nine digits of a second are kept', () => {
  const read = readTime('2026-12-18 08:00:00.123456789', { zone: UTC });
  expect(read).toEqual({ nanos: '1797580800123456789' });
});

describe('the order of day and month', () => {
  test('follows the parameter, and is an error without it', () => {
    expect(isoOf('01/02/2026', 'dmy')).toBe('2026-02-01T00:00:00.000Z');
    expect(isoOf('01/02/2026', 'mdy')).toBe('2026-01-02T00:00:00.000Z');
    expect(isoOf('01/02/2026')).toBe('can have its day or its month first');
  });

  test('is inferred from all dates of a column', () => {
    const ordersOf = (...texts: readonly string[]) => {
      const orders = new DateOrders();
      for (const [at, text] of texts.entries()) orders.add(text, at + 1);
      return orders.first === undefined ? undefined : orders.possible;
    };
    expect(ordersOf('01/02/2026', '13/02/2026')).toEqual(['dmy']);
    expect(ordersOf('01/02/2026', '02/13/2026')).toEqual(['mdy']);
    expect(ordersOf('01/02/2026')).toEqual(['dmy', 'mdy']);
    expect(ordersOf('02/02/2026')).toBeUndefined();
    expect(ordersOf('1.2.2026')).toEqual(['dmy']);
    expect(ordersOf('13/02/2026', '02/13/2026')).toEqual([]);
    expect(ordersOf('26-12-18')).toEqual(['dmy', 'ymd']);
    expect(ordersOf('26-12-18', '26-12-19', '26-12-20')).toEqual(['ymd']);
    expect(ordersOf('18/12/26', '19/12/26', '20/12/26')).toEqual(['dmy']);
  });
});

test.each([
  ['2026-02-30', 'is no day of the calendar'],
  ['2026-12-18 25:00', 'is no time of a day'],
  ['2026-12-18 24:30', 'is no time of a day'],
  ['2026-12-18 08:00 CET', /^has the zone 'CET'/],
  ['1669-12-31', 'is outside the range'],
  ['press-1', 'is not a time'],
  ['Fri Dec 18 08:00:00 MEZ 2026', /^has the zone 'MEZ'/],
  ['2026-12-18 08:00.5', /^has the zone '\.5'/],
])('%s is rejected', (text, message) => {
  expect(isoOf(text)).toMatch(message);
});

test('daylight saving transitions are handled in both directions', () => {
  const berlin = timeZone('Europe/Berlin');
  const times = ['2026-07-01 12:00', '2026-12-01 12:00', '2026-10-25 02:30', '2026-03-29 02:30'];
  expect(times.map((text) => isoOf(text, undefined, berlin))).toEqual([
    '2026-07-01T10:00:00.000Z',
    '2026-12-01T11:00:00.000Z',
    '2026-10-25T00:30:00.000Z',
    'does not exist in Europe/Berlin, where clocks were put forward',
  ]);
});
