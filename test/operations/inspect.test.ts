/**
 * Runs `tessera inspect` on the data directories of a real server: while it is running, after a
 * clean stop, after a kill, and with corruption. The command must predict what startup will do, and
 * modify nothing.
 */
import { createHash } from 'node:crypto';
import { cp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import { point, retention, startClockedServer } from '../support/servers/clocked-server.ts';
import { makeDataDir, runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';

type Line = Readonly<Record<string, unknown>> & { readonly kind: string };

const SEGMENT = '00000000000000000000.log';
const names = { DatabaseName: 'plant', TableName: 'sensors' };
const timeMs = Date.now() - 60_000;
const servers: Tessera[] = [];
const directories: string[] = [];

async function start(dataDir?: string): Promise<Tessera> {
  const server = await startTessera(dataDir === undefined ? {} : { dataDir });
  servers.push(server);
  return server;
}

afterEach(async () => {
  for (const server of servers.splice(0).reverse()) await server.dispose();
  for (const directory of directories.splice(0))
    await rm(directory, { recursive: true, force: true });
});

/** Data directories of stopped servers, each created on first use. Tests work on copies. */
const originals = new Map<() => Promise<string>, Promise<string>>();
afterAll(async () => {
  for (const directory of originals.values())
    await rm(await directory, { recursive: true, force: true });
});

/** Returns a copy of the directory that `make` creates. */
async function copyOf(make: () => Promise<string>): Promise<string> {
  const original = originals.get(make) ?? make();
  originals.set(make, original);
  const directory = await makeDataDir();
  directories.push(directory);
  await cp(await original, directory, { recursive: true, preserveTimestamps: true });
  return directory;
}

async function createTable(server: Tessera): Promise<void> {
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'plant' }));
  await server.write.send(
    new CreateTableCommand({
      ...names,
      RetentionProperties: {
        MemoryStoreRetentionPeriodInHours: 12,
        MagneticStoreRetentionPeriodInDays: 30,
      },
      Tags: [{ Key: 'team', Value: 'red' }],
    }),
  );
}

async function writeRows(server: Tessera, count: number, offsetMs = 0): Promise<void> {
  await server.write.send(
    new WriteRecordsCommand({
      ...names,
      Records: Array.from({ length: count }, (_, at) => ({
        Dimensions: [{ Name: 'line', Value: `l${at}` }],
        MeasureName: 'celsius',
        MeasureValue: '21.5',
        Time: String(timeMs + offsetMs + at),
      })),
    }),
  );
}

/** A directory with one table and three WAL entries, from a server that was stopped cleanly. */
const writtenFolder = (): Promise<string> => copyOf(makeWritten);

async function makeWritten(): Promise<string> {
  const server = await startTessera();
  await createTable(server);
  for (const count of [3, 2, 1]) await writeRows(server, count, 1000 * count);
  await server.stop();
  return server.dataDir;
}

async function inspect(...args: readonly string[]) {
  const { code, stdout, stderr } = await runCommand(['inspect', ...args, '--json']);
  const lines = stdout
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as Line);
  const of = (kind: string) => lines.filter((line) => line.kind === kind);
  return { code, stderr, of };
}

/** A hash of the path, size, time of change and content of all files except the lock. */
async function fingerprint(directory: string): Promise<string> {
  const hash = createHash('sha256');
  for (const name of (await readdir(directory, { recursive: true })).sort()) {
    const path = join(directory, name);
    const { mtimeMs, size } = await stat(path);
    hash.update(`${name} ${mtimeMs} ${size}\n`);
    if ((await stat(path)).isFile()) hash.update(await readFile(path));
  }
  return hash.digest('hex');
}

const iso = (ms: number): string => `${new Date(ms).toISOString().slice(0, -1)}000000Z`;

