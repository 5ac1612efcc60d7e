/** An ordinary dbt project, run by dbt-trino: first into an empty database, and then again. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { pythonPackages } from '../support/clients/installed-tools.ts';
import { sharedTessera } from '../support/servers/shared-tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const PACKAGES = ['dbt-core==1.10.23', 'dbt-trino==1.10.6'];

const server = sharedTessera();
const rows = (sql: string) => rowsOf(server.query, sql);

const FILES = {
  'dbt_project.yml': `name: plant
profile: tessera
flags: {send_anonymous_usage_stats: false}`,
  'profiles.yml': `tessera:
  target: dev
  outputs:
    dev: {type: trino, method: none, user: "${server.accessKeyId}:${server.secretAccessKey}",
      host: 127.0.0.1, port: ${new URL(server.url).port}, http_scheme: http, database: tessera, schema: marts}`,
  'models/sources.yml': 'sources: [{name: raw, tables: [{name: sensors}]}]',
  'models/valid.sql': `{{ config(materialized='view') }}
select time, host, celsius from {{ source('raw', 'sensors') }} where celsius > -100`,
  'models/daily.sql': `{{ config(materialized='table', properties={'retention': "'100y'"}) }}
select date_trunc('day', time) as day, host, avg(celsius) as celsius
from {{ ref('valid') }} group by 1, 2`,
  'seeds/hosts.csv': 'host,site,rack\na,North,1\nb,South,\n',
  'models/by_site.sql': `{{ config(materialized='table') }}
select site, max(celsius) as peak from {{ ref('valid') }} join {{ ref('hosts') }} using (host) group by 1`,
  'models/fahrenheit.sql': `{{ config(materialized='incremental') }}
select time, host, celsius * 1.8 + 32 as degrees from {{ ref('valid') }}
{% if is_incremental() %} where time > (select max(time) from {{ this }}) {% endif %}`,
};

test('models are built and updated', needs('python'), async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-dbt-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  const env = { ...process.env, ...pythonPackages(PACKAGES), DO_NOT_TRACK: '1' };
  const run = (): void => {
    const args = ['-m', 'dbt.cli.main', 'build'];
    const { status, stdout, stderr } = spawnSync('python3', args, { cwd: directory, env });
    expect(status, `${stdout}\n${stderr}`).toBe(0);
  };

  await rows('CREATE SCHEMA raw');
  await rows(`CREATE TABLE raw.sensors (time, host, celsius) AS VALUES
    (TIMESTAMP '2025-03-01 01:00:00', 'a', 10.0), (TIMESTAMP '2025-03-01 02:00:00', 'a', -999.0)`);
  run();
  expect(await rows('SELECT host, celsius FROM marts.daily')).toEqual([['a', '10.0']]);

  await rows("INSERT INTO raw.sensors VALUES (TIMESTAMP '2025-03-01 03:00:00', 'a', 20.0)");
  run();
  expect(await rows('SELECT host, celsius FROM marts.daily')).toEqual([['a', '15.0']]);
  expect(await rows('SELECT count(*) FROM marts.valid')).toEqual([['2']]);
  expect(await rows('SELECT * FROM marts.by_site')).toEqual([['North', '20.0']]);
  const degrees = await rows('SELECT degrees FROM marts.fahrenheit ORDER BY time');
  expect(degrees).toEqual([['50.0'], ['68.0']]);
});
