/** Tests the system views of a database with more columns than fit into a statement. */
import { expect, test } from 'vitest';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const FIELDS = 30;

const server = sharedTessera();
const headers = { authorization: `Token ${server.accessKeyId}:${server.secretAccessKey}` };

/** Each column takes about 500 characters of a view, and no two have the same name. */
async function createTables(database: string, tables: number): Promise<void> {
  for (let from = 0; from < tables; from += 50) {
    const lines = Array.from({ length: 50 }, (_, at) => {
      const fields = Array.from({ length: FIELDS }, (_, field) => `${from + at}_${field}`);
      const values = fields.map((field) => `${`it's_${field}_`.padEnd(240, 'f')}=1`);
      return `${`table_${from + at}_`.padEnd(240, 't')},host=a ${values.join(',')}`;
    });
    const url = `${server.url}/api/v3/write_lp?db=${database}`;
    const response = await fetch(url, { method: 'POST', headers, body: lines.join('\n') });
    expect(await response.text()).toBe('');
  }
}

test('system views list the columns of many tables, up to their limit', async () => {
  const count = 'SELECT count(*), count(DISTINCT column_name) FROM information_schema.columns';
  await createTables('plant', 400);
  const all = [[`${400 * (FIELDS + 3)}`, `${400 * FIELDS + 3}`]];
  expect(await rowsOf(server.query, count)).toEqual(all);
  await createTables('fleet', 800);
  await expect(rowsOf(server.query, count)).rejects.toThrow(/too many columns to list at once/);
  expect(await rowsOf(server.query, `${count} WHERE table_schema = 'plant'`)).toEqual(all);
});
