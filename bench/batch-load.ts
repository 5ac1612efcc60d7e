/**
 * `npm run bench -- batch-load [--rows 1000000]`
 *
 * Compares two ways to load a CSV file with ten values per row, both of which write every row to
 * the WAL: a batch load from a bucket in the data directory, and `tessera import`, which first
 * infers the schema. Both run with `--rows` rows and with a tenth as many, on two data sets:
 *
 *   recent    rows of the last few hours, in time order
 *   history   one row per host and minute for weeks; these are late rows for magnetic tiles
 *
 * CPU time covers all server threads, including sealing, and the import process. The first load of
 * each file warms up the JIT compiler and is not reported.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeCost, importFile, load, measure, newTable, writeRows } from './lib/file-loads.ts';
import { numberFlag } from './lib/flags.ts';
import { describeMachine } from './lib/machine.ts';
import { BenchServer } from './lib/server.ts';

const ROWS = numberFlag('rows', 1_000_000);
const RUNS = 3;
const KINDS = [
  { name: 'recent', hosts: 1000, stepMs: 5000 },
  { name: 'history', hosts: 20, stepMs: 60_000 },
] as const;

const dataDir = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
const directory = join(dataDir, 'buckets', 'bench');
console.log(`machine   ${describeMachine()}`);
try {
  await benchmark();
} finally {
  rmSync(dataDir, { recursive: true, force: true });
}

async function benchmark(): Promise<void> {
  mkdirSync(directory, { recursive: true });
  const server = await BenchServer.start(dataDir);
  await server.call('CreateDatabase', { DatabaseName: 'bench' });
  for (const kind of KINDS) {
    for (const rows of [ROWS / 10, ROWS]) {
      const file = `${kind.name}-${rows}.csv`;
      const bytes = writeRows(join(directory, file), rows, kind);
      console.log(`data      ${kind.name}, ${kind.hosts} hosts, ${rows} rows of ${bytes / rows} B`);
      await load(server, await newTable(server), file);
      const loaded = await measure(server, async (table) => await load(server, table, file), RUNS);
      const imported = await measure(
        server,
        async (table) => importFile(server, table, join(directory, file)),
        RUNS,
      );
      const ratio = (imported.seconds / loaded.seconds).toFixed(2);
      console.log(`load      ${describeCost(rows, loaded)}`);
      console.log(`import    ${describeCost(rows, imported)}; ${ratio} times as long as the load`);
    }
  }
  await server.stop('SIGTERM');
}
