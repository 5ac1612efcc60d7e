/**
 * Tests that kernels and SQL give the same answers where rows exist in several versions. The rows
 * are in objects and hot generations, and are written again with higher, equal and lower versions
 * and with other measures.
 */
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BothWays, expectSame } from '../../../../test/differential/both-ways.ts';
import { type IngestWorld, newIngest } from '../../../../test/support/new-ingest.ts';
import {
  AROUND,
  changed,
  changes,
  FIRST,
  ordered,
  query,
  type Row,
  rowQuery,
  rows,
  textOf,
  write,
} from '../../../../test/support/random-statements.ts';

let ways: BothWays;
beforeAll(async () => {
  ways = await BothWays.open();
});
afterAll(() => ways.close());

const VERSIONS = [1, 2, 3];

interface Life {
  readonly first: readonly Row[];
  /** Number of the first rows that are in one object. The others are in a second one. */
  readonly objectRows: number;
  /** Rows that are written later. Each round has a generation of its own. */
  readonly rounds: readonly {
    readonly upserts: readonly (readonly [number, Row['cells']])[];
    readonly added: readonly Row[];
  }[];
  /** The versions that rows get in turn. */
  readonly versions: readonly number[];
  /** Whether the first rows stay in memory, too. */
  readonly isAllHot: boolean;
}

const life: fc.Arbitrary<Life> = fc.record({
  first: rows,
  objectRows: fc.nat({ max: 120 }),
  rounds: fc.array(fc.record({ upserts: changes, added: rows }), { minLength: 1, maxLength: 3 }),
  versions: fc.array(fc.constantFrom(...VERSIONS), { minLength: 1, maxLength: 7 }),
  isAllHot: fc.boolean(),
});

async function live({ first, objectRows, rounds, versions, isAllHot }: Life): Promise<IngestWorld> {
  const world = await newIngest();
  let written = 0;
  const writeAll = async (all: readonly Row[]): Promise<void> => {
    const numbered = all.map((row) => ({ row, version: versions[written++ % versions.length] }));
    for (const version of VERSIONS) {
      const own = numbered.filter((each) => each.version === version);
      await write(
        world,
        own.map(({ row }) => row),
        version,
      );
    }
  };
  const end = () => (isAllHot ? ways.roll(world) : ways.seal(world));
  await writeAll([FIRST, ...first.slice(0, objectRows)]);
  await end();
  if (objectRows < first.length) {
    await writeAll(first.slice(objectRows));
    await end();
  }
  // Times stay unique. Otherwise there could be two right answers for the last row of a group.
  const taken = new Set(first.map(({ second }) => second));
  for (const { upserts, added } of rounds) {
    const free = added.filter(({ second }) => !taken.has(second));
    for (const { second } of free) taken.add(second);
    await writeAll([FIRST, ...changed(first, upserts), ...free]);
    await ways.roll(world);
  }
  return world;
}

/** Checks random statements against random histories of a table. */
async function inLives<T>(
  statements: fc.Arbitrary<T>,
  check: (world: IngestWorld, statement: T) => Promise<unknown>,
): Promise<void> {
  const some = fc.array(statements, { minLength: 8, maxLength: 8 });
  await fc.assert(
    fc.asyncProperty(life, some, async (one, all) => {
      const world = await live(one);
      const plan = await ways.explain(world, 'SELECT count(*) FROM iot.sensors');
      expect(plan.join('\n')).toMatch(/Tile kernel 1: .*; 1 tiles merged by version; /);
      for (const statement of all) await check(world, statement);
    }),
    { numRuns: 6, interruptAfterTimeLimit: 60_000 },
  );
}

test('groups and aggregates are the same', async () => {
  await inLives(query, (world, each) => ways.expectSame(world, each));
});

test('many small parts have the groups of one', async () => {
  const divided = fc.tuple(query, fc.integer({ min: 2, max: 9 }));
  await inLives(divided, (world, [each, threads]) =>
    ways.expectSameOfThreads(world, each, threads),
  );
});

test('objects that are not decoded are compared by the rows they share with others', async () => {
  await inLives(query, async (world, each) => {
    const sql = textOf(each);
    const own = await ways.summedAnswer(world, sql);
    expectSame(sql, each, [own, await ways.answer(world, sql, { kernels: false })]);
  });
});

test('results that need no SQL are in the same order', async () => {
  await inLives(ordered, (world, sql) => ways.expectSameOrder(world, sql));
});

test('rows as they are are the same, and in the same order', async () => {
  await inLives(rowQuery, (world, { sql, isOrdered }) =>
    isOrdered ? ways.expectSameOrder(world, sql) : ways.expectSameRows(world, sql),
  );
});

test('kernels inside of larger statements change no rows', async () => {
  await inLives(fc.constantFrom(...AROUND), (world, sql) => ways.expectSameRows(world, sql));
});
