import { expect, test, vi } from 'vitest';
import { START_MS } from '../../test/support/components/new-catalog.ts';
import { newIngest } from '../../test/support/components/new-ingest.ts';
import { RowsLocked } from '../base/errors.ts';
import { type OpenInsert, openInsert } from '../catalog/api.ts';
import { InsertLocks } from './insert-locks.ts';

/** Statements whose waits never time out. */
async function statements(all: Readonly<Record<string, Partial<OpenInsert>>>) {
  const { catalog, clock, table } = await newIngest();
  const locks = new InsertLocks({ catalog, clock, timers: { after: () => () => {} } });
  for (const [id, own] of Object.entries(all)) {
    const insert = { id, table: table().id, member: '', sealed: [], ...own };
    await catalog.commit(() => ({ kind: 'insert-opened', insert, atMs: 0 }));
  }
  return {
    lockedFor: (load: string) => locks.lockedLoads({ isInsert: true, load }, table().id),
    wait: (load: string, holder: string) =>
      locks.waitFor(new RowsLocked([holder]), { isInsert: load !== '', load }),
    end: (id: string) => catalog.commit(() => ({ kind: 'transaction-ended', id, atMs: 0 })),
    entry: (id: string) => openInsert(catalog.state.inserts, id),
  };
}

test('the statement that closes a cycle is aborted at once, and the others go on', async () => {
  const { wait, end, entry } = await statements({ a: {}, b: {}, c: {} });
  const waits = [wait('a', 'b'), wait('b', 'c')];
  await expect(wait('c', 'a')).rejects.toThrow('being rolled back');
  expect(['a', 'b', 'c'].map((id) => entry(id)?.abortedFor)).toEqual([
    undefined,
    undefined,
    'deadlock',
  ]);
  await end('c');
  await waits[1];
  await end('b');
  await waits[0];
});

test('writes resume in the order in which they began to wait', async () => {
  const { wait, end } = await statements({ holder: {} });
  const resumed: number[] = [];
  const waits = [1, 2, 3].map((nth) => wait('', 'holder').then(() => resumed.push(nth)));
  await end('holder');
  await Promise.all(waits);
  expect(resumed).toEqual([1, 2, 3]);
});

test('an upsert does not overwrite a row that was committed after it had read the table', async () => {
  const { lockedFor, wait, end, entry } = await statements({
    insert: {},
    blind: { isUpsert: true },
    reading: { isUpsert: true, readAt: 2 as OpenInsert['readAt'] & number },
  });
  await end('insert');
  expect(lockedFor('blind')).toEqual(['reading']);
  expect(lockedFor('reading')).toEqual(['blind', 'insert']);
  await expect(wait('reading', 'insert')).rejects.toThrow('being rolled back');
  expect(entry('reading')?.abortedFor).toBe('outdated-read');
});

test('an appended row does not count as stored while only an open transaction has it', async () => {
  const { catalog, ingest, post } = await newIngest();
  const name = { database: 'iot', table: 'events' };
  await catalog.own.createTable(name);
  await catalog.own.updateTable({ ...name, traits: { isAppendOnly: true } });
  const insert = { id: 'open', table: catalog.own.table(name).id, member: '', sealed: [] };
  await catalog.commit(() => ({ kind: 'insert-opened', insert, atMs: 0 }));
  const record = { Dimensions: [{ Name: 'till', Value: 'a' }], MeasureName: 'sale' };
  // Rows with one key give the table slots, in which a row that may be known is looked for first.
  const Records = ['1', '2'].map((MeasureValue) => ({
    ...record,
    MeasureValue,
    Time: `${START_MS}`,
  }));
  const write = ingest.write.bind(ingest);
  const append = (origin: string, settings: object) => {
    vi.spyOn(ingest, 'write').mockImplementationOnce((batch, ...rest) => {
      Object.assign(batch.settings, { origin, ...settings });
      return write(batch, ...rest);
    });
    return post(JSON.stringify({ DatabaseName: 'iot', TableName: 'events', Records }));
  };
  const stored = { RecordsIngested: { Total: 2 } };
  expect(await append('a.csv', { load: 'open', isInsert: true })).toMatchObject(stored);
  for (const isKnownOrigin of [false, true])
    expect(await append('a.csv', { load: 'later', isKnownOrigin })).toHaveProperty('error');
  expect(await append('b.csv', { load: 'later' })).toMatchObject(stored);
});
