/**
 * Tests a server as its operator sees it: startup, banner, status endpoints, restart, and startup
 * failures.
 */
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  DescribeDatabaseCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { needs } from '../../harness/needs.ts';
import { metric } from '../../support/servers/metric.ts';
import { occupyMainThread } from '../../support/servers/occupy-main-thread.ts';
import {
  makeDataDir,
  runCommand,
  startTessera,
  type Tessera,
} from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

/** With durable storage. The tests use it in turn, and the last ones stop it and start it again. */
let server: Tessera;
/** For tests, as the guide about them starts it. */
let inMemory: Tessera;
beforeAll(async () => {
  server = await startTessera({ args: ['--query-workers', '3', '--write-threads', '2'] });
  inMemory = await startTessera({ args: ['--in-memory', '--auth', 'none', '--clock', 'manual'] });
});
afterAll(async () => {
  await server?.dispose();
  await inMemory?.dispose();
});

async function writeOne(to: Tessera, database: string): Promise<void> {
  await to.write.send(new CreateDatabaseCommand({ DatabaseName: database }));
  const names = { DatabaseName: database, TableName: 'table' };
  await to.write.send(new CreateTableCommand(names));
  const record = {
    Dimensions: [{ Name: 'host', Value: 'a' }],
    MeasureName: 'cpu',
    MeasureValue: '1.5',
    Time: String(Date.now()),
  };
  await to.write.send(new WriteRecordsCommand({ ...names, Records: [record] }));
}

describe('tessera serve', () => {
  test('prints usage instructions with a working access key', async () => {
    await writeOne(server, 'kept');
    expect(await rowsOf(server.query, 'SELECT measure_value::double FROM kept."table"')).toEqual([
      ['1.5'],
    ]);
    const key = JSON.parse(await readFile(join(server.dataDir, 'credentials.json'), 'utf8'));
    expect(key.keys[0].accessKeyId).toBe(server.accessKeyId);
    expect((await stat(join(server.dataDir, 'credentials.json'))).mode & 0o777).toBe(0o600);
  });

  test('gives its main thread priority over other threads', needs('linux'), async () => {
    const pid = /"pid":(\d+)/.exec(server.log())?.[1] ?? '';
    const threads = await readdir(`/proc/${pid}/task`);
    const stats = threads.map((thread) => readFile(`/proc/${pid}/task/${thread}/stat`, 'utf8'));
    const niceness = (await Promise.all(stats)).map((text) => text.split(') ')[1]?.split(' ')[16]);
    expect(niceness.filter((nice) => nice === '5')).toHaveLength(3);
  });

  test('decodes writes in request threads, and loses none', needs('request-threads'), async () => {
    await occupyMainThread(server.url);
    await writeOne(server, 'fast');
    const names = { DatabaseName: 'fast', TableName: 'table' };
    const nowMs = Date.now();
    const write = (request: number, value = `${request}.5`) =>
      server.write.send(
        new WriteRecordsCommand({
          ...names,
          CommonAttributes: { MeasureName: 'load', MeasureValue: value },
          Records: Array.from({ length: 100 }, (_, i) => ({
            Dimensions: ['host', 'rack', 'region'].map((Name) => ({ Name, Value: `${Name}-${i}` })),
            Time: String(nowMs - request),
          })),
        }),
      );
    for (let round = 0; round < 5; round++) {
      await Promise.all(Array.from({ length: 20 }, (_, i) => write(round * 20 + i)));
    }
    await expect(write(1, 'fast')).rejects.toThrow(/Invalid value fast for double/);
    const sums = `SELECT count(*), sum(measure_value::double) FROM fast."table" WHERE host <> 'a'`;
    expect(await rowsOf(server.query, sums)).toEqual([['10000', '500000.0']]);
    const decoded = await metric(server.url, 'tessera_write_requests_decoded_total{by="thread"}');
    expect(decoded).toBeGreaterThan(50);
  });

  test('persists nothing with --in-memory, and touches no directory', async () => {
    await writeOne(inMemory, 'gone');
    await expect(readFile(join(inMemory.dataDir, 'credentials.json'))).rejects.toThrow(/ENOENT/);
  });

  test('accepts any credentials with --auth none on loopback, and rejects the flag elsewhere', async () => {
    const response = await fetch(inMemory.url, {
      method: 'POST',
      headers: { 'x-amz-target': 'Timestream_20181101.ListDatabases' },
      body: '{}',
    });
    expect(response.status).toBe(200);
    const refused = await runCommand(['serve', '--auth', 'none', '--host', '0.0.0.0']);
    expect(refused.code).toBe(2);
    expect(refused.stderr).toMatch(/loopback/);
  });

  test('reads every setting from the environment too', async () => {
    const refused = await runCommand(['serve'], { TESSERA_AUTH: 'none', TESSERA_HOST: '0.0.0.0' });
    expect(refused.code).toBe(2);
  });

  test('fails on a data directory that another server uses, and names the process', async () => {
    const second = await runCommand(['serve', '--port', '0', '--data', server.dataDir]);
    expect(second.code).toBe(1);
    expect(second.stderr).toMatch(/in use by process \d+/);
  });

  test('fails on a port that is in use, and says so', async () => {
    const { port } = new URL(server.url);
    const second = await runCommand(['serve', '--port', port, '--data', await makeDataDir()]);
    expect(second.code).toBe(1);
    expect(second.stderr).toMatch(new RegExp(`port ${port} .* is in use`));
  });
});

