/** Tests SQL over a table with 1,000 sparse columns, on an engine with little memory. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Database } from '../../../../test/differential/database.ts';
import { type Row, write } from '../../../../test/support/sql/random-statements.ts';

const ROWS = 10;
const ROW_COLUMNS = 100;

function rowOf(at: number, value: number): Row {
  const cells = Array.from({ length: ROW_COLUMNS }, (_, column) => ({
    Name: `f${at * ROW_COLUMNS + column}`,
    Type: column % 5 === 4 ? 'VARCHAR' : 'BIGINT',
    Value: `${value}`,
  }));
  return { host: `h${at % 3}`, region: 'eu', measure: 'm', second: at, cells };
}

const ALL = Array.from({ length: ROWS }, (_, at) => rowOf(at, 1));
let database: Database;
beforeAll(async () => {
  database = await Database.open({ engineBytes: 32 * 1024 * 1024 });
  await write(database, ALL, 1);
});
afterAll(() => database.close());

async function expectRows(firstValue: string): Promise<void> {
  for (const end of ['', 'ORDER BY time LIMIT 3']) {
    const sql = `SELECT f0 + 1, * FROM iot.sensors ${end}`;
    const result = await database.query(sql, 'cold-default');
    if ('error' in result) return expect.fail(result.error);
    expect(result.rows).toHaveLength(end === '' ? ROWS : 3);
    expect(result.rows.flatMap(([value]) => value ?? [])).toEqual([firstValue]);
    for (const row of result.rows) {
      expect(row.slice(5).filter((cell) => cell !== null)).toHaveLength(ROW_COLUMNS);
    }
  }
}

test('all columns can be selected from hot, sealed and rewritten rows', async () => {
  await expectRows('2');
  await database.seal('sensors', { cut: false });
  await expectRows('2');
  await write(database, [rowOf(0, 5)], 2);
  await expectRows('6');
});
