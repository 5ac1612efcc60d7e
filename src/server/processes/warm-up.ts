/**
 * Warms up the JIT at startup by running dashboard-like queries on a small private in-memory table.
 * Otherwise the first dashboard panel would take as long as dozens of later ones, mostly compiling
 * code. The warm-up takes no longer than starting the query workers.
 *
 * It touches none of the server's data, metrics or files.
 */

import { Registry } from 'prom-client';
import { accountOwner } from '../../access/api.ts';
import { type Handler, query, writeRecords } from '../../api/api.ts';
import type { ShardId } from '../../base/brand.ts';
import { catalogModel, createCatalog } from '../../catalog/api.ts';
import { systemClock } from '../../host/clock.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import type { Logger } from '../../host/logger.ts';
import { nextTurn, systemTimers } from '../../host/timers.ts';
import { Ingest } from '../../ingest/api.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import { createMemoryStore, followCatalog } from '../../memory/api.ts';
import { QueryEngine, queryMetrics } from '../../query/execute/api.ts';
import { createQueryService } from '../../statements/api.ts';
import { guardOwnLog, openMetadata } from '../../substrate/metadata/api.ts';
import { InMemoryObjects } from '../../substrate/objects/api.ts';
import { InMemoryLogs } from '../../substrate/wal/api.ts';
import type { QueryWorkers } from '../platform.ts';
import { METADATA_LOG, SHARD_LOG } from '../storage/data-directory.ts';

export interface WarmUpDeps {
  /** The worker pool and the magnetic store stay idle, because the few rows are all hot. */
  readonly workerPool: QueryWorkers;
  readonly magnetic: MagneticStore;
  readonly logger: Logger;
}

/** Rounds after which the compiler knows the usual types. They take some tenths of a second. */
const ROUNDS = 8;
const ROWS = 100;

/** Never rejects: without a warm-up the server is only slower at first. */
export async function warmUp(deps: WarmUpDeps): Promise<void> {
  try {
    await run(deps);
  } catch (err) {
    deps.logger.warn({ err }, 'the warm-up failed');
  }
}

async function run(deps: WarmUpDeps): Promise<void> {
  const { write, ask } = await newSandbox(deps);
  const nowMs = systemClock.nowMs();
  const Records = recordsUntil(nowMs);
  await call(write, { DatabaseName: 'warm', TableName: 'panels', Records });
  for (let round = 0; round < ROUNDS; round++) {
    for (const QueryString of statements(round, nowMs)) {
      await call(ask, { QueryString });
      await nextTurn();
    }
  }
}

function statements(round: number, nowMs: number): readonly string[] {
  const where = `host = 'h${round}' AND time >= from_milliseconds(${nowMs - 3_600_000 - round})`;
  return [
    `SELECT bin(time, 1m) AS t, max(cpu) AS cpu FROM warm.panels WHERE ${where} GROUP BY bin(time, 1m) ORDER BY t`,
    `SELECT host, max(time) AS newest, max_by(cpu, time) AS cpu FROM warm.panels GROUP BY host`,
    `SELECT * FROM warm.panels WHERE ${where} AND cpu > ${round}`,
  ];
}

function recordsUntil(nowMs: number): readonly object[] {
  return Array.from({ length: ROWS }, (_, row) => ({
    Dimensions: [{ Name: 'host', Value: `h${row % ROUNDS}` }],
    MeasureName: 'load',
    MeasureValueType: 'MULTI',
    MeasureValues: [{ Name: 'cpu', Value: String(row / 4), Type: 'DOUBLE' }],
    Time: String(Math.floor(nowMs) - row * 10_000),
  }));
}

async function call(handler: Handler, input: object): Promise<void> {
  await handler(Buffer.from(JSON.stringify(input)), {
    requestId: '',
    caller: accountOwner(ACCOUNT),
    accountId: ACCOUNT,
    region: REGION,
    host: '',
    address: '',
    scheme: 'http',
    userAgent: '',
    signal: () => NEVER,
  });
}

const NEVER = new AbortController().signal;
const ACCOUNT = '000000000000';
const REGION = 'us-east-1';

/** Builds a throwaway in-memory catalog, memory store and query service. */
async function newSandbox({ workerPool, magnetic, logger }: WarmUpDeps) {
  const logs = new InMemoryLogs();
  const writer = { writer: 'warm-up' };
  const metadata = await openMetadata({
    log: guardOwnLog(await logs.open(METADATA_LOG, writer)),
    objects: new InMemoryObjects(nodeDisk),
    model: catalogModel,
    prefix: METADATA_LOG,
    onSnapshotFailed: () => {},
    onLost: () => {},
  });
  const catalog = createCatalog({ metadata, clock: systemClock, accountId: ACCOUNT });
  const memory = createMemoryStore({ memoryLimitBytes: 2 ** 24 });
  await memory.own(0 as ShardId, await logs.open(SHARD_LOG, writer));
  followCatalog(memory, catalog);
  await catalog.own.createDatabase({ name: 'warm', region: REGION });
  await catalog.own.createTable({ database: 'warm', table: 'panels' });
  const engine = new QueryEngine({
    catalog,
    memory,
    magnetic,
    workerPool,
    logger,
    clock: systemClock,
    timers: systemTimers,
    metrics: queryMetrics(new Registry()),
  });
  const ingest = new Ingest({ catalog, memory, clock: systemClock });
  return {
    write: writeRecords({ ingest }),
    ask: query({ queries: createQueryService({ engine }) }),
  };
}
