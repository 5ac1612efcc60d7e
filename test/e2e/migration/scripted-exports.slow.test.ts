/** Imports what the statements of AWS's migration scripts unload. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runCommand, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const BY_DAY = "DATE_FORMAT(time, '%Y-%m-%d') AS partition_date";
const PARTITIONED = "partitioned_by = ARRAY['partition_date']";
let server: Tessera;
const sql = (text: string) => rowsOf(server.query, text);

beforeAll(async () => {
  server = await startTessera();
  mkdirSync(join(server.dataDir, 'buckets', 'exports'), { recursive: true });
  await sql('CREATE SCHEMA plant');
});

afterAll(() => server?.dispose());

const SCRIPTS = {
  parquet: [
    `CAST(to_nanoseconds(time) AS varchar) AS time_ns, ${BY_DAY}`,
    `${PARTITIONED}, format = 'PARQUET'`,
  ],
  csv: [BY_DAY, `${PARTITIONED}, include_header = 'true', field_delimiter = '|', format = 'CSV'`],
  copy: [
    'to_nanoseconds(time) AS nanoseconds',
    "format = 'csv', compression = 'none', include_header = 'true'",
  ],
};

test.each(Object.entries(SCRIPTS))(
  'the export %s gives an equal table',
  async (name, [added, options]) => {
    const [table, location] = [`plant.${name}`, `s3://exports/plant/${name}/unload-1`];
    // Going by their values, the serial number would be a measure, and the state a dimension.
    const rows = (days: number) => `SELECT CAST(n AS varchar) AS serial, 'm' AS measure_name,
    now() - ${days}d - n * 1ns AS time, if(n % 2 = 0, 'on, "1"', 'NULL') AS state, n * 1e0 AS load
    FROM UNNEST(sequence(1, 30)) AS t (n)`;
    const unload = (times: string) =>
      sql(
        `UNLOAD (SELECT *, ${added} FROM ${table} WHERE ${times}) TO '${location}' WITH (${options})`,
      );
    await sql(`CREATE TABLE ${table} AS ${rows(5)}`);
    await unload('time < ago(3d)');
    await sql(`ALTER TABLE ${table} ADD COLUMN pulses bigint`);
    await sql(
      `INSERT INTO ${table} (serial, measure_name, time, state, load, pulses) SELECT *, 7 FROM (${rows(1)})`,
    );
    await unload('time >= ago(3d)');
    const directory = join(server.dataDir, 'buckets', location.slice('s3://'.length));
    rmSync(
      join(directory, readdirSync(directory).find((file) => file.endsWith('_manifest.json'))!),
    );

    const files = [
      '--progress',
      join(server.dataDir, 'progress'),
      '--rejected',
      join(server.dataDir, 'rejected'),
    ];
    const { code, stderr } = await runCommand([
      'import',
      location,
      '--table',
      `${table}2`,
      '--create',
      '--data',
      server.dataDir,
      ...files,
    ]);
    expect([code, stderr]).toEqual([0, expect.stringContaining('has no manifest')]);
    for (const statement of ['DESCRIBE $', 'SELECT * FROM $ ORDER BY time'])
      expect(await sql(statement.replace('$', `${table}2`))).toEqual(
        await sql(statement.replace('$', table)),
      );
  },
);
