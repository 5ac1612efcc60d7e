/** OpenTelemetry's own exporters against the server, unmodified and configured as the guide says. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { codeBlockWith } from '../support/clients/guide-blocks.ts';
import { npmPackages, pythonPackages } from '../support/clients/installed-tools.ts';
import { sharedTessera } from '../support/servers/shared-tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const PYTHON_PACKAGES = ['opentelemetry-exporter-otlp==1.46.2', 'opentelemetry-sdk==1.46.2'];
const JSON_EXPORTER = '@opentelemetry/exporter-metrics-otlp-http';
const PROTOBUF_EXPORTER = '@opentelemetry/exporter-metrics-otlp-proto';
const NODE_PACKAGES = [
  '@opentelemetry/sdk-metrics@3.2.0',
  `${JSON_EXPORTER}@0.303.0`,
  `${PROTOBUF_EXPORTER}@0.303.0`,
];
const DELTA_GZIP = {
  OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE: 'delta',
  OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
};

const server = sharedTessera();

/** Runs a program with the guide's variables. Exporters report failures only in their logs. */
function run(command: readonly string[], variables: NodeJS.ProcessEnv, headers = ''): void {
  const guide = codeBlockWith('docs/guides/opentelemetry.md', 'export OTEL_');
  const script = `${guide.replace('http://127.0.0.1:8453', server.url)}
    OTEL_EXPORTER_OTLP_HEADERS="$OTEL_EXPORTER_OTLP_HEADERS${headers}" exec "$@"`;
  const env = {
    ...process.env,
    ...variables,
    AWS_ACCESS_KEY_ID: server.accessKeyId,
    AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
    OTEL_SERVICE_NAME: 'checkout',
  };
  const { status, stderr } = spawnSync('sh', ['-c', script, 'sh', ...command], { env });
  expect({ status, stderr: `${stderr}` }).toEqual({ status: 0, stderr: '' });
}

async function expectStored(table: string, temporality: string): Promise<void> {
  const shared = `SELECT DISTINCT "service.name", "otel.scope.name", "otel.scope.version",
    "http.route", status, cached, time BETWEEN ago(10m) AND now() FROM ${table}`;
  expect(await rowsOf(server.query, shared)).toEqual([
    ['checkout', 'shop', '1.2', '/cart', '200', 'true', 'true'],
  ]);
  const values = `SELECT measure_name, le, measure_value::double, "__unit__", "__temporality__"
    FROM ${table} ORDER BY 1, 2`;
  expect(await rowsOf(server.query, values)).toEqual([
    ['celsius', null, '21.5', 'Cel', null],
    ['duration_bucket', '0.5', '1.0', 's', temporality],
    ['duration_bucket', '2', '3.0', 's', temporality],
    ['duration_bucket', 'Infinity', '4.0', 's', temporality],
    ['duration_count', null, '4.0', 's', temporality],
    ['duration_max', null, '4.0', 's', temporality],
    ['duration_min', null, '0.25', 's', temporality],
    ['duration_sum', null, '6.75', 's', temporality],
    ['queue', null, '-1.5', null, 'cumulative'],
    ['requests', null, '3.0', null, temporality],
  ]);
}

test('Python', needs('python'), async () => {
  const variables = { ...pythonPackages(PYTHON_PACKAGES), ...DELTA_GZIP };
  run(['python3', 'test/clients/programs/otlp-exporter.py'], variables);
  await expectStored('otel.metrics', 'delta');
  const sql = 'SELECT measure_name, quantile, measure_value::double FROM otel.summaries ORDER BY 1';
  expect(await rowsOf(server.query, sql)).toEqual([
    ['pause', '0.5', '1.25'],
    ['pause_count', null, '2.0'],
    ['pause_sum', null, '3.0'],
  ]);
});

test.each([
  ['json', 'delta', JSON_EXPORTER, DELTA_GZIP],
  ['protobuf', 'cumulative', PROTOBUF_EXPORTER, {}],
])('JavaScript, as %s with %s temporality', async (table, temporality, exporter, variables) => {
  const directory = npmPackages(NODE_PACKAGES);
  const command = [
    process.execPath,
    'test/clients/programs/otlp-exporter.mjs',
    directory,
    exporter,
  ];
  run(command, variables, `,X-Tessera-Db=shop/${table},X-Tessera-Create=all`);
  await expectStored(`shop."${table}"`, temporality);
});
