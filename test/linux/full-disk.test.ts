/**
 * Tests a disk that other programs fill up. Writes wait for free space, and everything else keeps
 * working, including startup.
 */
import { spawnSync } from 'node:child_process';
import { mkdir, rm, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { makeDataDir, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const SIZE_MB = 100;

let disk: string;
let server: Tessera | undefined;

beforeEach(async () => {
  disk = await makeDataDir();
  run('mount', ['-t', 'tmpfs', '-o', `size=${SIZE_MB}m`, 'tmpfs', disk]);
});

afterEach(async () => {
  await server?.kill();
  run('umount', [disk]);
  await rm(disk, { recursive: true });
});

function run(program: string, args: readonly string[]): void {
  expect(spawnSync(program, args).status).toBe(0);
}

async function leaveFree(megabytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(disk);
  const bytes = bavail * bsize - megabytes * 1024 * 1024;
  await mkdir(join(disk, 'ballast'), { recursive: true });
  await writeFile(join(disk, 'ballast', String(megabytes)), Buffer.alloc(bytes));
}

async function write({ write: client }: Tessera, value: number): Promise<void> {
  await client.send(
    new WriteRecordsCommand({
      DatabaseName: 'home',
      TableName: 'rooms',
      Records: [
        {
          Dimensions: [{ Name: 'room', Value: 'kitchen' }],
          MeasureName: 'temperature',
          MeasureValue: String(value),
          Time: String(Date.now()),
        },
      ],
    }),
  );
}

test(
  'writes are throttled while the disk is almost full, and then resume',
  needs('mounts'),
  async () => {
    const dataDir = join(disk, 'data');
    await mkdir(dataDir);
    server = await startTessera({ dataDir });
    await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'home' }));
    await server.write.send(new CreateTableCommand({ DatabaseName: 'home', TableName: 'rooms' }));
    await write(server, 1);

    await leaveFree(2);
    const refused = { name: 'ThrottlingException', message: expect.stringContaining('disk') };
    await expect
      .poll(() => write(server as Tessera, 2).catch((error: unknown) => error))
      .toMatchObject(refused);
    const counted = 'SELECT count(*) >= 1 FROM home.rooms';
    expect(await rowsOf(server.query, counted)).toEqual([['true']]);

    await server.kill();
    await leaveFree(1);
    server = await startTessera({ dataDir });
    expect(await rowsOf(server.query, counted)).toEqual([['true']]);
    await expect(write(server, 3)).rejects.toMatchObject(refused);

    await rm(join(disk, 'ballast'), { recursive: true });
    await expect.poll(() => write(server as Tessera, 4).then(() => 'taken', String)).toBe('taken');
  },
);

test('a load that fills the disk fails with the reason, and loses nothing', {
  ...needs('mounts'),
  timeout: 600_000,
}, async () => {
  const dataDir = join(disk, 'data');
  await mkdir(dataDir);
  server = await startTessera({ dataDir, args: ['--tile-rows', '100000'] });
  const sql = (text: string) => rowsOf(server!.query, text);
  const readings = (thousands: number, daysAgo: number) =>
    `SELECT date_add('second', a * 1000 + b, ago(${daysAgo}d)) AS time, 'd' || CAST(b % 9 AS varchar) AS device,
       random() AS x, random() AS y, random() AS z
     FROM UNNEST(sequence(1, ${thousands})) AS s (a), UNNEST(sequence(0, 999)) AS t (b)`;
  await sql('CREATE SCHEMA home');
  await sql(`CREATE TABLE home.loaded WITH (retention = 900d) AS ${readings(60, 10)}`);
  const totals = 'SELECT count(*), min(x), max(y) FROM home.loaded';
  const before = await sql(totals);

  await leaveFree(30);
  await expect(sql(`INSERT INTO home.loaded ${readings(3000, 800)}`)).rejects.toThrow(/disk/);
  expect(await sql(totals)).toEqual(before);

  await server.kill();
  await rm(join(disk, 'ballast'), { recursive: true });
  server = await startTessera({ dataDir, args: ['--tile-rows', '100000'] });
  expect(await sql(totals)).toEqual(before);
  expect(await sql(`INSERT INTO home.loaded ${readings(100, 400)}`)).toEqual([['100000']]);
});
