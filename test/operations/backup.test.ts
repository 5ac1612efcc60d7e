/**
 * Tests point-in-time recovery. A server writes, seals, replaces, updates and deletes rows, and is
 * killed repeatedly while its backup runs. Restores to several points in time must each match a
 * model, row for row. TESSERA_BACKUP_STEPS sets the number of steps.
 */

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import type { _Record as Record } from '@aws-sdk/client-timestream-write';
import { DeleteTableCommand } from '@aws-sdk/client-timestream-write';
import { afterEach, expect, test } from 'vitest';
import { testSetting } from '../harness/environment.ts';
import { scaled } from '../harness/scale.ts';
import { seededRandom } from '../support/seeded-random.ts';
import {
  type ClockedServer,
  clockedServerOf,
  point,
  retention,
  startClockedServer,
} from '../support/servers/clocked-server.ts';
import { makeDataDir, runCommand, startTessera } from '../support/servers/tessera.ts';
import { testSeed } from '../support/test-seed.ts';

const STEPS = Number(testSetting('TESSERA_BACKUP_STEPS') ?? scaled(40, 12));
const HOUR = 3_600_000;
const HOSTS = 8;
const TABLES = ['plant', 'office'];

/** The value of each point, by host and time; by table. */
type Model = ReadonlyMap<string, ReadonlyMap<string, string>>;
const random = seededRandom(testSeed);
const directories: string[] = [];
let clocked: ClockedServer | undefined;

afterEach(async () => {
  await clocked?.server.dispose();
  for (const directory of directories.splice(0))
    await rm(directory, { recursive: true, force: true });
});

async function newFolder(): Promise<string> {
  const directory = await makeDataDir();
  directories.push(directory);
  return directory;
}

async function start(backup: string, dataDir?: string): Promise<ClockedServer> {
  // Deleted rows stay recoverable for the whole test, however far its clock advances.
  const args = ['--backup', backup, '--query-workers', '1', '--keep-deleted', '8760'];
  const started = await startClockedServer({ tileRows: 60, args, ...(dataDir && { dataDir }) });
  directories.push(started.server.dataDir);
  clocked = started;
  return started;
}

interface Moment {
  readonly atMs: number;
  readonly model: Model;
}

class Story {
  readonly moments: Moment[] = [];
  /** The indexes of the restore points that follow a mutation. */
  readonly changes: number[] = [];
  #model: Model;
  /** The rows that UNDELETE can restore. */
  #deleted: Model;
  /** Versions ascend, also after a restore. */
  #version = Date.now();
  #clocked: ClockedServer;
  readonly #backup: string;

  /** `before` is the history of the server that this one was restored from. */
  constructor(first: ClockedServer, backup: string, before?: Story) {
    this.#clocked = first;
    this.#backup = backup;
    this.#model = before === undefined ? new Map() : before.#model;
    this.#deleted = before === undefined ? new Map() : before.#deleted;
  }

  async step(): Promise<void> {
    const table = TABLES[random.integer(TABLES.length)]!;
    const chance = random.integer(100);
    if (!this.#model.has(table)) await this.#create(table);
    else if (chance < 4) await this.#delete(table);
    else if (chance < 12) await this.#clocked.advance('2h');
    else if (chance < 20) await this.#killWhileWriting(table);
    else if (chance < 35) await this.#change(table);
    else if (chance < 45) await this.#write(table, this.#upserts(table));
    else await this.#write(table, await this.#records());
    await this.#remember();
  }

  /** Everything up to this millisecond is acknowledged, and what follows comes in a later one. */
  async #remember(): Promise<void> {
    const atMs = Date.now();
    this.moments.push({ atMs, model: this.#model });
    while (Date.now() <= atMs) await new Promise((resolve) => setTimeout(resolve, 1));
  }

  async #create(table: string): Promise<void> {
    const late = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
    await this.#clocked.createTable(table, { ...retention(1, 10_000), ...late });
    this.#set(table, new Map());
    // A table without rows has no columns to query.
    await this.#write(table, await this.#records());
  }

  async #delete(table: string): Promise<void> {
    const names = { DatabaseName: 'labs', TableName: table };
    await this.#clocked.server.write.send(new DeleteTableCommand(names));
    this.#model = new Map([...this.#model].filter(([name]) => name !== table));
    this.#deleted = new Map([...this.#deleted].filter(([name]) => name !== table));
  }