describe('tessera inspect log', () => {
  test('shows segments, batches of rows and metadata records of a stopped server', async () => {
    const dataDir = await writtenFolder();
    const before = await fingerprint(dataDir);
    const { code, stderr, of } = await inspect('log', dataDir);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(of('log').map(({ log, state }) => [log, state])).toEqual([
      ['metadata', 'sound'],
      ['shard-0', 'sound'],
    ]);
    const entries = of('entry').filter(({ log }) => log === 'shard-0');
    expect(entries.map(({ batch }) => batch)).toMatchObject([
      { tableName: 'plant.sensors', rows: 3, newSeries: 3, from: iso(timeMs + 3000) },
      { rows: 2, newSeries: 0, from: iso(timeMs + 2000), to: iso(timeMs + 2001) },
      { rows: 1, columns: [{ name: 'measure_value::double', type: 'double' }] },
    ]);
    const records = of('entry').flatMap(({ record }) => (record ? [record] : []));
    expect(records).toMatchObject([
      { kind: 'format-marked' },
      { kind: 'database-created', name: 'plant' },
      { kind: 'table-created', name: 'sensors' },
      { kind: 'schema-extended' },
      { kind: '$snapshot', position: 4 },
    ]);
    expect(await fingerprint(dataDir)).toBe(before);
  });

  test('shows the requested entries, or the last ones by default', async () => {
    const dataDir = await writtenFolder();
    const indexes = async (...args: readonly string[]) =>
      (await inspect('log', dataDir, '--log', 'shard-0', ...args))
        .of('entry')
        .map((e) => e['index']);
    expect(await indexes('--entries', '2')).toEqual([1, 2]);
    expect(await indexes('--entries', '2', '--from', '0')).toEqual([0, 1]);
    expect(await indexes('--entries', '0')).toEqual([]);
    expect(await indexes('--from', '7')).toEqual([]);
  });

  test('reports corruption with its position, and startup fails at the same position', async () => {
    const dataDir = await writtenFolder();
    const file = join(dataDir, 'log', 'shard-0', SEGMENT);
    const bytes = await readFile(file);
    bytes[200] = (bytes[200] ?? 0) ^ 0xff;
    await writeFile(file, bytes);
    const { code, stderr, of } = await inspect('log', dataDir);
    expect(code).toBe(1);
    expect(of('fault')).toMatchObject([
      { log: 'shard-0', fault: 'damaged', file, offset: 64, index: 0 },
    ]);
    expect(stderr).toMatch(/^tessera: .*\.log is damaged at offset 64 \(entry 0\): [^\n]*\n$/);
    expect(of('entry').filter(({ log }) => log === 'metadata')).toHaveLength(5);
    const again = await runCommand(['serve', '--port', '0', '--data', dataDir]);
    expect(again.stderr).toContain(`${SEGMENT} is damaged at offset 64 (entry 0)`);

    // The entry contained the definitions of all series, so that the rows of later entries are lost
    // as well.
    const accepted = await startTessera({ dataDir, args: ['--accept-loss'] });
    await writeRows(accepted, 1);
    await accepted.stop();
    const after = await inspect('log', dataDir, '--log', 'shard-0');
    expect(after.code).toBe(0);
    expect(after.of('entry').map(({ lost = false }) => lost)).toEqual([true, false, false, false]);
    expect((await readdir(join(dataDir, 'set-aside'))).length).toBe(1);
    expect((await inspect('tile', dataDir)).code).toBe(0);
  });

  test('works while the server is running, after a kill, and with a torn tail', async () => {
    const server = await start();
    const { dataDir, pid } = server;
    await createTable(server);
    let acknowledged = 0;
    const writers = Array.from({ length: 4 }, async (_, writer) => {
      for (let at = 0; ; at++) {
        try {
          await writeRows(server, 5, 10_000 * writer + 10 * at);
        } catch {
          return; // the server is gone
        }
        acknowledged += 1;
      }
    });
    const inspectRows = () => inspect('log', dataDir, '--log', 'shard-0');
    for (let round = 0; round < 2; round++) {
      const { code, stderr, of } = await inspectRows();
      expect(stderr).toContain(`process ${pid} uses this directory`);
      expect(code).toBe(0);
      expect(of('log')[0]?.['state']).not.toBe('damaged');
    }
    await server.kill();
    await Promise.all(writers);

    const before = await fingerprint(dataDir);
    const killed = await inspectRows();
    expect(killed).toMatchObject({ code: 0, stderr: '' });
    const entries = Number(killed.of('log')[0]?.['entries']);
    expect(entries).toBeGreaterThanOrEqual(acknowledged);
    expect(await fingerprint(dataDir)).toBe(before);

    // This is not an error, and startup truncates it.
    const file = join(dataDir, 'log', 'shard-0', SEGMENT);
    await truncate(file, (await stat(file)).size - 5);
    const torn = await inspectRows();
    expect(torn.code).toBe(0);
    expect(torn.of('fault')).toMatchObject([{ fault: 'torn', index: entries - 1 }]);
    expect(torn.of('fault')[0]?.['onStart']).toMatch(/^startup truncates these \d+ bytes/);
    expect(torn.of('log')[0]?.['entries']).toBe(entries - 1);
    await (await start(dataDir)).stop();
    expect((await inspectRows()).of('fault')).toEqual([]);
  });

  test('fails for a copy that lacks objects, with or without snapshots of the metadata', async () => {
    const { dataDir } = await sealedFolder();
    const check = () => inspect('log', dataDir, '--entries', '0');
    expect(await check()).toMatchObject({ code: 0, stderr: '' });
    await rm(join(dataDir, 'objects', 'tiles'), { recursive: true });
    expect(await check()).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^tessera: 1 object of tiles missing, 0 damaged: [^\n]+\n$/),
    });
    expect((await inspect('log', dataDir, '--log', 'shard-0')).code).toBe(0);
    await rm(join(dataDir, 'objects'), { recursive: true });
    expect((await check()).code).toBe(1);
  });

  test('is readable without --json', async () => {
    const dataDir = await writtenFolder();
    const { stdout } = await runCommand(['inspect', 'log', dataDir, '--log', 'shard-0']);
    expect(stdout).toMatch(/^log shard-0: 3 entries in 1 segment, \d+ B, sound\n/);
    expect(stdout).toMatch(
      /^ {2}0 {2}\d+ B {2}plant\.sensors, generation 1: 3 rows, 3 new series, /m,
    );
  });
});

