import { expect, test } from 'vitest';
import { membersOn, newCatalog } from '../../../test/support/components/new-catalog.ts';
import { tableChanges } from './table-changes.ts';

test('members of an older version are named before anything changes, and others are told', async () => {
  const { catalog, metadata, joinMembers } = await newCatalog();
  await catalog.own.createDatabase({ name: 'iot', region: 'us-east-1' });
  const table = { database: 'iot', table: 'sensors' };
  await catalog.own.createTable(table);
  const order: string[] = [];
  joinMembers(membersOn(1, 'b2'));
  const change = tableChanges({
    catalog,
    catalogBarrier: async () => void order.push(`told of ${catalog.own.table(table).comment}`),
  });
  const request = { ...table, change: { kind: 'comment', comment: 'x' } } as const;
  const by = { caller: { accountId: catalog.own.accountId, accessKeyId: 'k' } };
  const { position } = metadata;
  await expect(change(request, by)).rejects.toThrow(/Older: b2/);
  expect(metadata.position).toBe(position);
  joinMembers(undefined);
  await change(request, by);
  expect(order).toEqual(['told of x']);
});
