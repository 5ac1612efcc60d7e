import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { BATCH_RECORDS_MAX } from '../../base/limits/write.ts';
import { TableSchema } from '../../catalog/api.ts';
import { nextTurn } from '../../host/timers.ts';
import { BatchWriter } from './batch-writer.ts';
import { MeasureShape } from './measure-shape.ts';
import { Series } from './series.ts';

const SHAPE = new MeasureShape([], []);

interface Point {
  readonly table?: string;
  readonly measure?: string;
  readonly dimensions: Readonly<Record<string, string>>;
  readonly time?: number;
}

/** A writer whose batches are stored only when the test says so. They count from 0. */
function newWriter(schema: TableSchema | undefined) {
  const started = new Map<number, (error?: Error) => void>();
  const writer = new BatchWriter({
    database: 'iot',
    table: undefined,
    version: 0n,
    schemaOf: () => schema,
    write: ({ position }) =>
      new Promise((resolve, reject) => {
        started.set(position[0]!, (error) => (error ? reject(error) : resolve()));
      }),
  });
  const send = async (points: readonly Point[]): Promise<void> => {
    const number = writer.sent;
    for (const { table = 'cpu', measure = 'm', dimensions, time = 0 } of points) {
      writer.select(table);
      writer.batch.time.i64[writer.batch.records] = BigInt(time);
      const series = Series.of(measure, Object.keys(dimensions), Object.values(dimensions));
      writer.add(series, SHAPE, number);
    }
    await writer.flush();
  };
  return { writer, started, send };
}

const PLAIN = TableSchema.empty;
const A = { dimensions: { host: 'a', site: 'x' } };
const LOOKUP = PLAIN.withTraits({ isLookup: true });
const TYPED = PLAIN.extended({ dimensions: ['id'], measures: [], attributes: [] }).withTraits({
  keyTypes: [[0, 'bigint']],
});

test.each<[string, TableSchema | undefined, Point, Point]>([
  ['the same key', PLAIN, A, A],
  ['the dimensions in another order', PLAIN, A, { dimensions: { site: 'x', host: 'a' } }],
  ['a dimension under another name', PLAIN, A, { dimensions: { node: 'a', site: 'x' } }],
  [
    'a number in another spelling',
    TYPED,
    { dimensions: { id: '7' } },
    { dimensions: { id: '07' } },
  ],
  ['another time in a lookup table', LOOKUP, A, { ...A, measure: 'n', time: 1 }],
  ['a table that does not exist yet', undefined, A, { ...A, time: 1 }],
])('a batch with %s waits for the earlier one', async (_, schema, first, second) => {
  const { writer, started, send } = newWriter(schema);
  await send([first]);
  await send([second]);
  await nextTurn();
  expect([...started.keys()]).toEqual([0]);
  started.get(0)!();
  await nextTurn();
  started.get(1)!();
  await writer.settled();
});

test.each<[string, TableSchema, Point]>([
  ['another time', PLAIN, { ...A, time: 1 }],
  ['another measure name', PLAIN, { ...A, measure: 'n' }],
  ['another value of a dimension', PLAIN, { dimensions: { host: 'b', site: 'x' } }],
  ['another table', PLAIN, { ...A, table: 'disk' }],
  ['the same key in an append-only table', PLAIN.withTraits({ isAppendOnly: true }), A],
])('a batch with %s starts at once', async (_, schema, second) => {
  const { started, send } = newWriter(schema);
  await send([A]);
  await send([second, second]);
  expect([...started.keys()]).toEqual([0, 1]);
});

test.each([
  ['one time', (row: number) => ({ dimensions: { host: `host_${row}` } })],
  ['one series', (row: number) => ({ ...A, time: row * 1e9 })],
  [
    'a fleet',
    (row: number) => ({ dimensions: { id: `${row % 100}` }, time: Math.floor(row / 100) }),
  ],
])('full batches of %s with distinct keys are all in flight together', async (_, pointOf) => {
  const { started, send } = newWriter(PLAIN);
  for (let at = 0; at < 12; at++) {
    const first = at * BATCH_RECORDS_MAX;
    await send(Array.from({ length: BATCH_RECORDS_MAX }, (_, row) => pointOf(first + row)));
  }
  expect(started.size).toBe(12);
});

test('a batch waits even if other writers have sent very many keys since the earlier one', async () => {
  const { started, send } = newWriter(PLAIN);
  await send([A]);
  await send([{ ...A, time: 1 }]);
  for (let other = 0; other < 20; other++) {
    const points = Array.from({ length: BATCH_RECORDS_MAX }, (_, time) => ({
      ...A,
      table: 'disk',
      time,
    }));
    const writer = newWriter(PLAIN);
    await writer.send(points);
    await writer.send(points);
  }
  await send([A]);
  expect([...started.keys()]).toEqual([0, 1]);
});

test('a batch that waits for a failed one is not written', async () => {
  const { writer, started, send } = newWriter(PLAIN);
  await send([A]);
  await send([A]);
  started.get(0)!(new Error('throttled'));
  await expect(writer.settled()).rejects.toThrow('throttled');
  expect([...started.keys()]).toEqual([0]);
});

test('batches start in order, and those with a common key are never written together', async () => {
  const batch = fc.array(fc.nat({ max: 15 }), { minLength: 1, maxLength: 3 });
  const steps = fc.array(fc.tuple(batch, fc.array(fc.nat(), { maxLength: 2 })), { maxLength: 12 });
  await fc.assert(
    fc.asyncProperty(steps, async (all) => {
      const { writer, started, send } = newWriter(PLAIN);
      const done = new Set<number>();
      const finish = async (choice: number): Promise<void> => {
        const running = [...started.keys()].filter((at) => !done.has(at));
        const keys = running.flatMap((at) => [...new Set(all[at]![0])]);
        expect(new Set(keys).size).toBe(keys.length);
        if (running.length === 0) return;
        const chosen = running[choice % running.length]!;
        done.add(chosen);
        started.get(chosen)!();
        await nextTurn();
      };
      for (const [times, choices] of all) {
        await send(times.map((time) => ({ ...A, time })));
        for (const choice of choices) await finish(choice);
      }
      for (const _ of all) await finish(1);
      await writer.settled();
      expect([...started.keys()]).toEqual([...all.keys()]);
    }),
    { numRuns: scaled(200) },
  );
});
