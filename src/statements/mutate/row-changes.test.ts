import { expect, test } from 'vitest';
import { membersOn, newCatalog, OWNER } from '../../../test/support/components/new-catalog.ts';
import { newIngest } from '../../../test/support/components/new-ingest.ts';
import type { RowsChange } from '../../query/execute/api.ts';
import { newMutationId } from '../../transactions/mutation-id.ts';
import { tableChanges } from '../ddl/table-changes.ts';
import { type RowChangesOptions, rowChanges } from './row-changes.ts';

const message = /when all members run this version\. Older: member-b, member-c\.$/;
/** Stands for the stores of a table without objects. */
const NO_OBJECTS = {
  magnetic: {
    reading: ({ state }: { state: unknown }, read: (held: unknown) => unknown) => read({ state }),
    manifests: {
      newReader: () => () => undefined,
      view: (tiles: unknown) => tiles,
      reading: (work: () => unknown) => work(),
    },
  },
  scheduler: { retire() {} },
};

test('statements are refused while there are members that could not read of the change', async () => {
  const { catalog, clock, joinMembers } = await newCatalog();
  joinMembers(membersOn(1, 'member-b', 'member-c'));
  const catalogBarrier = async () => {};
  const change = {} as Parameters<ReturnType<typeof rowChanges>>[0];
  const options = { ...NO_OBJECTS, catalog, clock, catalogBarrier };
  const { signal } = new AbortController();
  await expect(rowChanges(options as unknown as RowChangesOptions)(change, signal)).rejects.toThrow(
    message,
  );
  const request = { database: 'a', table: 'b', change: { kind: 'undelete' } } as const;
  const by = { caller: OWNER };
  await expect(tableChanges(options)(request, by)).rejects.toThrow(message);
});

test('a statement that takes hours notices that it was carried out elsewhere meanwhile', async () => {
  const { catalog, clock, memory, table } = await newIngest();
  const startMs = clock.nowMs();
  let nowMs = startMs;
  const commit = async (decide: (state: object) => unknown) => {
    nowMs += 2 * 3_600_000;
    decide({ ...catalog.state, changes: [{ id: 'same', atMs: startMs + 1, rows: 7 }] });
  };
  const options = {
    catalog: { state: catalog.state, commit, compatibility: catalog.compatibility },
    clock: { nowMs: () => nowMs },
    catalogBarrier: async () => {},
    reached() {},
    ...NO_OBJECTS,
    isOwned: () => true,
    memory,
  };
  const request = { fromTime: 0n, untilTime: 2n ** 62n };
  const change = {
    id: 'same',
    kind: 'update',
    table: table(),
    request,
    steps: [],
  } as unknown as RowsChange;
  const { signal } = new AbortController();
  expect(await rowChanges(options as unknown as RowChangesOptions)(change, signal)).toMatchObject({
    rows: 7,
  });
});

test.each([
  ['delete', 6],
  ['drop-measure', 6],
  ['set-data-type', 10],
])('%s is refused while a member would apply it differently', async (kind, needed) => {
  const { catalog, clock, joinMembers } = await newCatalog();
  joinMembers(membersOn(needed - 1, 'member-b', 'member-c'));
  const given = { ...NO_OBJECTS, catalog, clock };
  const options = given as unknown as RowChangesOptions;
  const change = { kind } as RowsChange;
  await expect(rowChanges(options)(change, new AbortController().signal)).rejects.toThrow(message);
});

test('members agree on the id for a token, and a token that is used again gets a new one', async () => {
  const { catalog, table } = await newIngest();
  const attempt = (queryId: string) => ({ id: 'token', queryId, table: table() }) as RowsChange;
  const mutationId = newMutationId(catalog.state, attempt('on one member'));
  expect(newMutationId(catalog.state, attempt('on another member'))).toBe(mutationId);
  const later = { ...catalog.state, changes: [{ id: 'token', atMs: 0, rows: 1, mutationId }] };
  expect(newMutationId(later, attempt('a day later'))).not.toBe(mutationId);
});
