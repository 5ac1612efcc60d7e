import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  DeleteDatabaseCommand,
  DeleteTableCommand,
  ListTablesCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { needsDeployment } from '../harness/needs.ts';
import { CommandFolder } from '../support/clients/command-folder.ts';
import { type GuideBlock, guideBlocks } from '../support/clients/guide-blocks.ts';
import { clientsOf } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const ROOT = join(import.meta.dirname, '..', '..');

/** The reasons, by the beginning of a command. */
const NOT_RUN: Readonly<Record<string, string>> = {
  'npx tessera query "INSERT INTO plant.sensors (host,': 'needs a table with a misspelt measure',
  'npx tessera import prometheus': 'needs Prometheus; test/clients/prometheus.test.ts has one',
  'npx tessera cluster dev': 'needs nats-server; test/cluster/dev.test.ts runs it',
  'npx tessera cluster add-shards': 'needs a cluster; test/cluster/roles.test.ts has one',
  'npx tessera cluster forget': 'needs a cluster; test/cluster/runbooks.test.ts has one',
  'export NATS_ZONE': 'is for a machine in each of three zones; test/cluster has them on one',
  'npx tessera serve --host 10.0.': 'is for a machine of that address, in a cluster',
  'npx tessera serve --role': 'is for a machine of that address, in a cluster',
  'export TESSERA_NATS_USER': 'is for a cluster; test/cluster/nats-security.test.ts has one',
  'npx tessera serve --s3-endpoint https': 'needs an account of AWS; test/cluster has a store',
  'FILES=':
    'is for machines of these addresses; test/operations/move-account.test.ts has them on one',
  'export AWS_PROFILE=work': 'needs an account; test/e2e/migration has a stand-in for it',
  'npx tessera import timestream': 'needs an account; test/e2e/migration has a stand-in for it',
  'npx tessera backup restore s3': 'needs a cluster; test/cluster/backup.test.ts has one',
  'npx tessera backup create s3': 'needs a cluster; test/cluster/backup.test.ts has one',
  'export OTEL_': 'configures an exporter; test/clients/otlp-exporters.test.ts runs two with it',
  'spark-sql ': 'needs Spark; test/clients/iceberg.test.ts has another client of the catalog',
  'docker ': 'needs Docker; test/operations/containers.test.ts runs what the image has',
  'kubectl ': 'needs Kubernetes',
  'rm -f tessera.env':
    'leaves a server behind; test/operations/containers.test.ts runs it, and ends that',
};

/** These commands run until they are stopped, while the rest of the document is tried out. */
const SERVER = /^(npm start|npx tessera serve)\b/;
/** An IP address other than loopback, or a URL of a host by name. */
const OTHER_MACHINE = /\b(?!127\.|0\.0\.0\.0)(\d+\.){3}\d+\b|\bhttps?:\/\/(?!localhost\b)[a-z]/;
/** These commands talk to AWS unless they are given another source. */
const DEFAULTS_TO_AWS = /tessera (import timestream|compare)\b(?!.*--source)/s;
const ALL = 'all documents';
const DEMO = /^npx tessera demo( --data \S+)?$/m;

const guides = readdirSync(join(ROOT, 'docs', 'guides')).map((name) => `docs/guides/${name}`);
const documents = guides.map((path) => ({
  path,
  blocks: guideBlocks(join(ROOT, path)),
}));
const exportLines = documents
  .flatMap(({ blocks }) => blocks)
  .find(({ script }) => script.startsWith('export AWS_ENDPOINT_URL_TIMESTREAM'));

/** The working directory of all commands. */
let directory: CommandFolder;
/** The document that has started the current server, or ALL if it is one for any of them. */
let served = '';
/** Whether the shared server's directory already has the sample data. */
let hasSamples = false;
let address = { url: '', accessKeyId: '', secretAccessKey: '' };

beforeAll(() => {
  directory = new CommandFolder();
});

afterAll(() => directory.remove());

