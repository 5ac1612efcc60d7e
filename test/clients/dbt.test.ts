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

/** Later versions of the parser have no wheel, and download a binary while they are installed. */
const PACKAGES = ['dbt-core==1.12.0', 'dbt-core-experimental-parser==2.0.0a4', 'dbt-trino==1.11.0'];

const server = sharedTessera();
const rows = (sql: string) => rowsOf(server.query, sql);

/** The mean of each day and host. An increment has the last day again, and later ones. */
const incremental = (config: string) => `{{ config(materialized='incremental', ${config}) }}
select date_trunc('day', time) as day, host, avg(celsius) as celsius from {{ ref('valid') }}
{% if is_incremental() %} where time >= (select max(day) from {{ this }}) {% endif %}
group by 1, 2`;
const MERGE = "incremental_strategy='merge', unique_key=['day', 'host']";
const REPLACE = "incremental_strategy='delete+insert'";

const INCREMENTAL = {
  merged: incremental(MERGE),
  merged_recent: incremental(
    `${MERGE}, incremental_predicates=["DBT_INTERNAL_DEST.day > date '2025-01-01'"],
    properties={'primary_key': "ARRAY['day', 'host']"}`,
  ),
  replaced: incremental(`${REPLACE}, unique_key=['day', 'host']`),
  replaced_days: incremental(`${REPLACE}, unique_key='day'`),
  replaced_pairs: incremental(`${REPLACE}, unique_key='day, host'`),
};
const WIDE_COLUMNS = Array.from({ length: 40 }, (_, at) => `c${at}`);

const FILES = {
  ...Object.fromEntries(
    Object.entries(INCREMENTAL).map(([name, sql]) => [`models/${name}.sql`, sql]),
  ),
  'models/peaks.sql': `{{ config(materialized='incremental', incremental_strategy='merge',
  unique_key='host', properties={'primary_key': "ARRAY['host']"}) }}
select host, max(celsius) as peak from {{ ref('valid') }} group by 1`,
  'seeds/wide.csv': [
    WIDE_COLUMNS.join(),
    ...Array.from({ length: 1000 }, (_, row) =>
      WIDE_COLUMNS.map((_, at) => row + at + 0.25).join(),
    ),
  ].join('\n'),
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
    (TIMESTAMP '2025-03-01 01:00:00', 'a', 10.0), (TIMESTAMP '2025-03-01 02:00:00', 'a', -999.0),
    (TIMESTAMP '2025-02-28 01:00:00', 'c', 0.0)`);
  run();
  expect(await rows('SELECT host, celsius FROM marts.daily WHERE month(day) = 3')).toEqual([
    ['a', '10.0'],
  ]);

  await rows("INSERT INTO raw.sensors VALUES (TIMESTAMP '2025-03-01 03:00:00', 'a', 20.0)");
  await rows("INSERT INTO raw.sensors VALUES (TIMESTAMP '2025-03-02 01:00:00', 'c', 5.0)");
  run();
  for (const model of ['daily', ...Object.keys(INCREMENTAL)]) {
    const found = await rows(`SELECT day(day), host, celsius FROM marts.${model} ORDER BY day`);
    expect(found.join(' '), model).toBe('28,c,0.0 1,a,15.0 2,c,5.0');
  }
  expect((await rows('SELECT * FROM marts.peaks ORDER BY 1')).join(' ')).toBe('a,20.0 c,5.0');
  expect(await rows('SELECT count(*), max(c39) FROM marts.wide')).toEqual([['1000', '1038.25']]);
  expect(await rows('SELECT count(*) FROM marts.valid')).toEqual([['4']]);
  expect(await rows('SELECT * FROM marts.by_site')).toEqual([['North', '20.0']]);
  const degrees = await rows('SELECT degrees FROM marts.fahrenheit ORDER BY time');
  expect(degrees).toEqual([['32.0'], ['50.0'], ['68.0'], ['41.0']]);
});
