/**
 * Tests `tessera demo` with the queries that users try on its data: AWS's samples and Grafana's.
 */
import { beforeAll, expect, test } from 'vitest';
import { drawPanel, panelsOf } from '../../support/clients/grafana-panels.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { runCommand } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

/**
 * These queries have the forms, names and conditions of those in the service's guide and console.
 */
const SAMPLE_QUERIES = [
  `SELECT BIN(time, 30s) AS t, ROUND(AVG(measure_value::double), 2) AS cpu FROM "sampleDB".DevOps
   WHERE measure_name = 'cpu_utilization' AND hostname = 'host-Hovjv' AND time > ago(2h)
   GROUP BY BIN(time, 30s)`,
  `SELECT region, az, APPROX_PERCENTILE(cpu_utilization, 0.9) AS p90 FROM "sampleDB".DevOpsMulti
   WHERE measure_name = 'metrics' AND hostname = 'host-24Gju' AND time > ago(2h)
   GROUP BY region, az`,
  `WITH fleet AS (SELECT AVG(measure_value::double) AS mean FROM "sampleDB".DevOps
     WHERE measure_name = 'cpu_utilization' AND time > ago(2h)),
   host AS (SELECT hostname, AVG(measure_value::double) AS mean FROM "sampleDB".DevOps
     WHERE measure_name = 'cpu_utilization' AND time > ago(2h) GROUP BY hostname)
   SELECT hostname FROM fleet, host WHERE host.mean > 1.1 * fleet.mean`,
  `SELECT speed FROM "sampleDB".IoTMulti
   WHERE measure_name = 'IoTMulti-stats' AND truck_id = '1234546252'`,
  `WITH low AS (SELECT time, truck_id FROM "sampleDB".IoT WHERE measure_name = 'fuel-reading'
     AND time >= ago(48h) AND measure_value::double / CAST(fuel_capacity AS double) * 100 < 10),
   refuelled AS (SELECT low.truck_id FROM low JOIN "sampleDB".IoT b ON low.truck_id = b.truck_id
     AND b.time >= low.time WHERE b.measure_name = 'fuel-reading'
     AND b.measure_value::double / CAST(b.fuel_capacity AS double) * 100 >= 10)
   SELECT DISTINCT truck_id FROM low WHERE truck_id NOT IN (SELECT truck_id FROM refuelled)`,
  `SELECT truck_id, AVG(measure_value::double) * 100 / CAST(load_capacity AS double) AS efficiency
   FROM "sampleDB".IoT WHERE measure_name = 'load' AND time >= ago(7d)
   GROUP BY truck_id, load_capacity`,
  `-- As Grafana's sample dashboard asks.
   SELECT region, cell, silo, microservice_name, BIN(time, 1m) AS t, AVG(measure_value::double) AS v
   FROM sampleDB.Fleet WHERE measure_name = 'http_reqs' AND cell = 'us-east-1-cell-1'
   AND microservice_name = 'apollo' GROUP BY region, cell, silo, microservice_name, BIN(time, 1m)`,
  `SELECT measure_value::varchar AS task_end_state, COUNT(*) AS n FROM sampleDB.Fleet
   WHERE measure_name = 'task_end_state' AND region = 'ap-northeast-1'
   GROUP BY measure_value::varchar`,
  "SELECT core, user_percent FROM sampleDB.HostMetrics WHERE measure_name = 'cpu'",
];

const { url, accessKeyId, secretAccessKey, query } = sharedTessera();

beforeAll(async () => {
  const loaded = await runCommand(['demo', '--hours', '1', '--endpoint', url], {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  });
  expect(loaded).toMatchObject({ code: 0, stdout: '' });
});

test.each(SAMPLE_QUERIES)('an AWS sample query returns rows: %s', async (sql) => {
  expect(await rowsOf(query, sql)).not.toEqual([]);
});

test.each(panelsOf('hosts'))('the Grafana panel $title shows data', async (panel) => {
  expect(await drawPanel(query, panel)).toBeGreaterThan(0);
});
