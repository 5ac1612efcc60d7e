import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { writeLines } from '../../../test/support/components/line-reader.ts';
import { newIngest } from '../../../test/support/components/new-ingest.ts';
import { SeriesHasher, spaceOf } from '../../memory/api.ts';
import { unpackBytes } from './packed-strings.ts';
import { Series } from './series.ts';

test('packed values keep their text, their size and the stored coordinate of their series', async () => {
  const text = fc.oneof(fc.string({ unit: 'binary' }), fc.string({ minLength: 95 }));
  const dimension = fc.record({ name: text, value: text });
  const lists = fc.uniqueArray(dimension, { minLength: 1, selector: ({ name }) => name });
  await fc.assert(
    fc.property(text, lists, fc.boolean(), (measureName, dimensions, isByMeasure) => {
      const names = dimensions.map(({ name }) => name);
      const values = dimensions.map(({ value }) => value);
      const series = Series.of(measureName, names, values);
      expect(series.dimensions()).toEqual(dimensions);
      expect(series.bytes).toBe(Buffer.byteLength([...names, ...values].join('')));
      const hasher = new SeriesHasher(names, measureName, isByMeasure ? measureName : 0);
      const bytes = unpackBytes(series.packedValues);
      expect({ high: hasher.high(bytes), low: hasher.low(bytes) }).toEqual(
        spaceOf({
          measureName,
          dimensions: dimensions.map((each, id) => ({ ...each, id })),
          partitionKey: isByMeasure ? measureName : values[0]!,
        }),
      );
    }),
  );
});

test('a series is resolved once, and can go to two tables at the same time', async () => {
  const world = await newIngest();
  const { own } = world.catalog;
  const nowMs = Math.floor(world.clock.nowMs());
  const write = (table: string, tags: string, at: number) =>
    writeLines(table, `m,${tags} v=${at} ${nowMs + at}`, (batch) =>
      world.ingest.write(batch, own.accountId),
    );
  const resolve = vi.spyOn(world.memory, 'resolveSeries');
  for (const at of [1, 2]) await write('sensors', 'host=a', at);
  expect(resolve).toHaveBeenCalledTimes(1);

  await own.createTable({ database: 'iot', table: 'others' });
  await write('others', 'rack=r', 0);
  await Promise.all([3, 4, 5, 6].map((at) => write(at % 2 ? 'others' : 'sensors', 'host=a', at)));
  expect(world.rows()).toMatchObject([1, 2, 4, 6].map((v) => ({ host: 'a', v })));
  expect(world.memory.usage()).toMatchObject({ rows: 7, series: 3 });
});
