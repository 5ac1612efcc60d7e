/**
 * `npm run bench -- floor [--hosts 100] [--hours 12] [--runs N] [--json FILE]`
 *
 * Measures how much of a query's latency is due to the response format. It runs the ten query
 * types, then has the same client fetch and parse the same responses from a Node server that only
 * replays them (lib/bare-server.ts). That is a lower bound for any Node server that implements this
 * API.
 */
import { join } from 'node:path';
import { BareServer } from './lib/bare-server.ts';
import { numberFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { writeResults } from './lib/json-file.ts';
import { Connection } from './lib/load.ts';
import { describeMachine, median } from './lib/machine.ts';
import type { PreparedRequest } from './lib/signed-requests.ts';
import { cpuRows, type DataScope } from './lib/tsbs/cpu-data.ts';
import { measureQueries } from './lib/tsbs/measure.ts';
import { queryTypes } from './lib/tsbs/queries.ts';
import { Tessera } from './lib/tsbs/tessera.ts';

const SCOPE: DataScope = { hosts: numberFlag('hosts', 100), hours: numberFlag('hours', 12) };
const RUNS = numberFlag('runs', 15);
const WARM_MS = 2000;

interface Floor {
  readonly bytes: number;
  readonly tessera_ms: number;
  readonly floor_ms: number;
}

const machine = describeMachine();
console.log(`machine   ${machine}`);
await Harness.run(async (harness) => {
  const dataDir = join(harness.directory, 'tessera');
  const tessera = new Tessera({ dataDir, hours: SCOPE.hours, takes: 'lines' });
  await harness.start(tessera);
  await tessera.load(cpuRows(SCOPE));
  const bare = await BareServer.start();
  const floors: Record<string, Floor> = {};
  try {
    const results = await measureQueries(tessera, { scope: SCOPE, runs: RUNS });
    for (const { name, queries } of queryTypes(SCOPE, 1)) {
      const query = queries[0]!;
      const pages = await tessera.pages(query);
      const bodies = pages.map((page) => JSON.stringify(page));
      await bare.respondWith(bodies);
      const floor = {
        bytes: bodies.reduce((sum, body) => sum + body.length, 0),
        tessera_ms: results.get(name)!.result.median_ms,
        floor_ms: await timeOf(bare.port, tessera.http.request(query), bodies.length),
      };
      floors[name] = floor;
      print(name, floor);
    }
  } finally {
    bare.stop();
  }
  writeResults({ floor: { machine, ...floors } });
});

/** Median time to fetch and parse `pages` pages. */
async function timeOf(port: number, request: PreparedRequest, pages: number): Promise<number> {
  const connection = await Connection.open(port);
  const execute = async (): Promise<number> => {
    const startMs = performance.now();
    for (let page = 0; page < pages; page++) JSON.parse(await connection.send(request));
    return performance.now() - startMs;
  };
  const warmUntilMs = performance.now() + WARM_MS;
  while (performance.now() < warmUntilMs) await execute();
  const times: number[] = [];
  while (times.length < RUNS) times.push(await execute());
  connection.close();
  return median(times);
}

function print(name: string, { bytes, tessera_ms, floor_ms }: Floor): void {
  const [whole, least] = [tessera_ms, floor_ms].map((ms) => ms.toFixed(2).padStart(7));
  console.log(
    `${name.padEnd(24)} ${String(bytes).padStart(9)} B ${whole} ms, of which ${least} ms`,
  );
}
