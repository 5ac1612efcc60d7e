/** The caches of the line protocol and WriteRecords decoders, with what ingest attaches to them. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { writeLines } from '../../../test/support/components/line-reader.ts';
import { type IngestWorld, newIngest } from '../../../test/support/components/new-ingest.ts';
import { retainedBytes } from '../../../test/support/retained-bytes.ts';
import { SERIES_CACHE_BYTES_DEFAULT } from '../../base/limits/write.ts';
import { seriesCacheBytes, seriesCaches } from '../../host/memory/series-cache-limits.ts';

const ROWS = 4000;

/** Writes 100 rows, whose numbers start at `first`. */
type Writer = (world: IngestWorld, first: number) => Promise<unknown>;

const hundred = <T>(first: number, of: (row: number) => T): T[] =>
  Array.from({ length: 100 }, (_, at) => of(first + at));

/** A different set of up to twelve fields for each row. */
const fieldsOf = (row: number): string[] =>
  Array.from({ length: 13 }, (_, bit) => `f${bit}`).filter((_, bit) => ((row + 1) >> bit) & 1);

function lines(lineOf: (row: number) => string): Writer {
  return (world, first) => {
    const nowMs = Math.floor(world.clock.nowMs());
    const body = hundred(first, (row) => `${lineOf(row)} ${nowMs + row}`).join('\n');
    return writeLines('sensors', body, (batch) =>
      world.ingest.write(batch, world.catalog.own.accountId),
    );
  };
}

function records(recordOf: (row: number) => object): Writer {
  return (world, first) => {
    const nowMs = Math.floor(world.clock.nowMs());
    return world.write(hundred(first, (row) => ({ Time: `${nowMs + row}`, ...recordOf(row) })));
  };
}

const WRITERS: readonly (readonly [string, Writer])[] = [
  ['lines of new series', lines((row) => `m,host=h${row % 9},request=request-number-${row} v=1`)],
  ['lines with changing fields', lines((row) => `m,host=a ${fieldsOf(row).join('=1,')}=1`)],
  [
    'records of new series',
    records((row) => ({
      Dimensions: hundred(0, (id) => ({ Name: `d${id}`, Value: `value-${id}-${row}` })).slice(90),
      MeasureName: 'm',
      MeasureValue: '1',
    })),
  ],
  [
    'records with many measure names',
    records((row) => ({
      Dimensions: [{ Name: 'host', Value: `h${Math.floor(row / 50)}` }],
      MeasureName: `m${row % 50}`,
      MeasureValue: '1',
    })),
  ],
  [
    'records with changing measures',
    records((row) => ({
      Dimensions: [{ Name: 'host', Value: 'a' }],
      MeasureName: 'm',
      MeasureValueType: 'MULTI',
      MeasureValues: fieldsOf(row).map((Name) => ({ Name, Value: '1', Type: 'DOUBLE' })),
    })),
  ],
];

/** Test files share their modules, so the caches may hold series from other files. */
function resetCaches(): void {
  seriesCaches.limitBytes = SERIES_CACHE_BYTES_DEFAULT;
  seriesCaches.clear();
}
beforeEach(resetCaches);
afterEach(resetCaches);

describe.each(WRITERS)('the caches of %s', (_what, write) => {
  it('report about as much memory as emptying them frees', async () => {
    const world = await newIngest();
    for (let first = 0; first < ROWS; first += 100) await write(world, first);
    const reported = seriesCacheBytes();
    const full = retainedBytes();
    seriesCaches.clear();
    const empty = retainedBytes();
    const freed = full.heap - empty.heap + full.buffers - empty.buffers;
    expect(world.memory.usage().rows).toBe(ROWS);
    expect(reported).toBeGreaterThan(0.75 * freed);
  });

  it('stay within their limit, and lose no row when they are emptied', async () => {
    seriesCaches.limitBytes = 30_000;
    const world = await newIngest();
    for (let first = 0; first < 500; first += 100) {
      await write(world, first);
      expect(seriesCacheBytes()).toBeLessThanOrEqual(30_000);
    }
    expect(world.memory.usage().rows).toBe(500);
  });
});
