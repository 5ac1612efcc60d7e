/** Tests statements that are long enough to be planned over several turns of the event loop. */
import { PrepareQueryCommand } from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { expect, test } from 'vitest';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

test('long statements are validated, run concurrently, and change rows', async () => {
  const { write, query } = sharedTessera();
  const table = { DatabaseName: 'iot', TableName: 'sensors' };
  await write.send(new CreateDatabaseCommand(table));
  await write.send(new CreateTableCommand(table));
  const Records = ['h1', 'h2999', 'other'].map((Value) => ({
    Dimensions: [{ Name: 'host', Value }],
    MeasureName: 'cpu',
    MeasureValue: '1',
    Time: `${Date.now()}`,
  }));
  await write.send(new WriteRecordsCommand({ ...table, Records }));
  const hosts = Array.from({ length: 3000 }, (_, at) => `'h${at}'`);
  const from = `FROM iot.sensors WHERE host IN (${hosts})`;

  const validation = { QueryString: `SELECT host ${from}`, ValidateOnly: true };
  const { Columns } = await query.send(new PrepareQueryCommand(validation));
  expect(Columns).toMatchObject([{ Name: 'host' }]);
  const results = await Promise.all([
    rowsOf(query, `SELECT missing ${from}`).catch(String),
    rowsOf(query, `SELECT host ${from} ORDER BY 1`),
    rowsOf(query, `SELECT count(*) ${from}`),
  ]);
  const error = expect.stringContaining("Column 'missing' does not exist");
  expect(results).toEqual([error, [['h1'], ['h2999']], [['2']]]);
  expect(await rowsOf(query, `DELETE ${from}`)).toEqual([['2']]);
  expect(await rowsOf(query, 'SELECT host FROM iot.sensors')).toEqual([['other']]);
});
