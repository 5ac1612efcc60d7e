/**
 * Runs the JavaScript of docs/guides/clients.md as it is written there, with the endpoint from the
 * environment. The examples in other languages were run by hand, as the guide says.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';

const ROOT = join(import.meta.dirname, '..', '..', '..');
const server = sharedTessera();
let directory: string;

beforeAll(async () => {
  // The directory is inside the checkout, so that the snippet's imports resolve.
  directory = mkdtempSync(join(ROOT, 'dist', 'guide-'));
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'plant' }));
  const table = { DatabaseName: 'plant', TableName: 'sensors' };
  await server.write.send(new CreateTableCommand(table));
});

afterAll(() => rmSync(directory, { recursive: true, force: true }));

test('the JavaScript of the client guide writes a record and reads it', () => {
  const guide = readFileSync(join(ROOT, 'docs', 'guides', 'clients.md'), 'utf8');
  const snippet = /```js\n([\s\S]*?)```/.exec(guide)?.[1] ?? '';
  expect(snippet).toContain('WriteRecordsCommand');
  const file = join(directory, 'snippet.mjs');
  writeFileSync(file, snippet);
  const { stdout, status, stderr } = spawnSync(process.execPath, [file], {
    encoding: 'utf8',
    env: {
      ...process.env,
      AWS_ENDPOINT_URL_TIMESTREAM_WRITE: server.url,
      AWS_ENDPOINT_URL_TIMESTREAM_QUERY: server.url,
      AWS_REGION: 'us-east-1',
      AWS_ACCESS_KEY_ID: server.accessKeyId,
      AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
    },
  });
  expect(status, stderr).toBe(0);
  expect(stdout.trim()).toBe("[ 'c', '23.5' ]");
});
