/** A server with a manual clock and small tiles, on which days pass in seconds. */
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  type CreateTableCommandInput,
  type _Record as Record,
  UpdateTableCommand,
  type UpdateTableCommandInput,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { RECORDS_PER_WRITE_MAX } from '../../../src/base/limits/write.ts';
import { rowsOf, type Value } from '../sql/rows.ts';
import { startTessera, type Tessera } from './tessera.ts';

const DATABASE = 'labs';

export interface ClockedServer {
  readonly server: Tessera;
  /** The server's clock, in milliseconds. */
  now(): Promise<number>;
  /** Resolves when all that is due at the new time has been done. */
  advance(by: string): Promise<void>;
  createTable(table: string, input?: Partial<CreateTableCommandInput>): Promise<void>;
  updateTable(table: string, input: Partial<UpdateTableCommandInput>): Promise<void>;
  /** Writes the records in full-size requests. */
  write(table: string, records: readonly Record[]): Promise<void>;
  rows(sql: string): Promise<readonly (readonly Value[])[]>;
  explain(sql: string): Promise<string>;
  metric(name: string): Promise<number>;
  /** Keys of objects below this prefix. */
  objects(prefix: string): Promise<readonly string[]>;
  /** The files of a bucket, as paths relative to its directory. */
  bucketFiles(bucket: string): Promise<readonly string[]>;
}

export async function startClockedServer(options: {
  readonly tileRows?: number;
  readonly dataDir?: string;
  readonly args?: readonly string[];
  readonly program?: string | undefined;
}): Promise<ClockedServer> {
  const { tileRows = 100, dataDir, args = [], program } = options;
  const server = await startTessera({
    ...(program !== undefined && { program }),
    ...(dataDir !== undefined && { dataDir }),
    args: ['--clock', 'manual', '--tile-rows', String(tileRows), ...args],
  });
  if (dataDir === undefined) await createDatabase(server);
  return clockedServerOf(server);
}

let workerServer: Promise<Tessera> | undefined;

/**
 * Resets the server that all files of this test worker use in turn. It keeps its data in memory, so
 * it suits the tests that move the clock, but neither restart a server nor look at its files.
 */
export async function resetClockedServer(): Promise<ClockedServer> {
  const args = ['--in-memory', '--clock', 'manual', '--tile-rows', '100'];
  workerServer ??= startTessera({ args, endsWithParent: true });
  const server = await workerServer;
  await clock(server, '/reset', '');
  await createDatabase(server);
  return clockedServerOf(server);
}

export async function createDatabase(server: Tessera): Promise<void> {
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: DATABASE }));
}

/** Wraps a server that already has the manual clock and the database. */
export function clockedServerOf(server: Tessera, database = DATABASE): ClockedServer {
  const rows: ClockedServer['rows'] = (sql) => rowsOf(server.query, sql);
  return {
    server,
    rows,
    async now() {
      return await clock(server, '/clock');
    },
    async advance(by) {
      await clock(server, '/clock/advance', JSON.stringify({ by }));
    },
    async createTable(table, input = {}) {
      await server.write.send(
        new CreateTableCommand({ DatabaseName: database, TableName: table, ...input }),
      );
    },
    async updateTable(table, input) {
      await server.write.send(
        new UpdateTableCommand({ DatabaseName: database, TableName: table, ...input }),
      );
    },
    async write(table, records) {
      for (let from = 0; from < records.length; from += RECORDS_PER_WRITE_MAX) {
        await server.write.send(
          new WriteRecordsCommand({
            DatabaseName: database,
            TableName: table,
            Records: records.slice(from, from + RECORDS_PER_WRITE_MAX),
          }),
        );
      }
    },
    async explain(sql) {
      return (await rows(`EXPLAIN ${sql}`)).flat().join('\n');
    },
    async metric(name) {
      const text = await (await fetch(`${server.url}/metrics`)).text();
      const value = new RegExp(`^${name}(?:\\{[^}]*\\})? (\\S+)$`, 'm').exec(text)?.[1];
      if (value === undefined) throw new Error(`there is no metric ${name}`);
      return Number(value);
    },
    async objects(prefix) {
      const keys = await filesIn(join(server.dataDir, 'objects'));
      return keys.filter((key) => key.startsWith(prefix));
    },
    async bucketFiles(bucket) {
      const paths = await filesIn(join(server.dataDir, 'buckets', bucket));
      return paths.filter((path) => !/(^|\/)\./.test(path));
    },
  };
}

/** Empty if the directory does not exist. */
async function filesIn(directory: string): Promise<readonly string[]> {
  if (!existsSync(directory)) return [];
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(directory.length + 1))
    .sort();
}

export function retention(memoryHours: number, magneticDays: number) {
  return {
    RetentionProperties: {
      MemoryStoreRetentionPeriodInHours: memoryHours,
      MagneticStoreRetentionPeriodInDays: magneticDays,
    },
  };
}

/** A record of one bigint; its series is that of the host. */
export function point(host: string, timeMs: number, value: number, version = 1): Record {
  return {
    Dimensions: [{ Name: 'host', Value: host }],
    MeasureName: 'load',
    MeasureValue: String(value),
    MeasureValueType: 'BIGINT',
    Time: String(timeMs),
    Version: version,
  };
}

async function clock(server: Tessera, path: string, body?: string): Promise<number> {
  const response = await fetch(
    server.url + path,
    body === undefined ? {} : { method: 'POST', body },
  );
  if (!response.ok) throw new Error(`${path} answered ${response.status}`);
  const { now } = (await response.json()) as { readonly now: string };
  return Date.parse(now);
}
