import { describe, expect, test } from 'vitest';
import { accessOf } from '../../../test/support/components/access-of.ts';
import type { RequestHead } from '../../http/buffered-route.ts';

const KEYS = [
  { accessKeyId: 'TSRA1', secretAccessKey: 'secret:with-colon' },
  { accessKeyId: 'TSRA2', secretAccessKey: 'other' },
];

const basic = (text: string): string => `Basic ${Buffer.from(text).toString('base64')}`;

function head(authorization: string | undefined, query = ''): RequestHead {
  return { headers: { authorization }, query: new URLSearchParams(query) };
}

describe('Access', () => {
  test.each([
    ['Token TSRA1:secret:with-colon', ''],
    ['token TSRA2:other', ''],
    ['Bearer TSRA2:other', ''],
    [basic('TSRA1:secret:with-colon'), ''],
    [undefined, 'u=TSRA2&p=other'],
  ])('lets in %s %s', (authorization, query) => {
    expect(accessOf(KEYS).allows(head(authorization, query))).toBe(true);
  });

  test.each([
    [undefined, ''],
    ['', ''],
    ['Token', ''],
    ['Token TSRA1', ''],
    ['Token TSRA1:', ''],
    ['Token TSRA1:other', ''],
    ['Token TSRA3:other', ''],
    ['Token :', ''],
    ['Digest TSRA2:other', ''],
    [basic('TSRA2'), ''],
    [basic('TSRA2:wrong'), ''],
    [undefined, 'u=TSRA2'],
    [undefined, 'u=TSRA2&p=wrong'],
    ['Token TSRA2:wrong', 'u=TSRA2&p=other'],
  ])('refuses %s %s', (authorization, query) => {
    expect(accessOf(KEYS).allows(head(authorization, query))).toBe(false);
  });

  test('tells who has to write to another cell', () => {
    const access = accessOf(KEYS, (id) => id === 'TSRA1');
    expect(access.belongsElsewhere(head('Token TSRA1:secret:with-colon'))).toBe(false);
    expect(access.belongsElsewhere(head(undefined, 'u=TSRA2&p=other'))).toBe(true);
    expect(accessOf(undefined, () => false).belongsElsewhere(head(undefined))).toBe(true);
  });

  test('lets everybody in without keys, and nobody with none', () => {
    expect(accessOf().allows(head(undefined))).toBe(true);
    expect(accessOf([]).allows(head('Token TSRA2:other'))).toBe(false);
  });
});
