/** Tests that strings and names which look like generated SQL reach the engine unchanged. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Database, REFERENCE_HINT } from '../../../../test/differential/database.ts';
import { type Row, write } from '../../../../test/support/sql/random-statements.ts';
import { quotedName, quotedText } from '../../../base/text/sql-quotes.ts';

const SCAN = 'tile_scan(0)';

let database: Database;

function row(second: number): Row {
  const cells = [{ Name: SCAN, Type: 'VARCHAR', Value: SCAN }];
  return { host: SCAN, region: undefined, measure: 'm', second, cells };
}

beforeAll(async () => {
  database = await Database.open();
  await write(database, [row(1), row(2)], 1);
  await database.seal('sensors', { cut: false });
  await write(database, [row(2), row(3)], 2);
});
afterAll(() => database.close());

const run = (sql: string) => database.query(REFERENCE_HINT + sql, 'cold-default');

test('a column and a value may be called like a scan, in hot rows and in objects', async () => {
  const sql = `SELECT "${SCAN}", count(*) FROM iot.sensors WHERE host = '${SCAN}' GROUP BY 1`;
  expect(await run(sql)).toEqual({ rows: [[SCAN, '3']] });
});

describe.each([SCAN, 'tile_scan(1)', 'random()', '\u00000\u0000', '\u00010\u0001'])(
  '%j',
  (text) => {
    const [name, literal] = [quotedName(text), quotedText(text)];
    const json = quotedText(JSON.stringify({ [text]: text }));
    // Long operands are bound to a name instead of being repeated.
    const long = `length(host || '${'x'.repeat(100)}')`;

    test.each([
      ['a literal', literal, text],
      ['a field name', `CAST(ROW(host) AS ROW(${name} varchar)).${name}`, SCAN],
      ['a JSON key', `CAST(json_parse(${json}) AS ROW(${name} varchar)).${name}`, text],
      [
        'a type name',
        `CAST(strpos(typeof(CAST(ROW(1) AS ROW(${name} integer))), ${literal}) AS varchar)`,
        '6',
      ],
      ['an operand next to a bound one', `array_join(repeat(${literal}, ${long} - 111), '')`, text],
      [
        'an operand of a volatile call in TRY',
        `CAST(TRY(random(length(${literal}) - ${text.length - 1})) AS varchar)`,
        '0',
      ],
    ])('is unchanged as %s', async (_, expression, expected) => {
      expect(await run(`SELECT DISTINCT ${expression} FROM iot.sensors`)).toEqual({
        rows: [[expected]],
      });
    });
  },
);