  /** Deletes, undeletes or updates the rows of a host. */
  async #change(table: string): Promise<void> {
    const host = `h${random.integer(HOSTS)}`;
    const rows = new Map(this.#model.get(table));
    const deleted = new Map(this.#deleted.get(table));
    const isMeant = ([key]: readonly [string, string]) => key.startsWith(`${host} `);
    const where = `WHERE host = '${host}'`;
    const kind = random.integer(3);
    if (kind === 0) {
      await this.#clocked.rows(
        `DELETE FROM labs.${table} ${where} AND measure_value::bigint % 3 > 0`,
      );
      for (const [key, value] of [...rows].filter(isMeant)) {
        if (Number(value) % 3 === 0) continue;
        rows.delete(key);
        deleted.set(key, value);
      }
    } else if (kind === 1) {
      await this.#clocked.rows(`UNDELETE FROM labs.${table} ${where}`);
      for (const [key, value] of [...deleted].filter(isMeant)) {
        // A row that has been written since stays.
        if (!rows.has(key)) rows.set(key, value);
        deleted.delete(key);
      }
    } else {
      const value = 'measure_value::bigint';
      await this.#clocked.rows(`UPDATE labs.${table} SET ${value} = ${value} + 1 ${where}`);
      for (const [key, old] of [...rows].filter(isMeant)) rows.set(key, `${Number(old) + 1}`);
    }
    this.#set(table, rows);
    this.#deleted = new Map<string, ReadonlyMap<string, string>>([
      ...this.#deleted,
      [table, deleted],
    ]);
    this.changes.push(this.moments.length);
  }

  /** Other values, with a higher version, for some of the rows that there are. */
  #upserts(table: string): readonly Record[] {
    this.#version += 1;
    const keys = [...(this.#model.get(table) ?? new Map()).keys()];
    const chosen = keys.filter(() => random.integer(4) === 0);
    return chosen.map((key) => {
      const [host = '', timeMs] = key.split(' ');
      return point(host, Number(timeMs), random.integer(1_000_000), this.#version);
    });
  }

  /** New points, late points, and replacements of earlier ones. */
  async #records(): Promise<readonly Record[]> {
    const now = await this.#clocked.now();
    this.#version += 1;
    const agoMs = random.integer(3) === 0 ? random.integer(20) * HOUR : 0;
    const firstMs = Math.floor((now - agoMs) / 60_000) * 60_000;
    return Array.from({ length: 1 + random.integer(40) }, (_, at) => {
      const host = `h${at % HOSTS}`;
      const timeMs = firstMs - Math.floor(at / HOSTS) * 60_000;
      return point(host, timeMs, random.integer(1_000_000), this.#version);
    });
  }

  async #write(table: string, records: readonly Record[]): Promise<void> {
    await this.#clocked.write(table, records);
    const rows = new Map(this.#model.get(table));
    for (const { Dimensions, Time, MeasureValue = '' } of records) {
      rows.set(`${Dimensions?.[0]?.Value} ${Time}`, MeasureValue);
    }
    this.#set(table, rows);
  }

  #set(table: string, rows: ReadonlyMap<string, string>): void {
    this.#model = new Map<string, ReadonlyMap<string, string>>([...this.#model, [table, rows]]);
  }

  async #killWhileWriting(table: string): Promise<void> {
    const records = await this.#records();
    const clockMs = await this.#clocked.now();
    const written = this.#clocked.write(table, records).catch(() => {});
    await new Promise((resolve) => setTimeout(resolve, random.integer(30)));
    const { server } = this.#clocked;
    await server.kill();
    await written;
    this.#clocked = await start(this.#backup, server.dataDir);
    const behindMs = clockMs - (await this.#clocked.now());
    if (behindMs > 0) await this.#clocked.advance(`${behindMs}ms`);
    await this.#write(table, records);
  }

  /** Resolves when the target has everything. */
  async copied(): Promise<void> {
    await expect.poll(() => this.#clocked.metric('tessera_backup_lag_seconds')).toBe(0);
  }
}

async function modelOf({ rows }: ClockedServer): Promise<Model> {
  const tables = (await rows('SHOW TABLES FROM labs')).map(([name]) => String(name));
  const found = tables.map(async (table) => {
    const sql = `SELECT host, to_milliseconds(time), measure_value::bigint FROM labs.${table}`;
    const values = await rows(sql);
    expect(new Set(values.map(([host, ms]) => `${host} ${ms}`)).size).toBe(values.length);
    const byKey = values.map(([host, ms, value]) => [`${host} ${ms}`, String(value)] as const);
    return [table, new Map(byKey)] as const;
  });
  return new Map(await Promise.all(found));
}

async function modelOn(dataDir: string): Promise<Model> {
  const server = await startTessera({ dataDir, args: ['--query-workers', '1'] });
  return await modelOf(clockedServerOf(server)).finally(() => server.stop());
}

/** Returns the restored directory. */
async function expectMoment(backup: string, { atMs, model }: Moment): Promise<string> {
  const into = `${await newFolder()}/restored`;
  const time = new Date(atMs).toISOString();
  const restored = await runCommand(['backup', 'restore', backup, '--at', time, '--into', into]);
  expect(restored.code, restored.stderr).toBe(0);
  expect(await modelOn(into), `as of ${time}`).toEqual(model);
  return into;
}

test(`every restore point reproduces the data as it was (seed ${testSeed})`, async () => {
  const backup = `${await newFolder()}/backup`;
  const first = await start(backup);
  await expect.poll(async () => (await runCommand(['backup', 'list', backup])).code).toBe(0);
  const story = new Story(first, backup);
  for (let step = 0; step < STEPS; step++) await story.step();
  await story.copied();
  expect(await modelOf(clocked!), 'the server itself').toEqual(story.moments.at(-1)?.model);
  // The disk is lost.
  await clocked?.server.kill();
  const { moments } = story;
  // A restore point before a statement has the old rows, and the one after it has the new rows.
  const changed = story.changes[random.integer(story.changes.length)]!;
  const chosen = [random.integer(moments.length), changed - 1, changed];
  for (const at of chosen) await expectMoment(backup, moments[at]!);
  // A seal may have followed the last step, and a copy without it would not replace the original.
  const restored = await expectMoment(backup, { ...moments.at(-1)!, atMs: Date.now() });
  // A restored server continues with the same target, which keeps the earlier restore points.
  const next = await start(backup, restored);
  const going = new Story(next, backup, story);
  // The restored server has restore points once all its initial data is backed up.
  await going.copied();
  for (let step = 0; step < 5; step++) await going.step();
  await going.copied();
  await next.server.kill();
  await expectMoment(backup, going.moments.at(-1)!);
  await expectMoment(backup, moments[chosen[0]!]!);
});

test('a one-off backup of a running server is consistent as of one point in time', async () => {
  const writing = await startClockedServer({ tileRows: 16 });
  clocked = writing;
  await writing.createTable('kept', retention(1, 10_000));
  let count = 0;
  let isEnough = false;
  const write = async (): Promise<void> => {
    for (; !isEnough; count++) {
      await writing.write('kept', [point('a', await writing.now(), count)]);
      await writing.advance(count % 30 === 0 ? '2h' : '1s');
    }
  };
  const written = write();
  const target = `${await newFolder()}/copies`;
  const file = 'buckets/reports/december.csv';
  await mkdir(`${writing.server.dataDir}/buckets/reports`, { recursive: true });
  await writeFile(`${writing.server.dataDir}/${file}`, 'pump,north');
  for (let copy = 0; copy < scaled(3, 2); copy++) {
    await expect.poll(() => count).toBeGreaterThan(copy * 100);
    const before = count;
    const { dataDir } = writing.server;
    const created = await runCommand(['backup', 'create', target, '--data', dataDir]);
    expect(created.code, created.stderr).toBe(0);
    const after = count;
    const into = `${await newFolder()}/restored`;
    expect((await runCommand(['backup', 'restore', target, '--into', into])).code).toBe(0);
    expect(await readFile(`${into}/${file}`, 'utf8')).toBe('pump,north');
    const found = [...((await modelOn(into)).get('kept') ?? new Map()).values()].map(Number);
    expect(found.length).toBeGreaterThanOrEqual(before);
    expect(found.length).toBeLessThanOrEqual(after + 1);
    expect(found.sort((a, b) => a - b)).toEqual(found.map((_, at) => at));
  }
  isEnough = true;
  await written;
});
