/**
 * Tests that kernels and SQL give the same answers where rows exist in several versions. The rows
 * are in objects and hot generations, and are written again with higher, equal and lower versions
 * and with other measures.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Database, withDatabase } from '../../../../test/differential/database.ts';
import { scaled } from '../../../../test/harness/scale.ts';
import {
  AROUND,
  changed,
  changes,
  expectSameGroups,
  expectSameRows,
  FIRST,
  ordered,
  query,
  type Row,
  rowQuery,
  rows,
  write,
} from '../../../../test/support/sql/random-statements.ts';

const VERSIONS = [1, 2, 3];

interface History {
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

const history: fc.Arbitrary<History> = fc.record({
  first: rows,
  objectRows: fc.nat({ max: 120 }),
  rounds: fc.array(fc.record({ upserts: changes, added: rows }), { minLength: 1, maxLength: 3 }),
  versions: fc.array(fc.constantFrom(...VERSIONS), { minLength: 1, maxLength: 7 }),
  isAllHot: fc.boolean(),
});

async function replay(
  database: Database,
  { first, objectRows, rounds, versions, isAllHot }: History,
) {
  let written = 0;
  const writeAll = async (all: readonly Row[]): Promise<void> => {
    const numbered = all.map((row) => ({ row, version: versions[written++ % versions.length] }));
    for (const version of VERSIONS) {
      const own = numbered.filter((each) => each.version === version);
      await write(
        database,
        own.map(({ row }) => row),
        version,
      );
    }
  };
  const end = () =>
    isAllHot ? database.roll('sensors') : database.seal('sensors', { cut: false });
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
    await database.roll('sensors');
  }
  await database.cacheObjects('sensors', ['default', 'divided']);
}

/** Checks random statements against random histories of a table. */
async function inHistories<T>(
  statements: fc.Arbitrary<T>,
  check: (database: Database, statement: T) => Promise<unknown>,
): Promise<void> {
  const some = fc.array(statements, { minLength: 8, maxLength: 8 });
  await fc.assert(
    fc.property(history, some, async (one, all) => {
      await withDatabase(async (database) => {
        await replay(database, one);
        const plan = await database.explain('SELECT count(*) FROM iot.sensors');
        expect(plan).toMatch(/Tile kernel 1: .*; 1 tiles merged by version; /);
        for (const statement of all) await check(database, statement);
      });
    }),
    { numRuns: scaled(6), plugins: [fc.interruptAfterTimeLimit(60_000)] },
  );
}

test('groups and aggregates are the same', async () => {
  await inHistories(query, (database, each) => expectSameGroups(database, each));
});

test('many small parts have the groups of one', async () => {
  await inHistories(query, (database, each) => expectSameGroups(database, each, ['divided']));
});

test('objects that are not decoded are compared by the rows they share with others', async () => {
  await inHistories(query, (database, each) => expectSameGroups(database, each, ['cold-default']));
});

test('results that need no SQL are in the same order', async () => {
  await inHistories(ordered, (database, sql) => expectSameRows(database, sql, { isOrdered: true }));
});

test('rows as they are are the same, and in the same order', async () => {
  await inHistories(rowQuery, (database, { sql, isOrdered }) =>
    expectSameRows(database, sql, { isOrdered }),
  );
});

test('kernels inside of larger statements change no rows', async () => {
  await inHistories(fc.constantFrom(...AROUND), (database, sql) =>
    expectSameRows(database, sql, { mayFail: true }),
  );
});