describe('tessera inspect catalog', () => {
  test('shows databases and tables with retention, schema and tiles', async () => {
    const dataDir = await writtenFolder();
    const before = await fingerprint(dataDir);
    const { code, of } = await inspect('catalog', dataDir);
    expect(code).toBe(0);
    expect(of('database')).toMatchObject([{ name: 'plant', tables: ['sensors'] }]);
    expect(of('table')).toMatchObject([
      {
        database: 'plant',
        name: 'sensors',
        retention: { memoryHours: 12, magneticDays: 30 },
        tags: { team: 'red' },
        dimensions: ['line'],
        measures: [{ name: 'celsius', type: 'double', dimensions: ['line'] }],
        attributes: [],
        tiles: [{ id: 1, active: 1 }],
      },
    ]);
    const { stdout } = await runCommand(['inspect', 'catalog', dataDir]);
    expect(stdout).toMatch(/retention +memory 12 h, magnetic 30 d/);
    expect(await fingerprint(dataDir)).toBe(before);
  });

  test('shows only the requested items, and fails if there are none', async () => {
    const dataDir = await writtenFolder();
    expect((await inspect('catalog', dataDir, '--table', 'sensors')).of('table')).toHaveLength(1);
    const none = await inspect('catalog', dataDir, '--table', 'nothing');
    expect(none).toMatchObject({ code: 1, stderr: expect.stringMatching(/no table 'nothing'/) });
    const neither = await inspect('catalog', dataDir, '--database', 'nothing');
    expect(neither.stderr).toMatch(/no database 'nothing'/);
  });

  test('shows the state before the corruption in a metadata log, and fails', async () => {
    const dataDir = await writtenFolder();
    const file = join(dataDir, 'log', 'metadata', SEGMENT);
    const bytes = await readFile(file);
    const at = bytes.indexOf('"table-created"');
    bytes[at] = (bytes[at] ?? 0) ^ 0xff;
    await writeFile(file, bytes);
    const { code, stderr, of } = await inspect('catalog', dataDir);
    expect(code).toBe(1);
    expect(of('database')).toMatchObject([{ name: 'plant', tables: [] }]);
    expect(stderr).toMatch(
      /damaged at offset \d+ \(entry 2\).*; showing the catalog up to that point/,
    );
  });
});

