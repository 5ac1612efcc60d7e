import { describe, expect, test } from 'vitest';
import { ACCOUNT, newCatalog } from '../../../test/support/components/new-catalog.ts';
import type { TableId } from '../../base/brand.ts';
import { PersistentMap } from '../../base/collections/persistent-map.ts';
import { TABLES_MAX } from '../../base/limits/catalog.ts';
import { databaseArn } from '../arn.ts';
import type { AccountCatalog } from '../catalog.ts';
import type { AccountState } from '../catalog-state.ts';
import { decideCreateTable } from '../tables/decide-table.ts';
import { OWN_ACCOUNT } from '../tables/entries.ts';

const OTHER = '111111111111';
const region = 'us-east-1';

const namesIn = ({ state }: AccountCatalog) => state.databases.sortedKeys;

describe('accounts', () => {
  test('have separate databases, tables and tags, even with the same names', async () => {
    const { catalog, reopen } = await newCatalog();
    const other = catalog.forAccount(OTHER);
    for (const account of [catalog.own, other]) {
      await account.createDatabase({ name: 'iot', region });
      await account.createTable({ database: 'iot', table: 'sensors' });
    }
    const name = { database: 'iot', table: 'sensors' };
    expect(other.table(name).id).not.toBe(catalog.own.table(name).id);
    expect(other.database('iot').kmsKeyArn).toContain(`:${OTHER}:`);
    const arn = databaseArn({ region, accountId: OTHER }, 'iot');
    await other.tagResource(arn, [{ key: 'of', value: 'other' }]);
    await expect(catalog.own.tagResource(arn, [])).rejects.toThrow('does not exist');
    await catalog.own.deleteTable(name);
    await catalog.own.deleteDatabase('iot');
    expect([namesIn(catalog.own), namesIn(other)]).toEqual([[], ['iot']]);
    const after = (await reopen()).catalog.forAccount(OTHER);
    expect(after.table(name).id).toBe(other.table(name).id);
    expect([...after.tags(arn)]).toEqual([['of', 'other']]);
  });

  test('each have their own table quota', async () => {
    const { catalog } = await newCatalog();
    let tables = PersistentMap.empty<string, TableId>();
    for (let i = 0; i < TABLES_MAX; i++) tables = tables.with(`t${i}`, i as TableId);
    const full = await catalog.own.createDatabase({ name: 'full', region });
    const { databases } = catalog.own.state;
    const state = { ...catalog.own.state, databases: databases.with('full', { ...full, tables }) };
    const request = { database: 'full', table: 'more' };
    expect(decideCreateTable(state, request, 0)).toMatchObject({
      name: 'ServiceQuotaExceededException',
      message: expect.stringContaining('50000 tables'),
    });
    const ofOthers = {
      ...catalog.own.state,
      tables: { size: TABLES_MAX } as AccountState['tables'],
    };
    expect(decideCreateTable(ofOthers, request, 0)).toMatchObject({ kind: 'table-created' });
  });

  test('can receive a database with its tables, unless its name is already taken', async () => {
    const { catalog } = await newCatalog();
    const other = catalog.forAccount(OTHER);
    await catalog.own.createDatabase({ name: 'iot', region });
    const { id } = await catalog.own.createTable({ database: 'iot', table: 'sensors' });
    await catalog.own.giveDatabase('iot', OTHER);
    expect([namesIn(catalog.own), namesIn(other)]).toEqual([[], ['iot']]);
    expect(other.table({ database: 'iot', table: 'sensors' })).toMatchObject({
      id,
      account: OTHER,
    });
    await catalog.own.createDatabase({ name: 'iot', region });
    await expect(other.giveDatabase('iot', ACCOUNT)).rejects.toMatchObject({
      name: 'ConflictException',
    });
    await expect(other.giveDatabase('none', ACCOUNT)).rejects.toThrow('none does not exist');
  });

  test('inherit the formerly shared databases if they were the only account that used them', async () => {
    const { catalog, metadata } = await newCatalog();
    const own = { v: 1, kmsKeyArn: 'k', tags: [], atMs: 1 } as const;
    await metadata.change(({ next: { database: id } }) => ({
      ...own,
      kind: 'database-created',
      id,
      name: 'iot',
    }));
    await catalog.migrateSharedDatabases([ACCOUNT]);
    await catalog.migrateSharedDatabases([ACCOUNT, OTHER]);
    expect(namesIn(catalog.own)).toEqual(['iot']);
    await catalog.migrateSharedDatabases([OTHER, OTHER]);
    expect([namesIn(catalog.own), namesIn(catalog.forAccount(OTHER))]).toEqual([[], ['iot']]);
    expect(catalog.state.accounts.has(OWN_ACCOUNT)).toBe(false);
  });

  test('never inherit databases that another account has created since', async () => {
    const { catalog } = await newCatalog();
    await catalog.own.createDatabase({ name: 'iot', region });
    await catalog.migrateSharedDatabases([OTHER]);
    expect(namesIn(catalog.own)).toEqual(['iot']);
  });
});
