import { expect, test } from 'vitest';
import { arrayOf, BOOLEAN, rowOf, VARCHAR } from '../analyse/types.ts';
import type { PageEncoding } from './encoding/encodings.ts';
import { valuesOf } from './encoding/typed-values.ts';
import { columnsOf, FixedPages } from './fixed-pages.ts';

test('fixed rows are returned in the requested encoding', async () => {
  const columns = [
    ...columnsOf({ n: 'bigint', x: 'double', at: 'timestamp', s: 'varchar' }),
    { name: 'is', type: BOOLEAN },
    { name: 'list', type: arrayOf(rowOf([{ type: VARCHAR }])) },
  ];
  const row = [
    '9223372036854775807',
    'NaN',
    '1970-01-01 00:00:00.001000002',
    null,
    'true',
    [['a']],
  ];
  const page = async (encoding: PageEncoding) => {
    const pages = new FixedPages({ columns, rows: [row] });
    return Buffer.from((await pages.page({ rowsMax: 1, bytesMax: 1, encoding })).rows);
  };
  expect(`${await page('trino-millis')}`).toBe(
    '[9223372036854775807,"NaN","1970-01-01 00:00:00.001",null,true,[["a"]]]',
  );
  expect(valuesOf(await page('values'))).toEqual([
    [2n ** 63n - 1n, Number.NaN, 1_000_002n, null, true, [['a']]],
  ]);
  expect(JSON.parse(`${await page('timestream')}`).Data.slice(3)).toEqual([
    { NullValue: true },
    { ScalarValue: 'true' },
    { ArrayValue: [{ RowValue: { Data: [{ ScalarValue: 'a' }] } }] },
  ]);
});