/** A directory with one table that has sealed and hot rows, and an empty table. */
async function sealedFolder(): Promise<{ readonly dataDir: string; readonly nowMs: number }> {
  const dataDir = await copyOf(makeSealed);
  return { dataDir, nowMs: sealedMs };
}

/** The time on the server's clock when the rows were written. */
let sealedMs = 0;

async function makeSealed(): Promise<string> {
  const { server, ...clocked } = await startClockedServer({ tileRows: 10_000 });
  await clocked.createTable('sealed', retention(1, 30));
  const nowMs = await clocked.now();
  sealedMs = nowMs;
  const records = ['a', 'b'].flatMap((host) => [1, 2, 3].map((at) => point(host, nowMs + at, at)));
  await clocked.write('sealed', records);
  await clocked.advance('3h');
  await clocked.write('sealed', [point('c', nowMs + 3 * 3_600_000, 9)]);
  await clocked.createTable('empty');
  await server.stop();
  return server.dataDir;
}

describe('tessera inspect tile', () => {
  test('shows tiles with their bounds, generations in the WAL, and objects', async () => {
    const { dataDir, nowMs } = await sealedFolder();
    const before = await fingerprint(dataDir);
    const { code, stderr, of } = await inspect('tile', dataDir);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '3 tiles\n' });
    const edge = `${iso(nowMs + 3).slice(0, -2)}1Z`; // right above the newest row
    const space = ['0000000000000000', '10000000000000000'];
    expect(of('tile')).toEqual([
      { kind: 'tile', tile: expect.any(Number), table: 'labs.empty', space, from: null, to: null },
      { kind: 'tile', tile: 1, table: 'labs.sealed', space, from: null, to: edge },
      { kind: 'tile', tile: expect.any(Number), table: 'labs.sealed', space, from: edge, to: null },
    ]);
    const [empty, , above] = of('tile').map(({ tile }) => tile);
    expect(of('generation')).toMatchObject([
      { tile: empty, state: 'active', rows: 0, entries: 0, log: null, from: null },
      {
        tile: above,
        generation: above,
        state: 'active',
        log: 'shard-0',
        rows: 1,
        entries: 1,
        firstEntry: 1,
        lastEntry: 1,
        from: iso(nowMs + 3 * 3_600_000),
      },
    ]);
    expect(of('object')).toMatchObject([
      {
        tile: 1,
        rows: 6,
        from: iso(nowMs + 1),
        to: iso(nowMs + 3),
        key: expect.stringMatching(/^tiles\/1\/[0-9a-f]{24}\.parquet$/),
        crc32: expect.stringMatching(/^[0-9a-f]{8}$/),
        dimensions: ['host'],
        columns: ['measure_value::bigint'],
        measureNames: ['load'],
        dimensionValues: { host: ['a', 'b'] },
      },
    ]);
    expect(await fingerprint(dataDir)).toBe(before);
  });

  test('shows only the requested tiles, also as text, and fails if there are none', async () => {
    const { dataDir } = await sealedFolder();
    const one = await inspect('tile', dataDir, '--tile', '1', '--table', 'labs.sealed');
    expect(one.of('tile').map(({ tile }) => tile)).toEqual([1]);
    expect((await inspect('tile', dataDir, '--table', 'labs.empty')).of('tile')).toHaveLength(1);
    const { stdout } = await runCommand(['inspect', 'tile', dataDir, '--tile', '1']);
    expect(stdout).toMatch(
      /^tile 1 of labs\.sealed\n {2}space {2}0{16} to 10{16}\n {2}time {3}the beginning to 20/,
    );
    expect(stdout).toMatch(/^ {2}object tiles\/1\/\S+: 6 rows, [\d.]+ K?i?B, 20\S+Z to 20\S+Z$/m);
    expect(stdout).toMatch(/^ {4}host {11}a, b$/m);
    for (const [flags, code, message] of [
      [['--tile', '99'], 1, /there is no tile 99/],
      [['--tile', 'x'], 2, /--tile is 'x'; expected a number/],
      [['--table', 'sealed'], 1, /no table 'sealed'; name it as database\.table/],
    ] as const) {
      const none = await inspect('tile', dataDir, ...flags);
      expect(none).toMatchObject({ code, stderr: expect.stringMatching(message) });
    }
  });

  test('shows the readable part of a corrupt log, and fails', async () => {
    const { dataDir } = await sealedFolder();
    const file = join(dataDir, 'log', 'shard-0', SEGMENT);
    const bytes = await readFile(file);
    bytes[200] = (bytes[200] ?? 0) ^ 0xff;
    await writeFile(file, bytes);
    const { code, stderr, of } = await inspect('tile', dataDir);
    expect(code).toBe(1);
    expect(stderr).toContain(`${SEGMENT} is damaged at offset 64`);
    expect(of('object')).toHaveLength(1);
  });
});

