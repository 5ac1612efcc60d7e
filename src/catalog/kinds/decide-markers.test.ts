import { expect, test } from 'vitest';
import { ACCOUNT, newCatalog } from '../../../test/support/components/new-catalog.ts';
import { markersOf } from '../../base/rows/metric-names.ts';

test.each([ACCOUNT, '111111111111'])(
  'markers follow their table in one record (%s)',
  async (id) => {
    const { catalog, reopen } = await newCatalog();
    const account = catalog.forAccount(id);
    const [first, second] = [
      { database: 'iot', table: 'first' },
      { database: 'iot', table: 'second' },
    ];
    const retention = { memoryHours: 2, magneticDays: 3 };
    await account.createDatabase({ name: 'iot', region: 'eu-west-1' });
    for (const name of [first, markersOf(first)]) await account.createTable(name);
    const { position } = catalog;
    const deleted: string[] = [];
    catalog.onChange(
      (change) => change.kind === 'table-deleted' && deleted.push(change.table.name),
    );

    await account.updateTable({ ...first, retention });
    await account.alterTable({ ...first, change: { kind: 'rename', to: second } });
    expect(account.table(markersOf(second)).retention).toEqual(retention);
    await account.deleteTable(second);

    expect(catalog.position - position).toBe(3);
    expect(deleted).toEqual(['second', 'second$markers']);
    expect((await reopen()).catalog.state.tables.size).toBe(0);
  },
);
