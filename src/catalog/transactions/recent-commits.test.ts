import { expect, test } from 'vitest';
import type { LogIndex, TableId } from '../../base/brand.ts';
import { EMPTY_CATALOG } from '../catalog-state.ts';
import type { SingleOperation } from '../operations.ts';
import { RecentCommits } from './recent-commits.ts';

const [TABLE, OTHER] = [1, 2] as TableId[] as [TableId, TableId];

function newLog(start: number, endedMax?: number) {
  const recent = new RecentCommits(start as LogIndex, endedMax);
  let index = start;
  const add = (record: object, state = EMPTY_CATALOG) =>
    recent.add(state, record as SingleOperation, index++ as LogIndex);
  return {
    end(id: string, table = TABLE) {
      const inserts = { open: [{ id, table, member: '' }], committed: [] };
      add({ kind: 'transaction-ended', id }, { ...EMPTY_CATALOG, inserts });
    },
    seal: () => add({ kind: 'tile-sealed', read: { table: TABLE }, changed: [[0, 1]] }),
    mutate: () => add({ kind: 'mutation-committed', read: { table: TABLE }, tiles: [{}] }),
    since: (position: number, table = TABLE) => recent.since(table, position as LogIndex),
  };
}

test('a position tells which statements have ended since, and what followed them', () => {
  const { end, seal, mutate, since } = newLog(10);
  end('a');
  seal();
  end('b');
  expect(since(9)).toBeUndefined();
  expect(since(10)).toMatchObject({ ended: [{ id: 'a' }, { id: 'b' }], hasLaterObjects: true });
  expect(since(11)).toMatchObject({ ended: [{ id: 'b' }], hasLaterObjects: false });
  expect(since(13)).toEqual({ ended: [], hasLaterObjects: false, isMutated: false });
  mutate();
  expect(since(13)).toMatchObject({ ended: [], isMutated: true });
  expect(since(14)).toMatchObject({ isMutated: false });
});

test('only the tables of forgotten statements lose their old positions', () => {
  const { end, since } = newLog(0, 2);
  for (const id of ['a', 'b', 'c']) end(id);
  expect(since(0)).toBeUndefined();
  expect(since(1)?.ended).toHaveLength(2);
  expect(since(0, OTHER)?.ended).toEqual([]);
});
