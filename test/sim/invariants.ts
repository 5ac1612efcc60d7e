/** Invariants of tiles, objects, memory and the WAL that queries cannot observe. */
import type { MemoryStore } from '../../src/memory/api.ts';
import type { Log } from '../../src/substrate/wal/api.ts';
import { generationsOf, overlap, type Tile, WHOLE_PLANE } from '../../src/tiles/tile.ts';
import { STORE_BYTES_MAX } from './sim-memory.ts';
import { objectKeys, type World } from './world.ts';

/** Checks that the tiles of a table cover the plane, and that no two share a point. */
export function treeFaults(tiles: readonly Tile[]): string[] {
  const faults: string[] = [];
  for (const [at, { id, rectangle }] of tiles.entries()) {
    for (const other of tiles.slice(at + 1)) {
      if (overlap(rectangle, other.rectangle)) faults.push(`tiles ${id} and ${other.id} overlap`);
    }
  }
  const covered = tiles.reduce((sum, { rectangle }) => sum + areaOf(rectangle), 0n);
  if (covered !== areaOf(WHOLE_PLANE)) faults.push(`tiles cover ${covered} of the plane`);
  return faults;
}

function areaOf({ spaceLo, spaceHi, timeLo, timeHi }: Tile['rectangle']): bigint {
  return (spaceHi - spaceLo) * (timeHi - timeLo);
}

/**
 * Checks, while no query runs, that all objects on disk belong to tiles, and all generations in
 * memory are open.
 */
export async function untidiness(world: World): Promise<string[]> {
  const { catalog, lastValueCache, magnetic, memory, objects } = world;
  // An update of this cache may still pin an object that a compaction has replaced.
  await lastValueCache.settled();
  await magnetic.settled();
  const faults: string[] = [];
  const named = objectKeys(catalog);
  const stored = new Set<string>();
  for await (const key of objects.list('tiles/')) stored.add(key);
  for (const key of named) if (!stored.has(key)) faults.push(`object ${key} is missing`);
  for (const key of stored) if (!named.has(key)) faults.push(`object ${key} is an orphan`);
  const { state } = catalog;
  const open = [...state.tables.keys()]
    .flatMap((table) => state.tiles.within(table))
    .flatMap(generationsOf);
  for (const one of open) if (!memory.hasGeneration(one)) faults.push(`${one} is not open`);
  const { generations } = memory.usage();
  if (generations !== open.length) faults.push(`${generations} generations, not ${open.length}`);
  return faults;
}

/** Memory of generations without rows, for lists of series and for dictionaries. */
const EMPTY_GENERATION_BYTES_MAX = 64 * 1024;

export function checkFreed(memory: MemoryStore): string[] {
  const { rows, usedBytes, generations } = memory.usage();
  const faults = rows > 0 ? [`${rows} rows are still hot`] : [];
  if (usedBytes > generations * EMPTY_GENERATION_BYTES_MAX) {
    faults.push(`${generations} generations without rows take ${usedBytes} bytes`);
  }
  return faults;
}

/** Checks, without pressure, open queries and hot tiles, that the store holds no memory. */
export function checkReleased({ memory }: World): string[] {
  const { usedBytes, limboBytes, series, rows, limitBytes } = memory.usage();
  const held = Object.entries({ usedBytes, limboBytes, series, rows });
  const violations = held.filter(([, n]) => n !== 0).map(([name, n]) => `${name} is ${n}, not 0`);
  if (limitBytes !== STORE_BYTES_MAX) violations.push(`the store's limit stays at ${limitBytes}`);
  return violations;
}

export function checkTrimmed({ first, durable }: Log): string[] {
  return first === durable ? [] : [`the log keeps ${durable - first} entries that nobody needs`];
}
