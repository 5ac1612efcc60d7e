import { parquetReadObjects } from 'hyparquet';
import { expect, test } from 'vitest';
import { parquetOf } from './parquet.ts';
import { ResultRows } from './rows.ts';

test('Parquet preserves the types and the precision of a result', async () => {
  const rows = new ResultRows();
  const types = ['TIMESTAMP', 'BIGINT', 'DOUBLE', 'VARCHAR', 'VARCHAR'];
  const values = ['2026-01-31 09:30:00.123456789', '9007199254740993', '1.5E-7', 'ü'];
  rows.append({
    QueryId: 'Q',
    ColumnInfo: types.map((ScalarType, at) => ({
      Name: at === 4 ? 'c3' : `c${at}`,
      Type: { ScalarType },
    })),
    Rows: [
      { Data: [...values.map((ScalarValue) => ({ ScalarValue })), { NullValue: true }] },
      { Data: types.map(() => ({ NullValue: true })) },
    ],
  });
  const parsers = { timestampFromNanoseconds: (nanos: bigint) => nanos } as never;
  const [first, second] = await parquetReadObjects({ file: parquetOf(rows), parsers });
  expect(first).toEqual({
    c0: BigInt(Date.parse('2026-01-31T09:30:00Z')) * 1_000_000n + 123_456_789n,
    c1: 9_007_199_254_740_993n,
    c2: 1.5e-7,
    c3: 'ü',
    c3_2: null,
  });
  expect(Object.values(second ?? {})).toEqual([null, null, null, null, null]);
});
