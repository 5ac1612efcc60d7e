import { expect, test } from 'vitest';
import { ACCOUNT, newCatalog } from '../../../test/support/components/new-catalog.ts';
import { decidePlacement } from './decide-placement.ts';

test.each(['insert-opened', 'table-locked', 'changes-staged'] as const)(
  'an account is not fenced between %s and the end of the transaction',
  async (kind) => {
    const { catalog } = await newCatalog();
    await catalog.own.createDatabase({ name: 'iot', region: 'us-east-1' });
    const { id: table, account } = await catalog.own.createTable({ database: 'iot', table: 'raw' });
    const placement = { phase: 'paused', cell: 'other', epoch: 1 } as const;
    await catalog.changeForMove(() => ({ kind: 'account-placed', account, placement }));
    const request = { ...placement, phase: 'fenced', accountId: ACCOUNT } as const;
    const entry = { id: 'x', table, member: 'a' };
    const operations = {
      'insert-opened': { kind: 'insert-opened', insert: entry, atMs: 0 },
      'table-locked': { kind: 'table-locked', lock: entry, atMs: 0 },
      'changes-staged': { kind: 'changes-staged', ...entry, atMs: 0, tiles: [] },
    } as const;
    await catalog.commit(() => operations[kind]);
    const decided = () => decidePlacement(catalog.state, account, request, 0);
    expect(decided()).toBe('a statement that writes to iot.raw');
    await catalog.commit(() => ({ kind: 'transaction-ended', id: 'x', atMs: 0 }));
    expect(decided()).toMatchObject({ phase: 'fenced' });
  },
);