describe.each(documents.filter(({ blocks }) => blocks.length > 0))('$path', ({ path, blocks }) => {
  for (const block of blocks) {
    const reason = reasonAgainst(block);
    const title = `line ${block.line}: ${block.script.split('\n')[0]}`;
    test(title, reason === undefined ? {} : needsDeployment(reason), async () => {
      expect(block.script, 'a command for another machine is never run').not.toMatch(OTHER_MACHINE);
      expect(block.script, 'a command for AWS is never run').not.toMatch(DEFAULTS_TO_AWS);
      if (SERVER.test(block.script)) return await startServer(path, block.script);
      if (served !== path && served !== ALL) await startServer(ALL, 'npm start');
      runBlock(block.script, path);
    });
  }

  // The next document may use the same names.
  afterAll(async () => {
    if (served === ALL) await removeTables();
  });
});

test('every skip reason matches an existing command', () => {
  const scripts = documents.flatMap(({ blocks }) => blocks.map(({ script }) => script));
  const isThere = (start: string) => scripts.some((script) => script.startsWith(start));
  expect(Object.keys(NOT_RUN).filter((start) => !isThere(start))).toEqual([]);
});

function reasonAgainst({ script }: GuideBlock): string | undefined {
  return Object.entries(NOT_RUN).find(([start]) => script.startsWith(start))?.[1];
}

function runBlock(script: string, path: string): void {
  // The program's own commands find the server without these variables.
  const needsExports = /^aws |\$AWS_/m.test(script);
  const pasted = needsExports ? `${exportLines?.script}\n${script}` : script;
  const { status, stdout, stderr } = directory.run(placed(pasted, path));
  expect(status, `${stdout}\n${stderr}`).toBe(0);
  if (DEMO.test(script) && served === ALL) hasSamples = true;
  // A query without results prints only the names of its columns.
  if (/^npx tessera query/m.test(script))
    expect(stdout.trim().split('\n').length).toBeGreaterThan(1);
}

async function startServer(path: string, command: string): Promise<void> {
  served = command === 'npm start' ? ALL : path;
  address = await directory.start(placed(command, path));
}

/** Deletes what documents have created, except for the sample data. */
async function removeTables(): Promise<void> {
  const { write, query } = clientsOf(address);
  for (const [database, name] of await rowsOf(query, 'SHOW ALERTS'))
    await rowsOf(query, `DROP ALERT "${database}"."${name}"`);
  const { Tables = [] } = await write.send(new ListTablesCommand({}));
  const own = Tables.filter(({ DatabaseName }) => DatabaseName !== 'sampleDB');
  for (const { DatabaseName, TableName } of own) {
    await write.send(new DeleteTableCommand({ DatabaseName, TableName }));
  }
  for (const DatabaseName of new Set(own.map((table) => table.DatabaseName))) {
    await write.send(new DeleteDatabaseCommand({ DatabaseName }));
  }
  write.destroy();
  query.destroy();
}

/** Replaces the directories and addresses in the string with those of the test. */
function placed(script: string, path: string): string {
  // The backup guide's directory is not the default one, so its commands have to name it.
  const named = path.endsWith('/backup.md')
    ? join(directory.path, 'var-lib-tessera')
    : dataFolder();
  return script
    .replace(DEMO, hasSamples && served === ALL ? 'true' : '$& --hours 1')
    .replaceAll('http://127.0.0.1:8453', address.url)
    .replace('AWS_ACCESS_KEY_ID=…', `AWS_ACCESS_KEY_ID=${address.accessKeyId}`)
    .replace('AWS_SECRET_ACCESS_KEY=…', `AWS_SECRET_ACCESS_KEY=${address.secretAccessKey}`)
    .replaceAll('/var/lib/tessera', named)
    .replaceAll('/backup/', `${directory.path}/backup-`)
    .replace('--port 9000', '--port 0')
    .replace(/\bDIR\b/, dataFolder());
}

function dataFolder(): string {
  return join(directory.path, 'tessera-data');
}
