/** Rows of extreme shapes are sealed, merged and compacted by an engine with 64 MB. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  ATTRIBUTES_PER_TABLE_MAX,
  LABELS_PER_TABLE_MAX,
  SEAL_PIECE_BYTES,
} from '../../src/base/limits/write.ts';
import { sumOf } from '../../src/base/numbers/arithmetic.ts';
import { TableSchema } from '../../src/catalog/api.ts';
import { type Engine, EngineError } from '../../src/engine/api.ts';
import { ObjectReader } from '../../src/magnetic/api.ts';
import { someOf } from '../harness/scale.ts';
import { LAYOUT, type PlainRow, SCHEMA } from '../support/components/objects.ts';
import { canonical, SealBench } from '../support/components/seal-bench.ts';

let bench: SealBench;
beforeAll(async () => {
  bench = await SealBench.open();
});
afterAll(() => bench.engine.close());

const rowsBy = (count: number, rowOf: (at: number) => PlainRow): PlainRow[] =>
  Array.from({ length: count }, (_, at) => ({
    measure_name: 'cpu',
    time: BigInt(at),
    ts_version: 1n,
    ...rowOf(at),
  }));

test('a table with the most labels and measures that are accepted', async () => {
  const schema = TableSchema.empty.extended({
    dimensions: Array.from({ length: LABELS_PER_TABLE_MAX }, (_, at) => `label_${at}`),
    measures: [{ name: 'cpu', type: 'multi', dimensions: [] }],
    attributes: Array.from({ length: ATTRIBUTES_PER_TABLE_MAX }, (_, at) => {
      return {
        name: `value_${at}`,
        type: at % 2 === 0 ? ('double' as const) : ('varchar' as const),
      };
    }),
  });
  const rows = rowsBy(LABELS_PER_TABLE_MAX, (at) => ({
    [`d${at}`]: 'x',
    [`c${4 + (at % ATTRIBUTES_PER_TABLE_MAX)}`]: at % 2 === 0 ? at : `s${at}`,
  }));
  const { objects } = await bench.seal(schema, { generations: [rows.slice(0, 1500)] });
  expect(objects[0]?.dimensions).toHaveLength(1500);
  const upserts = rows.slice(1000).map((row) => ({ ...row, ts_version: 2n }));
  const merged = await bench.seal(schema, { generations: [upserts], objects });
  expect(canonical(await bench.rowsOf(schema, merged.objects))).toEqual(
    canonical([...rows.slice(0, 1000), ...upserts]),
  );
});

test.each(
  someOf(
    [
      ['unique measures', (at: number) => ({ d1: `h${at % 7}`, c6: `${at} `.padEnd(2000, 'x') })],
      ['one repeated measure', (at: number) => ({ d1: `h${at % 7}`, c6: 'x'.repeat(2000) })],
      [
        'unique dimensions',
        (at: number) => ({ d1: `${at}`.padStart(900, 'x').padEnd(2000, 'y'), c6: '' }),
      ],
    ],
    1,
  ),
)(
  '80 MB of long strings: %s',
  async (_, rowOf) => {
    const rows = rowsBy(40_000, rowOf);
    const halves = [0, 1].map((half) => rows.filter((_, at) => at % 2 === half));
    const first = await bench.seal(SCHEMA, { generations: halves.slice(0, 1) });
    const second = await bench.seal(SCHEMA, {
      generations: halves.slice(1),
      objects: first.objects,
    });
    const { objects } = await bench.seal(SCHEMA, { objects: second.objects });
    expect(objects).toHaveLength(1);
    const select = 'SELECT count(*), CAST(sum(length(d1) + length(c6)) AS BIGINT) FROM rows';
    const characters = rows.reduce((sum, { d1, c6 }) => sum + `${d1}${c6}`.length, 0);
    expect(await bench.query(objects, LAYOUT, select)).toEqual([[40_000n, BigInt(characters)]]);
    const one = await bench.query(objects, LAYOUT, 'SELECT d1, c6 FROM rows WHERE time = 31234');
    expect(one).toEqual([[rows[31_234]?.['d1'], rows[31_234]?.['c6']]]);
  },
  120_000,
);

test('columns that only some slices have are NULL in the others, and filters find their values', async () => {
  const rare = { d0: 'rare', c4: Number.NEGATIVE_INFINITY, c5: -5n, c6: '', c7: false, c8: 7n };
  const rows = rowsBy(7000, (at) => ({ d1: 'h', c0: at, ...(at === 5000 && rare) }));
  const { objects } = await bench.seal(SCHEMA, { generations: [rows], pieceBytes: 20_000 });
  expect(canonical(await bench.rowsOf(SCHEMA, objects))).toEqual(canonical(rows));
  for (const condition of [
    "d0 = 'rare'",
    'c4 < 0',
    'c5 = -5',
    "c6 = ''",
    'NOT c7',
    'c8 = 7',
    'c0 = 5000',
  ]) {
    expect(await bench.query(objects, LAYOUT, `SELECT time FROM rows WHERE ${condition}`)).toEqual([
      [5000n],
    ]);
  }
  expect(await bench.query(objects, LAYOUT, 'SELECT count(*) FROM rows WHERE c6 IS NULL')).toEqual([
    [6999n],
  ]);
});

test('continues with smaller slices after the engine has run out of memory', async () => {
  const { engine } = bench;
  const run: Engine['run'] = engine.run.bind(engine);
  let failures = 2;
  engine.run = (sql) =>
    failures-- > 0 ? Promise.reject(new EngineError('out-of-memory', 'injected')) : run(sql);
  const rows = rowsBy(20_000, (at) => ({ d1: `h${at % 3}`, c4: at }));
  const { objects } = await bench.seal(SCHEMA, { generations: [rows] }).finally(() => {
    engine.run = run;
  });
  expect(failures).toBeLessThan(-1);
  expect(canonical(await bench.rowsOf(SCHEMA, objects))).toEqual(canonical(rows));
});

test('an abandoned job leaves no temporary file', async () => {
  let left = 12;
  const checkpoint = () => {
    if (left-- === 0) throw new Error('abandoned');
  };
  const rows = rowsBy(7000, (at) => ({ d1: 'h', c4: at }));
  await expect(
    bench.seal(SCHEMA, { generations: [rows], pieceBytes: 20_000, checkpoint }),
  ).rejects.toThrow('abandoned');
  expect(await bench.stagingFiles()).toEqual([]);
});

test.each(
  someOf<[string, (at: number) => PlainRow]>(
    [
      ['distinct', (at) => ({ [`c${4 + (at % 20)}`]: `${at}`.padEnd(2000) })],
      [
        'repeated too rarely for a dictionary',
        (at) => {
          const text = `${Math.floor(at / 4)}`.padEnd(100);
          return Object.fromEntries(
            Array.from({ length: 20 }, (_, column) => [`c${4 + column}`, text]),
          );
        },
      ],
    ],
    1,
  ),
)('a row group holds a bounded amount of strings in many columns: %s', async (_, textsOf) => {
  const schema = TableSchema.empty.extended({
    measures: [{ name: 'cpu', type: 'multi', dimensions: ['host'] }],
    attributes: Array.from({ length: 20 }, (_, at) => ({
      name: `v${at}`,
      type: 'varchar' as const,
    })),
  });
  const rows = rowsBy(20_000, (at) => ({ d0: 'h', ...textsOf(at) }));
  const { objects } = await bench.seal(schema, { generations: [rows] });
  const path = bench.magnetic.path(objects[0]!.key);
  const groups = await ObjectReader.with(path, async (file) => file.groups);
  const sizes = groups.map(({ columns }) =>
    sumOf([...columns.values()], ({ uncompressedBytes }) => uncompressedBytes),
  );
  expect(Math.max(...sizes)).toBeLessThan(SEAL_PIECE_BYTES * 1.1);
  expect(objects[0]?.largeColumns).toHaveLength(19);
});
