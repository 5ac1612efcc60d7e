/**
 * `npm run bench -- deletes [--rows 1000000]`
 *
 * Measures the CPU time to rewrite an object without its deleted rows, including its summary. One
 * case deletes one host in a thousand, so that one row group changes. The other deletes one row in
 * a hundred across all hosts, so that all do.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TableSchema } from '../src/catalog/api.ts';
import { openEngine, readRows } from '../src/engine/api.ts';
import { objectLayout, positionsStatement, writeParquet } from '../src/magnetic/api.ts';
import { writeSealJob } from '../src/maintenance/seal/write-seal-job.ts';
import { Slabs } from '../src/memory/api.ts';
import { numberFlag } from './lib/flags.ts';
import { cpuMs, describeMachine } from './lib/machine.ts';

const ROWS = numberFlag('rows', 1_000_000);
const HOSTS = 1000;
const SCHEMA = TableSchema.empty.extended({
  measures: [{ name: 'cpu', type: 'multi', dimensions: ['host'] }],
  attributes: [
    { name: 'idle', type: 'double' },
    { name: 'count', type: 'bigint' },
    { name: 'state', type: 'varchar' },
  ],
});
const LAYOUT = objectLayout(SCHEMA, { dimensions: [0], columns: [4, 5, 6] });
const EACH = Math.floor(ROWS / HOSTS);
const DELETED = {
  'one host': `i >= ${500 * EACH} AND i < ${501 * EACH}`,
  'one row in a hundred': 'hash(i) % 100 = 0',
};

const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
const engine = await openEngine({
  memoryLimitBytes: 2 ** 30,
  threads: 1,
  tempDirectory: join(directory, 'spill'),
  allowedDirectories: [directory],
});
console.log(`machine   ${describeMachine()}`);
try {
  const path = join(directory, 'object.parquet');
  const relation = `SELECT 'h' || (1000 + i // ${EACH}) AS d0, 'cpu' AS measure_name,
    1700000000000000000 + (i % ${EACH}) * 10000000000 AS "time", 1::BIGINT AS ts_version,
    round(50 + 40 * sin(i / 100.0) + (hash(i) % 100) / 10.0, 2) AS c4,
    (hash(i, 2) % 10000)::BIGINT AS c5, 'state ' || (i % 5) AS c6 FROM range(${ROWS}) AS t(i)`;
  await writeParquet(engine, { layout: LAYOUT, relation, path });
  for (const [name, condition] of Object.entries(DELETED)) await measure(path, name, condition);
} finally {
  await engine.close();
  rmSync(directory, { recursive: true, force: true });
}

async function measure(path: string, name: string, condition: string): Promise<void> {
  const named = { path: join(directory, `${name}.positions`), selection: 'others' } as const;
  const select = `SELECT i FROM range(${ROWS}) AS t(i) WHERE ${condition}`;
  await readRows(engine, positionsStatement(select, named));
  const fromMs = cpuMs();
  await writeSealJob(engine, new Slabs(), {
    layout: LAYOUT,
    objects: [{ key: name, path, rows: ROWS, weight: ROWS }],
    named,
    generations: [],
    budget: { objectsMax: 1, listedBytesMax: 8192, rewritesMax: 0 },
    sortFirst: { kind: 'measure' },
    objectRowsMax: ROWS,
    staging: [join(directory, `${name}.parquet`)],
  });
  console.log(`deletes   ${name}: ${((cpuMs() - fromMs) / 1000).toFixed(2)} s of CPU`);
}
