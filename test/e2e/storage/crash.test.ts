/**
 * Tests that acknowledged writes survive exactly once, and that unacknowledged writes are atomic.
 * Several clients write through the SDK while the server is repeatedly killed with SIGKILL at
 * random times.
 *
 * Each request writes a numbered group of records that share one value. After every restart the
 * table must hold all of each acknowledged group, no partial group and no duplicate record.
 * TESSERA_CRASH_ROUNDS sets the number of kills.
 */
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, expect, test, vi } from 'vitest';
import { testSetting } from '../../harness/environment.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { expectNoErrorsIn } from '../../support/servers/logged-errors.ts';
import { makeDataDir, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { testSeed } from '../../support/test-seed.ts';

const ROUNDS = Number(testSetting('TESSERA_CRASH_ROUNDS') ?? 4);
const CLIENTS = 4;
const RECORDS_PER_REQUEST = 7;
const random = seededRandom(testSeed);

/** Group numbers, by the response that the client received. */
const acknowledged = new Set<number>();
const unanswered = new Set<number>();
let nextGroup = 0;
let server: Tessera | undefined;

/**
 * There is one thread for queries, because no two run at once and each thread takes time to start.
 */
async function start(dataDir: string): Promise<Tessera> {
  server = await startTessera({ dataDir, args: ['--query-workers', '1'] });
  return server;
}

async function writeGroups(server: Tessera, baseMs: number): Promise<void> {
  for (;;) {
    const group = nextGroup++;
    unanswered.add(group);
    try {
      await server.write.send(
        new WriteRecordsCommand({
          DatabaseName: 'crash',
          TableName: 'groups',
          CommonAttributes: { Dimensions: [{ Name: 'client', Value: `c${group % CLIENTS}` }] },
          Records: Array.from({ length: RECORDS_PER_REQUEST }, (_, at) => ({
            Dimensions: [{ Name: 'part', Value: String(at) }],
            MeasureName: 'value',
            MeasureValue: String(group),
            MeasureValueType: 'BIGINT' as const,
            Time: String(baseMs + group),
          })),
        }),
      );
    } catch {
      return; // the server is gone: the group stays unanswered
    }
    unanswered.delete(group);
    acknowledged.add(group);
  }
}

async function checkTable(server: Tessera): Promise<void> {
  const rows = await rowsOf(
    server.query,
    'SELECT measure_value::bigint, count(*), count(DISTINCT part) FROM crash.groups ' +
      'GROUP BY measure_value::bigint',
  );
  const found = new Map(rows.map(([group, count, parts]) => [Number(group), [count, parts]]));
  const whole = [String(RECORDS_PER_REQUEST), String(RECORDS_PER_REQUEST)];
  const lost = [...acknowledged].filter((group) => !found.has(group));
  const partial = [...found].filter(([, counts]) => String(counts) !== String(whole));
  const unknown = [...found.keys()].filter((g) => !acknowledged.has(g) && !unanswered.has(g));
  expect({ lost, partial, unknown }).toEqual({ lost: [], partial: [], unknown: [] });
}

afterAll(() => server?.dispose());

test(`acknowledged records survive ${ROUNDS} kills, each exactly once (seed ${testSeed})`, {
  timeout: (ROUNDS + 10) * 30_000,
}, async () => {
  const dataDir = await makeDataDir();
  const baseMs = Date.now() - 60_000;
  let running = await start(dataDir);
  const names = { DatabaseName: 'crash', TableName: 'groups' };
  await running.write.send(new CreateDatabaseCommand(names));
  await running.write.send(new CreateTableCommand(names));
  for (let round = 0; round < ROUNDS; round++) {
    const before = acknowledged.size;
    const writers = Array.from({ length: CLIENTS }, () => writeGroups(running, baseMs));
    // On a busy machine the first acknowledgement may take longer than the random time.
    await vi.waitUntil(() => acknowledged.size > before, { timeout: 20_000, interval: 5 });
    await new Promise((resolve) => setTimeout(resolve, random.integer(400)));
    await running.kill();
    await Promise.all(writers);
    running = await start(dataDir);
    await checkTable(running);
  }
  expectNoErrorsIn(running.log());
});
