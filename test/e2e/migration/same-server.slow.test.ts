/**
 * Tests that a migration never compares a server with itself, whichever of its addresses leads
 * there. A proxy stands in for an AWS profile or variable that redirects only one of the two APIs.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  DescribeDatabaseCommand,
  ListTagsForResourceCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { runCommand, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

let [source, target] = [] as unknown as [Tessera, Tessera];
let workDir: string;

beforeAll(async () => {
  workDir = mkdtempSync(join(tmpdir(), 'tessera-same-server-'));
  const open = { args: ['--auth', 'none'], key: { accessKeyId: 'any', secretAccessKey: 'any' } };
  [source, target] = await Promise.all([startTessera(open), startTessera(open)]);
  for (const { query } of [source, target]) {
    await rowsOf(query, 'CREATE SCHEMA lab');
    await rowsOf(query, 'CREATE TABLE lab.ticks (time timestamp, name varchar, v double)');
  }
  await rowsOf(source.query, "INSERT INTO lab.ticks (time, name, v) VALUES (now(), 'a', 1)");
});

afterAll(async () => {
  await Promise.all([source, target].map((server) => server?.dispose()));
  rmSync(workDir, { recursive: true, force: true });
});

/**
 * Returns an address that sends the requests of each API to its own server. It calls `beforeTags`
 * before it passes on a request for tags.
 */
async function addressOf(
  apis: { readonly write: Tessera; readonly query: Tessera },
  beforeTags?: () => Promise<unknown>,
) {
  const proxy = createServer(async (incoming, response) => {
    const { method, headers } = incoming;
    if (/ListTagsForResource/.test(`${headers['x-amz-target']}`)) await beforeTags?.();
    const { url } = /timestream-query/.test(`${headers['user-agent']}`) ? apis.query : apis.write;
    const passed = request(url + incoming.url, { method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
    );
    incoming.pipe(passed.on('error', () => response.destroy()));
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  onTestFinished(() => proxy.close().closeAllConnections());
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

function migrate(from: string, flags: readonly string[], variables: NodeJS.ProcessEnv = {}) {
  return runCommand(['import', 'timestream', '--source', from, '--work', workDir, ...flags], {
    AWS_ACCESS_KEY_ID: 'any',
    AWS_SECRET_ACCESS_KEY: 'any',
    AWS_EC2_METADATA_DISABLED: 'true',
    ...variables,
  });
}

const refused = (text: string) => ({ code: 2, stderr: expect.stringContaining(text) });

test.each([[[]], [['--dry-run']]])(
  'another address of the target is refused with %j',
  async (flags) => {
    const from = await addressOf({ write: target, query: target });
    const result = await migrate(from, ['--endpoint', target.url, ...flags]);
    expect(result).toMatchObject(refused('both sides are the same server'));
  },
);

test('another address of the target is refused while a second migration checks it too', async () => {
  const both = { write: target, query: target };
  const flags = ['--endpoint', target.url, '--dry-run'];
  const other = await addressOf(both);
  const from = await addressOf(both, () => migrate(other, flags));
  expect(await migrate(from, flags)).toMatchObject(refused('both sides are the same server'));
});

test('a source whose queries go to the target is refused', async () => {
  const from = await addressOf({ write: source, query: target });
  const result = await migrate(from, ['--endpoint', target.url]);
  expect(result).toMatchObject(refused("the source's queries go to the target"));
});

test('a target whose queries go to the source is refused', async () => {
  const result = await migrate(await addressOf({ write: source, query: source }), [], {
    AWS_ENDPOINT_URL_TIMESTREAM_WRITE: target.url,
    AWS_ENDPOINT_URL_TIMESTREAM_QUERY: source.url,
  });
  expect(result).toMatchObject(refused("the target's queries and writes go to different servers"));
});

test('two servers with the same names are accepted, and no tag of the check is left', async () => {
  const { code, stderr } = await migrate(source.url, [], {
    AWS_ENDPOINT_URL_TIMESTREAM_WRITE: target.url,
    AWS_ENDPOINT_URL_TIMESTREAM_QUERY: await addressOf({ write: target, query: target }),
  });
  expect([code, stderr]).toEqual([0, expect.stringContaining('Copied 1 row.')]);
  const { write } = target;
  const { Database } = await write.send(new DescribeDatabaseCommand({ DatabaseName: 'lab' }));
  const { Tags } = await write.send(new ListTagsForResourceCommand({ ResourceARN: Database!.Arn }));
  expect(Tags).toEqual([]);
});
