/**
 * `npm run bench -- many-objects [--objects 10000,100000]`
 *
 * Takes a table of many small objects through its life: it is built, backed up and restored. A
 * server starts on the restored copy, deletes a device that has rows in every object, and lets all
 * rows expire. Time, calls to read and write files, and memory should grow at most like the
 * objects.
 */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { clockedServerOf } from '../test/support/servers/clocked-server.ts';
import { makeDataDir, runCommand, type Tessera } from '../test/support/servers/tessera.ts';
import {
  buildManyObjects,
  checkTable,
  largeStatements,
  type ManyObjects,
  runStatement,
  startOn,
} from '../test/support/workloads/many-objects.ts';
import { listFlag } from './lib/flags.ts';
import {
  childrenCpuSeconds,
  cpuSeconds,
  describeMachine,
  ioCalls,
  peakMemoryBytes,
} from './lib/machine.ts';

const previous = new Map<string, readonly number[]>();
let server: Tessera | undefined;

console.log(`machine   ${describeMachine()}`);
for (const size of (listFlag('objects') ?? [10_000, 100_000]).map(Number)) {
  console.log(`table     ${size} objects`);
  const table = await measure('build', () => buildManyObjects(size));
  const directory = await makeDataDir();
  try {
    await live(table, directory);
  } finally {
    await server?.kill();
    server = undefined;
    for (const path of [directory, table.dataDir]) rmSync(path, { recursive: true, force: true });
  }
}

async function live(table: ManyObjects, directory: string): Promise<void> {
  const [backup, dataDir] = [join(directory, 'backup'), join(directory, 'restored')];
  await measure('back up', () => command(['backup', 'create', backup, '--data', table.dataDir]));
  await measure('restore', () => command(['backup', 'restore', backup, '--into', dataDir]));
  const restored = await measure('start', async () => {
    server = await startOn({ dataDir });
    return server;
  });
  const clocked = clockedServerOf(restored);
  assert.equal(await clocked.metric('tessera_magnetic_objects'), table.objects);
  const deletion = largeStatements(table).find(({ name }) => name === 'DELETE')!;
  await measure('DELETE', () => runStatement(restored, deletion));
  await checkTable(restored, deletion.after);
  await measure('expire', async () => {
    await clocked.rows('ALTER TABLE plant.readings SET PROPERTIES retention = 1d');
    while ((await clocked.metric('tessera_magnetic_objects')) > 0) await clocked.advance('1h');
  });
}

async function command(args: readonly string[]): Promise<void> {
  const { code, stderr } = await runCommand(args);
  assert.equal(code, 0, stderr);
}

/** Counts the server, and the processes that have ended meanwhile. */
async function measure<T>(name: string, work: () => Promise<T>): Promise<T> {
  const use = () => [
    performance.now() / 1000,
    childrenCpuSeconds() + (server ? cpuSeconds(server.pid) : 0),
    (ioCalls(process.pid) + (server ? ioCalls(server.pid) : 0)) / 1000,
  ];
  const before = use();
  const result = await work();
  const used = use().map((value, at) => value - before[at]!);
  if (server) used.push(peakMemoryBytes(server.pid) / 2 ** 20);
  const earlier = previous.get(name);
  const texts = ['s', 's of CPU', 'thousand calls', 'MiB at most']
    .slice(0, used.length)
    .map((unit, at) => {
      const growth = earlier ? ` (× ${(used[at]! / earlier[at]!).toFixed(1)})` : '';
      return `${used[at]!.toFixed(1)} ${unit}${growth}`;
    });
  console.log(`  ${name.padEnd(8)} ${texts.join(', ')}`);
  previous.set(name, used);
  return result;
}
