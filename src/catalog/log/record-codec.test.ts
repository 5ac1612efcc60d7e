/** Pins the records that store each operation, because earlier releases read and write them. */
import { expect, test } from 'vitest';
import type { TableId } from '../../base/brand.ts';
import { EMPTY_CATALOG } from '../catalog-state.ts';
import type { Operation } from '../operations.ts';
import { OWN_ACCOUNT } from '../tables/entries.ts';
import { catalogModel } from './catalog-model.ts';
import { decodeOperation, encodeOperation } from './record-codec.ts';
import type { CatalogRecord } from './records.ts';

const [table, atMs, account] = [7 as TableId, 5, '123456789012'];
const read = { table, tiles: [], schema: [1, 2], epochs: [] };
const tiles = [{ tile: 3, removed: ['a'], added: [] }];
const refresh = { view: table, number: 2, bins: [0, 10] };
const lock = { id: 'x', table, member: 'm' };
const pause = { ...lock, sealed: [], isPause: true };
const committed = { id: 'x', key: 'k', rows: 1, atMs };
const seal = { kind: 'tile-sealed', ...tiles[0], generations: [] };
const noRows = { v: 1, kind: 'rows-changed', rows: 0, atMs, tiles: [] };
const counts = { read, tiles, atMs, rows: 4, mutationId: 'x', changed: [[0, 1]] };
const [mutation, rowsChanged] = [
  { kind: 'mutation-committed', ...counts },
  { v: 1, kind: 'rows-changed', ...counts },
];
const change = { kind: 'column', table, name: 'c', type: 'double' };
const reopened = { view: table, bins: [[0, 1]], partial: [] };
const downsampled = { kind: 'view-created', materialization: { isDownsampled: true } };
const staged = { name: 't', definition: { schema: {} } };

// biome-ignore format: one pair on each line
const PAIRS: Readonly<Record<string, readonly [operation: object, record: object]>> = {
  'a mutation with a key': [{ ...mutation, key: 'k', restoredRows: 0 }, { ...rowsChanged, id: 'k', restoredRows: 0 }],
  'an erasure': [{ ...mutation, effect: { kind: 'erasure', table } }, { ...rowsChanged, purged: table }],
  'a dropped measure': [{ ...mutation, effect: { kind: 'measure-dropped', table, name: 'n' } }, { ...rowsChanged, droppedMeasure: { table, name: 'n' } }],
  'a change of type': [{ ...mutation, effect: { kind: 'type-changed', change } }, { ...rowsChanged, typeChange: change }],
  'a refresh': [{ ...mutation, effect: { kind: 'view-refreshed', refresh } }, { ...rowsChanged, refreshCommitted: refresh }],
  'a staged commit': [{ kind: 'mutation-committed', rows: 0, atMs, tiles: [], staged: 'x' }, { ...noRows, v: 3, staged: 'x' }],
  'staged changes': [{ kind: 'changes-staged', ...lock, atMs, tiles }, { v: 1, kind: 'changes-staged', ...lock, atMs, tiles }],
  'restored objects': [{ kind: 'objects-added', atMs, tiles, read }, { ...noRows, tiles, read }],
  'an open INSERT': [{ kind: 'insert-opened', insert: lock, atMs }, { ...noRows, insertStep: { kind: 'open', insert: lock } }],
  'a table lock': [{ kind: 'table-locked', lock, atMs }, { ...noRows, insertStep: { kind: 'open', insert: pause } }],
  'the end of an INSERT': [{ kind: 'transaction-ended', id: 'x', atMs, committed, read, changed: [[0, 1]] }, { ...noRows, insertStep: { kind: 'end', id: 'x', committed }, read, changed: [[0, 1]] }],
  'a claim of bins': [{ kind: 'refresh-started', refresh, atMs }, { ...noRows, refreshStarted: refresh }],
  'a failed refresh': [{ kind: 'refresh-failed', failure: { view: table }, atMs }, { ...noRows, refreshFailed: { view: table } }],
  'reopened bins': [{ kind: 'bins-reopened', reopened, atMs }, { ...noRows, v: 2, reopened }],
  'a fence': [{ kind: 'commits-fenced', table, epoch: 9, atMs }, { ...noRows, fence: { table, epoch: 9 } }],
  'a step of an erasure': [{ kind: 'erasure-progressed', progress: { table, request: 1 }, atMs }, { ...noRows, erasure: { table, request: 1 } }],
  'an expiry of 0.4.0': [{ ...seal, expired: 'all-until-tile-end' }, { v: 1, ...seal, isExpiry: true }],
  'an expiry that views follow': [{ ...seal, expired: [[0, 1]], finalizesBins: true }, { v: 2, ...seal, expired: [[0, 1]] }],
  'a merge that freezes': [{ kind: 'tiles-merged', a: 1, b: 2, freezes: true }, { v: 2, kind: 'tiles-merged', a: 1, b: 2 }],
  'a staged table': [{ kind: 'table-staged', ...staged, account: OWN_ACCOUNT }, { v: 1, kind: 'table-restore-started', ...staged }],
  'a published table': [{ kind: 'table-published', id: table, account }, { v: 1, kind: 'of-account', account, record: { v: 1, kind: 'table-restored', id: table } }],
  'a downsampled view': [{ ...downsampled, account }, { v: 3, kind: 'of-account', account, record: { v: 3, ...downsampled } }],
  'a batch': [{ kind: 'batch', operations: [mutation, seal] }, { v: 1, kind: 'transaction', records: [rowsChanged, { v: 1, ...seal }] }],
  'the mark of 0.6.0': [{ kind: 'format-marked', format: 11 }, { v: 1, kind: 'transaction', records: [] }],
  'the mark of 0.7.0': [{ kind: 'format-marked', format: 12 }, { v: 12, kind: 'format-marked' }],
};

test.each(Object.entries(PAIRS))('%s is stored and read again', (_, [operation, record]) => {
  expect(encodeOperation(operation as Operation)).toStrictEqual(record);
  expect(decodeOperation(record as CatalogRecord)).toStrictEqual(operation);
});

test('a table lock holds until its end, also in a snapshot and if 0.6.0 has aborted it', () => {
  const { fold, snapshot } = catalogModel;
  const step = (insertStep: object) => ({ ...noRows, insertStep }) as CatalogRecord;
  const opened = [pause, { ...pause, isAborted: true }].map((insert) =>
    step({ kind: 'open', insert }),
  );
  const json = JSON.parse(JSON.stringify(snapshot.toJson(opened.reduce(fold, EMPTY_CATALOG))));
  expect(json.inserts.open).toEqual([pause]);
  const state = snapshot.fromJson(json, 13);
  expect(state).toMatchObject({ locks: [lock], inserts: { open: [] } });
  expect(fold(state, step({ kind: 'end', id: lock.id })).locks).toEqual([]);
});
