import { describe, expect, test } from 'vitest';
import { newCatalog, START_MS } from '../../test/support/components/new-catalog.ts';
import type { CatalogChange } from './catalog.ts';

const REGION = 'eu-west-1';
const db = (name: string) => ({ name, region: REGION });
const inDb = (table: string, database = 'iot') => ({ database, table });
const validation = (message: string | RegExp) => failure('ValidationException', message);
const missing = (message: string) => failure('ResourceNotFoundException', message);

function failure(name: string, message: string | RegExp) {
  const expected = typeof message === 'string' ? message : expect.stringMatching(message);
  return expect.objectContaining({ name, message: expected });
}

async function withDatabase() {
  const world = await newCatalog();
  await world.catalog.own.createDatabase(db('iot'));
  return world;
}

describe('createDatabase()', () => {
  test('returns the new database, with timestamps and a KMS key', async () => {
    const { catalog } = await newCatalog();
    const database = await catalog.own.createDatabase({
      ...db('iot'),
      tags: [{ key: 'env', value: 'dev' }],
    });
    expect(database).toMatchObject({
      id: 1,
      name: 'iot',
      createdMs: START_MS,
      updatedMs: START_MS,
    });
    expect(database.kmsKeyArn).toMatch(
      /^arn:aws:kms:eu-west-1:000000000000:key\/[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-a[0-9a-f]{3}-[0-9a-f]{12}$/,
    );
    expect([...database.tags]).toEqual([['env', 'dev']]);
    expect(catalog.own.database('iot')).toBe(database);
  });

  test('lets exactly one of several concurrent calls succeed', async () => {
    const { catalog } = await newCatalog();
    const results = await Promise.allSettled(
      [1, 2, 3].map(() => catalog.own.createDatabase(db('iot'))),
    );
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected']);
    expect(catalog.own.state.databases.size).toBe(1);
  });

  test('rejects a name that is taken', async () => {
    const { catalog } = await withDatabase();
    await expect(catalog.own.createDatabase(db('iot'))).rejects.toEqual(
      failure('ConflictException', 'A database with the name iot already exists.'),
    );
  });

  test('treats names as case-sensitive', async () => {
    const { catalog } = await withDatabase();
    await catalog.own.createDatabase(db('IOT'));
    expect(catalog.own.database('IOT').id).not.toBe(catalog.own.database('iot').id);
  });

  test.each(['', 'a'.repeat(257)])('rejects a name of invalid length', async (name) => {
    const { catalog } = await newCatalog();
    await expect(catalog.own.createDatabase(db(name))).rejects.toEqual(validation(/from 1 to 256/));
  });

  test.each(['a b c', 'a/b', 'a→b', 'abc\n'])('rejects the name %j', async (name) => {
    const { catalog } = await newCatalog();
    await expect(catalog.own.createDatabase(db(name))).rejects.toEqual(validation(/not allowed/));
  });

  test('rejects the 501st database', async () => {
    const { catalog } = await newCatalog();
    for (let i = 0; i < 500; i++) await catalog.own.createDatabase(db(`db-${i}`));
    await expect(catalog.own.createDatabase(db('one-more'))).rejects.toEqual(
      failure('ServiceQuotaExceededException', /500 databases/),
    );
  });
});

describe('updateDatabase()', () => {
  test('changes the KMS key and the update time', async () => {
    const { catalog, clock } = await withDatabase();
    clock.advance(1000);
    const updated = await catalog.own.updateDatabase({ ...db('iot'), kmsKeyId: 'alias/mine' });
    expect(updated.updatedMs).toBe(START_MS + 1000);
    expect(updated.kmsKeyArn).not.toBe(
      (await withDatabase()).catalog.own.database('iot').kmsKeyArn,
    );
  });

  test('keeps the update time if the KMS key is unchanged', async () => {
    const { catalog, clock, metadata } = await withDatabase();
    const { kmsKeyArn } = catalog.own.database('iot');
    clock.advance(1000);
    const { position } = metadata;
    const updated = await catalog.own.updateDatabase({ ...db('iot'), kmsKeyId: kmsKeyArn });
    expect([updated.updatedMs, metadata.position]).toEqual([START_MS, position]);
  });

  test('fails if the database does not exist', async () => {
    const { catalog } = await newCatalog();
    await expect(catalog.own.updateDatabase({ ...db('iot'), kmsKeyId: 'x' })).rejects.toEqual(
      missing('The database iot does not exist.'),
    );
  });
});

describe('deleteDatabase()', () => {
  test('deletes an empty database, and assigns a new id if it is re-created', async () => {
    const { catalog } = await withDatabase();
    await catalog.own.deleteDatabase('iot');
    expect(catalog.own.findDatabase('iot')).toBeUndefined();
    expect((await catalog.own.createDatabase(db('iot'))).id).toBe(2);
  });

  test('rejects a database that has tables', async () => {
    const { catalog } = await withDatabase();
    await catalog.own.createTable(inDb('sensors'));
    await expect(catalog.own.deleteDatabase('iot')).rejects.toEqual(
      validation('The database iot contains tables and cannot be deleted.'),
    );
  });

  test('fails if the database does not exist', async () => {
    const { catalog } = await newCatalog();
    await expect(catalog.own.deleteDatabase('iot')).rejects.toEqual(
      missing('The database iot does not exist.'),
    );
  });
});

describe('createTable()', () => {
  test('fills in the defaults and creates one tile', async () => {
    const { catalog } = await withDatabase();
    const table = await catalog.own.createTable(inDb('sensors'));
    expect(table).toMatchObject({
      id: 1,
      retention: { memoryHours: 6, magneticDays: 73_000 },
      magneticWrites: { enabled: false },
      partitionKey: { kind: 'measure' },
    });
    expect(catalog.state.tiles.within(table.id)).toHaveLength(1);
    expect(catalog.own.database('iot').tables.size).toBe(1);
    expect(catalog.own.table(inDb('sensors'))).toBe(table);
    expect(catalog.tableById(table.id)).toBe(table);
  });

  test('requires the partition key dimension by default', async () => {
    const { catalog } = await withDatabase();
    const partitionKey = { kind: 'dimension', name: 'site' } as const;
    const { partitionKey: made } = await catalog.own.createTable({
      ...inDb('sensors'),
      partitionKey,
    });
    expect(made).toEqual({ kind: 'dimension', name: 'site', enforcement: 'REQUIRED' });
  });

  test('lets exactly one of several concurrent calls succeed', async () => {
    const { catalog } = await withDatabase();
    const results = await Promise.allSettled(
      [1, 2].map(() => catalog.own.createTable(inDb('sensors'))),
    );
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected']);
    expect(catalog.state.tiles.tileCount).toBe(1);
  });

  test('rejects a name that is taken in the same database only', async () => {
    const { catalog } = await withDatabase();
    await catalog.own.createTable(inDb('sensors'));
    await expect(catalog.own.createTable(inDb('sensors'))).rejects.toEqual(
      failure('ConflictException', 'A table with the name sensors already exists in database iot.'),
    );
    await catalog.own.createDatabase(db('other'));
    await catalog.own.createTable(inDb('sensors', 'other'));
  });

  test('requires an existing database and a valid name', async () => {
    const { catalog } = await newCatalog();
    await expect(catalog.own.createTable(inDb('sensors'))).rejects.toEqual(
      missing('The database iot does not exist.'),
    );
    await expect(catalog.own.createTable(inDb('..'))).rejects.toEqual(validation(/table name/));
  });
});

describe('updateTable()', () => {
  const key = (name: string, enforcement: 'REQUIRED' | 'OPTIONAL') =>
    ({ kind: 'dimension', name, enforcement }) as const;

  test('replaces the given members and keeps the others', async () => {
    const { catalog, clock } = await withDatabase();
    await catalog.own.createTable({ ...inDb('sensors'), magneticWrites: { enabled: true } });
    clock.advance(5);
    const retention = { memoryHours: 24, magneticDays: 7 };
    const updated = await catalog.own.updateTable({ ...inDb('sensors'), retention });
    expect(updated).toMatchObject({
      retention,
      magneticWrites: { enabled: true },
      createdMs: START_MS,
      updatedMs: START_MS + 5,
    });
  });

  test('succeeds and changes nothing if the request has no changes', async () => {
    const { catalog, clock } = await withDatabase();
    const table = await catalog.own.createTable(inDb('sensors'));
    clock.advance(5);
    expect(await catalog.own.updateTable(inDb('sensors'))).toBe(table);
  });

  test('changes the enforcement of a partition key in both directions', async () => {
    const { catalog } = await withDatabase();
    await catalog.own.createTable({ ...inDb('sensors'), partitionKey: key('site', 'REQUIRED') });
    for (const partitionKey of [key('site', 'OPTIONAL'), key('site', 'REQUIRED')]) {
      const updated = await catalog.own.updateTable({ ...inDb('sensors'), partitionKey });
      expect(updated.partitionKey).toEqual(partitionKey);
    }
  });

  test('rejects any other change of a partition key', async () => {
    const { catalog } = await withDatabase();
    await catalog.own.createTable({ ...inDb('keyed'), partitionKey: key('site', 'REQUIRED') });
    await catalog.own.createTable(inDb('plain'));
    for (const request of [
      { ...inDb('keyed'), partitionKey: key('host', 'REQUIRED') },
      { ...inDb('keyed'), partitionKey: { kind: 'measure' } as const },
      { ...inDb('plain'), partitionKey: key('site', 'OPTIONAL') },
    ]) {
      await expect(catalog.own.updateTable(request)).rejects.toEqual(
        validation(/cannot be changed/),
      );
    }
    const same = { ...inDb('plain'), partitionKey: { kind: 'measure' } as const };
    expect((await catalog.own.updateTable(same)).partitionKey).toEqual({ kind: 'measure' });
  });

  test('reports which database or table is missing', async () => {
    const { catalog } = await withDatabase();
    await expect(catalog.own.updateTable(inDb('sensors'))).rejects.toEqual(
      missing('The table sensors does not exist.'),
    );
    await expect(catalog.own.updateTable(inDb('sensors', 'other'))).rejects.toEqual(
      missing('The database other does not exist.'),
    );
  });
});

describe('deleteTable()', () => {
  test('notifies subscribers of the deleted tiles, and treats a re-created table as a new one', async () => {
    const { catalog } = await withDatabase();
    const changes: CatalogChange[] = [];
    const end = catalog.onChange((change) => changes.push(change));
    const table = await catalog.own.createTable(inDb('sensors'));
    await catalog.own.deleteTable(inDb('sensors'));
    end();
    const again = await catalog.own.createTable(inDb('sensors'));
    const nothing = { touched: [1], opened: [], frozen: [], dropped: [], retired: [] };
    const opened = [{ generation: 1, tile: 1, table: table.id }];
    expect(changes).toEqual([
      { kind: 'table-created', table, tiles: { ...nothing, opened } },
      { kind: 'table-deleted', table, tiles: { ...nothing, dropped: [1] } },
    ]);
    expect([again.id, catalog.state.tiles.within(again.id)[0]?.id]).toEqual([2, 2]);
  });

  test('reports which database or table is missing', async () => {
    const { catalog } = await withDatabase();
    await expect(catalog.own.deleteTable(inDb('x'))).rejects.toEqual(
      missing('The table x does not exist.'),
    );
    expect(() => catalog.own.table(inDb('x'))).toThrow('The table x does not exist.');
    expect(() => catalog.own.table(inDb('x', 'y'))).toThrow('The database y does not exist.');
    expect(() => catalog.own.database('y')).toThrow('The database y does not exist.');
  });
});

describe('the catalog', () => {
  test('has the same state after it is reopened', async () => {
    const world = await withDatabase();
    await world.catalog.own.createTable(inDb('sensors'));
    await world.metadata.takeSnapshot();
    await world.catalog.own.createTable(inDb('others'));
    await world.catalog.own.deleteTable(inDb('sensors'));
    const { catalog } = await world.reopen();
    expect(catalog.state.tables.sortedKeys).toEqual([2]);
    expect(catalog.own.table(inDb('others')).createdMs).toBe(START_MS);
    expect((await catalog.own.createTable(inDb('sensors'))).id).toBe(3);
  });
});

test('a change that does not fit into a metadata record is refused, and changes nothing', async () => {
  const { catalog } = await newCatalog();
  const tags = [{ key: 'k', value: 'é'.repeat(600_000) }];
  await expect(
    catalog.own.createDatabase({ name: 'iot', region: 'us-east-1', tags }),
  ).rejects.toMatchObject({
    name: 'ValidationException',
    message: expect.stringMatching(
      /^The change takes 1200\d{3} bytes to describe, and the limit is 1048576/,
    ),
  });
  expect(catalog.own.state.databases.size).toBe(0);
});