/**
 * The lines about objects of tiles, without the snapshot of the metadata that a stopped server
 * leaves.
 */
function inTiles({ of }: Awaited<ReturnType<typeof inspect>>): readonly Line[] {
  return of('object').filter(({ key }) => String(key).startsWith('tiles/'));
}

describe('tessera inspect objects', () => {
  test('shows objects with sizes and ages, and omits staging files', async () => {
    const dataDir = await writtenFolder();
    const file = join(dataDir, 'objects', 'some.json');
    await writeFile(file, '12345');
    await writeFile(join(dataDir, 'objects', '.drafts', 'left'), 'x');
    const { code, stderr, of } = await inspect('objects', dataDir);
    expect(code).toBe(0);
    expect(of('object')).toMatchObject([
      { key: expect.stringMatching(/^metadata\//), state: 'other' },
      { key: 'some.json', bytes: 5, state: 'other' },
    ]);
    expect(Number(of('object')[0]?.['ageSeconds'])).toBeLessThan(600);
    expect(stderr).toMatch(/^2 objects, .*B\n$/);
  });

  test('checks objects against the tiles, and reads them on request', async () => {
    const { dataDir } = await sealedFolder();
    const before = await fingerprint(dataDir);
    const [live] = inTiles(await inspect('objects', dataDir));
    expect(live).toMatchObject({ state: 'live', rows: 6, crc32: null, rowGroups: null });
    const verified = await inspect('objects', dataDir, '--verify');
    expect(verified.code).toBe(0);
    expect(inTiles(verified)).toMatchObject([
      {
        key: live?.['key'],
        state: 'live',
        rows: 6,
        rowGroups: 1,
        why: null,
        crc32: expect.stringMatching(/^[0-9a-f]{8}$/),
        columns: ['host', 'measure_name', 'time', 'ts_version', 'measure_value::bigint'],
      },
    ]);
    expect(await fingerprint(dataDir)).toBe(before);
    const { stdout } = await runCommand(['inspect', 'objects', dataDir, '--verify']);
    expect(stdout).toMatch(
      / live {5}tiles\/1\/\S+ {2}6 rows, 1 row group, columns host measure_name/,
    );
  });

  test('checks objects while a running server replaces them', async () => {
    const clocked = await startClockedServer({});
    servers.push(clocked.server);
    await clocked.createTable('busy', {
      ...retention(1, 30),
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    const nowMs = await clocked.now();
    await clocked.write('busy', [point('a', nowMs, 0)]);
    await clocked.advance('3h');
    let isBusy = true;
    const writer = (async () => {
      for (let at = 1; isBusy; at++) {
        await clocked.write('busy', [point('a', nowMs - at, at)]);
        await clocked.advance('11m');
      }
    })();
    for (let round = 0; round < 2; round++) {
      const { code, stderr, of } = await inspect('objects', clocked.server.dataDir, '--verify');
      expect({ code, stderr }).toMatchObject({ code: 0 });
      expect(of('object').map(({ state }) => state)).not.toContain('damaged');
    }
    isBusy = false;
    await writer;
  });

  test('reports corrupt, missing and orphaned objects, and fails when rows are lost', async () => {
    const { dataDir } = await sealedFolder();
    const [live] = inTiles(await inspect('objects', dataDir));
    const file = join(dataDir, 'objects', String(live?.['key']));
    const sound = await readFile(file);
    const states = async (...args: readonly string[]) => {
      const inspected = await inspect('objects', dataDir, ...args);
      const found = inTiles(inspected).map(({ state, why }) => [state, why]);
      return { ...inspected, found };
    };

    await writeFile(join(dataDir, 'objects', 'tiles', '1', 'left.parquet'), 'no parquet');
    const orphan = await states('--verify');
    expect(orphan).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^3 objects, .*, 1 orphan\n/),
    });
    expect(orphan.found.map(([state]) => state).sort()).toEqual(['live', 'orphan']);
    await rm(join(dataDir, 'objects', 'tiles', '1', 'left.parquet'));

    const flipped = Buffer.from(sound);
    flipped[50] = (flipped[50] ?? 0) ^ 1;
    await writeFile(file, flipped);
    expect(await states()).toMatchObject({ code: 0, found: [['live', null]] });
    const damaged = await states('--verify');
    expect(damaged.code).toBe(1);
    expect(damaged.found).toEqual([
      ['damaged', expect.stringMatching(/^its checksum is [0-9a-f]{8} instead of [0-9a-f]{8}$/)],
    ]);
    await writeFile(file, sound.subarray(1));
    expect((await states()).found).toEqual([
      ['damaged', `it has ${sound.length - 1} bytes instead of ${sound.length}`],
    ]);

    await rm(file);
    expect(await states()).toMatchObject({
      code: 1,
      found: [['missing', 'a tile references it, but the file does not exist']],
      stderr: expect.stringContaining('1 object of tiles missing, 0 damaged'),
    });
  });
});

describe('tessera inspect', () => {
  test('says in one sentence what is wrong with a path or a flag', async () => {
    const empty = await makeDataDir();
    directories.push(empty);
    const file = join(empty, 'file');
    await writeFile(file, 'text');
    const cases: readonly (readonly [readonly string[], number, RegExp])[] = [
      [['log', join(empty, 'missing')], 1, /there is no directory .*missing/],
      [['catalog', file], 1, /file is not a directory/],
      [['objects', empty], 1, /is not a data directory/],
      [['log', empty, '--entries', 'many'], 2, /--entries is 'many'; expected a number/],
    ];
    for (const [args, code, message] of cases) {
      const ended = await runCommand(['inspect', ...args]);
      expect(ended.code, args.join(' ')).toBe(code);
      expect(ended.stderr).toMatch(message);
      expect(ended.stderr.trim().split('\n')).toHaveLength(1);
      expect(ended.stdout).toBe('');
    }
  });

  test('lists the existing logs when an unknown one is requested', async () => {
    const ended = await inspect('log', await writtenFolder(), '--log', 'shard-9');
    expect(ended.code).toBe(1);
    expect(ended.stderr).toContain("there is no log 'shard-9'");
    expect(ended.stderr).toContain('it has: metadata, shard-0');
  });
});
