/**
 * `npm run bench -- deletes [--rows 1000000]`
 *
 * Measures the CPU time to rewrite an object without its deleted rows, both as a full rewrite and
 * by rewriting only the changed row groups. One case deletes one host in a thousand, the other one
 * row in a hundred across all hosts. Both methods also have to compute the new object's summary,
 * which is timed separately.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TableSchema } from '../src/catalog/api.ts';
import { openEngine, readRows } from '../src/engine/api.ts';
import { nodeDisk } from '../src/host/node-disk.ts';
import {
  objectContents,
  objectLayout,
  objectsRelation,
  positionsStatement,
  summariseObject,
  writeChangedGroups,
  writeObject,
} from '../src/magnetic/api.ts';
import { numberFlag } from './lib/flags.ts';
import { describeMachine } from './lib/machine.ts';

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
const SORT = { kind: 'measure' } as const;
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
  await writeObject(engine, { layout: LAYOUT, relation, path, sortFirst: SORT });
  for (const [name, condition] of Object.entries(DELETED)) await measure(path, name, condition);
} finally {
  await engine.close();
  rmSync(directory, { recursive: true, force: true });
}

async function measure(path: string, name: string, condition: string): Promise<void> {
  const [positions, whole, staged] = ['positions', 'whole', 'groups'].map((file) =>
    join(directory, `${name}.${file}`),
  ) as [string, string, string];
  const select = `SELECT i FROM range(${ROWS}) AS t(i) WHERE ${condition}`;
  await readRows(engine, positionsStatement(select, { path: positions }));
  const named = { path: positions, wanted: 'others' } as const;
  const columns = LAYOUT.map(({ holds }) => holds);
  const relation = objectsRelation({ objects: [{ path, rows: ROWS }], columns, named }) ?? '';
  const contents = await timed(`${name}, whole`, () =>
    writeObject(engine, { layout: LAYOUT, relation, path: whole, sortFirst: SORT }),
  );
  await timed(`${name}, by groups`, async () => {
    const change = { path, layout: LAYOUT, named, sortFirst: SORT, staged };
    const written = await writeChangedGroups(engine, nodeDisk, change);
    if (written === undefined) console.log('          all groups change: written whole');
    else await objectContents(engine, { ...written, path: staged });
  });
  if (contents === undefined) return;
  await timed(`${name}, summary`, () =>
    summariseObject(engine, { path: whole, contents, layout: LAYOUT }),
  );
}

async function timed<T>(name: string, work: () => Promise<T>): Promise<T> {
  const before = process.cpuUsage();
  const result = await work();
  const { user, system } = process.cpuUsage(before);
  console.log(`deletes   ${name}: ${((user + system) / 1e6).toFixed(2)} s of CPU`);
  return result;
}
