/**
 * Reads rows of several generations: each key appears once, in the generation that has its newest
 * version, or combined from rows that amend each other.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import {
  ALL_TIME,
  batchOf,
  byCodeUnits,
  type CellValue,
  columnTypes,
  HandLog,
  type ModelRow,
  readRows,
  rowText,
  SHARD,
  seriesNamed,
  TABLE,
} from '../../../test/support/models/memory-model.ts';
import type { GenerationId } from '../../base/brand.ts';
import { createMemoryStore, newestVersions, TileReader } from '../api.ts';

/** Version 0 amends. The others need more than 32 bits, as times do, on both sides of zero. */
const VERSIONS = [0n, 2n ** 31n, 2n ** 33n];

/** A run of rows of one series at equal distances; several runs fill several chunks. */
interface Run {
  readonly host: string;
  readonly first: number;
  readonly step: number;
  readonly count: number;
  readonly version: number;
  readonly columns: readonly number[];
}

const run: fc.Arbitrary<Run> = fc.record({
  host: fc.constantFrom('a', 'b', 'cc', 'dd'),
  first: fc.integer({ min: -50, max: 3000 }),
  step: fc.constantFrom(1, 2, 3, 700),
  count: fc.oneof(fc.integer({ min: 1, max: 9 }), fc.integer({ min: 1, max: 3000 })),
  version: fc.nat({ max: VERSIONS.length - 1 }),
  columns: fc.constantFrom([0], [0, 1, 2, 3], [1, 2], [3, 0]),
});

function rowsOf(runs: readonly Run[], tile: number): readonly ModelRow[] {
  const rows = new Map<string, ModelRow>();
  for (const { host, first, step, count, version, columns } of runs) {
    for (let at = 0; at < count; at++) {
      const time = BigInt(first + at * step) * 2n ** 30n;
      const cells = new Map<number, CellValue>();
      for (const column of columns) cells.set(column, valueIn(column, tile));
      const series = seriesNamed(host);
      rows.set(`${host} ${time}`, { series, time, cells, version: VERSIONS[version]! });
    }
  }
  return [...rows.values()];
}

function valueIn(column: number, tile: number): CellValue {
  return [tile, BigInt(tile) * 2n ** 40n, `of tile ${tile}`, tile % 2 === 0][column]!;
}

/** The expected rows by key, computed by the version rule. */
function standing(tiles: readonly (readonly ModelRow[])[]): ReadonlyMap<string, ModelRow> {
  const stored = new Map<string, ModelRow>();
  for (const row of tiles.flat()) {
    const key = `${row.series.dimensions.map(({ value }) => value)} ${row.time}`;
    const other = stored.get(key);
    if (other !== undefined && row.version === 0n) {
      stored.set(key, { ...other, cells: new Map([...other.cells, ...row.cells]) });
    } else if (other === undefined || row.version > (other.version || 1n)) stored.set(key, row);
  }
  return stored;
}

/** Leaves out the version, which no longer matters once the counting row is known. */
const textOf = (row: ModelRow): string => rowText({ ...row, version: 0n });

test('each row appears once, in its newest version and with its amendments', async () => {
  const tiles = fc.array(fc.array(run, { maxLength: 5 }), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(tiles, async (runs) => {
      const log = new HandLog();
      const store = createMemoryStore({ memoryLimitBytes: 2 ** 30 });
      void store.own(SHARD, log);
      const written = runs.map(rowsOf);
      const readers: TileReader[] = [];
      for (const [at, rows] of written.entries()) {
        const generation = (at + 1) as GenerationId;
        store.openGeneration(generation, TABLE, SHARD);
        const outcome = store.write(generation, batchOf(store, rows, generation), columnTypes);
        await log.settleAll();
        expect((await outcome).rejected).toEqual([]);
        readers.push(new TileReader(store.slabs, store.snapshot(generation, ALL_TIME).descriptor));
      }
      const expected = [...standing(written).values()].map(textOf);
      const read = newestVersions(readers).flatMap(({ slabs, descriptor }) => {
        const own = readRows(slabs, descriptor);
        expect(descriptor.statistics.rows).toBe(own.length);
        return own.map(textOf);
      });
      expect(read.sort(byCodeUnits)).toEqual(expected.sort(byCodeUnits));
    }),
    { numRuns: scaled(30) },
  );
});
