/**
 * Sends the same statements to three servers with objects in memory: one whose disk cache has room
 * for all, one with room for a few, and one with room for none.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateBucketCommand, GetObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { CancelQueryCommand, QueryCommand } from '@aws-sdk/client-timestream-query';
import type { _Record as Record } from '@aws-sdk/client-timestream-write';
import avro from 'avsc';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { someOf } from '../harness/scale.ts';
import {
  filesClient,
  loadTable,
  objectAt,
  readFile,
  rowCount,
} from '../support/clients/iceberg-client.ts';
import {
  type ClockedServer,
  clockedServerOf,
  createDatabase,
  retention,
} from '../support/servers/clocked-server.ts';
import { startTessera } from '../support/servers/tessera.ts';

const HOSTS = 100;
const READINGS = 60;
const MINUTE = 60_000;
const LIMITS = [2 ** 30, 16 * 1024, 1024];

interface Server extends ClockedServer {
  readonly temporary: string;
  readonly limit: number;
  /** The time of the first reading. */
  readonly fromMs: number;
}

let servers: readonly Server[] = [];

async function start(limit: number): Promise<Server> {
  const temporary = mkdtempSync(join(tmpdir(), 'streamed-'));
  // Objects in the object cache would need no files.
  const caches = ['--object-cache-limit', '1K', '--disk-cache-limit', `${limit / 1024}K`];
  const server = await startTessera({
    args: ['--in-memory', '--clock', 'manual', '--tile-rows', '300', '--auth', 'none', ...caches],
    key: { accessKeyId: 'dummy', secretAccessKey: 'dummy' },
    environment: { TMPDIR: temporary },
  });
  await createDatabase(server);
  const clocked = clockedServerOf(server);
  const fromMs = await clocked.now();
  await clocked.createTable('meters', {
    ...retention(1, 30),
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  for (let reading = 0; reading < READINGS; reading++) {
    await clocked.write('meters', readings(fromMs, reading));
    await clocked.advance('1m');
  }
  await clocked.advance('2h');
  await clocked.advance('2d');
  return { ...clocked, temporary, limit, fromMs };
}

/** One row of each host, with measures of all types, of which some are missing. */
function readings(fromMs: number, reading: number, version = 1): Record[] {
  return Array.from({ length: HOSTS }, (_, host) => {
    const value = (host * 7919 + reading * 104_729 + version) % 100_003;
    const all = [
      { Name: 'n', Type: 'BIGINT', Value: `${value}` },
      { Name: 'x', Type: 'DOUBLE', Value: `${value / 4}` },
      { Name: 'ok', Type: 'BOOLEAN', Value: `${value % 3 === 0}` },
      { Name: 'note', Type: 'VARCHAR', Value: `a longer note, number ${value % 50}` },
      { Name: 'seen', Type: 'TIMESTAMP', Value: `${value}` },
    ] as const;
    const zone = host % 4 === 0 ? [] : [{ Name: 'zone', Value: `${host % 4}` }];
    return {
      Dimensions: [{ Name: 'host', Value: `host-${host}` }, ...zone],
      MeasureName: 'reading',
      MeasureValueType: 'MULTI',
      MeasureValues: all.filter((_, at) => at === 0 || (value + at) % 7 !== 0),
      Time: `${fromMs + reading * MINUTE}`,
      Version: version,
    };
  });
}

/** The sizes of the files in a server's disk cache, without their holes. */
function cachedSizes({ temporary }: Server): readonly number[] {
  const own = readdirSync(temporary).find((name) => existsSync(join(temporary, name, 'magnetic')))!;
  const files = join(temporary, own, 'magnetic', 'files');
  return readdirSync(files).map((name) => {
    const { size = 0, blocks = 0 } = statSync(join(files, name), { throwIfNoEntry: false }) ?? {};
    return Math.min(size, blocks * 512);
  });
}

const cachedBytes = (server: Server) => cachedSizes(server).reduce((sum, size) => sum + size, 0);

/**
 * Expects the same result from all servers. Meanwhile, no cache exceeds its limit by more than
 * `objects` objects, and afterwards by none.
 */
async function same<T>(work: (server: Server) => Promise<T>, objects = 3): Promise<T> {
  const results: T[] = [];
  for (const server of servers) {
    let peak = 0;
    const timer = setInterval(() => {
      // The first cache has room for everything, and listing its many files is slow.
      if (server !== servers[0]) peak = Math.max(peak, cachedBytes(server));
    }, 10);
    results.push(await work(server).finally(() => clearInterval(timer)));
    const largest = Math.max(...cachedSizes(servers[0]!));
    expect(peak).toBeLessThanOrEqual(server.limit + objects * largest);
    await expect.poll(() => cachedBytes(server)).toBeLessThanOrEqual(server.limit);
    expect(results.at(-1)).toEqual(results[0]);
  }
  return results[0]!;
}

/** `$` stands for the table, `$minute` for a row's reading, and `$start` for the first time. */
const rows = (sql: string) => (server: Server) =>
  server.rows(
    sql
      .replaceAll('$minute', `date_diff('minute', $start, time)`)
      .replaceAll('$start', `from_milliseconds(${server.fromMs})`)
      .replaceAll('$', 'labs.meters'),
  );

const ALL = 'SELECT host, zone, $minute, n, x, ok, note, seen FROM $ ORDER BY host, time';
const TOTALS = 'SELECT count(*), sum(n), sum(x), count_if(ok), max(note), min(seen) FROM $';
const SOME_SERIES =
  "SELECT host, n FROM $ WHERE zone IN ('1', '3') AND time < $start + 7m ORDER BY 1, time";
const JOIN =
  'SELECT count(*), sum(a.n - b.n) FROM $ a JOIN $ b ON a.host = b.host AND a.time = b.time + 1m';

beforeAll(async () => {
  servers = await Promise.all([LIMITS[0]!, ...someOf(LIMITS.slice(1), 1)].map(start));
});

afterAll(async () => {
  for (const { server, temporary } of servers) {
    await server.dispose();
    rmSync(temporary, { recursive: true, force: true });
  }
});

test('the table is many times as large as the small caches', () => {
  const sizes = cachedSizes(servers[0]!);
  expect(cachedBytes(servers[0]!)).toBeGreaterThan(LIMITS[1]! + 20 * Math.max(...sizes));
  expect(Math.min(...sizes)).toBeGreaterThan(LIMITS[2]!);
});

test.each([
  ALL,
  TOTALS,
  JOIN,
  'SELECT zone, count(DISTINCT n), approx_percentile(n, 1.0) FROM $ GROUP BY 1 ORDER BY 1',
  `/*+ NO_FAST_PATHS(series_index) */ ${SOME_SERIES}`,
  'SELECT n FROM $ ORDER BY n DESC LIMIT 5',
  'SELECT count(*) FROM (SELECT * FROM $ LIMIT 700)',
  'SELECT sum(d) FROM (SELECT n - lag(n) OVER (PARTITION BY host ORDER BY time) AS d FROM $)',
  // This condition would fail on the rows with which a scan makes the engine wait.
  "/*+ NO_FAST_PATHS */ SELECT count(*) FROM $ WHERE CAST(coalesce(substr(host, 6), 'x') AS bigint) > 9",
])('%s', async (sql) => {
  expect(await same(rows(sql))).not.toEqual([]);
});

test('a lookup, which reads ranges of all its objects at once, then releases them', async () => {
  expect(await same(rows(SOME_SERIES), cachedSizes(servers[0]!).length)).not.toEqual([]);
});

test('UNLOAD writes all rows', async () => {
  const count = await same(async (clocked) => {
    const { url: endpoint, accessKeyId, secretAccessKey } = clocked.server;
    const credentials = { accessKeyId, secretAccessKey };
    const s3 = new S3Client({ endpoint, credentials, region: 'us-east-1', forcePathStyle: true });
    await s3.send(new CreateBucketCommand({ Bucket: 'exports' })).finally(() => s3.destroy());
    return (await rows("UNLOAD (SELECT * FROM $) TO 's3://exports/all'")(clocked))[0]![0];
  });
  expect(count).toBe(`${HOSTS * READINGS}`);
});

test('statements that run at once all finish', async () => {
  const some = [JOIN, TOTALS, 'SELECT max(upper(note) || host) FROM $'];
  await same((server) => Promise.all([...some, ...some].map((sql) => rows(sql)(server))), 10);
});

test('a result that is cancelled between its pages releases its files', async () => {
  await same(async ({ server: { query } }) => {
    const request = { QueryString: 'SELECT * FROM labs.meters', MaxRows: 10 };
    const { QueryId, NextToken } = await query.send(new QueryCommand(request));
    await query.send(new CancelQueryCommand({ QueryId }));
    expect(NextToken).toBeDefined();
  });
});

test('corrections are deduplicated and then sealed', async () => {
  const before = await same(rows(TOTALS));
  await same((server) => server.write('meters', readings(server.fromMs, 30, 2)));
  const corrected = await same(rows(TOTALS));
  expect(corrected).not.toEqual(before);
  await same(rows(ALL));
  await same((server) => server.advance('1h'), 10);
  expect(await same((server) => server.metric('tessera_memory_rows'))).toBe(0);
  expect(await same(rows(TOTALS))).toEqual(corrected);
});

test('rows are deleted, restored and updated', async () => {
  const before = await same(rows(TOTALS));
  const change = (sql: string) =>
    same(async (server) => {
      const [[count] = []] = await rows(sql)(server);
      // This waits for the compactions that follow, which pin all their inputs.
      await server.advance('1s');
      return count;
    }, 12);
  expect(Number(await change('DELETE FROM $ WHERE n < 150'))).toBeGreaterThan(0);
  await same(rows(ALL));
  await change("UNDELETE FROM $ WHERE host LIKE 'host-%'");
  expect(await same(rows(TOTALS))).toEqual(before);
  await change("UPDATE $ SET x = 0.5 WHERE host = 'host-7'");
  await change("UPDATE $ SET host = 'renamed' WHERE host = 'host-8'");
  await same(rows(ALL));
});

test('an Iceberg snapshot has all rows, and serves its files', async () => {
  const count = await same(async ({ server }) => {
    const table = await loadTable(server, 'labs.meters');
    const client = filesClient(table);
    const recordsIn = async (location: string) => {
      const { Body } = await client.send(new GetObjectCommand(objectAt(location)));
      const decoder = new avro.streams.BlockDecoder();
      return await decoder.end(Buffer.from(await Body!.transformToByteArray())).toArray();
    };
    const [manifest] = await recordsIn(table.metadata.snapshots.at(-1)!['manifest-list']);
    const files = (await recordsIn(manifest.manifest_path)).map(
      (entry) => entry.data_file.file_path,
    );
    client.destroy();
    expect(files.length).toBeGreaterThan(20);
    for (const file of files) expect(await readFile(table, file)).toMatch(/^PAR1.*PAR1$/s);
    return rowCount(table);
  });
  expect(count).toBe(HOSTS * READINGS);
});
