import { describe, expect, test } from 'vitest';
import { newCatalog } from '../../test/support/components/new-catalog.ts';
import { hash32 } from '../base/bytes/hash.ts';
import type { Catalog, Page, PageRequest } from './catalog.ts';

const region = 'us-east-1';
const invalidToken = expect.objectContaining({
  name: 'ValidationException',
  message: 'Invalid NextToken.',
});

function caught(run: () => unknown): unknown {
  try {
    return run();
  } catch (error) {
    return error;
  }
}

/** The names on all pages up to the last. */
function pages<Item>(
  list: (page: PageRequest) => Page<Item>,
  max: number,
  name: (item: Item) => string,
): string[][] {
  const all: string[][] = [];
  let token: string | undefined;
  do {
    const page: Page<Item> = list({ max, ...(token !== undefined && { token }) });
    all.push(page.items.map(name));
    token = page.token;
  } while (token !== undefined);
  return all;
}

async function filled(): Promise<Catalog> {
  const { catalog } = await newCatalog();
  for (const name of ['ccc', 'aaa', 'bbb', 'empty'])
    await catalog.own.createDatabase({ name, region });
  for (const [database, count] of [
    ['ccc', 3],
    ['aaa', 25],
    ['bbb', 1],
  ] as const) {
    for (let i = 0; i < count; i++) {
      await catalog.own.createTable({ database, table: `t-${String(i).padStart(2, '0')}` });
    }
  }
  return catalog;
}

describe('listDatabases()', () => {
  test('returns all names in order with a page size of one', async () => {
    const catalog = await filled();
    const names = pages(
      (page) => catalog.own.listDatabases(page),
      1,
      ({ name }) => name,
    );
    expect(names).toEqual([['aaa'], ['bbb'], ['ccc'], ['empty']]);
  });

  test('returns no token if the last page is exactly full', async () => {
    const catalog = await filled();
    const names = pages(
      (page) => catalog.own.listDatabases(page),
      2,
      ({ name }) => name,
    );
    expect(names).toEqual([
      ['aaa', 'bbb'],
      ['ccc', 'empty'],
    ]);
    expect((await newCatalog()).catalog.own.listDatabases({})).toEqual({ items: [] });
  });

  test('resumes at the right position if the last item was deleted', async () => {
    const catalog = await filled();
    const { token } = catalog.own.listDatabases({ max: 2 });
    await catalog.own.deleteTable({ database: 'bbb', table: 't-00' });
    await catalog.own.deleteDatabase('bbb');
    const rest = catalog.own.listDatabases({ token: token! });
    expect(rest.items.map(({ name }) => name)).toEqual(['ccc', 'empty']);
  });

  test('treats an empty token as no token', async () => {
    const catalog = await filled();
    expect(catalog.own.listDatabases({ token: '' }).items).toHaveLength(4);
  });

  test.each(['x', 'WyJhIl0', '.', 'W10.1', '💥', 'a.b.c'])(
    'rejects the token %s',
    async (token) => {
      const catalog = await filled();
      expect(caught(() => catalog.own.listDatabases({ token }))).toEqual(invalidToken);
    },
  );

  test.each(['[', '5', '[5]', '["databases",{}]'])('rejects the forged token %s', async (json) => {
    const catalog = await filled();
    const text = Buffer.from(json).toString('base64url');
    const token = `${text}.${hash32(text).toString(36)}`;
    expect(caught(() => catalog.own.listDatabases({ token }))).toEqual(invalidToken);
  });

  test('rejects the token of another list', async () => {
    const catalog = await filled();
    const { token } = catalog.own.listTables(undefined, { max: 1 });
    expect(caught(() => catalog.own.listDatabases({ token: token! }))).toEqual(invalidToken);
  });
});

describe('listTables()', () => {
  test('lists the tables of all databases by name, for any page size', async () => {
    const catalog = await filled();
    const name = (table: { database: string; name: string }) => `${table.database}.${table.name}`;
    const whole = pages((page) => catalog.own.listTables(undefined, page), 100, name);
    expect(whole).toHaveLength(1);
    expect(whole[0]).toHaveLength(29);
    expect(whole[0]).toEqual([...whole[0]!].sort());
    for (const max of [1, 2, 3, 7, 20, 25, 26, 28, 29]) {
      const parts = pages((page) => catalog.own.listTables(undefined, page), max, name);
      expect(parts.flat()).toEqual(whole[0]);
      expect(parts.every((part, i) => part.length === max || i === parts.length - 1)).toBe(true);
    }
  });

  test('lists the tables of one database, 20 per page by default', async () => {
    const catalog = await filled();
    const { items, token } = catalog.own.listTables('aaa', {});
    expect(items.map(({ database }) => database)).toEqual(Array(20).fill('aaa'));
    expect(catalog.own.listTables('aaa', { token: token! }).items).toHaveLength(5);
    expect(catalog.own.listTables('empty', {})).toEqual({ items: [] });
  });

  test('rejects a token that outlived its database', async () => {
    const catalog = await filled();
    const { token } = catalog.own.listTables('ccc', { max: 1 });
    for (const table of ['t-00', 't-01', 't-02']) {
      await catalog.own.deleteTable({ database: 'ccc', table });
    }
    await catalog.own.deleteDatabase('ccc');
    await catalog.own.createDatabase({ name: 'ccc', region });
    expect(caught(() => catalog.own.listTables('ccc', { token: token! }))).toEqual(invalidToken);
  });

  test('fails if the requested database does not exist', async () => {
    const catalog = await filled();
    expect(caught(() => catalog.own.listTables('none', {}))).toMatchObject({
      name: 'ResourceNotFoundException',
      message: 'The database none does not exist.',
    });
  });
});