describe('the status endpoints', () => {
  test('report liveness, readiness and metrics', async () => {
    const page = async (path: string) => {
      const response = await fetch(server.url + path);
      return { status: response.status, text: await response.text() };
    };
    expect(JSON.parse((await page('/health')).text)).toMatchObject({ status: 'pass' });
    const ready = await page('/ready');
    expect(ready.status).toBe(200);
    expect(JSON.parse(ready.text)).toMatchObject({ status: 'ready' });
    expect((await page('/metrics')).text).toContain('tessera_http_requests_total');
    expect((await page('/console')).text).toContain('console/console-');
    expect((await page('/')).text).toContain('console/console-');
    expect((await page('/nothing')).status).toBe(404);
  });
});

describe('a server with the manual clock', () => {
  test('advances only on request, and records and now() follow', async () => {
    const clock = async (path: string, body?: string) => {
      const options = body === undefined ? {} : { method: 'POST', body };
      const answer = (await (await fetch(inMemory.url + path, options)).json()) as { now: string };
      return Date.parse(answer.now);
    };
    const before = await clock('/clock');
    expect(await clock('/clock')).toBe(before);
    expect(await clock('/clock/advance', '{"by": "6h"}')).toBe(before + 6 * 3_600_000);
    const endpoint = ['--endpoint', inMemory.url];
    const moved = await runCommand(['clock', 'advance', '1d', ...endpoint]);
    expect(Date.parse(moved.stdout.trim())).toBe(before + 30 * 3_600_000);
    const [now] = await rowsOf(inMemory.query, 'SELECT to_milliseconds(now())');
    expect(now).toEqual([String(before + 30 * 3_600_000)]);
    expect(
      (await fetch(`${inMemory.url}/clock/advance`, { method: 'POST', body: '{}' })).status,
    ).toBe(400);
  });
});

describe('a server that is shutting down', () => {
  test('finishes in-flight requests, accepts no new ones, and exits with 0', async () => {
    await writeOne(server, 'drained');
    const sql =
      'SELECT count(*) FROM UNNEST(sequence(1, 3000)) a(x), UNNEST(sequence(1, 3000)) b(y)';
    const answer = rowsOf(server.query, sql);
    await new Promise((resolve) => setTimeout(resolve, 50));
    const { hostname, port } = new URL(server.url);
    const code = server.stop();
    expect(await code).toBe(0);
    expect(await answer.catch((error: Error) => error.name)).toEqual([['9000000']]);
    const refused = await new Promise((resolve) => {
      const socket = connect(Number(port), hostname);
      socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code));
    });
    expect(refused).toBe('ECONNREFUSED');
  });
});

describe('a restart', () => {
  test('keeps databases, rows and the access key over a clean stop and start', async () => {
    const { dataDir, accessKeyId } = server;
    server = await startTessera({ dataDir });
    expect(server.accessKeyId).toBe(accessKeyId);
    const { Database } = await server.write.send(
      new DescribeDatabaseCommand({ DatabaseName: 'kept' }),
    );
    expect(Database?.TableCount).toBe(1);
    expect(await rowsOf(server.query, 'SELECT count(*) FROM kept."table"')).toEqual([['1']]);
  });

  test('fails on a log that is corrupt in the middle, and reports the position', async () => {
    await server.stop();
    const file = join(server.dataDir, 'log', 'shard-0', '00000000000000000000.log');
    const bytes = await readFile(file);
    // The first entry lies right behind the segment's header, and later entries prove that it was
    // whole.
    bytes[200] = (bytes[200] ?? 0) ^ 0xff;
    await writeFile(file, bytes);
    const again = await runCommand(['serve', '--port', '0', '--data', server.dataDir]);
    expect(again.code).toBe(1);
    expect(again.stderr).toMatch(/00000000000000000000\.log is damaged at offset \d+/);
  });
});
