import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Database } from '../../test/differential/database.ts';
import { scaled } from '../../test/harness/scale.ts';
import { MeasureShape, RecordBatch, Series, typeCode } from '../ingest/api.ts';

const MIB = 2 ** 20;

type Type = 'DOUBLE' | 'BIGINT' | 'VARCHAR' | 'BOOLEAN' | 'TIMESTAMP';
/** A value as an SQL expression, and as the text of a record. NULL has no text. */
type Value = readonly [sql: string, text: string | undefined];

/** One call of lpad() cannot exceed the limit. */
const string = (length: number, letter = 'x'): Value => [
  [length >> 1, length - (length >> 1)].map((half) => `lpad('', ${half}, '${letter}')`).join('||'),
  letter.repeat(length),
];
const VALUES: Readonly<Record<Type, readonly Value[]>> = {
  DOUBLE: [
    ['1.5', '1.5'],
    ['-1.7e308', '-1.7e308'],
    ['nan()', 'NaN'],
    ['infinity()', 'Infinity'],
    ['-infinity()', '-Infinity'],
  ],
  BIGINT: [
    ['7', '7'],
    ['9223372036854775807', '9223372036854775807'],
  ],
  VARCHAR: [1, 0, 2049, MIB - 8, MIB, MIB + 1]
    .map((length) => string(length))
    .concat([string(MIB / 2 + 1, 'é')]),
  BOOLEAN: [['true', 'true']],
  TIMESTAMP: [
    ['from_milliseconds(0)', '0'],
    ['from_milliseconds(-1)', '-1'],
    ['from_milliseconds(9000000000000)', '9000000000000'],
  ],
};
const SCALARS = ['DOUBLE', 'BIGINT', 'VARCHAR', 'BOOLEAN'] as const;
const scalarColumn = (type: Type) => `measure_value::${type.toLowerCase()}`;
const ATTRIBUTES = {
  d: 'DOUBLE',
  n: 'BIGINT',
  s: 'VARCHAR',
  t: 'VARCHAR',
  b: 'BOOLEAN',
  at: 'TIMESTAMP',
} as const;
const TYPES = new Map<string, Type>([
  ...SCALARS.map((type) => [scalarColumn(type), type] as const),
  ...Object.entries(ATTRIBUTES),
]);

/** The values of a row as text, by column. */
type Row = ReadonlyMap<string, string>;
const validRow = (columns: readonly string[]): Row =>
  new Map(columns.map((column) => [column, VALUES[TYPES.get(column)!][0]![1]!]));

let database: Database;
let hosts = 0;

const PARSERS = {
  DOUBLE: Number,
  BIGINT: BigInt,
  VARCHAR: String,
  BOOLEAN: Boolean,
  TIMESTAMP: (ms: string) => BigInt(ms) * 1_000_000n,
};

/** Resolves with whether the store accepts the row. The measure is named after its type. */
async function write(host: string, measure: string, row: Row): Promise<boolean> {
  const { ingest, catalog, clock } = database.world;
  const shape = new MeasureShape(
    [...row.keys()].map((name) => (name in ATTRIBUTES ? name : '')),
    [...row.keys()].map((name) => typeCode(TYPES.get(name)!)),
  );
  if (shape.error !== undefined) return false;
  const batch = RecordBatch.take('iot', 'sensors');
  batch.time.i64[0] = BigInt(clock.nowMs()) * 1_000_000n;
  batch.version.i64[0] = 1n;
  for (const [name, text] of row) batch.addValue(PARSERS[TYPES.get(name)!](text));
  batch.add(Series.of(measure, ['host'], [host]), shape, 0);
  return (await ingest.write(batch, catalog.own.accountId)).kind === 'ingested';
}

beforeAll(async () => {
  database = await Database.open();
  for (const type of SCALARS) await write('first', type, validRow([scalarColumn(type)]));
  await write('first', 'MULTI', validRow(Object.keys(ATTRIBUTES)));
});
afterAll(() => database.close());

const assignment = (columns: readonly string[]) =>
  fc.constantFrom(...columns).chain((column) => {
    const value = fc.constantFrom<Value>(['NULL', undefined], ...VALUES[TYPES.get(column)!]);
    return fc.tuple(fc.constant(column), value);
  });

const updates = fc.constantFrom(...SCALARS, 'MULTI', 'MULTI', 'MULTI', 'MULTI').chain((measure) => {
  const own = measure === 'MULTI' ? Object.keys(ATTRIBUTES) : [scalarColumn(measure)];
  const mostlyOwn = fc.oneof(
    { weight: 4, arbitrary: assignment(own) },
    assignment([...TYPES.keys()]),
  );
  return fc.record({
    measure: fc.constant(measure),
    columns: fc.subarray(own, { minLength: 1 }),
    assignments: fc.uniqueArray(mostlyOwn, {
      minLength: 1,
      maxLength: 3,
      selector: ([name]) => name,
    }),
  });
});

test('an UPDATE is accepted exactly if a write of the resulting row is', async () => {
  const outcomes = new Set<boolean>();
  const property = fc.property(updates, async ({ measure, columns, assignments }) => {
    const host = `h${++hosts}`;
    // With a time of its own, each case reads only its own tile.
    database.world.clock.advance(1000);
    const since = `time >= from_milliseconds(${database.world.clock.nowMs()})`;
    const row = new Map(validRow(columns));
    expect(await write(host, measure, row)).toBe(true);
    const read = (name: string) =>
      database.query(
        `SELECT ${[...TYPES.keys()]} FROM iot.sensors WHERE host = '${name}' AND ${since}`,
      );
    const before = await read(host);
    for (const [column, [, text]] of assignments) {
      if (text === undefined) row.delete(column);
      else row.set(column, text);
    }
    const isValid = await write(`${host}-written`, measure, row);
    const list = assignments.map(([column, [sql]]) => `${column} = ${sql}`);
    const result = await database.query(
      `UPDATE iot.sensors SET ${list} WHERE host = '${host}' AND ${since}`,
    );
    const rejected = { error: expect.stringContaining('would store an invalid row') };
    expect(result).toMatchObject(isValid ? { rows: [['1']] } : rejected);
    expect(await read(host)).toEqual(isValid ? await read(`${host}-written`) : before);
    outcomes.add(isValid);
  });
  await fc.assert(property, { numRuns: scaled(100) });
  expect(outcomes.size).toBe(2);
});

test.each([
  ['n', "UPDATE iot.sensors SET n = 1 WHERE measure_name = 'MULTI'"],
  ['d', 'DELETE FROM iot.sensors WHERE d IS NULL'],
])('a statement fails if its column %s is dropped while it runs', async (column, sql) => {
  await write(`h${++hosts}`, 'MULTI', validRow(['b', column]));
  const running = database.query(sql);
  await database.execute(`ALTER TABLE iot.sensors DROP COLUMN ${column}`);
  const error = expect.stringContaining(`Column '${column}' was dropped while the statement ran`);
  expect(await running).toMatchObject({ error });
});
